import { defaultsOf, type Place } from './defaults.ts';
import { diffTree, type DiffNode, type DiffTree } from './diff-tree.ts';

/** A review of more rows on the screen is folded. All bodies were still verified. */
const ROWS_MAX = 200;
/** However many objects there are, each gets this many rows. */
const OBJECT_ROWS_MIN = 80;
/** The assumed width of the screen. */
export const COLUMNS = 120;
/** The entries of a map, a list or a text that stay before a fold. */
const ENTRIES_KEPT = 10;
const LINE_CHARS_MAX = 240;
const NAMES_MAX = 5;

export interface Folded {
  readonly diffs: readonly (readonly string[])[];
  /** What was folded, for the screen with the question; empty if nothing was. */
  readonly note: string;
}

/**
 * Shortens the diffs of a long review, object by object. The requester chooses their length, so only parts that decide nothing are folded. A line
 * that begins with `~` stands for what was folded. With `places`, one for each diff, the defaults of workloads are folded in any review.
 */
export function foldDiffs(
  whole: readonly (readonly string[])[],
  isFull: boolean,
  places: readonly Place[] = [],
): Folded {
  if (isFull) return { diffs: whole, note: '' };
  const diffs = whole.map((diff, i) => foldDefaults(diff, places[i]));
  if (rowsOf(diffs.flat()) <= ROWS_MAX) return { diffs, note: '' };
  const rowsMax = Math.max(OBJECT_ROWS_MIN, ROWS_MAX / diffs.length);
  const folded = diffs.map((diff, i) => (rowsOf(diff) <= rowsMax ? diff : foldDiff(diff, places[i])));
  const count = folded.filter((diff, i) => diff.some((line, at) => line !== diffs[i]?.[at])).length;
  const which = diffs.length === 1 ? 'the diff' : `${count} of ${diffs.length} diffs`;
  return { diffs: folded, note: count === 0 ? '' : `note: parts of ${which} are folded; --full shows everything\n` };
}

const rowsOf = (lines: readonly string[]): number =>
  lines.reduce((rows, line) => rows + Math.ceil(line.length / COLUMNS), 0);

function foldDiff(diff: readonly string[], place: Place | undefined): readonly string[] {
  const tree = diffTree(diff);
  const { lines } = tree;
  const foldable = foldableLines(tree, place);
  const short = lines.map((line, at) => (foldable.has(at) ? shortened(line, counterpartOf(lines, at)) : line));
  return withFolds(short, hiddenLines(tree, foldable));
}

