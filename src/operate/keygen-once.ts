import { existsSync } from 'node:fs';
import { readFile, rename, rm } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { openNodeDescriptor, signNodeDescriptor } from '../client/descriptor.ts';
import { REPLICA_VARIABLE } from '../config/config.ts';
import { descriptorLine, readText } from '../config/files.ts';
import { decodePrivateKeyPem } from '../crypto/index.ts';
import { ChainError } from '../errors/chain-error.ts';
import { replaceDurableFile } from '../files/durable-file.ts';
import { keysOf, type NodeDescriptor } from '../ledger/descriptor.ts';
import { nameServer } from './certificates-command.ts';
import { keygen, readMembers, serverNames, type KeygenOptions } from './keygen.ts';

const COPY_POLL_MS = 250;

/** Waits until the plugin has copied a running replica to this volume. It writes the descriptor last. */
export async function untilCopied(dir: string, who: 'all' | 'further'): Promise<void> {
  const isCopied = (): boolean => existsSync(join(dir, 'descriptor.json'));
  if (isCopied() || (who === 'further' && process.env[REPLICA_VARIABLE] === '0')) return;
  // The first process of a container ignores a signal for which it has no handler.
  process.once('SIGTERM', () => process.exit(143));
  console.error(
    'This replica has an empty volume, and waits for a copy of a running one. ' +
      `If it is new, run your \`kubectl chain node scale\` command again. If it has lost its volume, run \`kubectl chain node rebuild ${hostname()}\`.`,
  );
  while (!isCopied()) await sleep(COPY_POLL_MS);
}

/**
 * Returns the descriptor of the directory, and creates the keys if there are none. If the process is killed, the directory has all keys or none. Existing keys
 * stay, but the descriptor and the names in the certificates follow the options, so that a wrong address or a forgotten member can be corrected before
 * the genesis. Throws DESCRIPTOR_INVALID if the keys belong to another organisation.
 */
export async function keygenOnce(options: KeygenOptions): Promise<string> {
  const { dir, org } = options;
  const file = join(dir, 'descriptor.json');
  if (!existsSync(file)) {
    if (existsSync(join(dir, 'keys'))) throw new ChainError('NODE_FILE_EXISTS', { file: join(dir, 'keys') });
    const aside = `${dir}.new`;
    await rm(aside, { recursive: true, force: true });
    await keygen({ ...options, dir: aside });
    await rename(aside, dir);
  }
  const made = openNodeDescriptor(file, descriptorLine('node descriptor', file));
  if (made.org !== org)
    throw new ChainError('DESCRIPTOR_INVALID', { file, reason: `belongs to ${made.org}, not to ${org}` });
  describeAgain(file, made, options);
  for (const purpose of ['api', 'webhook'] as const) await nameServer(dir, purpose, serverNames(options));
  return readFile(file, 'utf8');
}

function describeAgain(file: string, made: NodeDescriptor, options: KeygenOptions): void {
  const { dir, peerAddress, apiUrl, votesRequired, passphrase } = options;
  const validator = { ...made.validator, peerAddress, apiUrl };
  const described = { ...made, validator, votesRequired, members: readMembers(options) };
  if (isDeepStrictEqual(described, made)) return;
  const signers = ['keys/vote.pem', 'keys/tx.pem', 'tls/peer.key', 'keys/checkpoint.pem'].map((name) =>
    decodePrivateKeyPem(readText('private key', join(dir, name)), passphrase),
  );
  // After a rotation of its keys, the chain has the node's present description.
  if (
    !isDeepStrictEqual(
      signers.map(({ publicKey }) => publicKey),
      keysOf(validator),
    )
  )
    return;
  const line = signNodeDescriptor(described, signers);
  openNodeDescriptor(file, line);
  replaceDurableFile(file, line, 0o644);
}
