/** Two versions of some lines as their edits, each with a little context. The length of the result follows the edits, and not the lines. */
import { words } from '../../text/sentence.ts';
import { compare, GAVE_UP } from './line-diff.ts';
import { excerptsOf, isLong } from './long-lines.ts';
import type { Line, Row } from './row.ts';

interface Context {
  /** Unchanged lines on each side of an edit. */
  readonly around: number;
  /** Further unchanged lines that explain the edits. It gets all lines of both versions. */
  readonly explaining?: (lines: readonly Line[]) => ReadonlySet<Line>;
}

const keyOf = ({ indent, text }: Line): string => indent + text;

/** `old` has the sign `-`, and `changed` the sign `+`. Lines that have moved are shown whole, because their place may decide what they do. */
export function editedLines(old: readonly Line[], changed: readonly Line[], context: Context): readonly Row[] {
  const comparison = compare(old.map(keyOf), changed.map(keyOf));
  let { gaveUp } = comparison;
  let [i, j] = [0, 0];
  const lines = comparison.runs.flatMap(({ sign, items: { length } }): readonly Line[] => {
    if (sign !== '+') i += length;
    if (sign !== '-') j += length;
    if (sign === '-') return old.slice(i - length, i);
    const run = changed.slice(j - length, j);
    return sign === '+' ? run : run.map((line) => ({ ...line, sign }));
  });
  const replaced = longPairs(lines);
  const paired = new Set(replaced.values());
  const explaining = context.explaining?.(lines);
  const isNear = (at: number): boolean =>
    lines.slice(Math.max(0, at - context.around), at + context.around + 1).some(({ sign }) => sign !== ' ');

  const rows: Row[] = [];
  for (const [at, line] of lines.entries()) {
    const [before, last] = [replaced.get(line), rows.at(-1)];
    if (before !== undefined) {
      const excerpts = excerptsOf(before, line);
      gaveUp ||= excerpts.gaveUp;
      for (const one of excerpts.lines) rows.push(one);
    } else if (line.sign !== ' ') {
      if (!paired.has(line)) rows.push(line);
    } else if (isNear(at) || explaining?.has(line)) rows.push(isLong(line) ? beginningOf(line) : line);
    else if (last?.kind === 'fold' && last.reason === 'unchanged')
      rows[rows.length - 1] = { ...last, count: last.count + 1 };
    else rows.push({ kind: 'fold', reason: 'unchanged', count: 1 });
  }
  return gaveUp ? [{ kind: 'notice', about: 'gave-up', text: words(GAVE_UP) }, ...rows] : rows;
}

const BEGINNING_CHARS = 80;

const beginningOf = (line: Line): Line => ({
  ...line,
  text: line.text.slice(0, BEGINNING_CHARS).toWellFormed(),
  cuts: [{ reason: 'unchanged', at: BEGINNING_CHARS, count: line.text.length - BEGINNING_CHARS }],
});

/** For each long line that is added, the long line that the same edit removes. */
function longPairs(lines: readonly Line[]): ReadonlyMap<Line, Line> {
  const pairs = new Map<Line, Line>();
  let removed: Line[] = [];
  for (const line of lines) {
    if (line.sign === ' ') removed = [];
    else if (!isLong(line)) continue;
    else if (line.sign === '-') removed.push(line);
    else if (removed.length > 0) pairs.set(line, removed.shift() as Line);
  }
  return pairs;
}

/** A line for each text, without indentation. */
export const linesOf = (texts: readonly string[], sign: Line['sign'], path: Line['path']): readonly Line[] =>
  texts.map((text, i) => ({ kind: 'line', sign, path: [...path, i], indent: '', text }));
