/** Control characters, line separators, white space other than the plain space, and characters that are invisible or change the direction of text. */
const UNSEEN = /(?! )[\p{Cc}\p{Cf}\p{Z}\p{Default_Ignorable_Code_Point}]/gu;

/** Makes text from other people safe for a terminal: it cannot move the cursor, hide, or look like other text. */
export function visibleText(text: string): string {
  return text.replace(UNSEEN, (character) => `\\u{${(character.codePointAt(0) ?? 0).toString(16)}}`);
}

export const hasUnseen = (text: string): boolean => text.search(UNSEEN) >= 0;

/** Also what YAML does not allow in a file. */
const UNSEEN_IN_DATA = new RegExp(`(?!\\n)(?:${UNSEEN.source}|\\p{Noncharacter_Code_Point})`, 'gu');

/** For JSON or YAML in which these characters occur only between double quotes: `escape` writes one in a form that a parser reads back. */
export function visibleData(text: string, escape: (character: string) => string): string {
  return text.replace(UNSEEN_IN_DATA, escape);
}

/** `visibleText` for each line. */
export function visibleLines(text: string): string {
  return text.split('\n').map(visibleText).join('\n');
}
