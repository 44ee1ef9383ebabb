/** Sentences for a terminal of 100 columns. */
import { printable } from './printable.ts';

const COLUMNS = 100;
/** A command up to the next punctuation outside quotes, or else a word. */
const UNBROKEN = /\S*kubectl (?:'[^']*'|(?![.,;:`] ).)*\S*|\S+/g;

/** The text after a label, and continued below its first word. A command stays in one line, so that it can be pasted. */
export function hanging(label: string, text: string): string {
  const rows: string[] = [];
  for (const [piece] of printable(text).matchAll(UNBROKEN)) {
    const fits = rows.length > 0 && `${label}${rows.at(-1)} ${piece}`.length <= COLUMNS;
    rows.push(fits ? `${rows.pop()} ${piece}` : piece);
  }
  return `${label}${rows.join(`\n${' '.repeat(label.length)}`)}\n`;
}

export type LabelledRow = readonly [label: string, ...texts: readonly string[]];

/** Each text begins a line. A label without texts is left out. */
export function labelled(rows: readonly LabelledRow[]): string {
  const width = Math.max(0, ...rows.filter((row) => row.length > 1).map(([label]) => label.length)) + 2;
  return rows
    .flatMap(([label, ...texts]) => texts.map((text, i) => hanging((i === 0 ? label : '').padEnd(width), text)))
    .join('');
}
