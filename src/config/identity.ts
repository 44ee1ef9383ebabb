import { createPrivateKey, X509Certificate } from 'node:crypto';
import { decodePrivateKeyPem, decodePublicKeyPem, decodeSeedPem, signerFromSeed } from '../crypto/index.ts';
import { publicKeyHexOf } from '../pki/read-certificate.ts';
import { ChainError, isChainError } from '../errors/chain-error.ts';
import type { Signer } from '../ports/crypto.ts';
import type { Validator } from '../types/chain.ts';
import type { PublicKeyHex } from '../types/brand.ts';
import type { NodeConfig } from './config.ts';
import { readSecret, readText } from './files.ts';
import { replicaSeed } from './replica-keys.ts';
import { RotatingKey } from './rotating-key.ts';

export interface CertificateFiles {
  readonly key: string;
  readonly cert: string;
}

/** All secrets of a node, read once and checked against the keys that the chain registers for it. */
export interface NodeIdentity {
  /** Without `voteSeed`, its `sign` throws NODE_VOTE_KEY_ABSENT. */
  readonly vote: Signer;
  /** The private vote key, which CometBFT gets; null if only a remote signer has it. */
  readonly voteSeed: Uint8Array | null;
  /** The private vote key of replica 0, from which the keys of the other replicas are derived. */
  readonly firstVoteSeed: Uint8Array | null;
  readonly tx: RotatingKey;
  readonly checkpoint: RotatingKey;
  /** Key of the mesh certificate. */
  readonly tlsKey: PublicKeyHex;
  readonly peer: CertificateFiles;
  readonly api: CertificateFiles;
  readonly webhook: (CertificateFiles & { readonly clientCa?: string; readonly pathSecret?: string }) | null;
}

/** Reads the key files, which are those of replica 0. Throws NODE_FILE_UNREADABLE, NODE_KEY_UNUSABLE, NODE_VOTE_KEY_ABSENT or NODE_TLS_PAIR. */
export function loadIdentity(config: NodeConfig): NodeIdentity {
  const passphrase = passphraseOf(config);
  const { vote, voteSeed } = readVoteKey(config);
  if (voteSeed === null && config.store !== undefined) throw absentVoteKey(config, 'the store');
  if (voteSeed === null && config.engine?.signer === undefined)
    throw absentVoteKey(config, 'a node without a remote signer');
  const held = (purpose: 'tx' | 'checkpoint'): RotatingKey =>
    new RotatingKey(config.keys[purpose], (file) => readSigningKey(purpose, file, passphrase));
  const [tx, checkpoint] = [held('tx'), held('checkpoint')];
  const peer = readKeyPair('mesh', config.peer);
  const tlsKey = publicKeyHexOf(peer.cert);
  return {
    vote,
    voteSeed,
    firstVoteSeed: voteSeed,
    tx,
    checkpoint,
    tlsKey,
    peer,
    ...serverFiles(config),
  };
}

/** The keys with which this replica takes part. Throws the errors of `loadIdentity`. */
export async function loadReplicaIdentity(config: NodeConfig): Promise<NodeIdentity> {
  const first = loadIdentity(config);
  const { replica, keys } = config;
  const { firstVoteSeed } = first;
  if (replica === 0) return first;
  if (firstVoteSeed === null) throw absentVoteKey(config, 'a replica');
  const voteSeed = replicaSeed(firstVoteSeed, replica, 'voteKey');
  // Keys cannot rotate while there are replicas, so a file with a next key changes nothing.
  const held = (purpose: 'tx' | 'checkpoint'): RotatingKey =>
    new RotatingKey(keys[purpose], () => signerFromSeed(replicaSeed(firstVoteSeed, replica, `${purpose}Key`)));
  const { makePeerCertificate } = await import('../pki/certificates.ts');
  const mesh = await makePeerCertificate(replicaSeed(firstVoteSeed, replica, 'tlsKey'));
  return {
    ...first,
    vote: signerFromSeed(voteSeed),
    voteSeed,
    tx: held('tx'),
    checkpoint: held('checkpoint'),
    tlsKey: mesh.publicKey,
    peer: { key: mesh.privateKeyPem, cert: mesh.certificatePem },
  };
}

