/** The edits inside one long line, such as minified JSON or base64. */
import { compare, type Run } from './line-diff.ts';
import type { Cut, Line } from './row.ts';

/** A shorter line is shown whole. */
const LINE_CHARS_MAX = 500;
/** Unchanged characters on each side of an edit. */
const CONTEXT_CHARS = 40;
/** Edits with fewer unchanged characters between them are shown together. */
const GAP_CHARS_MIN = 4 * CONTEXT_CHARS;
const WORD_EDITS_MAX = 500;
const CHARACTER_EDITS_MAX = 200;
/** A word with the punctuation that follows it. */
const WORD = /\w+\W*|\W+/gu;

export const isLong = ({ text }: Line): boolean => text.length > LINE_CHARS_MAX;

type Range = readonly [from: number, to: number];
type Site = readonly [old: Range, changed: Range];

/** A removed and an added excerpt for each place where the lines differ. */
export function excerptsOf(old: Line, changed: Line): { readonly lines: readonly Line[]; readonly gaveUp: boolean } {
  const words = compare(old.text.match(WORD) ?? [], changed.text.match(WORD) ?? [], WORD_EDITS_MAX);
  let { gaveUp } = words;
  // Encoded data has few word boundaries, so a long stretch is compared again by its characters.
  const sites = sitesOf(words.runs, 0, 0).flatMap((site) => {
    const [before, after] = [old.text.slice(...site[0]), changed.text.slice(...site[1])];
    if (Math.min(before.length, after.length) <= GAP_CHARS_MIN) return [site];
    const characters = compare(Array.from(before), Array.from(after), CHARACTER_EDITS_MAX);
    const inner = sitesOf(characters.runs, site[0][0], site[1][0]);
    gaveUp ||= characters.gaveUp && inner.some(([, [from, to]]) => to - from > LINE_CHARS_MAX);
    return inner;
  });
  const lines = sites.flatMap(([before, after], i) => [
    excerpt(old, before, i === 0),
    excerpt(changed, after, i === 0),
  ]);
  // The lines may differ in nothing but their indentation.
  return { lines: lines.length === 0 ? [old, changed] : lines, gaveUp };
}

function sitesOf(runs: readonly Run[], oldStart: number, newStart: number): readonly Site[] {
  const sites: Site[] = [];
  let [i, j] = [oldStart, newStart];
  for (const { sign, items } of runs) {
    const { length } = items.join('');
    const [oldEnd, newEnd] = [sign === '+' ? i : i + length, sign === '-' ? j : j + length];
    if (sign !== ' ') {
      const near = i - (sites.at(-1)?.[0][1] ?? -Infinity) < GAP_CHARS_MIN ? sites.pop() : undefined;
      sites.push([
        [near?.[0][0] ?? i, oldEnd],
        [near?.[1][0] ?? j, newEnd],
      ]);
    }
    [i, j] = [oldEnd, newEnd];
  }
  return sites;
}

/** The first excerpt keeps the beginning of the line, which may name its field. */
function excerpt(line: Line, [from, to]: Range, isFirst: boolean): Line {
  const start = isFirst && from < GAP_CHARS_MIN ? 0 : Math.max(0, from - CONTEXT_CHARS);
  const end = Math.min(line.text.length, to + CONTEXT_CHARS);
  const head = line.text.slice(0, isFirst ? Math.min(start, CONTEXT_CHARS) : 0);
  const text = head.toWellFormed() + line.text.slice(start, end).toWellFormed();
  const cuts: readonly Cut[] = [
    { reason: 'unchanged', at: head.length, count: start - head.length },
    { reason: 'unchanged', at: text.length, count: line.text.length - end },
  ];
  return { ...line, text, cuts: cuts.filter(({ count }) => count > 0) };
}
