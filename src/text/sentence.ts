/** Text for people, as data. Only the renderers in this folder escape it, wrap it and convert its times. */
import type { Part, Sentence, Text } from '../types/text.ts';

export type { Part, Sentence, Text };

const only = (type: Part['type'], value: string): Sentence => ({ parts: value === '' ? [] : [{ type, value }] });

export const words = (value: string): Sentence => only('words', value);
export const named = (value: string): Sentence => only('name', value);
export const moment = (rfc3339: string): Sentence => only('time', rfc3339);
/** It stays in one line, so that it can be pasted. */
export const command = (line: string): Sentence => only('command', line);

export const partsOf = (text: Text): readonly Part[] => (typeof text === 'string' ? only('text', text) : text).parts;

/** The template's own words are ours. For example: say`${named(user)} has access until ${moment(end)}`. */
export function say(literals: TemplateStringsArray, ...values: readonly (Text | number)[]): Sentence {
  const inserted = values.map((value) => (typeof value === 'number' ? words(String(value)) : value));
  return joined(literals.flatMap((literal, i) => [words(literal), inserted[i] ?? '']));
}

/** Empty texts are left out. */
export function joined(texts: readonly Text[], separator = ''): Sentence {
  const present = texts.map(partsOf).filter((parts) => parts.length > 0);
  return { parts: present.flatMap((parts, i) => (i === 0 ? parts : [...words(separator).parts, ...parts])) };
}

/** Unescaped, with times in UTC. It is for JSON and for comparisons, never for a screen. */
export const plainText = (text: Text): string =>
  partsOf(text)
    .map(({ value }) => value)
    .join('');

/** The lines of what a person wrote. Several empty lines count as one, so that they cannot push anything off a screen. */
export const linesOf = (prose: string): readonly string[] =>
  prose.split('\n').filter((line, i, all) => line.trim() !== '' || all[i - 1]?.trim() !== '');

/** For readers whose time zone we do not know: `2027-03-01 03:28 UTC`. Undefined unless the part is a valid time. */
export function utcMinute({ type, value }: Part): string | undefined {
  const time = type === 'time' ? (new Date(value).toJSON() as string | null) : null;
  return time === null ? undefined : `${time.slice(0, 10)} ${time.slice(11, 16)} UTC`;
}
