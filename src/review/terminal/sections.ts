import { COLUMNS, inline, rows } from '../../text/terminal.ts';
import type { Row } from '../diff/row.ts';
import type { Section } from '../objects/section.ts';
import { diffLines, lineText, valueLines } from './diff.ts';

/** Of everything below the name of an object, so that no value can pass for a name or a risk. */
const INDENT = '    ';
const SIGNS = { create: '+', change: '~', delete: '-', access: '>' };

interface SectionLines {
  /** The names of the objects, and their new images. */
  readonly title: readonly string[];
  readonly lines: readonly string[];
}

export function sectionLines(section: Section): SectionLines {
  if (section.isFull) return { title: ['', inline(section.title)], lines: diffLines(section.rows) };
  const sign = SIGNS[section.action];
  return {
    title: [...rows(`${sign} `, section.title, `${sign}   `), ...section.images.flatMap(briefLines)],
    lines: section.rows.flatMap(briefLines),
  };
}

const indented = (line: string): string => INDENT + line;

/** The sign stays in the first column, where it gives the line its colour. */
const signed = (line: string): string => `${line.charAt(0)} ${INDENT}${line.slice(2)}`;

function briefLines(row: Row): readonly string[] {
  // The title already says that the whole object is new.
  if (row.kind === 'line' && row.sign === '+') return [indented(lineText(row))];
  switch (row.kind) {
    case 'edit': {
      const { field, old = '(none)', new: changed = '(removed)', remark = '' } = row;
      const line = indented(inline(`${field}: ${old} -> ${changed}${remark}`));
      return line.length <= COLUMNS ? [line] : [indented(`${inline(field)}:`), ...valueLines(row).map(signed)];
    }
    case 'field':
      return [indented(`${inline(row.field)}:`), ...diffLines(row.rows).map(signed)];
    case 'sentence':
      return [...rows(INDENT, row.text), ...(row.rows ?? []).flatMap(introducedLines)];
    case 'detail':
      return rows(`${INDENT}  `, row.text);
    default:
      return diffLines([row]).map(indented);
  }
}

const introducedLines = (row: Row): readonly string[] =>
  (row.kind === 'line' || row.kind === 'fold' ? diffLines([row]) : briefLines(row)).map(indented);
