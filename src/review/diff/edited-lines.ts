/** Two versions of some lines as their edits, each with a little context. The length of the result follows the edits, and not the lines. */
import { words } from '../../text/sentence.ts';
import { compare, GAVE_UP } from './line-diff.ts';
import { excerptsOf, isLong } from './long-lines.ts';
import type { Fold, Line, Row } from './row.ts';

/** A shorter block that has moved is shown in both places. */
const MOVED_LINES_MIN = 20;
/** The lines at each end of a moved block that stay, so that one can recognise it. */
const MOVED_LINES_KEPT = 3;

interface Context {
  /** Unchanged lines on each side of an edit. */
  readonly around: number;
  /** Further unchanged lines that explain the edits. It gets all lines of both versions. */
  readonly explaining?: (lines: readonly Line[]) => ReadonlySet<Line>;
}

const keyOf = ({ indent, text }: Line): string => indent + text;

/** `old` has the sign `-`, and `changed` the sign `+`. */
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
  const moved = movedBlocks(lines);
  const replaced = longPairs(lines, moved);
  const paired = new Set(replaced.values());
  const explaining = context.explaining?.(lines);
  const isNear = (at: number): boolean =>
    lines.slice(Math.max(0, at - context.around), at + context.around + 1).some(({ sign }) => sign !== ' ');

  const rows: Row[] = [];
  for (const [at, line] of lines.entries()) {
    const [fold, before, last] = [moved.get(line), replaced.get(line), rows.at(-1)];
    if (fold !== undefined) {
      if (fold !== last) rows.push(fold);
    } else if (before !== undefined) {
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
function longPairs(lines: readonly Line[], moved: ReadonlyMap<Line, Fold>): ReadonlyMap<Line, Line> {
  const pairs = new Map<Line, Line>();
  let removed: Line[] = [];
  for (const line of lines) {
    if (line.sign === ' ') removed = [];
    else if (!isLong(line) || moved.has(line)) continue;
    else if (line.sign === '-') removed.push(line);
    else if (removed.length > 0) pairs.set(line, removed.shift() as Line);
  }
  return pairs;
}

/** The inner lines of each block that is removed in one place and added in another, with the fold that stands for them. */
function movedBlocks(lines: readonly Line[]): ReadonlyMap<Line, Fold> {
  const folds = new Map<Line, Fold>();
  const windowAt = (at: number, sign: string): string | undefined => {
    const block = lines[at]?.sign === sign ? lines.slice(at, at + MOVED_LINES_MIN) : [];
    const isWhole = block.length === MOVED_LINES_MIN && block.every((line) => line.sign === sign);
    return isWhole ? block.map(keyOf).join('\n') : undefined;
  };
  const starts = new Map<string | undefined, number>();
  const numbers: number[] = [];
  const counts = { '-': 0, '+': 0 };
  for (const [at, { sign }] of lines.entries()) {
    if (sign !== '+') counts['-']++;
    if (sign !== '-') counts['+']++;
    numbers.push(counts[sign === '-' ? '-' : '+']);
    const window = windowAt(at, '-');
    if (window !== undefined && !starts.has(window)) starts.set(window, at);
  }
  // A removed line explains only one added line, or a copy would pass for a move.
  const used = new Set<number>();
  for (let to = 0; to < lines.length && starts.size > 0; to++) {
    const from = starts.get(windowAt(to, '+'));
    if (from === undefined) continue;
    const continues = (length: number): boolean => {
      const [gone, come] = [lines[from + length], lines[to + length]];
      return gone?.sign === '-' && come?.sign === '+' && !used.has(from + length) && keyOf(gone) === keyOf(come);
    };
    let length = 0;
    while (continues(length)) used.add(from + length++);
    if (length < MOVED_LINES_MIN) continue;
    const count = length - 2 * MOVED_LINES_KEPT;
    const hide = (start: number, reason: 'moved-here' | 'moved-away', other: number): void => {
      const fold: Fold = { kind: 'fold', reason, count, line: numbers[other + MOVED_LINES_KEPT] as number };
      for (const line of lines.slice(start + MOVED_LINES_KEPT, start + MOVED_LINES_KEPT + count)) folds.set(line, fold);
    };
    hide(from, 'moved-away', to);
    hide(to, 'moved-here', from);
    to += length - 1;
  }
  return folds;
}

/** A line for each text, without indentation. */
export const linesOf = (texts: readonly string[], sign: Line['sign'], path: Line['path']): readonly Line[] =>
  texts.map((text, i) => ({ kind: 'line', sign, path: [...path, i], indent: '', text }));
