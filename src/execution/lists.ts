import type { ReadDocuments } from './documents.ts';
import type { Execution } from './execution.ts';
import type { StateKey } from '../types/brand.ts';

/** Names under a `list/...` key, sorted. They are stored because nothing scans the state tree. */
export function listOf(docs: ReadDocuments, key: StateKey<readonly string[]>): readonly string[] {
  return docs.get(key) ?? [];
}

export function addToList(x: Execution, key: StateKey<readonly string[]>, name: string): void {
  const list = listOf(x.docs, key);
  if (!list.includes(name)) x.docs.put(key, [...list, name].sort());
}

export function removeFromList(x: Execution, key: StateKey<readonly string[]>, name: string): void {
  const others = listOf(x.docs, key).filter((other) => other !== name);
  x.docs.put(key, others);
}
