import { isList, isObject } from '../../change/json.ts';
import { canonicalText } from '../../codec/index.ts';
import type { Json } from '../../types/json.ts';
import { labelOf, type RiskKind } from './risk.ts';

/** Of an entry of `summary` in the JSON of a change. */
export type Topic = 'deletion' | 'privilege' | 'exposure' | 'secret' | 'image';

/** A property of one object that deserves a reviewer's first look. */
export interface Fact {
  /** Of the risk that it is to gain this property, or to lose it if it is a safeguard. */
  readonly kind: RiskKind;
  readonly topic: Topic;
  readonly subject: string;
  readonly value: string;
  /** It restricts the object, so a review names its loss instead of its gain. */
  readonly isSafeguard: boolean;
  /** It is the image of a container, and not a field that only looks like one. */
  readonly isOfContainer?: true;
  /** Compared, but too long to show. */
  readonly details?: Json;
}

const textOf = (value: Json): string => (typeof value === 'string' ? value : canonicalText(value));

export function factOf(kind: RiskKind, subject: string, value: string): Fact {
  const label = labelOf(kind);
  const topic = kind === 'new-image' ? 'image' : label === 'exposure' || label === 'secret' ? label : 'privilege';
  return { kind, topic, subject, value, isSafeguard: kind === 'lost-safeguard' };
}

/** No fact for a field that is absent, empty or false. */
export function factIfSet(kind: RiskKind, subject: string, value: Json | undefined): Fact[] {
  const text = value ? (isList(value) ? value.map(textOf).join(', ') : textOf(value)) : '';
  return text === '' ? [] : [factOf(kind, subject, text)];
}

/** Each scalar with its dotted path. The elements of a list share its path. */
export function leavesOf(value: Json | undefined, path = ''): (readonly [path: string, value: string])[] {
  if (isList(value)) return value.flatMap((element) => leavesOf(element, path));
  if (isObject(value))
    return Object.entries(value).flatMap(([key, inner]) => leavesOf(inner, path === '' ? key : `${path}.${key}`));
  return value === undefined || value === null ? [] : [[path, textOf(value)]];
}