function passphraseOf({ keys }: NodeConfig): string | null {
  return keys.passphraseFile === undefined ? null : readSecret('passphrase file', keys.passphraseFile);
}

/** `keys.vote` names the private key or, with a remote signer, the public one. Throws NODE_FILE_UNREADABLE, NODE_KEY_UNUSABLE. */
export function readVoteKey(config: NodeConfig): Pick<NodeIdentity, 'vote' | 'voteSeed'> {
  const passphrase = passphraseOf(config);
  const sign = (): never => {
    throw absentVoteKey(config, 'a signature');
  };
  return readKey('vote', config.keys.vote, (pem) => {
    const publicKey = decodePublicKeyPem(pem);
    if (publicKey !== undefined) return { vote: { publicKey, sign }, voteSeed: null };
    const voteSeed = decodeSeedPem(pem, passphrase);
    return { vote: signerFromSeed(voteSeed), voteSeed };
  });
}

export function absentVoteKey({ keys }: NodeConfig, neededBy: string): ChainError {
  return new ChainError('NODE_VOTE_KEY_ABSENT', { file: keys.vote, neededBy });
}

/** Throws NODE_KEY_MISMATCH unless these are the keys that are registered. */
export function checkIdentity({ vote, tx, checkpoint, tlsKey }: NodeIdentity, validator: Validator): void {
  const check = (purpose: string, expected: string, has: boolean, actual: string): void => {
    if (!has) throw new ChainError('NODE_KEY_MISMATCH', { purpose, expected, actual });
  };
  const { voteKey, txKey, checkpointKey } = validator;
  check('mesh', validator.tlsKey, tlsKey === validator.tlsKey, tlsKey);
  check('vote', voteKey, vote.publicKey === voteKey, vote.publicKey);
  check('tx', txKey, tx.of(txKey) !== undefined, tx.first.publicKey);
  check('checkpoint', checkpointKey, checkpoint.of(checkpointKey) !== undefined, checkpoint.first.publicKey);
}

/** Certificates of the servers, which may change while they run. Throws NODE_FILE_UNREADABLE, NODE_TLS_PAIR. */
export function serverFiles(config: NodeConfig): Pick<NodeIdentity, 'api' | 'webhook'> {
  const { webhook } = config;
  return {
    api: readKeyPair('API', config.api),
    webhook:
      webhook === undefined
        ? null
        : {
            ...readKeyPair('webhook', webhook),
            ...(webhook.clientCa === undefined ? {} : { clientCa: readText('client CA', webhook.clientCa) }),
            ...(webhook.pathSecretFile === undefined
              ? {}
              : { pathSecret: readSecret('path secret', webhook.pathSecretFile) }),
          },
  };
}

export function readSigningKey(purpose: string, file: string, passphrase: string | null): Signer {
  return readKey(purpose, file, (pem) => decodePrivateKeyPem(pem, passphrase));
}

/** A key for another process or thread to sign with. */
export function readSeed(purpose: string, file: string, passphrase: string | null = null): Uint8Array {
  return readKey(purpose, file, (pem) => decodeSeedPem(pem, passphrase));
}

/** Three keys share one passphrase, so the error must name the file. */
function readKey<T>(purpose: string, file: string, decode: (pem: string) => T): T {
  const pem = readText(`${purpose} key`, file);
  try {
    return decode(pem);
  } catch (cause) {
    if (!isChainError(cause)) throw cause;
    throw new ChainError('NODE_KEY_UNUSABLE', { purpose, file, reason: `${cause.message} [${cause.code}]` }, { cause });
  }
}

/** With a key and a certificate that do not match, a server would fail each handshake, or throw an error that names no file. */
export function readKeyPair(purpose: string, files: { key: string; certificate: string }): CertificateFiles {
  const key = readText(`${purpose} key`, files.key);
  const cert = readText(`${purpose} certificate`, files.certificate);
  let reason = 'the key belongs to a different certificate';
  try {
    if (new X509Certificate(cert).checkPrivateKey(createPrivateKey(key))) return { key, cert };
  } catch (error) {
    reason = (error as Error).message;
  }
  throw new ChainError('NODE_TLS_PAIR', { purpose, ...files, reason });
}
