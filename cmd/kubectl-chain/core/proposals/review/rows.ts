import { printable } from '../../terminal/printable.ts';

export const COLUMNS = 100;
/** Of everything below the name of an object, so that no value can pass for a name or a risk. */
export const INDENT = '    ';

/** Escapes a text, and wraps it between words. A word is never broken, so that one can search for an image or a name. */
export function rows(start: string, text: string, nextStart = `${start}  `): string[] {
  const [first, ...words] = printable(text).split(' ');
  const done: string[] = [];
  let row = start + first;
  for (const word of words) {
    if (row.length + 1 + word.length <= COLUMNS) row += ` ${word}`;
    else {
      done.push(row);
      row = nextStart + word;
    }
  }
  return [...done, row];
}
