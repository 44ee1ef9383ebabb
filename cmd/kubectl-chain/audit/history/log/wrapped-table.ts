import { columnsOf, inline, padded, rows } from '../../../../../src/text/terminal.ts';

const GAP = '  ';
/** A narrower column is not worth reading, so a small screen gets longer lines instead. */
const WIDTH_MIN = 12;

/** Each cell is a list of texts, which begin on lines of their own. */
export type Cells = readonly (readonly string[])[];

/** The text of each row, at most `columnsMax` wide. Long cells continue below, in their column. */
export function wrappedRows(table: readonly Cells[], columnsMax: number): readonly string[] {
  const safe = table.map((row) => row.map((cell) => cell.map(inline)));
  const widths = fittedWidths(safe, columnsMax);
  return safe.map((row) => {
    const cells = row.map((cell, i) =>
      cell.flatMap((text) => rows('', text, '', { columns: widths[i] ?? WIDTH_MIN, breaksWords: true })),
    );
    const height = Math.max(...cells.map(({ length }) => length));
    return Array.from({ length: height }, (_, line) => {
      const parts = cells.map((cell, i) => padded(cell[line] ?? '', widths[i] ?? 0));
      return `${parts.join(GAP).trimEnd()}\n`;
    }).join('');
  });
}

/** Narrows the widest columns. A word, such as a name that somebody will copy, is split only as a last resort. */
function fittedWidths(table: readonly Cells[], columnsMax: number): readonly number[] {
  const columns = (table[0] ?? []).map((_, i) => table.flatMap((row) => row[i] ?? []));
  const longest = (texts: readonly string[]): number =>
    texts.reduce((most, text) => Math.max(most, columnsOf(text)), 0);
  const widths = columns.map(longest);
  const words = columns.map((texts) => longest(texts.flatMap((text) => text.split(' '))));
  let excess = widths.reduce((sum, width) => sum + width + GAP.length, -GAP.length) - columnsMax;
  for (const floors of [words, []])
    for (; excess > 0; excess -= 1) {
      const candidates = widths.map((width, i) => (width > Math.max(WIDTH_MIN, floors[i] ?? 0) ? width : 0));
      const widest = Math.max(...candidates);
      if (widest === 0) break;
      widths[candidates.lastIndexOf(widest)] = widest - 1;
    }
  return widths;
}
