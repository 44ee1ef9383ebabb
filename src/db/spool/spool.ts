import { join } from 'node:path';
import { ChainError } from '../../errors/chain-error.ts';
import { storeFailure } from '../lmdb/failure.ts';
import type { Disk } from '../wal/disk.ts';
import { nodeDisk } from '../wal/node-disk.ts';
import { readFolder, type Segment } from './folder.ts';
import { encodeEntries, entryBytesMax, segmentHeader, segmentName } from './segment.ts';

/** Maximum size of one file. Entries that are in the log are removed file by file. */
const segmentBytes = 1024 * 1024;
/** Beyond this size a file grows in steps of it, filled with zeros. A sync that need not store a new file size takes half the time. */
const growthBytes = 64 * 1024;
/** Name of a file that is being created; it gets its real name when it is complete. */
const unfinishedName = 'unfinished';

export interface SpoolOptions {
  /** Called when the directory has no spool. Returns 32 hexadecimal digits that no spool has used before. */
  readonly newId: () => string;
  readonly disk?: Disk;
}

interface Append {
  readonly entries: readonly Uint8Array[];
  readonly resolve: (first: number) => void;
  readonly reject: (error: unknown) => void;
}

/**
 * Entries that are acknowledged here and go to the log later, in order. **Durability**: when `append` resolves, the entries survive kill -9 and a
 * power failure. They stay until the caller drops them, once they are in the log. A failed append leaves nothing that counts: the next one begins
 * another file at the same position. Appends that wait at the same time share one write and one sync.
 */
export class Spool {
  readonly id: string;
  readonly #dir: string;
  readonly #disk: Disk;
  #entries: Uint8Array[];
  #first: number;
  #bytes: number;
  #segments: Segment[];
  #offset = 0;
  #queue: Append[] = [];
  #skips: (() => Promise<void>)[] = [];
  #writing: Promise<void> | undefined;
  /** Files to remove, oldest first, so that there is never a gap between two files. */
  readonly #gone: Segment[] = [];
  #removing: Promise<void> = Promise.resolve();
  #closed = false;

  /** Reads the existing entries. Throws STORE_DAMAGED if entries are missing in the middle, STORE_IO. */
  static async open(dir: string, options: SpoolOptions): Promise<Spool> {
    const disk = options.disk ?? nodeDisk;
    try {
      const { id = options.newId(), first, entries, segments } = await readFolder(dir, disk);
      return new Spool(dir, disk, id, first, entries, segments);
    } catch (error) {
      throw storeFailure(dir, 'reading', error);
    }
  }

  constructor(dir: string, disk: Disk, id: string, first: number, entries: Uint8Array[], segments: readonly Segment[]) {
    this.#dir = dir;
    this.#disk = disk;
    this.id = id;
    this.#first = first;
    this.#entries = entries;
    this.#bytes = entries.reduce((sum, entry) => sum + entry.length, 0);
    this.#segments = [...segments];
  }

  /** Position of the oldest entry that is kept. */
  get first(): number {
    return this.#first;
  }

  /** Position of the next entry. */
  get next(): number {
    return this.#first + this.#entries.length;
  }

