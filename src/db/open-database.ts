import { accessSync, constants, existsSync, mkdirSync, rmSync, statSync, statfsSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { ChainError } from '../errors/chain-error.ts';
import { copyLmdb } from './lmdb/database.ts';
import { storeFailure } from './lmdb/failure.ts';
import { localKey, nameKey } from './lmdb/key.ts';
import { ProcessLock } from './lmdb/process-lock.ts';
import { looksCut, requireReadable } from './lmdb/readable.ts';
import { requireKnownSchema, SCHEMA, schemaOf, schemaWrite } from './lmdb/schema.ts';
import { syncDirectory } from '../files/sync-directory.ts';
import { Table, type Write } from './lmdb/table.ts';
import { databaseFolder, NodeDatabase } from './node-database.ts';
import type { Hash } from '../types/brand.ts';

/**
 * The directory inside a data directory in which a repair builds the new database. With the marker in it, the database is complete and only has to be moved into
 * place.
 */
export const repairFolder = 'repairing';
export const repairCompleteMarker = 'complete';
/** Exists in a data directory from before a restore deletes the old database until the new one is in place. */
export const restoreMarker = 'restore-unfinished';
/** Exists in a data directory while its database is being opened. If it is there at the start, the process before ended while opening. */
const openingMarker = 'opening';
/** LMDB crashes the process if it cannot write even its first pages. */
const freeBytesMin = 256 * 1024;
const chainKey = nameKey('meta', 'chain');

export interface NewDatabase {
  readonly chain: Hash;
  /** Node-local values that are written in the first transaction of a new database. */
  readonly local?: readonly (readonly [name: string, value: Uint8Array])[];
}

/**
 * Opens the database of `<dataDir>/db` for this process only, and creates the directory if necessary. Throws STORE_OTHER_CHAIN, STORE_IN_USE,
 * STORE_SCHEMA_NEWER, STORE_PERMISSION, STORE_NOT_A_FOLDER, STORE_FULL, STORE_DAMAGED or STORE_IO, and then leaves no lock behind. Call `opened()` of
 * the database after reading what you need: if the process ends before that, the next start checks the whole store first.
 */
export async function openDatabase(dataDir: string, options: NewDatabase): Promise<NodeDatabase> {
  prepareFolder(dataDir);
  const lock = await ProcessLock.take(dataDir);
  const path = join(dataDir, databaseFolder);
  const marker = join(dataDir, openingMarker);
  let table: Table | undefined;
  let onOpened = (): void => undefined;
  try {
    if (existsSync(marker) || looksCut(path)) await requireReadable(path);
    onOpened = (): void => rmSync(marker, { force: true });
    writeFileSync(marker, '');
    table = Table.open(path, { readOnly: false, isDense: true });
    const onClose = (): void => {
      onOpened();
      lock.release();
    };
    const store = await openDatabaseOver(table, { dir: dataDir, ...options, onOpened, onClose });
    syncDirectory(dataDir);
    syncDirectory(join(dataDir, databaseFolder));
    return store;
  } catch (error) {
    await table?.close();
    onOpened();
    lock.release();
    throw storeFailure(dataDir, 'open', error);
  }
}

/** Creates a database over an open table that is empty or belongs to this chain. Throws the same errors as `openDatabase`; the table stays open then. */
export async function openDatabaseOver(
  table: Table,
  options: NewDatabase & { readonly dir: string; readonly onOpened?: () => void; readonly onClose: () => void },
): Promise<NodeDatabase> {
  const created = await prepareTable(table, options.dir, options);
  return new NodeDatabase({ ...options, created, table });
}

/**
 * Opens an existing store for reading, also while a node uses it. It takes no lock and writes nothing. Without `chain`, it uses the chain of the
 * directory. `whole` reads all data first, in a child process. Throws STORE_NOT_FOUND or STORE_DAMAGED.
 */
export async function openDatabaseForReading(
  dataDir: string,
  options: { readonly chain?: Hash; readonly whole?: boolean } = {},
): Promise<NodeDatabase> {
  const path = join(dataDir, databaseFolder);
  if (existsSync(dataDir) && !statSync(dataDir).isDirectory())
    throw new ChainError('STORE_NOT_A_FOLDER', { path: dataDir });
  if (!existsSync(join(path, 'data.mdb'))) throw new ChainError('STORE_NOT_FOUND', { dir: dataDir });
  if (options.whole === true || looksCut(path)) await requireReadable(path);
  const table = Table.open(path, { readOnly: true, isDense: true });
  try {
    const chain = chainOf(table);
    if (chain === undefined) throw new ChainError('STORE_NOT_FOUND', { dir: dataDir });
    requireKnownSchema(table);
    assertChain(dataDir, options.chain ?? chain, chain);
    return new NodeDatabase({ dir: dataDir, chain, created: false, table, onClose: () => {} });
  } catch (error) {
    await table.close();
    throw storeFailure(dataDir, 'open', error);
  }
}

/**
 * Copies all synced data of `dataDir` to the data directory `to`, which must not exist. A node may be using `dataDir`. Throws STORE_NOT_FOUND,
 * STORE_FULL, STORE_DAMAGED or STORE_IO.
 */
export async function copyDatabase(dataDir: string, to: string): Promise<void> {
  const from = join(dataDir, databaseFolder);
  if (!existsSync(join(from, 'data.mdb'))) throw new ChainError('STORE_NOT_FOUND', { dir: dataDir });
  const folder = join(to, databaseFolder);
  if (looksCut(from)) await requireReadable(from);
  try {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    await copyLmdb(from, folder);
    for (const each of [folder, to, dirname(to)]) syncDirectory(each);
  } catch (error) {
    throw storeFailure(to, 'write', error);
  }
}

function prepareFolder(dataDir: string): void {
  try {
    if (!existsSync(dataDir)) {
      mkdirSync(dataDir, { recursive: true, mode: 0o700 });
      syncDirectory(dirname(dataDir));
    }
    if (!statSync(dataDir).isDirectory()) throw new ChainError('STORE_NOT_A_FOLDER', { path: dataDir });
    if (existsSync(join(dataDir, repairFolder, repairCompleteMarker)))
      throw new ChainError('STORE_REPAIR_UNFINISHED', { dir: dataDir });
    if (existsSync(join(dataDir, restoreMarker))) throw new ChainError('STORE_RESTORE_UNFINISHED', { dir: dataDir });
    accessSync(dataDir, constants.R_OK | constants.W_OK | constants.X_OK);
    // LMDB's own message does not name the file that it may not write.
    for (const name of ['data.mdb', 'lock.mdb']) {
      const file = join(dataDir, databaseFolder, name);
      if (existsSync(file)) accessSync(file, constants.R_OK | constants.W_OK);
    }
    const { bavail, bsize } = statfsSync(dataDir);
    if (bavail * bsize < freeBytesMin) throw new ChainError('STORE_FULL', { path: dataDir });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST')
      throw new ChainError('STORE_NOT_A_FOLDER', { path: dataDir });
    throw storeFailure(dataDir, 'read and write', error);
  }
}

/** Returns true if the table was empty: then it gets the schema and the chain in one transaction. */
async function prepareTable(table: Table, dataDir: string, { chain, local = [] }: NewDatabase): Promise<boolean> {
  if (schemaOf(table) === undefined) {
    const first: Write[] = local.map(([name, value]) => [localKey(name), value]);
    await table.write([schemaWrite(SCHEMA.compact), [chainKey, Buffer.from(chain, 'ascii')], ...first]);
    return true;
  }
  requireKnownSchema(table);
  assertChain(dataDir, chain, chainOf(table) ?? ('' as Hash));
  if (schemaOf(table) !== SCHEMA.compact) await table.write([schemaWrite(SCHEMA.compact)]);
  return false;
}

function chainOf(table: Table): Hash | undefined {
  const bytes = table.get(chainKey);
  return bytes === undefined ? undefined : (Buffer.from(bytes).toString('ascii') as Hash);
}

function assertChain(dir: string, expected: Hash, found: Hash): void {
  if (expected !== found) throw new ChainError('STORE_OTHER_CHAIN', { dir, expected, found });
}
