/**
 * Lists and plurals for messages. Do not use them for text that is stored, hashed or signed: `Intl` may word it differently in a later Node.js.
 */

const NAMED_MAX = 5;

// The first formatter loads ICU's data, so a command that prints no list should not make one.
let conjunction: Intl.ListFormat | undefined;
let disjunction: Intl.ListFormat | undefined;

/** "a, b and c" */
export function allOf(items: Iterable<string>): string {
  conjunction ??= new Intl.ListFormat('en-GB');
  return conjunction.format(items);
}

/** "a, b or c" */
export function anyOf(items: Iterable<string>): string {
  disjunction ??= new Intl.ListFormat('en-GB', { type: 'disjunction' });
  return disjunction.format(items);
}

/** The first `max` items, followed by "N more" if there are others. Pass `total` if `items` holds only some of them. */
export function firstOf(items: readonly string[], max = NAMED_MAX, total = items.length): readonly string[] {
  const named = items.slice(0, max);
  return total > named.length ? [...named, `${total - named.length} more`] : named;
}

/** "a, b and c", or "a, b and 3 more" if there are more than `max`. */
export const someOf = (items: readonly string[], max = NAMED_MAX, total = items.length): string =>
  allOf(firstOf(items, max, total));

/** "1 vote", "2 votes" */
export const counted = (count: number, noun: string, plural = `${noun}s`): string =>
  `${count} ${count === 1 ? noun : plural}`;