  get count(): number {
    return this.#entries.length;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Number of entries that are not durable yet. */
  get waiting(): number {
    return this.#queue.reduce((sum, { entries }) => sum + entries.length, 0);
  }

  /** Resolves with the position of the first entry when all are durable. Rejects with STORE_IO, STORE_FULL or STORE_CLOSED. */
  append(entries: readonly Uint8Array[]): Promise<number> {
    if (this.#closed) return Promise.reject(new ChainError('STORE_CLOSED', { operation: 'append to the spool' }));
    const large = entries.find((entry) => entry.length > entryBytesMax);
    if (large !== undefined)
      return Promise.reject(new ChainError('STORE_KEY', { what: 'a spool entry', detail: 'it is too large' }));
    return new Promise((resolve, reject) => {
      this.#queue.push({ entries, resolve, reject });
      this.#writing ??= this.#write();
    });
  }

  /** The oldest entries: at most `countMax`, and at most `bytesMax` in total except that the first one is always included. */
  oldest(countMax: number, bytesMax: number): readonly Uint8Array[] {
    const found: Uint8Array[] = [];
    let bytes = 0;
    for (const entry of this.#entries) {
      bytes += entry.length;
      if (found.length >= countMax || (found.length > 0 && bytes > bytesMax)) break;
      found.push(entry);
    }
    return found;
  }

  /**
   * Drops all entries before this position; the log has them. Files are removed in the background. If one cannot be removed, the next start reads it
   * and drops it again.
   */
  drop(before: number): void {
    const gone = this.#entries.splice(0, Math.max(0, Math.min(before - this.#first, this.#entries.length)));
    this.#first += gone.length;
    for (const entry of gone) this.#bytes -= entry.length;
    // Keeps the last file, because its name holds the position.
    const keep = this.#segments.findLastIndex(({ first }) => first <= this.#first);
    this.#remove(this.#segments.splice(0, Math.max(0, keep)));
  }

  /**
   * The log has more entries than this directory, which has lost some. The entries from `from` on are not in the log: the first of them gets position
   * `place`, and new ones follow. By default these are the entries that are being appended now.
   */
  skipTo(place: number, from = this.next): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#skips.push(() => this.#skip(place, from).then(resolve, reject));
      this.#writing ??= this.#write();
    });
  }

  async close(): Promise<void> {
    this.#closed = true;
    await this.#writing;
    await this.#removing;
    for (const { file } of this.#segments) await file?.close();
  }

  /** The only writer. It does one thing after the other. */
  async #write(): Promise<void> {
    while (this.#queue.length > 0 || this.#skips.length > 0) {
      for (const skip of this.#skips.splice(0)) await skip();
      if (this.#queue.length > 0) await this.#writeBatch([...this.#queue]);
    }
    // In the same turn as the check of the queue, so that the next append starts a new writer.
    this.#writing = undefined;
  }

  async #writeBatch(batch: readonly Append[]): Promise<void> {
    const entries = batch.flatMap((append) => append.entries);
    try {
      const place = this.next;
      const segment = await this.#segmentFor(place);
      const bytes = encodeEntries(this.id, place, entries);
      await segment.file?.write(this.#offset, padded(bytes, this.#offset));
      await segment.file?.sync();
      this.#offset += bytes.length;
      this.#queue = this.#queue.slice(batch.length);
      this.#entries.push(...entries);
      let at = place;
      for (const append of batch) {
        append.resolve(at);
        at += append.entries.length;
        for (const entry of append.entries) this.#bytes += entry.length;
      }
    } catch (error) {
      // Nobody knows which part is on the disk: the next file begins at the same position and says that this part does not count.
      this.#offset = Number.POSITIVE_INFINITY;
      this.#queue = this.#queue.slice(batch.length);
      const failure = storeFailure(this.#dir, 'writing', error);
      for (const append of batch) append.reject(failure);
    }
  }

  async #skip(place: number, from: number): Promise<void> {
    const kept = this.#entries.slice(Math.max(0, from - this.#first));
    try {
      const before = this.#segments;
      const segment = await this.#begin(place, true, kept);
      this.#segments = [segment];
      this.#first = place;
      this.#entries = kept;
      this.#bytes = kept.reduce((sum, entry) => sum + entry.length, 0);
      await this.#disk.syncDirectory(this.#dir);
      // The new file may have the same name as one of them.
      await before.find(({ path }) => path === segment.path)?.file?.close();
      this.#remove(before.filter(({ path }) => path !== segment.path));
    } catch (error) {
      this.#offset = Number.POSITIVE_INFINITY;
      throw storeFailure(this.#dir, 'writing', error);
    }
  }

  async #segmentFor(place: number): Promise<Segment> {
    const last = this.#segments.at(-1);
    if (last?.file !== undefined && this.#offset < segmentBytes) return last;
    // An existing file that begins at the same position holds no valid entry.
    const isReplaced = last?.first === place;
    const segment = await this.#begin(place, isReplaced && last.isFirst);
    this.#segments = [...(isReplaced ? this.#segments.slice(0, -1) : this.#segments), segment];
    await this.#disk.syncDirectory(this.#dir);
    await last?.file?.close();
    return segment;
  }

  /** Creates a file under its final name, and replaces an existing one. Does not sync the directory. */
  async #begin(place: number, isFirst: boolean, entries: readonly Uint8Array[] = []): Promise<Segment> {
    const unfinished = join(this.#dir, unfinishedName);
    if ((await this.#disk.list(this.#dir))?.includes(unfinishedName) === true) await this.#disk.remove(unfinished);
    const file = await this.#disk.open(unfinished, { create: true });
    try {
      const bytes = Buffer.concat([segmentHeader(this.id, isFirst), encodeEntries(this.id, place, entries)]);
      await file.write(0, bytes);
      await file.sync();
      const path = join(this.#dir, segmentName(place));
      await this.#disk.rename(unfinished, path);
      this.#offset = bytes.length;
      return { first: place, file, path, isFirst };
    } catch (error) {
      await file.close().catch(() => undefined);
      throw error;
    }
  }

  /** In the background. If a file cannot be removed, the next call tries again. */
  #remove(segments: readonly Segment[]): void {
    if (segments.length === 0) return;
    this.#gone.push(...segments);
    this.#removing = this.#removing.then(() => this.#removeGone()).catch(() => undefined);
  }

  async #removeGone(): Promise<void> {
    for (let [segment] = this.#gone; segment !== undefined; [segment] = this.#gone) {
      await segment.file?.close();
      await this.#disk.remove(segment.path);
      this.#gone.shift();
    }
    await this.#disk.syncDirectory(this.#dir);
  }
}

/** With zeros up to the next step if the bytes reach into a new one. Zeros fail the checksum, so readers take them for the end. */
function padded(bytes: Uint8Array, offset: number): Uint8Array {
  const stepEnd = (at: number): number => Math.ceil(at / growthBytes) * growthBytes;
  const end = stepEnd(offset + bytes.length);
  return end === stepEnd(offset) ? bytes : Buffer.concat([bytes], end - offset);
}
