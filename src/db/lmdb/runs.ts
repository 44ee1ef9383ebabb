import { ChainError } from '../../errors/chain-error.ts';
import { buckets, type BucketName } from './bucket-registry.ts';
import { decodeRun, encodeRun, RUN_KEY_BYTES_MAX, type Row } from './run-record.ts';
import type { Database, DatabaseRange } from './database.ts';

/** These grow at the end, or at the end of each of their lists. */
const IN_RUNS: ReadonlySet<number | undefined> = new Set(
  (['block', 'certificate', 'state', 'leaf', 'node', 'index', 'orderedIndex', 'bodyExpiry'] satisfies BucketName[]).map(
    (name) => buckets[name].number,
  ),
);
/** A longer value would leave much of a run empty. */
const VALUE_BYTES_MAX = 2_000;

/** Null deletes the row. */
export type Change = readonly [key: string, value: Buffer | null];

export const mayBeInRun = (key: Buffer): boolean => IN_RUNS.has(key[0]) && key.length <= RUN_KEY_BYTES_MAX;
export const isBucketInRuns = (number: number | undefined): boolean => IN_RUNS.has(number);
export const fitsRun = (value: Uint8Array): boolean => value.length <= VALUE_BYTES_MAX;

const runKey = (first: string): Buffer => Buffer.from(String.fromCharCode(buckets.run.number) + first, 'latin1');

/** The runs of a database, each under the key of its first row. A run has rows of one bucket, and runs do not overlap. */
export class Runs {
  readonly #db: Pick<Database, 'getRange' | 'getKeys'>;

  constructor(db: Pick<Database, 'getRange' | 'getKeys'>) {
    this.#db = db;
  }

  /** The rows of the run that would have this key. */
  around(key: string): Row[] {
    const found = this.#holding(key);
    return found === undefined ? [] : decodeRun(found.value).rows;
  }

  /** The rows of `[from, to)`, which must be within one bucket. */
  *rows(from: string, to: string, isReverse: boolean): Generator<Row> {
    const [low, high] = [this.#holding(from)?.key ?? runKey(from), runKey(to)];
    const range = isReverse ? backwards(high, low) : { start: low, end: high };
    for (const { value } of this.#db.getRange(range)) {
      const rows = decodeRun(value).rows.filter(([key]) => key >= from && key < to);
      yield* isReverse ? rows.reverse() : rows;
    }
  }

  /** The writes of runs that make these changes, which are sorted. Throws STORE_DAMAGED. */
  *writes(changes: readonly Change[]): Generator<readonly [key: Buffer, run: Buffer | null]> {
    for (const [first, group] of this.#byRun(changes)) {
      const stored = this.#holding(first);
      const { rows, isWhole } = decodeRun(stored?.value ?? Buffer.alloc(0));
      if (!isWhole)
        throw new ChainError('STORE_DAMAGED', {
          where: `run ${runKey(first).toString('hex', 1)}`,
          detail: 'it cannot be decoded',
        });
      if (stored !== undefined) yield [stored.key, null];
      yield* encodeAll(changed(rows, group), (group.at(-1) as Change)[0]);
    }
  }

  /** The changes under the first key of their run. From the last one backwards, so that each run is looked up once. */
  #byRun(changes: readonly Change[]): (readonly [first: string, group: readonly Change[]])[] {
    const groups: (readonly [string, readonly Change[]])[] = [];
    for (let end = changes.length; end > 0;) {
      const [last] = changes[end - 1] as Change;
      const first = this.#firstKeyBefore(last) ?? last.charAt(0);
      let start = end - 1;
      while (start > 0 && (changes[start - 1] as Change)[0] >= first) start -= 1;
      groups.push([first, changes.slice(start, end)]);
      end = start;
    }
    return groups.reverse();
  }

  #holding(key: string): { readonly key: Buffer; readonly value: Buffer } | undefined {
    for (const entry of this.#db.getRange(backwards(runKey(key), runKey(key.charAt(0))))) return entry;
    return undefined;
  }

  #firstKeyBefore(key: string): string | undefined {
    for (const found of this.#db.getKeys(backwards(runKey(key), runKey(key.charAt(0)))))
      return found.toString('latin1', 1);
    return undefined;
  }
}

const backwards = (start: Buffer, end: Buffer): DatabaseRange => ({ start, end, reverse: true, inclusiveEnd: true });

function changed(rows: readonly Row[], changes: readonly Change[]): Row[] {
  const result: Row[] = [];
  let next = 0;
  for (const [key, value] of changes) {
    for (let row = rows[next]; row !== undefined && row[0] <= key; row = rows[++next])
      if (row[0] < key) result.push(row);
    if (value !== null) result.push([key, value]);
  }
  return result.concat(rows.slice(next));
}

/** Rows that need several runs are cut after the last change, where their list grows. So each list soon ends its run, and leaves full runs behind. */
function* encodeAll(rows: readonly Row[], lastChanged: string): Generator<readonly [Buffer, Buffer]> {
  let rest = rows;
  for (let first = rest[0]; first !== undefined; first = rest[0]) {
    let { run, count } = encodeRun(rest);
    const cut = count < rest.length ? rest.findIndex(([key]) => key > lastChanged) : -1;
    if (cut > 0 && cut < count) ({ run, count } = encodeRun(rest.slice(0, cut)));
    yield [runKey(first[0]), run];
    rest = rest.slice(count);
  }
}
