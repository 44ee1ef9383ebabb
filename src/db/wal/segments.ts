import { join } from 'node:path';
import { onDisk } from './failure.ts';
import type { Disk, DiskFile } from './disk.ts';

const segmentPattern = /^segment-(\d{12})\.wal$/;
const zeroChunkBytes = 1024 * 1024;
/** How many dropped segments are kept for reuse: one in use, one ready, one for a burst. */
const sparesMax = 2;

export function segmentName(number: number): string {
  return `segment-${String(number).padStart(12, '0')}.wal`;
}

/** Number of a segment, undefined for the name of another file. */
export function segmentNumber(name: string): number | undefined {
  const match = segmentPattern.exec(name);
  return match === null ? undefined : Number(match[1]);
}

export interface Segment {
  readonly number: number;
  readonly path: string;
  readonly file: DiskFile;
  readonly bytes: number;
}

/**
 * The files of the log. Their blocks are allocated by writing zeros, so that an append changes no metadata and fdatasync only writes data. A segment
 * that is not needed any more is renamed and used again. A segment gets its name, durably, before anything is written to it.
 */
export class Segments {
  readonly #disk: Disk;
  readonly #dir: string;
  readonly #segmentBytes: number;
  readonly #spares: string[] = [];
  #preparing: Promise<void> | undefined;
  #prepared = 0;

  constructor(disk: Disk, dir: string, segmentBytes: number) {
    this.#disk = disk;
    this.#dir = dir;
    this.#segmentBytes = segmentBytes;
  }

  /** Size of a normal segment; one that holds a larger frame is larger. */
  get bytes(): number {
    return this.#segmentBytes;
  }

  async open(number: number): Promise<Segment> {
    const path = join(this.#dir, segmentName(number));
    return onDisk(path, 'open', async () => {
      const file = await this.#disk.open(path, { create: false });
      return { number, path, file, bytes: await file.size() };
    });
  }

  /** A segment for at least `bytesMin` bytes: a spare one, or a new one. */
  async next(number: number, bytesMin: number): Promise<Segment> {
    await this.#preparing;
    const path = join(this.#dir, segmentName(number));
    const spare = bytesMin <= this.#segmentBytes ? this.#spares.shift() : undefined;
    await onDisk(path, 'create', async () => {
      const source = spare ?? (await this.#allocate(`creating-${number}.wal`, Math.max(bytesMin, this.#segmentBytes)));
      await this.#disk.rename(source, path);
      await this.#disk.syncDirectory(this.#dir);
    });
    return this.open(number);
  }

  /** Creates a spare segment in the background. If that fails, `next` tries again and reports the error. */
  prepare(): void {
    if (this.#spares.length > 0 || this.#preparing !== undefined) return;
    this.#prepared += 1;
    this.#preparing = this.#allocate(`spare-${this.#prepared}.wal`, this.#segmentBytes)
      .then(
        (path) => void this.#spares.push(path),
        () => {},
      )
      .finally(() => {
        this.#preparing = undefined;
      });
  }

  /** Recycles a segment whose content is not needed any more. A durable slot must say so already. */
  async recycle(number: number): Promise<void> {
    const path = join(this.#dir, segmentName(number));
    await onDisk(path, 'recycle', async () => {
      const file = await this.#disk.open(path, { create: false }).catch((error: NodeJS.ErrnoException) => {
        if (error.code === 'ENOENT') return undefined;
        throw error;
      });
      // Somebody has deleted the file: its content was not needed any more.
      if (file === undefined) return;
      const bytes = await file.size();
      await file.close();
      if (bytes === this.#segmentBytes && this.#spares.length < sparesMax) this.#spares.push(path);
      else await this.#disk.remove(path);
    });
  }

  /** Removes files that an earlier start left: incomplete ones, spare ones, and segments after the end of the log. */
  async removeLeftovers(
    names: readonly string[],
    live: { readonly first: number; readonly last: number },
  ): Promise<void> {
    for (const name of names) {
      const number = segmentNumber(name);
      const isLive = number !== undefined && number >= live.first && number <= live.last;
      const isOwn = number !== undefined || /^(spare|creating)-\d+\.wal$/.test(name);
      if (isLive || !isOwn) continue;
      const path = join(this.#dir, name);
      await onDisk(path, 'remove', () => this.#disk.remove(path));
    }
    await onDisk(this.#dir, 'sync directory', () => this.#disk.syncDirectory(this.#dir));
  }

  async close(): Promise<void> {
    await this.#preparing;
  }

  async #allocate(name: string, bytes: number): Promise<string> {
    const path = join(this.#dir, name);
    const file = await this.#disk.open(path, { create: true });
    try {
      const zeros = new Uint8Array(Math.min(zeroChunkBytes, bytes));
      for (let at = 0; at < bytes; at += zeros.length) {
        await file.write(at, zeros.subarray(0, Math.min(zeros.length, bytes - at)));
      }
      await file.sync();
    } catch (error) {
      // An incomplete segment would keep the disk full, and LMDB may crash the process if it closes on a full disk.
      await this.#disk.remove(path).catch(() => undefined);
      throw error;
    } finally {
      await file.close();
    }
    return path;
  }
}
