/** The renderer for pull requests and chats. What somebody else wrote can mention nobody, disguise no link and begin no line. */
import { visibleText } from '../codec/visible-text.ts';
import { partsOf, utcMinute, words, type Part, type Sentence, type Text } from './sentence.ts';

/** Such a line could end the code block, or be a quick action or a quote on GitLab. */
const ACTIVE_LINE = /^ {0,3}(?:```|\/|>>>)/;
/** A chat shows this many characters of each name, reason or comment. */
const EXCERPT_LENGTH_MAX = 200;
/** One character may have any number of accents, so their bytes need a limit too. */
const EXCERPT_UNITS_MAX = 2_000;

/** In a code span, a forge makes no link, mention or HTML. */
export const codeSpan = (text: string): string => `\`${visibleText(text).replaceAll('`', "'")}\``;

/** For lines that are laid out for a terminal. A longer fence would not protect them, because some parsers count only 255 of its characters. */
export function codeBlock(lines: readonly string[], language: string): string {
  const inert = lines.map(visibleText).map((line) => (ACTIVE_LINE.test(line) ? `    ${line}` : line));
  return ['```' + language, ...inert, '```'].join('\n');
}

/** Neighbours that are not ours become one part, because two harmless halves could form a link. */
function mergedParts(text: Text): readonly Part[] {
  const isOurs = (part: Part): boolean => part.type === 'words' || utcMinute(part) !== undefined;
  const merged: Part[] = [];
  for (const part of partsOf(text)) {
    const last = merged.at(-1);
    if (last === undefined || isOurs(last) || isOurs(part)) merged.push(part);
    else merged[merged.length - 1] = { type: 'text', value: last.value + part.value };
  }
  return merged;
}

/**
 * One line for Slack, Mattermost, Google Chat and Teams. A node does not know where its readers are, so times are in UTC. They have no date if they
 * are on the day of `nowMs`.
 */
export function chat(text: Text, nowMs?: number): string {
  const today = nowMs === undefined ? '' : `${new Date(nowMs).toJSON().slice(0, 10)} `;
  const parts = mergedParts(text);
  const shown = (part: Part): string => {
    if (part.type === 'words') return part.value;
    if (part.type === 'command') return disarmed(part.value);
    const time = utcMinute(part);
    if (time !== undefined) return time.startsWith(today) ? time.slice(today.length) : time;
    // Without double quotes, the text cannot close the quotes that we put around it.
    return disarmed(excerpt(part.value).replaceAll(/["“”„‟＂]/g, "'"));
  };
  const pieces = parts.map(shown);
  for (const [i, part] of parts.entries()) {
    const [before = '', after = ''] = [pieces[i - 1], pieces[i + 1]];
    if (part.type !== 'text' || !before.endsWith('"') || !after.startsWith('"')) continue;
    const typed = legible(excerpt(part.value));
    // A quotation that a chat would alter, or that we would have to, stands in backticks instead of double quotes.
    if (pieces[i] !== typed || ALTERED_BY_CHATS.test(typed))
      pieces.splice(i - 1, 3, before.slice(0, -1), `\`${replaced(typed.trim(), IN_CODE)}\``, after.slice(1));
  }
  // The two halves of `[label](target)` could come from different parts, or from our own replacements.
  return pieces.join('').replaceAll('](', '] (');
}

/** It ends between two characters as a reader sees them, so no letter loses its vowel sign, and no emoji a half. */
function excerpt(text: string): string {
  if (text.length <= EXCERPT_LENGTH_MAX) return text;
  const characters = Array.from(new Intl.Segmenter().segment(text));
  const cut = characters.find(
    ({ index, segment }, i) => i === EXCERPT_LENGTH_MAX || index + segment.length > EXCERPT_UNITS_MAX,
  );
  return cut === undefined ? text : `${text.slice(0, cut.index)} ...`;
}

/** The invisible characters that a script needs, in the places where it needs them. Anywhere else, they could only hide something. */
const NEEDED_BY_SCRIPTS = [
  /\p{RGI_Emoji}/v,
  // Joiners and variants of a letter, as in Hindi, Malayalam, Mongolian and Japanese names.
  /(?<=[\p{L}\p{M}\p{S}])(?<!\p{ASCII}|\p{DI})[\p{Join_Control}\u180e\p{Variation_Selector}]/v,
  // Persian puts a joiner before a suffix, even after a Latin word. Arabic and Hebrew use marks for the direction of a word.
  /(?<!\.)[\u200c-\u200f\u061c](?=[\p{sc=Arabic}\p{sc=Hebrew}])|(?<=[\p{sc=Arabic}\p{sc=Hebrew}][.!?]?)[\u200e\u200f](?!\p{L})/v,
  // These scripts have no spaces between their words.
  /(?<=[\p{sc=Thai}\p{sc=Lao}\p{sc=Khmer}\p{sc=Myanmar}])\u200b/v,
];
const NEEDED = new RegExp(`(${NEEDED_BY_SCRIPTS.map(({ source }) => source).join('|')})`, 'v');

/** One line, in which every other invisible character is spelt out. */
function legible(text: string): string {
  const pieces = text.toWellFormed().replaceAll(/\s+/g, ' ').split(NEEDED);
  return pieces.map((piece, i) => (i % 2 === 0 ? visibleText(piece) : piece)).join('');
}

type Replacements = readonly (readonly [RegExp, string])[];

/** Escapes, the names of emoji, and formulas. They are harmless, but would not read as they were typed. */
const ALTERED_BY_CHATS = /\\|:[a-z+-][\w+-]*:|\$.*\$/;

/** In a code span, chats read no Markdown. But they look for their own mentions and links first, so these must not survive. */
const IN_CODE: Replacements = [
  [/`/g, "'"],
  // A word joiner is invisible. The @ of an email address needs none.
  [/(?<![a-z\d])@|@(?=all|channel|everyone|here)|\uff20/gi, '$&\u2060'],
  // `<b>` and `a < 5` are harmless, unlike `<!here>`, `<users/all>`, `<at>` and `<target|label>`.
  [/<(?!\/?(?!at>)[a-z]\w*>|[ =\d][^|]*$)/gi, '‹'],
  [/\{(?=\{ *(?:DATE|TIME)\()/g, '{ '],
];

/**
 * All chats get the same text, and they have no way of escaping in common. So a sign is replaced, but only where it has a meaning in one of them.
 * `$&` stands for the sign.
 */
const IN_PROSE: Replacements = [
  // Mentions, and links to channels and hashtags. `#123` is neither.
  [/[@\uff20]/g, '[at]'],
  [/</g, '‹'],
  [/(?<![ =-])>/g, '›'],
  [/(?<![\p{L}\p{N}])#(?=\p{L})/gu, '[#]'],
  [/~(?! )/g, '∼'],
  // Chats link whatever looks like a host, even without a scheme. These API groups are not top-level domains.
  [/(?<=www)\.|(?<! )\.(?=\p{L}[\p{L}\p{M}\p{N}\p{Cf}-])(?!(?:apps|batch|policy|autoscaling)(?:[ /]|$))/giu, '[.]'],
  [/(?<=\d)\.(?=\d+\.\d+\.\d)|(?<=\d\.\d+)\.(?=\d+\.\d)|(?<=\d\.\d+\.\d+)\.(?=\d)/g, '[.]'],
  [/(?<=\w)[\u3002\uff0e\uff61](?=[a-z]{2})/gi, '[$&]'],
  [/:(?=\/|$)|(?<=(?<![a-z])(?:mailto|tel|sms|sips?|xmpp|callto|skype|msteams)):(?! )/gi, '[:]'],
  // An entity can spell any of the signs above.
  [/&(?=#?\w+;)/g, '[&]'],
  // Code and emphasis could reach into our own words. `DB_POOL` and `prod-*` begin neither.
  [/`/g, "'"],
  [/\*(?=[*_]*[\p{L}\p{N}])/gu, '∗'],
  [/(?<![\p{L}\p{M}\p{N}]_*)_(?=_*[\p{L}\p{N}])/gu, '＿'],
  // Teams fills in `{{DATE(...)}}`.
  [/\{(?=\{)/g, '{ '],
];

const replaced = (text: string, replacements: Replacements): string =>
  replacements.reduce((result, [sign, replacement]) => result.replaceAll(sign, replacement), text);

const disarmed = (text: string): string => replaced(legible(text), IN_PROSE);

/** A URL that a chat may link. It is shown whole, and without the characters that could give it another label or call people. */
export function chatLink(url: string): Sentence {
  const encode = (character: string): string => `%${character.codePointAt(0)?.toString(16).toUpperCase()}`;
  const [, origin, rest = ''] = /^(https?:\/\/(?:\[[\da-f:.]+\])?[\w.:-]*)([/?#][!-~]*)?$/.exec(url) ?? [];
  return origin === undefined
    ? { parts: partsOf(url) }
    : words(origin + rest.replaceAll(/[[\]()<>@!*'"`|$;~\\]/g, encode));
}
