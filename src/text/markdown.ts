/** The renderer for pull requests and chats. What somebody else wrote can mention nobody, link nothing and begin no line. */
import { visibleText } from '../codec/visible-text.ts';
import { partsOf, utcMinute, words, type Part, type Sentence, type Text } from './sentence.ts';

/** Such a line could end the code block, or be a quick action or a quote on GitLab. */
const ACTIVE_LINE = /^ {0,3}(?:```|\/|>>>)/;
/** A chat shows this many characters of each name, reason or comment. */
const EXCERPT_LENGTH_MAX = 200;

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
  const shown = (part: Part): string => {
    if (part.type === 'words') return part.value;
    if (part.type === 'command') return disarmed(part.value);
    const time = utcMinute(part);
    if (time !== undefined) return time.startsWith(today) ? time.slice(today.length) : time;
    // Without double quotes, the text cannot close the quotes that we put around it.
    return disarmed(excerpt(part.value).replaceAll(/["“”„‟＂]/g, "'"));
  };
  // The two halves of `[label](target)` could come from different parts, or from our own replacements.
  return mergedParts(text).map(shown).join('').replaceAll('](', '] (');
}

function excerpt(text: string): string {
  const letters = Array.from(text);
  return letters.length > EXCERPT_LENGTH_MAX ? `${letters.slice(0, EXCERPT_LENGTH_MAX).join('')} ...` : text;
}

/** The joiners that Persian, Hindi and emoji need. Beside an ASCII character, they could only hide something. */
const JOINER =
  /((?<=[^\p{ASCII}\p{C}\p{Z}\ufe0f]\ufe0f?)[\u200c\u200d](?=[^\p{ASCII}\p{C}\p{Z}])|(?<=\p{Extended_Pictographic})\ufe0f)/u;

/**
 * All chats get the same text, and they have no way of escaping in common. So a sign is replaced, but only where it has a meaning in one of them.
 * `$&` stands for the sign.
 */
const REPLACEMENTS: readonly (readonly [RegExp, string])[] = [
  // Mentions, and links to channels and hashtags. `#123` is neither.
  [/[@＠]/g, '[at]'],
  [/</g, '‹'],
  [/(?<![ =-])>/g, '›'],
  [/(?<![\p{L}\p{N}])#(?=\p{L})/gu, '[#]'],
  [/~(?! )/g, '∼'],
  // Chats link whatever looks like a host, even without a scheme. These API groups are not top-level domains.
  [/(?<=www)\.|(?<! )\.(?=\p{L}[\p{L}\p{M}\p{N}\p{Cf}-])(?!(?:apps|batch|policy|autoscaling)(?:[ /]|$))/giu, '[.]'],
  [/(?<=\d)\.(?=\d+\.\d+\.\d)|(?<=\d\.\d+)\.(?=\d+\.\d)|(?<=\d\.\d+\.\d+)\.(?=\d)/g, '[.]'],
  [/(?<=\w)[。．｡](?=[a-z]{2})/gi, '[$&]'],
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

function disarmed(text: string): string {
  const pieces = text.toWellFormed().replaceAll(/\s+/g, ' ').split(JOINER);
  const visible = pieces.map((piece, i) => (i % 2 === 0 ? visibleText(piece) : piece)).join('');
  return REPLACEMENTS.reduce((result, [sign, replacement]) => result.replaceAll(sign, replacement), visible);
}

/** A URL that a chat may link. It is shown whole, and without the characters that could give it another label or call people. */
export function chatLink(url: string): Sentence {
  const encode = (character: string): string => `%${character.codePointAt(0)?.toString(16).toUpperCase()}`;
  const [, origin, rest = ''] = /^(https?:\/\/(?:\[[\da-f:.]+\])?[\w.:-]*)([/?#][!-~]*)?$/.exec(url) ?? [];
  return origin === undefined
    ? { parts: partsOf(url) }
    : words(origin + rest.replaceAll(/[[\]()<>@!*'"`|$;~\\]/g, encode));
}
