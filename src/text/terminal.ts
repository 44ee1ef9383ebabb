/** The renderer for a terminal. Nothing that it returns can move the cursor, begin a line or change the direction of the text. */
import { eastAsianWidth } from 'get-east-asian-width';
import { visibleLines, visibleText } from '../codec/visible-text.ts';
import { linesOf, partsOf, type Part, type Text } from './sentence.ts';
import { zonedMinute } from './zoned-time.ts';

export const COLUMNS = 100;
/** Even a terminal of 80 columns never wraps such a row. */
const QUOTE_COLUMNS = 79;
const ASCII = /^[ -~]*$/;

function shown({ type, value }: Part): string {
  const ms = type === 'time' ? Date.parse(value) : NaN;
  return Number.isNaN(ms) ? visibleText(value) : zonedMinute(ms);
}

/** One line, however long it is, with times on the reader's clock. */
export const inline = (text: Text): string =>
  typeof text === 'string' ? visibleText(text) : text.parts.map(shown).join('');

/** Lines as the text of a screen. They may already be rendered, because escaping twice changes nothing. */
export const screen = (lines: readonly Text[]): string => lines.map((line) => `${inline(line)}\n`).join('');

/** For text that must keep its line breaks, such as an error or the output of another program. It can begin a line, and nothing else. */
export const multiline = (text: string): string => visibleLines(text);

/** The width of rendered text. Terminals disagree on which characters they join, so even a combining mark counts as a column. */
export function columnsOf(line: string): number {
  if (ASCII.test(line)) return line.length;
  let columns = 0;
  for (const character of line) columns += eastAsianWidth(character.codePointAt(0) ?? 0);
  return columns;
}

/** Like `padEnd`, but it counts wide characters. */
export function padded(text: Text, columns: number): string {
  const line = inline(text);
  return line + ' '.repeat(Math.max(0, columns - columnsOf(line)));
}

interface Wrapping {
  readonly columns?: number;
  /** Also breaks a word of plain ASCII that is too long for a row, so that only a command can be wider than `columns`. */
  readonly breaksWords?: boolean;
}

/**
 * Wraps between words. A command or a time is never broken. Neither is a long word of plain ASCII, such as a digest, so that one can search for it.
 * Any other long word is broken, because it may contain characters that look like spaces, and the terminal would wrap it into a line that passes for ours.
 */
export function rows(start: string, text: Text, nextStart = `${start}  `, wrapping: Wrapping = {}): string[] {
  const { columns = COLUMNS, breaksWords = false } = wrapping;
  const done: string[] = [];
  let [row, used] = [inline(start), columnsOf(inline(start))];
  const add = (more: string): void => {
    row += more;
    used += columnsOf(more);
  };
  const beginRow = (): void => {
    done.push(row.trimEnd());
    [row, used] = ['', 0];
    add(inline(nextStart));
  };
  for (const [i, { word, isWhole }] of piecesOf(text, columns - columnsOf(inline(nextStart))).entries()) {
    const fits = (more: string): boolean => used + columnsOf(more) <= columns;
    if (i > 0 && fits(` ${word}`)) add(' ');
    else if (i > 0) beginRow();
    if (fits(word) || isWhole || (!breaksWords && ASCII.test(word))) add(word);
    else
      for (const [at, character] of Array.from(word).entries()) {
        if (at > 0 && !fits(character)) beginRow();
        add(character);
      }
  }
  return [...done, row.trimEnd()];
}

/** The text, split at each space where a row may end. A quotation that fits the `room` of a row stays together, so that one can search for it. */
function piecesOf(text: Text, room: number): readonly { readonly word: string; readonly isWhole: boolean }[] {
  let last = { word: '', isWhole: false };
  const pieces = [last];
  for (const part of partsOf(text)) {
    const isWhole = part.type === 'command' || part.type === 'time';
    const value = shown(part);
    const isQuotation = part.type === 'text' && /^".*"$/.test(value) && columnsOf(value) < room;
    const [first = '', ...others] = isWhole || isQuotation ? [value] : value.split(' ');
    last.word += first;
    last.isWhole ||= isWhole;
    for (const word of others) pieces.push((last = { word, isWhole: false }));
  }
  return pieces;
}

/** The text after a label, continued below its first word. */
export const hanging = (label: string, text: Text): string[] => rows(label, text, ' '.repeat(columnsOf(inline(label))));

export type LabelledRow = readonly [label: string, ...texts: readonly Text[]];

/** A column of labels beside a column of texts. Each text begins a line, and a label without texts is left out. */
export function labelled(table: readonly LabelledRow[]): string[] {
  const width = Math.max(0, ...table.filter((row) => row.length > 1).map(([label]) => columnsOf(inline(label)))) + 2;
  return table.flatMap(([label, ...texts]) =>
    texts.flatMap((text, i) => hanging(padded(i === 0 ? label : '', width), text)),
  );
}

/** What a person wrote, with its own line breaks. Every row begins with `mark`, so that none can pass for a vote, a risk or a diff. */
export const quotedRows = (prose: string, mark = '  | '): string[] =>
  linesOf(prose).flatMap((line) => rows(mark, line, mark, { columns: QUOTE_COLUMNS, breaksWords: true }));
