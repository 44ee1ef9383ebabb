/** A backup is unpacked and verified beside the node's data, on the same file system, and only then takes its place. */
import { createReadStream, existsSync, linkSync, mkdirSync, readFileSync, renameSync, statSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { authorOf, isKeyOf, MESH_KEY_ENTRY, unknownAuthor } from '../../client/backup-signature.ts';
import type { NodeConfig } from '../../config/config.ts';
import { readText } from '../../config/files.ts';
import { readSigningKey } from '../../config/identity.ts';
import { ChainError, isChainError } from '../../errors/chain-error.ts';
import { readBackupArchive, requireBackupOf } from '../../files/backup-archive.ts';
import { decrypted, decrypterFor } from '../../files/backup-encryption.ts';
import { fileBytes } from '../../files/disk-space.ts';
import { createDurableFile, renameDurably, replaceDurableFile } from '../../files/durable-file.ts';
import { syncDirectory } from '../../files/sync-directory.ts';
import type { LoadedGenesis } from '../../ledger/index.ts';
import type { PublicKeyHex } from '../../types/brand.ts';
import { accessFiles, DATABASES, dataKeysIn, identityFiles } from './node-files.ts';
import type { Overflow } from './overflow.ts';
import { counted, type Progress } from './progress.ts';
import { firstProblemIn, provenValidatorsIn } from './verify.ts';

export interface ArchiveKeys {
  /** A file with private age keys. */
  readonly identity?: string;
  /** The node's public mesh key, if neither the genesis nor the backup's history proves it. */
  readonly signer?: string;
}

interface Staging {
  readonly staged: string;
  readonly overflow: Overflow;
  readonly progress: Progress;
}

/** `from`: an archive, `-` for one on standard input, or a directory of `backup --out`. Throws the BACKUP errors. */
export async function stage(
  from: string,
  { staged, overflow, progress }: Staging,
  org: string,
  genesis: LoadedGenesis,
  { identity, signer, meshKeyFile }: ArchiveKeys & { readonly meshKeyFile?: string },
): Promise<void> {
  const write = async (name: string, content: AsyncIterable<Buffer>, bytes: number): Promise<void> => {
    const database = DATABASES.find((one) => name === `data/${one}`);
    if (database !== undefined) overflow.makeRoom(database, bytes);
    const chunks = database === undefined ? content : counted(content, `unpacking ${database}`, bytes, progress);
    await writeFile(withParent(join(staged, name)), chunks, { mode: 0o600, flush: true });
  };
  const file = from === '-' ? 'on standard input' : from;
  let unprovenKey: PublicKeyHex | undefined;
  if (statSync(from, { throwIfNoEntry: false })?.isDirectory() === true) {
    for (const name of [...DATABASES, ...dataKeysIn(from)])
      if (existsSync(join(from, name)))
        await write(`data/${name}`, createReadStream(join(from, name)), fileBytes(join(from, name)));
  } else {
    const decrypter = identity === undefined ? undefined : decrypterFor(identity, readText('age identity', identity));
    const input = decrypted(file, () => (from === '-' ? process.stdin : createReadStream(from)), decrypter);
    const manifest = await readBackupArchive(file, input, write);
    requireBackupOf(file, manifest, { org, chain: genesis.hash });
    const meshKey = join(staged, MESH_KEY_ENTRY);
    const author = authorOf(file, manifest, existsSync(meshKey) ? readFileSync(meshKey, 'utf8') : '');
    if (signer !== undefined && author !== signer) throw unknownAuthor(file, org);
    const isKnown = author === (signer ?? presentKey(meshKeyFile)) || isKeyOf(org, author, genesis.genesis.validators);
    if (!isKnown) unprovenKey = author;
  }
  const reason = await firstProblemIn(join(staged, 'data'), genesis, progress).catch((error: unknown) => {
    if (isChainError(error, 'STORE_NOT_FOUND')) return 'it has no database';
    if (isChainError(error, 'STORE_DAMAGED')) return error.message;
    if (!isChainError(error, 'STORE_OTHER_CHAIN')) throw error;
    const { found, expected } = error.payload;
    throw new ChainError('BACKUP_FOREIGN', { file, found: `chain ${found}`, expected });
  });
  if (reason !== undefined) throw new ChainError('BACKUP_DAMAGED', { file, reason });
  // A node that joined later, or got new keys by a vote.
  if (unprovenKey !== undefined && !isKeyOf(org, unprovenKey, await provenValidatorsIn(join(staged, 'data'))))
    throw unknownAuthor(file, org);
}

/** A node that still has its key knows its own backups, even if their history has a gap. */
function presentKey(file: string | undefined): PublicKeyHex | undefined {
  try {
    return file === undefined ? undefined : readSigningKey('mesh', file, null).publicKey;
  } catch {
    // The restore replaces a lost or damaged key.
    return undefined;
  }
}

/**
 * Keeps what it replaces in `kept`. The order makes an interruption safe: the old database without its log is fenced, so is the new one, and the node
 * never has keys without a database, with which the only validator would begin the chain anew.
 *
 * Returns the step that writes a missing descriptor. A new replica starts as soon as that file exists, so it must come last of all.
 */
export function adopt(staged: string, kept: string, config: NodeConfig): () => void {
  const { dataDir } = config;
  setAside(dataDir, ['wal', 'store'], kept);
  for (const name of [...dataKeysIn(join(staged, 'data')), ...DATABASES]) {
    const [source, target] = [join(staged, 'data', name), join(dataDir, name)];
    if (!existsSync(source)) continue;
    if (existsSync(target)) linkSync(target, withParent(join(kept, name)));
    renameDurably(source, withParent(target));
  }
  syncDirectory(dataDir);
  const missing = [...accessFiles(config)].filter(([, target]) => !existsSync(target));
  let release = (): void => undefined;
  for (const [name, target] of [...identityFiles(config, join(staged, 'tls')), ...missing]) {
    if (!existsSync(join(staged, name))) continue;
    const content = readFileSync(join(staged, name));
    const before = existsSync(target) ? readFileSync(target) : undefined;
    if (before?.equals(content) === true) continue;
    if (before !== undefined) createDurableFile(withParent(join(kept, name)), before, 0o600);
    const write = (): void => replaceDurableFile(withParent(target), content, 0o600);
    if (name === 'descriptor.json' && before === undefined) release = write;
    else write();
    if (before !== undefined) console.log(`replaced ${target}`);
  }
  return release;
}

export function setAside(dataDir: string, names: readonly string[], kept: string): void {
  for (const name of names)
    if (existsSync(join(dataDir, name))) renameSync(join(dataDir, name), withParent(join(kept, name)));
  syncDirectory(dataDir);
}

function withParent(path: string): string {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  return path;
}
