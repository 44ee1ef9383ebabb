import type { Database, DatabaseRange } from './database.ts';
import type { Row } from './run-record.ts';
import { fitsRun, isBucketInRuns, mayBeInRun, Runs, type Change } from './runs.ts';

interface Entry {
  readonly key: Buffer;
  readonly value: Buffer;
}

/** Enough for every level of the tree, and the other buckets. */
const RECENT_RUNS_MAX = 48;

/**
 * Keeps the small rows of growing buckets in runs; callers see rows as before. LMDB splits a full page in the middle unless the
 * new row is its very last, so such buckets would leave their pages half empty, and repeat their keys in every row.
 *
 * A row is in a run, or on its own if it is large or from the first schema, but never both. Runs change in the transaction of their rows.
 */
export class DenseDatabase implements Database {
  readonly #db: Database;
  readonly #runs: Runs;
  /** The last that were read: most readers go through neighbours. */
  #recent: Row[][] = [];
  #writes: (readonly [key: Buffer, value: Buffer | null])[] = [];

  constructor(db: Database) {
    this.#db = db;
    this.#runs = new Runs(db);
  }

  get(key: Buffer): Buffer | undefined {
    return this.#db.get(key) ?? this.#fromRun(key);
  }

  doesExist(key: Buffer): boolean {
    return this.#db.doesExist(key) || this.#fromRun(key) !== undefined;
  }

  getKeys(range: DatabaseRange): Iterable<Buffer> {
    if (!this.#hasRuns(range)) return this.#db.getKeys(range);
    return this.#merged(range).map(({ key }) => key);
  }

  getRange(range: DatabaseRange): Iterable<Entry> {
    return this.#hasRuns(range) ? this.#merged(range) : this.#db.getRange(range);
  }

  /** One at a time, as the table calls it: each reads the runs that the one before has written. */
  async batch(action: () => void): Promise<unknown> {
    action();
    const rows = this.#writes;
    this.#writes = [];
    const writes = this.#withRuns(rows);
    const result = await this.#db.batch(() => {
      for (const [key, value] of writes) {
        if (value === null) this.#db.remove(key);
        else this.#db.put(key, value);
      }
    });
    this.#recent = [];
    return result;
  }

  put(key: Buffer, value: Buffer): void {
    this.#writes.push([key, value]);
  }

  remove(key: Buffer): void {
    this.#writes.push([key, null]);
  }

  getStats(): object {
    return this.#db.getStats();
  }

  async rewrite(): Promise<void> {
    await this.#db.rewrite?.();
  }

  close(): Promise<void> {
    return this.#db.close();
  }

  #hasRuns({ start, end, reverse }: DatabaseRange): boolean {
    return isBucketInRuns((reverse === true ? end : start)[0]);
  }

  #withRuns(rows: readonly (readonly [Buffer, Buffer | null])[]): (readonly [Buffer, Buffer | null])[] {
    const changes: Change[] = [];
    const alone = rows.flatMap(([key, value]) => {
      if (!mayBeInRun(key)) return [[key, value] as const];
      const fits = value !== null && fitsRun(value);
      if (fits || this.#fromRun(key) !== undefined) changes.push([key.toString('latin1'), fits ? value : null]);
      if (!fits) return [[key, value] as const];
      return this.#db.doesExist(key) ? [[key, null] as const] : [];
    });
    return [...alone, ...this.#runs.writes(changes.sort(([a], [b]) => (a < b ? -1 : 1)))];
  }

  #fromRun(key: Buffer): Buffer | undefined {
    if (!mayBeInRun(key)) return undefined;
    const name = key.toString('latin1');
    const spans = (run: Row[]): boolean => (run[0] as Row)[0] <= name && name <= (run.at(-1) as Row)[0];
    const at = this.#recent.findIndex(spans);
    const rows = at < 0 ? this.#runs.around(name) : (this.#recent.splice(at, 1)[0] as Row[]);
    if (rows.length === 0 || !spans(rows)) return undefined;
    if (this.#recent.unshift(rows) > RECENT_RUNS_MAX) this.#recent.pop();
    return rows.find(([other]) => other === name)?.[1];
  }

  /** For the ranges of the table: `[start, end)`, or backwards `[end, start)`. */
  *#merged(range: DatabaseRange): Generator<Entry> {
    const isReverse = range.reverse === true;
    const [from, to] = isReverse ? [range.end, range.start] : [range.start, range.end];
    const rows = this.#runs.rows(from.toString('latin1'), to.toString('latin1'), isReverse);
    const inRuns = rows.map(([key, value]) => ({ key: Buffer.from(key, 'latin1'), value }));
    try {
      let next = inRuns.next().value;
      for (const entry of this.#db.getRange(range)) {
        for (; next !== undefined && next.key.compare(entry.key) < 0 !== isReverse; next = inRuns.next().value)
          yield next;
        yield entry;
      }
      if (next !== undefined) yield next;
      yield* inRuns;
    } finally {
      // Ends LMDB's cursor, if the caller stops early.
      inRuns.return?.();
    }
  }
}
