import { diffArrays } from 'diff/lib/diff/array.js';

/** The work grows with the square of this number. */
const EDITS_MAX = 8_000;
const NOT_COMPARED = `  ... more than ${EDITS_MAX} lines differ, so all old lines are shown as removed, and all new ones as added`;

/** All lines of both texts, each behind `- `, `+ ` or two spaces, with as few changed lines as possible. */
export function lineDiff(old: readonly string[], changed: readonly string[]): readonly string[] {
  const parts = diffArrays([...old], [...changed], { maxEditLength: EDITS_MAX });
  if (parts === undefined) return [NOT_COMPARED, ...marked('-', old), ...marked('+', changed)];
  return parts.flatMap(({ added, removed, value }) => marked(added ? '+' : removed ? '-' : ' ', value));
}

export const marked = (sign: string, lines: readonly string[]): readonly string[] =>
  lines.map((line) => `${sign} ${line}`);
