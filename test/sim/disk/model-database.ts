import type { Database, DatabaseRange } from '../../../src/db/lmdb/database.ts';
import { numberKey, u48Bytes } from '../../../src/db/lmdb/key.ts';
import { later, never, type Life } from '../world/life.ts';
import type { Prng } from '../world/prng.ts';
import { systemError, type DiskHealth } from './health.ts';

type Change = readonly [name: string, value: Buffer | null];

/** The file of a model database: committed data, and a transaction in progress. It survives processes. */
export class DatabaseFile {
  content = new Map<string, Buffer>();
  underWay: readonly Change[] | null = null;
  #sorted: readonly string[] | null = null;
  /** Keys of three bytes as numbers: a start reads 65,536 of them, and nearly all are absent. */
  #short: Set<number> | null = null;

  /** True if this key of three bytes is certainly absent. */
  lacksShort(key: Buffer): boolean {
    if (key.length !== 3) return false;
    this.#short ??= new Set(
      [...this.content.keys()].flatMap((name) => (name.length === 3 ? shortOf(Buffer.from(name, 'latin1')) : [])),
    );
    return !this.#short.has(shortOf(key));
  }

  /** A crash during a commit: LMDB's file contains the whole transaction or nothing of it. */
  crash(prng: Prng): void {
    if (this.underWay !== null && prng.chance(0.3)) this.apply(this.underWay);
    this.underWay = null;
  }

  apply(changes: readonly Change[]): void {
    for (const [name, value] of changes) {
      const isNew = !this.content.has(name);
      if (value === null) this.content.delete(name);
      else this.content.set(name, value);
      if (!isNew && value !== null) continue;
      this.#sorted = null;
      if (name.length === 3) this.#short = null;
    }
  }

  /** Names in `[from, to)`; Latin-1 strings compare like the bytes that they represent. */
  between(from: string, to: string): string[] {
    this.#sorted ??= [...this.content.keys()].sort();
    const sorted = this.#sorted;
    const names: string[] = [];
    for (let at = firstNotBelow(sorted, from); at < sorted.length; at++) {
      const name = sorted[at] as string;
      if (name >= to) break;
      names.push(name);
    }
    return names;
  }

  /** The highest key in a bucket with numbers as keys; 0 if there is none. */
  highest(bucket: Parameters<typeof numberKey>[0]): number {
    const [first, end] = [0, 2 ** 48 - 1].map((number) => numberKey(bucket, number).toString('latin1'));
    const last = this.between(first as string, end as string).at(-1);
    return last === undefined ? 0 : Buffer.from(last, 'latin1').readUIntBE(1, u48Bytes);
  }

  copy(): DatabaseFile {
    const copy = new DatabaseFile();
    copy.content = new Map(this.content);
    return copy;
  }
}

function shortOf(key: Buffer): number {
  return (key[0] as number) * 65_536 + (key[1] as number) * 256 + (key[2] as number);
}

function firstNotBelow(sorted: readonly string[], name: string): number {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((sorted[middle] as string) < name) low = middle + 1;
    else high = middle;
  }
  return low;
}

/**
 * Replaces LMDB behind src/db. It gives the same answers (model-database.test.ts compares them), runs one transaction at a time, and is atomic in
 * a crash.
 */
export class ModelDatabase implements Database {
  readonly #file: DatabaseFile;
  readonly #life: Life;
  readonly #health: DiskHealth;
  #collecting: Change[] | null = null;

  constructor(file: DatabaseFile, life: Life, health: DiskHealth) {
    this.#file = file;
    this.#life = life;
    this.#health = health;
  }

  get(key: Buffer): Buffer | undefined {
    if (this.#file.lacksShort(key)) return undefined;
    return this.#file.content.get(key.toString('latin1'));
  }

  doesExist(key: Buffer): boolean {
    return this.#file.content.has(key.toString('latin1'));
  }

  *getKeys(range: DatabaseRange): Generator<Buffer> {
    for (const name of this.#names(range)) yield Buffer.from(name, 'latin1');
  }

  *getRange(range: DatabaseRange): Generator<{ readonly key: Buffer; readonly value: Buffer }> {
    for (const name of this.#names(range))
      yield { key: Buffer.from(name, 'latin1'), value: this.#file.content.get(name) as Buffer };
  }

  async batch(action: () => void): Promise<void> {
    const changes: Change[] = [];
    this.#collecting = changes;
    action();
    this.#collecting = null;
    if (!this.#life.acts('store commit')) return never();
    this.#file.underWay = changes;
    const { prng } = this.#life;
    await later(this.#life, this.#health.syncMs(prng) + this.#health.storeMs + prng.below(40));
    if (!this.#life.acts('store committed')) return never();
    this.#file.underWay = null;
    if (this.#health.failingCommits > 0) {
      this.#health.failingCommits -= 1;
      // Only the next start shows whether the last page was written.
      if (prng.chance(0.5)) this.#file.apply(changes);
      throw systemError('EIO', 'the simulated database could not write');
    }
    if (this.#health.isFull) throw systemError('ENOSPC', 'no space left for the simulated database');
    this.#file.apply(changes);
  }

  put(key: Buffer, value: Buffer): void {
    this.#collecting?.push([key.toString('latin1'), Buffer.from(value)]);
  }

  remove(key: Buffer): void {
    this.#collecting?.push([key.toString('latin1'), null]);
  }

  getStats(): object {
    return { pageSize: 4096, lastPageNumber: 0, entryCount: this.#file.content.size };
  }

  async close(): Promise<void> {}

  #names({ start, end, reverse }: DatabaseRange): readonly string[] {
    const [from, to] = reverse === true ? [end, start] : [start, end];
    const names = this.#file.between(from.toString('latin1'), to.toString('latin1'));
    return reverse === true ? names.reverse() : names;
  }
}
