import { eastAsianWidth } from 'get-east-asian-width';

/**
 * A line as rows of at most `columnsMax`. If possible, a row ends with a word, and keeps the space after it. Terminals disagree on which characters
 * they join, so even a combining mark counts as a column.
 */
export function wrap(line: string, columnsMax: number): readonly string[] {
  const rows: string[] = [];
  let rest = line;
  do {
    let [end, columns] = [0, 0];
    for (const character of rest) {
      columns += eastAsianWidth(character.codePointAt(0) ?? 0);
      if (columns > columnsMax) break;
      end += character.length;
    }
    const space = end === rest.length ? -1 : rest.lastIndexOf(' ', end);
    const cut = space > 0 ? space + 1 : end;
    rows.push(rest.slice(0, cut));
    rest = rest.slice(cut);
  } while (rest !== '');
  return rows;
}
