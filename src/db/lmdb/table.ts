import { ChainError } from '../../errors/chain-error.ts';
import type { Steps } from '../../math/steps.ts';
import { inBackground } from '../../time-slicer.ts';
import { openLmdb, type Database } from './database.ts';
import { DenseDatabase } from './dense-database.ts';
import { causeOfCommit, storeFailure } from './failure.ts';
import { RewritableLmdb } from './rewrite.ts';

/**
 * One write: a value, or null to delete. `pack` makes a smaller form of the value for the disk, which its readers must accept too. It runs only when
 * the write has ceased to linger, so a value that is read or replaced before that is neither unpacked nor packed.
 */
export type Write = readonly [key: Buffer, value: Uint8Array | null, pack?: () => Uint8Array];

/** A lingering layer with this many writes, which is a block of some ten records, is packed in the background. */
const backgroundWritesMin = 128;

/**
 * A body would have to wait for the transaction of a lingering layer, which writes a page for nearly every row. So while bodies keep coming, the layer
 * lingers again, within these limits. A backup lacks what lingers, and consensus would stop if many more blocks waited.
 */
const LINGER_AGAIN = { timesMax: 4, writesMax: 4_096, batchesMax: 24 };

export interface KeyRange {
  /** Inclusive lower bound. */
  readonly from: Buffer;
  /** Exclusive upper bound. */
  readonly to: Buffer;
  readonly reverse?: boolean;
  readonly limit?: number;
}

/** The batches that share one transaction. */
interface Layer {
  /** By the key as Latin-1 text; the last write of a key wins. */
  readonly writes: Map<string, Write>;
  readonly callers: { readonly resolve: () => void; readonly reject: (error: ChainError) => void }[];
  state: 'lingering' | 'ahead' | 'due' | 'writing';
  /** Calls with several writes, which are mostly blocks. */
  batches: number;
}

/**
 * An ordered map of bytes over LMDB with atomic batches.
 *
 * Durability: one LMDB transaction runs at a time, on LMDB's writer thread. All calls that arrive in the meantime share the next transaction and
 * its fdatasync (overlappingSync is off, so "committed" means synced). A call with `lingerMs` waits until then for others; a call without it starts
 * the transaction for all. The promise of `write` resolves after the sync. Batches become durable in the order of the calls: if batch n is on disk,
 * so is n-1. Only `writeAhead` overtakes batches that linger.
 *
 * Visibility: a batch is visible to every read from the moment `write` is called. Until it is synced, it is in a layer in memory, which reads check
 * first, newest first. There are at most three layers: one that is being written, one that goes ahead, and one that waits. A caller that must not
 * act on unsynced data waits for the promise.
 *
 * After a failed write nothing more is written: the file is in the state of an earlier batch, and another write would leave a hole. Reads still
 * work and still see each batch from the moment of its call, so that no caller reads a hole before it learns of the failure.
 */
export class Table {
  readonly #path: string;
  readonly #db: Database;
  readonly #layers: Layer[] = [];
  #writer: Promise<void> | undefined;
  #lingering: NodeJS.Timeout | undefined;
  /** Whether a write went ahead since that timer began. */
  #wasOvertaken = false;
  #failure: ChainError | undefined;
  #closed = false;

  /** `path` is for messages. To open a directory on a disk, use `Table.open`. */
  constructor(path: string, db: Database) {
    this.#path = path;
    this.#db = db;
  }

  /** `isDense`: for the buckets of a chain; see dense-database.ts. */
  static open(path: string, { readOnly, isDense = false }: { readOnly: boolean; isDense?: boolean }): Table {
    try {
      const db = readOnly ? openLmdb(path, { readOnly }) : new RewritableLmdb(path);
      return new Table(path, isDense ? new DenseDatabase(db) : db);
    } catch (error) {
      throw storeFailure(path, 'open', error);
    }
  }

