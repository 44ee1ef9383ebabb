/**
 * A run: rows with neighbouring keys in one value. Each key is stored as its difference from the one before, as in LevelDB's blocks:
 *
 *     for each row, ascending: length of the shared start of the key u8, of its rest u8, of the value u16, rest of the key, value
 */
const HEAD_BYTES = 4;
export const RUN_KEY_BYTES_MAX = 255;
/** LMDB gives a value of this size one page, and fills it. */
const RUN_BYTES_MAX = 4096 - 24;
/** A write decodes and encodes its whole run. This many nodes of the tree still fill a page. */
const RUN_ROWS_MAX = 112;
/** Rows of indexes would not fill a page anyway, and each record adds one to eight runs. */
const INDEX_RUN_ROWS_MAX = 32;
const INDEX_VALUE_BYTES_MAX = 6;

/** The key is Latin-1 text, which compares like its bytes. */
export type Row = readonly [key: string, value: Buffer];

/** Of a damaged run, the rows before the damage. */
export function decodeRun(run: Buffer): { readonly rows: Row[]; readonly isWhole: boolean } {
  const rows: Row[] = [];
  let at = 0;
  for (let last = ''; at + HEAD_BYTES <= run.length;) {
    const valueAt = at + HEAD_BYTES + (run[at + 1] as number);
    const end = valueAt + run.readUInt16BE(at + 2);
    const key = last.slice(0, run[at]) + run.toString('latin1', at + HEAD_BYTES, valueAt);
    if (end > run.length || key <= last) break;
    rows.push([key, run.subarray(valueAt, end)]);
    [last, at] = [key, end];
  }
  return { rows, isWhole: at === run.length };
}

/** As many of the first rows as fit. */
export function encodeRun(rows: readonly Row[]): { readonly run: Buffer; readonly count: number } {
  const run = Buffer.allocUnsafe(RUN_BYTES_MAX);
  const isIndex = (rows[0]?.[1].length ?? 0) <= INDEX_VALUE_BYTES_MAX;
  const rowsMax = isIndex ? INDEX_RUN_ROWS_MAX : RUN_ROWS_MAX;
  let [at, count, last] = [0, 0, ''];
  for (const [key, value] of rows) {
    let shared = 0;
    while (shared < key.length && key.charCodeAt(shared) === last.charCodeAt(shared)) shared += 1;
    if (count === rowsMax || at + HEAD_BYTES + key.length - shared + value.length > RUN_BYTES_MAX) break;
    run[at] = shared;
    run[at + 1] = key.length - shared;
    at = run.writeUInt16BE(value.length, at + 2);
    for (let i = shared; i < key.length; i++) run[at++] = key.charCodeAt(i);
    run.set(value, at);
    at += value.length;
    count += 1;
    last = key;
  }
  return { run: run.subarray(0, at), count };
}
