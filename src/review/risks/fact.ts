import { isList, isObject } from '../../change/json.ts';
import { canonicalText } from '../../codec/index.ts';
import type { Json } from '../../types/json.ts';

export type Topic = 'deletion' | 'privilege' | 'exposure' | 'secret' | 'image';

/** A property of one object that deserves a reviewer's first look. */
export interface Fact {
  readonly topic: Topic;
  readonly subject: string;
  readonly value: string;
  /** It restricts the object, so a review names its loss instead of its gain. */
  readonly isSafeguard?: boolean;
  /** Compared, but too long to show. */
  readonly details?: Json;
}

const textOf = (value: Json): string => (typeof value === 'string' ? value : canonicalText(value));

/** No fact for a field that is absent, empty or false. */
export function factIfSet(topic: Topic, subject: string, value: Json | undefined): Fact[] {
  const text = value ? (isList(value) ? value.map(textOf).join(', ') : textOf(value)) : '';
  return text === '' ? [] : [{ topic, subject, value: text }];
}

/** Each scalar with its dotted path. The elements of a list share its path. */
export function leavesOf(value: Json | undefined, path = ''): (readonly [path: string, value: string])[] {
  if (isList(value)) return value.flatMap((element) => leavesOf(element, path));
  if (isObject(value))
    return Object.entries(value).flatMap(([key, inner]) => leavesOf(inner, path === '' ? key : `${path}.${key}`));
  return value === undefined || value === null ? [] : [[path, textOf(value)]];
}
