import { renameSync, statfsSync, statSync } from 'node:fs';
import { open, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { ChainError } from '../../errors/chain-error.ts';
import { syncDirectory } from '../../files/sync-directory.ts';
import { beginBatch, openLmdb, type Database, type DatabaseRange } from './database.ts';

/** One step of the copy blocks the event loop for a few milliseconds. */
const STEP_ENTRIES_MAX = 2_000;
const STEP_BYTES_MAX = 2 * 1024 * 1024;
/** Passes over the keys that were written during the pass before. Writers wait for one more, however many keys are left. */
const CATCH_UP_PASSES_MAX = 8;
/** The copy must never be the reason why a block finds no room. */
const RESERVE_BYTES = 64 * 1024 * 1024;
/** Below and above every key: no bucket has the number 0 or 255. */
const ALL_KEYS = { start: Buffer.from([0]), end: Buffer.from([255]) } as const;

type Entry = { readonly key: Buffer; readonly value: Buffer | undefined };

/**
 * LMDB that can move to a new file while it is in use. LMDB never overwrites what it deletes, and its own compaction copies pages with their unused
 * parts. So the live entries are put into a new database, one by one.
 *
 * Durability: every write goes to the old file, until the new one has the same entries, synced. Then writers wait, one rename replaces the file, and
 * the directory is synced before the next write. So after a crash, either file has everything that was acknowledged.
 */
export class RewritableLmdb implements Database {
  readonly #path: string;
  #db: Database;
  /** During a rewrite: the keys, as Latin-1 text, that were written since they may have been copied. */
  #changed: Set<string> | undefined;
  #lastBatch: Promise<unknown> = Promise.resolve();
  #paused: Promise<void> | undefined;
  /** Set if it is unknown which file a crash would leave: then nothing may be written to either. */
  #failure: Error | undefined;
  #rewriting: Promise<void> | undefined;
  #closed = false;

  constructor(path: string) {
    this.#path = path;
    this.#db = openLmdb(path, { readOnly: false });
  }

  get(key: Buffer): Buffer | undefined {
    return this.#db.get(key);
  }

  doesExist(key: Buffer): boolean {
    return this.#db.doesExist(key);
  }

  getKeys(range: DatabaseRange): Iterable<Buffer> {
    return this.#db.getKeys(range);
  }

  getRange(range: DatabaseRange): ReturnType<Database['getRange']> {
    return this.#db.getRange(range);
  }

  getStats(): object {
    return this.#db.getStats();
  }

  batch(action: () => void): Promise<unknown> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    if (this.#paused !== undefined) return this.#paused.then(() => this.batch(action));
    this.#lastBatch = beginBatch(this.#db, action);
    return this.#lastBatch;
  }

  put(key: Buffer, value: Buffer): unknown {
    this.#changed?.add(key.toString('latin1'));
    return this.#db.put(key, value);
  }

  remove(key: Buffer): unknown {
    this.#changed?.add(key.toString('latin1'));
    return this.#db.remove(key);
  }

  /** One at a time. No iterator may be open across a turn of the event loop meanwhile. */
  rewrite(): Promise<void> {
    this.#rewriting = this.#rewrite();
    return this.#rewriting;
  }

  async close(): Promise<void> {
    this.#closed = true;
    await this.#rewriting?.catch(() => undefined);
    await this.#db.close();
  }

  async #rewrite(): Promise<void> {
    const folder = join(this.#path, 'next');
    const file = join(this.#path, 'data.mdb');
    await rm(folder, { recursive: true, force: true });
    this.#requireRoom(statSync(file).size);
    // The last close of the old file frees its blocks, which takes long: this one does it off the event loop.
    const oldFile = await open(file);
    let unused: Database | undefined;
    try {
      const [old, next] = [this.#db, openLmdb(folder, { readOnly: false })];
      unused = next;
      await this.#copyTo(next);
      await this.#switchTo(next, folder);
      unused = old;
    } finally {
      this.#changed = undefined;
      await unused?.close();
      await oldFile.close();
      await rm(folder, { recursive: true, force: true });
    }
  }

  async #copyTo(next: Database): Promise<void> {
    await this.#takeChanged();
    let range: DatabaseRange = ALL_KEYS;
    for (;;) {
      const last = await this.#copyStep(this.#db.getRange(range), next);
      if (last === undefined) break;
      range = { ...ALL_KEYS, start: last, exclusiveStart: true };
    }
    for (let pass = 0; pass < CATCH_UP_PASSES_MAX; pass++) if ((await this.#catchUp(next)) < STEP_ENTRIES_MAX) break;
  }

  async #switchTo(next: Database, folder: string): Promise<void> {
    const paused = Promise.withResolvers<void>();
    this.#paused = paused.promise;
    try {
      await this.#catchUp(next);
      this.#moveIn(folder);
      this.#db = next;
    } finally {
      this.#paused = undefined;
      paused.resolve();
    }
  }

  /** Readers in other processes keep the old pair of files. LMDB rebuilds a lock file that nobody has open, so a crash between the two is harmless. */
  #moveIn(folder: string): void {
    try {
      for (const name of ['lock.mdb', 'data.mdb']) renameSync(join(folder, name), join(this.#path, name));
      syncDirectory(this.#path);
    } catch (error) {
      this.#failure = error as Error;
      throw error;
    }
  }

  /** Copies the keys that changed since the last call, and returns their number. */
  async #catchUp(next: Database): Promise<number> {
    const names = await this.#takeChanged();
    const entries = names.values().map((name): Entry => {
      const key = Buffer.from(name, 'latin1');
      return { key, value: this.#db.get(key) };
    });
    // Without `return`, so that each step continues where the one before stopped.
    const rest = { [Symbol.iterator]: () => ({ next: () => entries.next() }) };
    while ((await this.#copyStep(rest, next)) !== undefined);
    return names.size;
  }

  /** Begins a new list of changed keys, and resolves with the old one when its writes can be read. */
  async #takeChanged(): Promise<ReadonlySet<string>> {
    const names = this.#changed ?? new Set<string>();
    this.#changed = new Set();
    await this.#lastBatch;
    return names;
  }

  /** Copies the first entries in one transaction. Resolves with the last key, or undefined if there was none. */
  async #copyStep(entries: Iterable<Entry>, next: Database): Promise<Buffer | undefined> {
    const step: Entry[] = [];
    let bytes = 0;
    for (const entry of entries) {
      step.push(entry);
      bytes += entry.value?.length ?? 0;
      if (step.length >= STEP_ENTRIES_MAX || bytes >= STEP_BYTES_MAX) break;
    }
    if (step.length === 0) return undefined;
    if (this.#closed) throw new ChainError('STORE_CLOSED', { operation: 'write' });
    this.#requireRoom(bytes);
    await next.batch(() => {
      for (const { key, value } of step) {
        if (value === undefined) next.remove(key);
        else next.put(key, value);
      }
    });
    return step.at(-1)?.key;
  }

  #requireRoom(bytes: number): void {
    const { bavail, bsize } = statfsSync(this.#path);
    if (bavail * bsize < bytes + RESERVE_BYTES) throw new ChainError('STORE_FULL', { path: this.#path });
  }
}
