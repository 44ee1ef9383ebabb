/** Shortens a long review. The requester chooses its length, so only parts that decide nothing are folded. All bodies were still verified. */
import { plainText } from '../../text/sentence.ts';
import { foldDefaults, type Place } from './defaults.ts';
import { allRows, type Line, type Row } from './row.ts';
import { yamlScalar } from './yaml.ts';

/** A review of more rows on the screen is folded. */
const ROWS_MAX = 200;
/** However many objects there are, each gets this many rows. */
const OBJECT_ROWS_MIN = 80;
/** The assumed width of the screen. */
const COLUMNS = 120;
/** The entries of a map, a list or a text that stay before a fold. */
const ENTRIES_KEPT = 10;
const LINE_CHARS_MAX = 240;

/** One diff for each object. With `places`, one for each diff, the defaults of workloads are folded in any review. */
export function foldRows(
  whole: readonly (readonly Row[])[],
  places: readonly Place[] = [],
): readonly (readonly Row[])[] {
  const diffs = whole.map((diff, i) => foldDefaults(diff, places[i]));
  if (heightOf(diffs.flat()) <= ROWS_MAX) return diffs;
  const rowsMax = Math.max(OBJECT_ROWS_MIN, ROWS_MAX / diffs.length);
  return diffs.map((diff, i) => (heightOf(diff) <= rowsMax ? diff : foldLong(diff, foldableIn(diff, places[i]))));
}

/** Whether something is left out because of its length. The other folds explain themselves. */
export const isFolded = (rows: readonly Row[]): boolean =>
  allRows(rows).some((row) =>
    row.kind === 'line'
      ? row.cuts?.some(({ reason }) => reason === 'long')
      : row.kind === 'fold' && row.reason === 'long',
  );

/** About how many rows of a screen they fill. */
export const heightOf = (rows: readonly Row[]): number =>
  allRows(rows).reduce(
    (sum, row) => sum + 1 + Math.floor(('text' in row ? plainText(row.text).length : 0) / COLUMNS),
    0,
  );

type IsFoldable = (line: Line) => boolean;

/** Any other field may decide what runs, or as whom: a variable, a volume, a script in a ConfigMap, a field of a custom resource. */
function foldableIn(diff: readonly Row[], place: Place | undefined): IsFoldable {
  const isDeletion = diff.every((row) => !('rows' in row) && (row.kind !== 'line' || row.sign === '-'));
  // A Pod can read its own annotations, and the diff of an update does not show whether it does.
  const readsAnnotations =
    place?.resource === 'pods' ||
    allRows(diff).some(
      (row) => row.kind === 'line' && row.path.at(-1) === 'fieldPath' && row.text.includes('metadata.annotations'),
    );
  return ({ path }) => {
    const [first, second, key] = path;
    if (isDeletion) return true;
    // Kubernetes reserves keys without a prefix for people.
    if (first === 'metadata' && second === 'annotations')
      return typeof key === 'string' && !key.includes('/') && !readsAnnotations;
    return first === 'spec' && second === 'versions' && path.includes('openAPIV3Schema') && !path.includes('default');
  };
}

function foldLong(rows: readonly Row[], isFoldable: IsFoldable): readonly Row[] {
  const hidden = hiddenLines(
    rows.filter((row) => row.kind === 'line'),
    isFoldable,
  );
  const shown: Row[] = [];
  for (let at = 0; at < rows.length; at++) {
    const row = rows[at] as Row;
    let end = at;
    while (hidden.has(rows[end] as Row)) end++;
    // A fold would be no shorter than one line.
    if (row.kind === 'line' && end > at + 1) {
      const names = [...new Set(rows.slice(at, end).flatMap((one) => hidden.get(one) ?? []))];
      shown.push({ kind: 'fold', reason: 'long', count: end - at, depth: row.indent.length, names });
      at = end - 1;
    } else if ('rows' in row) shown.push({ ...row, rows: foldLong(row.rows, isFoldable) });
    else shown.push(row.kind === 'line' && isFoldable(row) ? shortened(row) : row);
  }
  return shown;
}

/** The lines to leave out, each with the name of the folded entry that it is part of, if that has one. */
function hiddenLines(all: readonly Line[], isFoldable: IsFoldable): ReadonlyMap<Row, string | undefined> {
  const hidden = new Map<Row, string | undefined>();
  const visit = (lines: readonly Line[], depth: number): void => {
    let kept = 0;
    for (const [step, entry] of Map.groupBy(lines, ({ path }) => path[depth])) {
      if (step === undefined) continue;
      if (!entry.every(isFoldable) || kept++ < ENTRIES_KEPT) visit(entry, depth + 1);
      else for (const line of entry) hidden.set(line, typeof step === 'string' ? yamlScalar(step) : undefined);
    }
  };
  // Old and new lines are counted apart, so that a long old value cannot hide the new one.
  for (const side of Map.groupBy(all, ({ sign }) => sign).values()) visit(side, 0);
  return hidden;
}

function shortened(line: Line): Line {
  const count = line.text.length - LINE_CHARS_MAX;
  if (count <= 0) return line;
  const earlier = line.cuts?.filter(({ at }) => at < LINE_CHARS_MAX) ?? [];
  const text = line.text.slice(0, LINE_CHARS_MAX).toWellFormed();
  return { ...line, text, cuts: [...earlier, { reason: 'long', at: LINE_CHARS_MAX, count }] };
}
