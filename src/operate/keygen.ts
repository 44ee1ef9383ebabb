import { existsSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { makePeerCertificate, makeServerCertificates, type ServerCertificateOptions } from '../pki/certificates.ts';
import { openMemberFile, openNodeDescriptor, signNodeDescriptor } from '../client/descriptor.ts';
import type { NodeDescriptor } from '../ledger/descriptor.ts';
import { encodePrivateKeyPem, generateSeed, signerFromSeed } from '../crypto/index.ts';
import { ChainError } from '../errors/chain-error.ts';
import { createDurableFile } from '../files/durable-file.ts';
import type { OrgId, ValidatorId } from '../types/brand.ts';
import { hostAndPort } from '../config/config.ts';
import { descriptorLine } from '../config/files.ts';

/**
 * Ten years, also for the server certificates: the key of their authority is in the same directory, so a shorter life would protect nothing, and somebody
 * would have to remember a date. If a key is stolen, replace the authority.
 */
export const serverCertificateDays = 3_650;

export interface KeygenOptions {
  readonly org: OrgId;
  readonly dir: string;
  /** host:port where the other validators reach this node. */
  readonly peerAddress: string;
  /** Base URL where members reach the API, for example https://chain.alpha.example:8443. */
  readonly apiUrl: string;
  /** Names and addresses in the API's and the webhook's certificates. */
  readonly hosts: readonly string[];
  /** Files that `kubectl chain keys generate` wrote for the organisation's members. */
  readonly memberFiles: readonly string[];
  readonly votesRequired: number;
  /** Encrypts the vote, transaction and checkpoint keys; null: the keys are not encrypted, and only the file's owner can read them. */
  readonly passphrase: string | null;
}

/**
 * Creates all keys and certificates for the node of one organisation, and `descriptor.json`, the one file that the other organisations need. Never
 * overwrites a file (NODE_FILE_EXISTS). No private key leaves the directory.
 */
export async function keygen(options: KeygenOptions): Promise<{ descriptorFile: string; descriptor: NodeDescriptor }> {
  const { dir, org } = options;
  const descriptorFile = join(dir, 'descriptor.json');
  for (const file of [descriptorFile, join(dir, 'keys')])
    if (existsSync(file)) throw new ChainError('NODE_FILE_EXISTS', { file });
  const members = readMembers(options);

  const seeds = { vote: generateSeed(), tx: generateSeed(), checkpoint: generateSeed(), tls: generateSeed() };
  const signers = {
    vote: signerFromSeed(seeds.vote),
    tx: signerFromSeed(seeds.tx),
    checkpoint: signerFromSeed(seeds.checkpoint),
    tls: signerFromSeed(seeds.tls),
  };
  const peer = await makePeerCertificate(seeds.tls);
  const names = serverNames(options);
  const api = await makeServerCertificates({ ...names, commonName: `${org} chain API` });
  const webhook = await makeServerCertificates({ ...names, commonName: `${org} chain webhook` });

  const descriptor: NodeDescriptor = {
    org,
    validator: {
      id: org as string as ValidatorId,
      org,
      voteKey: signers.vote.publicKey,
      txKey: signers.tx.publicKey,
      tlsKey: peer.publicKey,
      checkpointKey: signers.checkpoint.publicKey,
      peerAddress: options.peerAddress,
      apiUrl: options.apiUrl,
    },
    votesRequired: options.votesRequired,
    members,
    apiCa: api.caBundlePem,
    webhookCa: webhook.caBundlePem,
  };
  const signed = signNodeDescriptor(descriptor, [signers.vote, signers.tx, signers.tls, signers.checkpoint]);
  // Whatever the others would refuse is refused here, before there is any file.
  openNodeDescriptor(descriptorFile, signed);

  await mkdir(join(dir, 'keys'), { recursive: true, mode: 0o700 });
  await mkdir(join(dir, 'tls'), { recursive: true, mode: 0o700 });
  for (const purpose of ['vote', 'tx', 'checkpoint'] as const) {
    createDurableFile(
      join(dir, 'keys', `${purpose}.pem`),
      encodePrivateKeyPem(seeds[purpose], options.passphrase),
      0o600,
    );
  }
  createDurableFile(join(dir, 'tls', 'peer.key'), peer.privateKeyPem, 0o600);
  await writeFile(join(dir, 'tls', 'peer.crt'), peer.certificatePem);
  for (const [name, made] of [
    ['api', api],
    ['webhook', webhook],
  ] as const) {
    createDurableFile(join(dir, 'tls', `${name}.key`), made.privateKeyPem, 0o600);
    await writeFile(join(dir, 'tls', `${name}.crt`), made.certificatePem);
    await writeFile(join(dir, 'tls', `${name}-ca.crt`), made.caBundlePem);
    createDurableFile(join(dir, 'tls', `${name}-ca.key`), made.authority.privateKeyPem, 0o600);
  }
  // Written last, so a directory with a descriptor is complete.
  await writeFile(descriptorFile, signed);
  return { descriptorFile, descriptor };
}

/** What the certificates of the API and the webhook say. */
export function serverNames({ hosts, peerAddress }: KeygenOptions): Omit<ServerCertificateOptions, 'commonName'> {
  const all = [...new Set([...hosts, hostAndPort(peerAddress).host])];
  return {
    dnsNames: all.filter((host) => !isAddress(host)),
    ipAddresses: all.filter(isAddress),
    days: serverCertificateDays,
  };
}

export function readMembers({ memberFiles, org }: KeygenOptions): NodeDescriptor['members'] {
  const members = [];
  for (const file of memberFiles) {
    const opened = openMemberFile(file, descriptorLine('member descriptor', file));
    if (opened.org !== org)
      throw new ChainError('DESCRIPTOR_INVALID', { file, reason: `belongs to ${opened.org}, not to ${org}` });
    members.push(opened.member);
  }
  return members;
}

function isAddress(host: string): boolean {
  return /^\d+\.\d+\.\d+\.\d+$/.test(host) || host.includes(':');
}