  get(key: Buffer): Uint8Array | undefined {
    if (this.#layers.length > 0) {
      const name = key.toString('latin1');
      for (let i = this.#layers.length - 1; i >= 0; i--) {
        const write = (this.#layers[i] as Layer).writes.get(name);
        if (write !== undefined) return write[1] ?? undefined;
      }
    }
    const value = this.#read(() => this.#db.get(key));
    return value === undefined ? undefined : new Uint8Array(value.buffer, value.byteOffset, value.length);
  }

  has(key: Buffer): boolean {
    if (this.#layers.length > 0) return this.get(key) !== undefined;
    return this.#read(() => this.#db.doesExist(key));
  }

  /** Keys of the range in order (or in reverse order), including those that are not synced yet. */
  keys(range: KeyRange): Buffer[] {
    return this.#read(() => this.#keysIn(range));
  }

  #keysIn(range: KeyRange): Buffer[] {
    const limit = range.limit ?? Infinity;
    const pending = this.#pendingIn(range);
    const result: Buffer[] = [];
    let next = 0;
    const order = range.reverse === true ? -1 : 1;
    const takePendingBefore = (key: Buffer | undefined): void => {
      while (next < pending.length && result.length < limit) {
        const [candidate, live] = pending[next] as (typeof pending)[number];
        const side = key === undefined ? -1 : order * Buffer.compare(candidate, key);
        if (side > 0) return;
        next += 1;
        if (live) result.push(candidate);
      }
    };
    if (limit > 0) {
      const deleted = new Set(pending.map(([key]) => key.toString('latin1')));
      for (const key of this.#storedKeys(range)) {
        takePendingBefore(key);
        if (result.length >= limit) return result;
        if (!deleted.has(key.toString('latin1'))) result.push(key);
        if (result.length >= limit) return result;
      }
    }
    takePendingBefore(undefined);
    return result;
  }

  /** Entries of the range in ascending order, synced data only; for a full scan. */
  *entries(range: { readonly from: Buffer; readonly to: Buffer }): Generator<readonly [Buffer, Uint8Array]> {
    const all = this.#read(() => this.#db.getRange({ start: range.from, end: range.to })[Symbol.iterator]());
    for (;;) {
      const next = this.#read(() => all.next());
      if (next.done === true) return;
      yield [next.value.key, next.value.value];
    }
  }

  /** All writes or none; see the class comment. The caller must not change the values afterwards. `lingerMs`: how long the write may wait for others. */
  write(writes: readonly Write[], lingerMs = 0): Promise<void> {
    if (this.#closed && this.#failure === undefined)
      return Promise.reject(new ChainError('STORE_CLOSED', { operation: 'write' }));
    const layer = this.#waitingLayer() ?? this.#newLayer(this.#layers.length, 'lingering');
    const done = this.#keep(writes, layer);
    if (lingerMs === 0) this.#endLingering();
    else if (this.#lingering === undefined) this.#linger(layer, lingerMs, LINGER_AGAIN.timesMax);
    return done;
  }

  /** The same at once, but without the writes that linger. These must not have its keys, and it must not depend on them. */
  writeAhead(writes: readonly Write[]): Promise<void> {
    if (this.#waitingLayer()?.state !== 'lingering') return this.write(writes);
    this.#wasOvertaken = true;
    const before = this.#layers.at(-2);
    const done = this.#keep(writes, before?.state === 'ahead' ? before : this.#newLayer(-1, 'ahead'));
    this.#startWriter();
    return done;
  }

  #waitingLayer(): Layer | undefined {
    const last = this.#layers.at(-1);
    return last?.state === 'writing' ? undefined : last;
  }

  #newLayer(at: number, state: Layer['state']): Layer {
    const layer: Layer = { writes: new Map(), callers: [], state, batches: 0 };
    this.#layers.splice(at, 0, layer);
    return layer;
  }

  #keep(writes: readonly Write[], layer: Layer): Promise<void> {
    for (const write of writes) layer.writes.set(write[0].toString('latin1'), write);
    if (writes.length > 1) layer.batches += 1;
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    return new Promise((resolve, reject) => layer.callers.push({ resolve, reject }));
  }

  #linger(layer: Layer, lingerMs: number, timesLeft: number): void {
    this.#wasOvertaken = false;
    this.#lingering = setTimeout(() => {
      const hasRoom = layer.writes.size < LINGER_AGAIN.writesMax && layer.batches < LINGER_AGAIN.batchesMax;
      const mayWait = layer.state === 'lingering' && timesLeft > 0 && hasRoom;
      if (mayWait && this.#wasOvertaken) this.#linger(layer, lingerMs, timesLeft - 1);
      else void this.#packAndWrite();
    }, lingerMs);
  }

  /** Packing is most of this thread's work for a block. The layer lingers until it is done, so that `writeAhead` still overtakes it. */
  async #packAndWrite(): Promise<void> {
    this.#lingering = undefined;
    const layer = this.#waitingLayer();
    if (layer?.state !== 'lingering') return;
    // The transaction meets the same error, and reports it.
    if (isLarge(layer)) await inBackground(packWhileLingering(layer)).catch(() => undefined);
    if (layer.state === 'lingering') this.#endLingering();
  }

  #endLingering(): void {
    clearTimeout(this.#lingering);
    this.#lingering = undefined;
    const layer = this.#waitingLayer();
    if (layer !== undefined) layer.state = 'due';
    this.#startWriter();
  }

  #startWriter(): void {
    if (this.#failure === undefined) this.#writer ??= this.#writeWaiting();
  }

  async #writeWaiting(): Promise<void> {
    // Calls of the same event-loop turn share one transaction.
    await Promise.resolve();
    for (let layer = this.#layers[0], wasAhead = false; layer !== undefined; layer = this.#layers[0]) {
      if (layer.state === 'lingering' && (wasAhead || isLarge(layer))) break;
      wasAhead = layer.state === 'ahead';
      layer.state = 'writing';
      try {
        await this.#commit(layer.writes.values());
      } catch (error) {
        this.#failure = storeFailure(this.#path, 'write', await causeOfCommit(error));
        for (const { reject } of this.#layers.flatMap(({ callers }) => callers)) reject(this.#failure);
        break;
      }
      this.#layers.shift();
      for (const { resolve } of layer.callers) resolve();
    }
    this.#writer = undefined;
  }

  async #commit(writes: Iterable<Write>): Promise<void> {
    await this.#db.batch(() => {
      for (const [key, value, pack] of writes) {
        if (value === null) this.#db.remove(key);
        else this.#db.put(key, asBuffer(pack?.() ?? value));
      }
    });
  }

  /** Removes from the file whatever synced writes have deleted or replaced; see rewrite.ts. Throws STORE_CLOSED, STORE_FULL or STORE_IO. */
  async rewrite(): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#closed) throw new ChainError('STORE_CLOSED', { operation: 'write' });
    try {
      await this.#db.rewrite?.();
    } catch (error) {
      throw storeFailure(this.#path, 'rewrite', await causeOfCommit(error));
    }
  }

  /** Bytes of the file that hold data, and entries. */
  stats(): { readonly bytesUsed: number; readonly entries: number } {
    const stats = this.#db.getStats() as { pageSize: number; lastPageNumber: number; entryCount: number };
    return { bytesUsed: stats.pageSize * (stats.lastPageNumber + 1), entries: stats.entryCount };
  }

  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    this.#endLingering();
    await this.#writer;
    await this.#db.close();
  }

  #storedKeys(range: KeyRange): Iterable<Buffer> {
    if (range.reverse !== true) return this.#db.getKeys({ start: range.from, end: range.to });
    return this.#db.getKeys({
      start: range.to,
      exclusiveStart: true,
      end: range.from,
      inclusiveEnd: true,
      reverse: true,
    });
  }

  /** Keys of the range that unsynced batches touch, in the order of the range; `live` is false for a deletion. */
  #pendingIn(range: KeyRange): (readonly [key: Buffer, live: boolean])[] {
    const found = new Map<string, boolean>();
    const from = range.from.toString('latin1');
    const to = range.to.toString('latin1');
    for (const layer of this.#layers) {
      // Latin-1 strings compare like the bytes that they represent.
      for (const [name, [, value]] of layer.writes) if (name >= from && name < to) found.set(name, value !== null);
    }
    const names = [...found.keys()].sort();
    if (range.reverse === true) names.reverse();
    return names.map((name) => [Buffer.from(name, 'latin1'), found.get(name) === true]);
  }

  /** LMDB finds some damage only when it reads. Throws STORE_CLOSED, STORE_DAMAGED or STORE_IO. */
  #read<T>(body: () => T): T {
    if (this.#closed) throw new ChainError('STORE_CLOSED', { operation: 'read' });
    try {
      return body();
    } catch (error) {
      throw storeFailure(this.#path, 'read', error);
    }
  }
}

const isLarge = ({ writes }: Layer): boolean => writes.size >= backgroundWritesMin;

function* packWhileLingering(layer: Layer): Steps<void> {
  for (const [name, write] of [...layer.writes]) {
    if (layer.state !== 'lingering') return;
    const [key, value, pack] = write;
    // A later block may have replaced it during a pause.
    if (pack === undefined || layer.writes.get(name) !== write) continue;
    const packed = pack();
    layer.writes.set(name, [key, value, () => packed]);
    yield;
  }
}

function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}
