/** The diff of a verified body: a hunk for each changed field of an update, or else the whole object. */
import { pointerOf, type Change, type Segment, type VerifiedBody } from '../../change/index.ts';
import { isList } from '../../change/json.ts';
import { say, words, type Text } from '../../text/sentence.ts';
import type { Json } from '../../types/json.ts';
import { editedLines, linesOf } from './edited-lines.ts';
import { sentenceRow, type Line, type Path, type Row } from './row.ts';
import { textDiff } from './text-diff.ts';
import { isMultiline, yamlLines } from './yaml.ts';

/** A changed element of a list is shown whole up to this length, and so is a whole list. */
const WHOLE_LINES_MAX = 30;
const FIELD_LINES_MAX = 12;
/** A longer order of keys is compared key by key. */
const ORDER_KEYS_MAX = 20;
const UNKNOWN = words(': the API server sent this, and this version of kubectl-chain does not know what it means');

export function diffOf(body: VerifiedBody): readonly Row[] {
  return [...objectRows(body), ...unknownRows(body)];
}

/** The fields of the request that this version does not know. */
export const unknownRows = ({ whole: { unknown = {} } }: VerifiedBody): readonly Row[] =>
  Object.entries(unknown).map(([pointer, value]) => ({
    kind: 'hunk',
    pointer,
    remark: UNKNOWN,
    rows: yamlLines(value, '+', [pointer]),
  }));

function objectRows({ whole, changes }: VerifiedBody): readonly Row[] {
  if (whole.old !== null && whole.new !== null) return changes.flatMap(hunksOf);
  if (whole.new !== null) return yamlLines(whole.new, '+');
  const options = whole.options === '{}' ? [] : [sentenceRow(say`options ${whole.options}`)];
  return [...options, ...yamlLines(whole.old ?? {}, '-')];
}

const keyText = (key: Segment): string => pointerOf([key]).slice(1);

export const pathOf = ({ path }: Change): Path => path.map((step) => (typeof step === 'string' ? step : keyText(step)));

function hunksOf(change: Change): readonly Row[] {
  const pointer = pointerOf(change.path) || '/';
  const hunk = (rows: readonly Row[], remark?: Text): Row => ({
    kind: 'hunk',
    pointer,
    ...(remark && { remark }),
    rows,
  });
  if ('order' in change) return [hunk(orderDiff(change, keyText), words(' (order)'))];
  if ('added' in change)
    return change.added.flatMap(({ key, before }) =>
      before === null ? [] : hunk([], say`: ${keyText(key)} goes before ${keyText(before)}`),
    );
  return [hunk(valueDiff(change.old, change.new, pathOf(change)))];
}

/** A short order takes one line for each version. */
export function orderDiff(
  change: Extract<Change, { order: unknown }>,
  textOf: (key: Segment) => string,
): readonly Row[] {
  const [old, changed] = [change.order.old.map(textOf), change.order.new.map(textOf)];
  const isShort = Math.max(old.length, changed.length) <= ORDER_KEYS_MAX;
  return isShort
    ? elementsDiff([old.join(' ')], [changed.join(' ')], pathOf(change))
    : elementsDiff(old, changed, pathOf(change));
}

/** The neighbours of an edit stay, because an argument can be the value of the one before. */
export const elementsDiff = (old: readonly string[], changed: readonly string[], path: Path): readonly Row[] =>
  editedLines(linesOf(old, '-', path), linesOf(changed, '+', path), { around: 1 });

/** A value is undefined if the field did not or does not exist. */
export function valueDiff(old: Json | undefined, changed: Json | undefined, path: Path): readonly Row[] {
  if (typeof old === 'string' && typeof changed === 'string' && (isMultiline(old) || isMultiline(changed)))
    return textDiff(old, changed, path);
  const before = old === undefined ? [] : yamlLines(old, '-', path);
  const after = changed === undefined ? [] : yamlLines(changed, '+', path);
  const isComparable = isList(old) ? isList(changed) : typeof old === 'string' && typeof changed === 'string';
  if (!isComparable) return [...before, ...after];
  return editedLines(before, after, { around: 2, explaining: (lines) => explaining(lines, path.length) });
}

/**
 * In an element of a list, such as a rule of a Role, the unchanged fields say what the changed one means. So the largest short element around an edit
 * is shown whole, and of the longer ones the lines that lead to the edit. `depth` is the length of the list's path.
 */
function explaining(lines: readonly Line[], depth: number): ReadonlySet<Line> {
  const shown = new Set<Line>();
  const visit = (part: readonly Line[], at: number): void => {
    if (part.every(({ sign }) => sign === ' ')) return;
    const kept = part.filter(({ sign }) => sign === ' ');
    if (kept.length <= WHOLE_LINES_MAX) {
      for (const line of kept) shown.add(line);
      return;
    }
    const entries = entriesOf(part, at);
    // A long map keeps its own line and its short fields, such as its name or the verbs of a rule.
    const fields = entries.filter(([first]) => typeof first?.path[at] === 'string');
    const own = [
      ...part.filter(({ path }) => path.length === at),
      ...fields.flatMap((field) => (field.length <= FIELD_LINES_MAX ? field : field.slice(0, 1))),
    ];
    for (const line of own.slice(0, WHOLE_LINES_MAX)) shown.add(line);
    for (const entry of entries) if (entry.length > 1) visit(entry, at + 1);
  };
  visit(lines, depth);
  return shown;
}

/** A removed line has a position in the old list, so it is counted to the entry of the line above it. */
function entriesOf(lines: readonly Line[], at: number): readonly (readonly Line[])[] {
  const entries: Line[][] = [];
  let step: Path[number] | undefined;
  for (const line of lines.filter(({ path }) => path.length > at)) {
    if (entries.length === 0 || (line.sign !== '-' && line.path[at] !== step)) entries.push([]);
    if (line.sign !== '-') step = line.path[at];
    entries.at(-1)?.push(line);
  }
  return entries;
}