/** Any other field may decide what runs, or as whom: a variable, a volume, a script in a ConfigMap, a field of a custom resource. */
function foldableLines({ lines, root }: DiffTree, place: Place | undefined): ReadonlySet<number> {
  const isDeletion = lines.every((line) => /^(- |~ |@@ options )/.test(line));
  // A Pod can read its own annotations, and the diff of an update does not show whether it does.
  const readsAnnotations =
    place?.resource === 'pods' || lines.some((line) => /fieldPath: "?metadata\.annotations/.test(line));
  const isInert = (path: readonly string[]): boolean => {
    const [first, second, key] = path;
    // Kubernetes reserves keys without a prefix for people. In the path of a hunk, a slash is `~1`.
    if (first === 'metadata' && second === 'annotations')
      return key !== undefined && !/[/~]/.test(key) && !readsAnnotations;
    if (first === 'spec' && second === 'versions') return path.includes('openAPIV3Schema') && !path.includes('default');
    return false;
  };
  const linesIn = ({ name, own, children }: DiffNode, above: readonly string[]): readonly number[] => {
    const path = name === '' ? above : [...above, name];
    // An element of a list shares its line with its first field, which decides.
    const mine = own.filter((at) => children[0]?.own.includes(at) !== true);
    return [...(isDeletion || isInert(path) ? mine : []), ...children.flatMap((child) => linesIn(child, path))];
  };
  return new Set(linesIn(root, []));
}

const linesOf = (node: DiffNode): readonly number[] => [...node.own, ...node.children.flatMap(linesOf)];

/** The lines to leave out, each with the name of the folded entry that it is part of. */
function hiddenLines({ root }: DiffTree, foldable: ReadonlySet<number>): ReadonlyMap<number, string> {
  const hidden = new Map<number, string>();
  const visit = ({ children }: DiffNode): void => {
    const folded = new Set(
      children.filter((child) => linesOf(child).every((at) => foldable.has(at))).slice(ENTRIES_KEPT),
    );
    for (const child of children)
      if (folded.has(child)) for (const at of linesOf(child)) hidden.set(at, child.name);
      else visit(child);
  };
  visit(root);
  return hidden;
}

function withFolds(lines: readonly string[], hidden: ReadonlyMap<number, string>): readonly string[] {
  const shown: string[] = [];
  for (let at = 0; at < lines.length;) {
    let end = at;
    while (hidden.has(end)) end++;
    const run = lines.slice(at, Math.max(end, at + 1));
    const names = new Set(run.map((_line, i) => hidden.get(at + i) ?? '').filter((name) => name !== ''));
    // A fold would be no shorter than one line.
    shown.push(run.length === 1 ? (run[0] ?? '') : foldLine(run, [...names]));
    at += run.length;
  }
  return shown;
}

function foldLine(run: readonly string[], names: readonly string[]): string {
  const indent = /^. ( *)/.exec(run[0] ?? '')?.[1] ?? '';
  const more = names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : '';
  const named = names.length === 0 ? '' : `: ${names.slice(0, NAMES_MAX).join(', ')}`;
  return `${shortened(`~ ${indent}${run.length} lines folded${named}`, '')}${more}`;
}

/** The line that this one replaces, or by which it is replaced; empty if there is none. */
function counterpartOf(lines: readonly string[], at: number): string {
  const isPair = (first: number): boolean => lines[first]?.[0] === '-' && lines[first + 1]?.[0] === '+';
  return (isPair(at) ? lines[at + 1] : isPair(at - 1) ? lines[at - 1] : '') ?? '';
}

/** The beginning of a long line, and the place where it begins to differ from its counterpart. */
function shortened(line: string, counterpart: string): string {
  if (line.length <= LINE_CHARS_MAX) return line;
  let differs = '- '.length;
  while (differs < line.length && line[differs] === counterpart[differs]) differs++;
  const part = LINE_CHARS_MAX / 4;
  const from = differs < 3 * part ? part : differs - part;
  const to = from + 3 * part;
  const gap = (count: number): string => (count > 0 ? `[~ ${count} characters folded]` : '');
  return `${line.slice(0, part)}${gap(from - part)}${line.slice(from, to)}${gap(line.length - to)}`.toWellFormed();
}

/** The diff of a workload without the harmless defaults in its whole objects, and without what its title says. A changed field is always shown. */
function foldDefaults(diff: readonly string[], place: Place | undefined): readonly string[] {
  const known = place && defaultsOf(place);
  if (known === undefined) return diff;
  const starts = [...diff.keys()].filter((at) => at === 0 || diff[at]?.startsWith('@@ '));
  return starts.flatMap((start, i) => foldHunk(diff.slice(start, starts[i + 1]), known));
}

function foldHunk(hunk: readonly string[], known: ReadonlySet<string>): readonly string[] {
  if (hunk[0]?.startsWith('@@ /') === true) return hunk;
  const { lines, root } = diffTree(hunk);
  const hidden = new Set<number>();
  const visit = ({ name, own: [at = -1], children }: DiffNode, above: readonly string[]): boolean => {
    const text = lines[at]?.slice(2).trimStart() ?? '';
    const path = name === '' ? above : [...above, name];
    const inner = children.map((child) => visit(child, path));
    // The dash of an element stays, or its fields would seem to be those of the element before.
    if (name === '' || text.startsWith('- ')) return false;
    const isDefault = inner.length === 0 ? known.has([...above, text].join(' ')) : !inner.includes(false);
    if (isDefault) hidden.add(at);
    return isDefault;
  };
  visit(root, []);
  if (hidden.size < 2) return hunk;
  const fold = `~ ${hidden.size} lines folded: kind, name and Kubernetes defaults; see --full`;
  return [...lines.filter((_, at) => !hidden.has(at)), fold];
}
