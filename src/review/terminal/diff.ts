/** A diff as escaped lines. Only this layout writes the first column, so no value can pass for a path, a fold or a notice. */
import type { VerifiedBody } from '../../change/index.ts';
import { counted } from '../../codec/english.ts';
import { inline } from '../../text/terminal.ts';
import { diffOf } from '../diff/body-diff.ts';
import type { Fold, Line, Row, ShortEdit } from '../diff/row.ts';

const NAMES_MAX = 5;
const NAME_CHARS_MAX = 64;
/** Fewer unchanged lines are not worth counting. */
const UNCOUNTED_MAX = 20;

/** The format of `diff` in JSON and in reports: `@@` names a path, and `-` and `+` show the old and the new value in YAML. */
export const diffLines = (rows: readonly Row[]): readonly string[] => rows.flatMap(linesOf);

export const renderDiff = (body: VerifiedBody): readonly string[] => diffLines(diffOf(body));

function linesOf(row: Row): string | readonly string[] {
  switch (row.kind) {
    case 'line':
      return `${row.sign} ${lineText(row)}`;
    case 'fold':
      return `${row.reason === 'unchanged' ? ' ' : '~'} ${foldText(row)}`;
    case 'notice':
      return `\\ ${inline(row.text)}`;
    case 'edit':
      return [`@@ ${inline(row.field)}`, ...valueLines(row)];
    case 'field':
      return [`@@ ${inline(row.field)}`, ...diffLines(row.rows)];
    case 'hunk':
      return [`@@ ${inline(row.pointer)}${inline(row.remark ?? '')}`, ...diffLines(row.rows)];
    case 'sentence':
      return [`@@ ${inline(row.text)}`, ...diffLines(row.rows ?? [])];
    case 'detail':
      return `  ${inline(row.text)}`;
    case 'reason':
      return `(${inline(row.text)})`;
  }
}

export const valueLines = ({ old, new: changed, remark = '' }: ShortEdit): readonly string[] => [
  ...(old === undefined ? [] : [`- ${inline(old)}`]),
  ...(changed === undefined ? [] : [`+ ${inline(changed + remark)}`]),
];

export function lineText({ indent, text, cuts = [] }: Line): string {
  const pieces = cuts.map(({ reason, at, count }, i) => {
    const characters = counted(count, 'character');
    const mark = reason === 'long' ? `[~ ${characters} folded]` : `[... ${characters}]`;
    return inline(text.slice(cuts[i - 1]?.at ?? 0, at)) + mark;
  });
  return indent + pieces.join('') + inline(text.slice(cuts.at(-1)?.at ?? 0));
}

/** `hint` says how to see what is folded. */
export function foldText(fold: Fold, hint = '; see --full'): string {
  switch (fold.reason) {
    case 'unchanged':
      return fold.count <= UNCOUNTED_MAX ? '...' : `... ${fold.count} unchanged lines`;
    case 'defaults':
      return `${fold.count} lines folded: kind, name and Kubernetes defaults${hint}`;
    case 'harmless':
      return `harmless fields folded${hint}`;
    case 'schema':
      return `${' '.repeat(fold.depth - 2)}the schema is folded, except for its defaults${hint}`;
    case 'long': {
      const names = fold.names.slice(0, NAMES_MAX).map((name) => inline(name.slice(0, NAME_CHARS_MAX)));
      const more = fold.names.length > NAMES_MAX ? ` and ${fold.names.length - NAMES_MAX} more` : '';
      return `${' '.repeat(fold.depth)}${fold.count} lines folded${names.length === 0 ? '' : ': '}${names.join(', ')}${more}`;
    }
  }
}
