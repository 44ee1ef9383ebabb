import type { JsonObject } from '../types/json.ts';
import { textAt } from './json.ts';

/** Whether the object is being deleted. */
export function isTerminating(object: JsonObject): boolean {
  return textAt(object, 'metadata', 'deletionTimestamp') !== '';
}

export const versionOf = (object: JsonObject): string => textAt(object, 'apiVersion').split('/').at(-1) ?? '';
