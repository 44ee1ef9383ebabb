const EXCERPT_MAX = 200;

/** What the state keeps of a text that the log has in full. */
export function excerptOf(text: string): string {
  const characters = Array.from(text);
  return characters.length > EXCERPT_MAX ? `${characters.slice(0, EXCERPT_MAX - 3).join('')}...` : text;
}
