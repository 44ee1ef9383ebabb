import { printable } from '../../../../src/text/printable.ts';

const gap = '   ';

type Rows = readonly (readonly string[])[];

function cellsOf(headers: readonly string[], rows: Rows, withHeaders: boolean): Rows {
  const cells = rows.map((row) => row.map((cell) => (cell === '' ? '<none>' : printable(cell))));
  return withHeaders ? [headers, ...cells] : cells;
}

export function columnWidths(headers: readonly string[], rows: Rows, withHeaders: boolean): readonly number[] {
  const all = cellsOf(headers, rows, withHeaders);
  return headers.map((_, i) => Math.max(0, ...all.map((row) => (row[i] ?? '').length)));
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

export function tableLine(cells: readonly string[], widths: readonly number[]): string {
  const padded = cells.map((cell, i) => cell.padEnd(widths[i] ?? 0));
  return `${padded.join(gap).trimEnd()}\n`;
}

const paragraphWidth = 100;

/** `Name:   text` as in `kubectl describe`, with long texts wrapped. */
export function paragraphs(fields: readonly (readonly [name: string, text: string])[]): string {
  const indent = Math.max(...fields.map(([name]) => name.length)) + gap.length + 1;
  return fields
    .map(([name, text]) => {
      const lines = [''];
      for (const word of printable(text).split(' ')) {
        const line = `${lines.at(-1)} ${word}`.trimStart();
        if (line.length <= paragraphWidth || line === word) lines[lines.length - 1] = line;
        else lines.push(word);
      }
      return `${`${name}:`.padEnd(indent)}${lines.join(`\n${' '.repeat(indent)}`)}\n`;
    })
    .join('');
}
