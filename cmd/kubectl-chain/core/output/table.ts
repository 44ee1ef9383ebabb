import type { Text } from '../../../../src/text/sentence.ts';
import { columnsOf, inline, labelled, padded, screen } from '../../../../src/text/terminal.ts';

const gap = '   ';

type Rows = readonly (readonly Text[])[];

function cellsOf(headers: readonly string[], rows: Rows, withHeaders: boolean): readonly (readonly string[])[] {
  const cells = rows.map((row) => row.map((cell) => inline(cell) || '<none>'));
  return withHeaders ? [headers, ...cells] : cells;
}

export function columnWidths(headers: readonly string[], rows: Rows, withHeaders: boolean): readonly number[] {
  const all = cellsOf(headers, rows, withHeaders);
  return headers.map((_, i) => Math.max(0, ...all.map((row) => columnsOf(row[i] ?? ''))));
}

/** Columns as wide as their longest cell, three spaces apart, no spaces at the end of a line: kubectl's tables. */
export function table(
  headers: readonly string[],
  rows: Rows,
  withHeaders: boolean,
  widths = columnWidths(headers, rows, withHeaders),
): string {
  return cellsOf(headers, rows, withHeaders)
    .map((row) => tableLine(row, widths))
    .join('');
}

export function tableLine(cells: readonly Text[], widths: readonly number[]): string {
  const filled = cells.map((cell, i) => padded(cell, widths[i] ?? 0));
  return `${filled.join(gap).trimEnd()}\n`;
}

/** `Name:   text` as in `kubectl describe`, with long texts wrapped. */
export const paragraphs = (fields: readonly (readonly [name: string, text: Text])[]): string =>
  screen(labelled(fields.map(([name, text]) => [`${name}: `, text])));
