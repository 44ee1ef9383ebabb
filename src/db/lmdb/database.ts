import { open } from 'lmdb';

/** The part of LMDB that the table needs. The simulator and the tests use a model instead, which a property test compares with the real database. */
export interface Database {
  get(key: Buffer): Buffer | undefined;
  doesExist(key: Buffer): boolean;
  /** `[from, to)` in the order of the keys; `reverse` swaps start and end. */
  getKeys(range: DatabaseRange): Iterable<Buffer>;
  getRange(range: DatabaseRange): Iterable<{ readonly key: Buffer; readonly value: Buffer }>;
  /** All puts and removes inside `action` are one transaction; resolves when it is synced. Only this promise can reject. */
  batch(action: () => void): Promise<unknown>;
  put(key: Buffer, value: Buffer): unknown;
  remove(key: Buffer): unknown;
  getStats(): object;
  /** Replaces the file with one that has only the live entries. A model has no file. */
  rewrite?(): Promise<void>;
  close(): Promise<void>;
}

export interface DatabaseRange {
  readonly start: Buffer;
  readonly end: Buffer;
  readonly exclusiveStart?: boolean;
  readonly inclusiveEnd?: boolean;
  readonly reverse?: boolean;
}

/** Copies the synced data, compacted, to the empty directory `to`. Other users of `path` are not affected. */
export async function copyLmdb(path: string, to: string): Promise<void> {
  const db = open({ path, readOnly: true, keyEncoding: 'binary', encoding: 'binary', noSubdir: false });
  try {
    await db.backup(to, true);
  } finally {
    await db.close();
  }
}

/** LMDB in the directory `path`. "Committed" means synced. */
export function openLmdb(path: string, options: { readonly readOnly: boolean }): Database {
  const settings = {
    path,
    readOnly: options.readOnly,
    keyEncoding: 'binary',
    encoding: 'binary',
    overlappingSync: false,
    // The table makes its own batches. lmdb's have a promise that nobody gets, so a failed commit would end the process with an error without a code.
    eventTurnBatching: false,
    // For `beginBatch`. lmdb documents it, but its types lack it.
    txnStartThreshold: 1,
    cache: false,
    noSubdir: false,
  } as const;
  return open<Buffer, Buffer>(settings);
}

/**
 * `batch`, begun at once. lmdb would wait for the next turn of the event loop, and so for the syncs of the write-ahead log, which can run beside its own.
 * It checks `txnStartThreshold` only at a further operation.
 */
export function beginBatch(db: Database, action: () => void): Promise<unknown> {
  return Promise.all([db.batch(action), db.batch(() => undefined)]);
}
