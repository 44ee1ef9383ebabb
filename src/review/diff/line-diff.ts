/** The one comparison of sequences, for lines, list elements and the words of a long line. Its limits count steps, never time, so a report can be recomputed. */
import { diffArrays } from 'diff/lib/diff/array.js';
import type { Sign } from './row.ts';

/** The work grows with the number of edits times the length of the sequences. */
const EDITS_MAX = 2_000;
const STEPS_MAX = 100_000_000;

export const GAVE_UP = 'too much differs to find each edit, so some parts are shown as removed and added again';

/** Consecutive items with the same sign. Removed items come before the added ones that replace them. */
export interface Run {
  readonly sign: Sign;
  readonly items: readonly string[];
}

export interface Comparison {
  readonly runs: readonly Run[];
  /** The runs still contain both sequences, but may mark equal items as changed. */
  readonly gaveUp: boolean;
}

export function compare(old: readonly string[], changed: readonly string[], editsMax = EDITS_MAX): Comparison {
  const limit = Math.min(editsMax, Math.ceil(STEPS_MAX / (old.length + changed.length + 1)));
  const shortest = shortestRuns(old, changed, limit);
  if (shortest !== undefined) return { runs: shortest, gaveUp: false };
  // Items that occur once on each side divide the sequences into parts that are cheap to compare.
  const anchors = anchorsOf(old, changed);
  const parts: (readonly Run[])[] = [];
  let [from, to, gaveUp] = [0, 0, false];
  for (const [i, j] of [...anchors, [old.length, changed.length] as const]) {
    const [before, after] = [old.slice(from, i), changed.slice(to, j)];
    const runs = anchors.length === 0 ? undefined : shortestRuns(before, after, limit);
    gaveUp ||= runs === undefined;
    parts.push(runs ?? outerRuns(before, after), [{ sign: ' ', items: old.slice(i, i + 1) }]);
    [from, to] = [i + 1, j + 1];
  }
  return { runs: merged(parts.flat()), gaveUp };
}

function shortestRuns(old: readonly string[], changed: readonly string[], limit: number): readonly Run[] | undefined {
  if (old.length === 0 || changed.length === 0) return outerRuns(old, changed);
  // An item that only one side has costs the library no work, so it does not count against the limit.
  const [before, after] = [new Set(old), new Set(changed)];
  const free = old.filter((one) => !after.has(one)).length + changed.filter((one) => !before.has(one)).length;
  const parts = diffArrays([...old], [...changed], { maxEditLength: limit + free });
  return parts?.map(({ added, removed, value }) => ({ sign: added ? '+' : removed ? '-' : ' ', items: value }));
}

/** Everything between the common beginning and the common end counts as replaced. */
function outerRuns(old: readonly string[], changed: readonly string[]): readonly Run[] {
  const shorter = Math.min(old.length, changed.length);
  let [head, tail] = [0, 0];
  while (head < shorter && old[head] === changed[head]) head++;
  while (tail < shorter - head && old.at(-1 - tail) === changed.at(-1 - tail)) tail++;
  return merged([
    { sign: ' ', items: old.slice(0, head) },
    { sign: '-', items: old.slice(head, old.length - tail) },
    { sign: '+', items: changed.slice(head, changed.length - tail) },
    { sign: ' ', items: old.slice(old.length - tail) },
  ]);
}

function merged(runs: readonly Run[]): readonly Run[] {
  const all: { readonly sign: Sign; readonly items: string[] }[] = [];
  for (const { sign, items } of runs)
    for (const item of items) {
      if (all.at(-1)?.sign !== sign) all.push({ sign, items: [] });
      all.at(-1)?.items.push(item);
    }
  return all;
}

type Anchor = readonly [old: number, changed: number];

/** The positions of the longest series of unique items that keep their order, found by patience sorting. */
function anchorsOf(old: readonly string[], changed: readonly string[]): readonly Anchor[] {
  const [before, after] = [uniquePositions(old), uniquePositions(changed)];
  type Link = { readonly anchor: Anchor; readonly previous: Link | undefined };
  const ends: Link[] = [];
  for (const [item, i] of before) {
    const j = after.get(item) ?? -1;
    if (i < 0 || j < 0) continue;
    let [low, high] = [0, ends.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((ends[middle] as Link).anchor[1] < j) low = middle + 1;
      else high = middle;
    }
    ends[low] = { anchor: [i, j], previous: ends[low - 1] };
  }
  const anchors: Anchor[] = [];
  for (let link = ends.at(-1); link !== undefined; link = link.previous) anchors.push(link.anchor);
  return anchors.reverse();
}

/** The position of each item, or -1 if it is repeated. */
function uniquePositions(items: readonly string[]): ReadonlyMap<string, number> {
  const positions = new Map<string, number>();
  for (const [i, item] of items.entries()) positions.set(item, positions.has(item) ? -1 : i);
  return positions;
}

/** All lines of both texts, each behind `- `, `+ ` or two spaces. */
export function lineDiff(old: readonly string[], changed: readonly string[]): readonly string[] {
  const { runs, gaveUp } = compare(old, changed);
  return [...(gaveUp ? [`\\ ${GAVE_UP}`] : []), ...runs.flatMap(({ sign, items }) => marked(sign, items))];
}

export const marked = (sign: Sign, lines: readonly string[]): readonly string[] =>
  lines.map((line) => `${sign} ${line}`);
