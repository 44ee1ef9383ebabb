/** The renderer for a terminal. Nothing that it returns can move the cursor, begin a line or change the direction of the text. */
import { visibleText } from '../codec/visible-text.ts';
import { partsOf, type Part, type Text } from './sentence.ts';
import { zonedMinute } from './zoned-time.ts';

export const COLUMNS = 100;

function shown({ type, value }: Part): string {
  const ms = type === 'time' ? Date.parse(value) : NaN;
  return Number.isNaN(ms) ? visibleText(value) : zonedMinute(ms);
}

/** One line, however long it is, with times on the reader's clock. */
export const inline = (text: Text): string => partsOf(text).map(shown).join('');

/** Wraps between words. Neither a word nor a command is ever broken, so that one can search for it or paste it. */
export function rows(start: string, text: Text, nextStart = `${start}  `): string[] {
  const [first, ...pieces] = piecesOf(text);
  const done: string[] = [];
  let row = start + first;
  for (const piece of pieces) {
    if (row.length + 1 + piece.length <= COLUMNS) row += ` ${piece}`;
    else {
      done.push(row);
      row = nextStart + piece;
    }
  }
  return [...done, row];
}

/** The text, split at each space where a row may end. */
function piecesOf(text: Text): readonly string[] {
  const pieces = [''];
  for (const part of partsOf(text)) {
    const [first, ...others] = part.type === 'command' ? [shown(part)] : shown(part).split(' ');
    pieces[pieces.length - 1] += first ?? '';
    for (const other of others) pieces.push(other);
  }
  return pieces;
}
