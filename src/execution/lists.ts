import type { ReadDocuments } from './documents.ts';
import type { Execution } from './execution.ts';

/** Names under a `list/...` key, sorted. They are stored because nothing scans the state tree. */
export function listOf(docs: ReadDocuments, key: string): readonly string[] {
  return docs.get<readonly string[]>(key) ?? [];
}

export function addToList(x: Execution, key: string, name: string): void {
  const list = listOf(x.docs, key);
  if (!list.includes(name)) x.docs.put(key, [...list, name].sort());
}

export function removeFromList(x: Execution, key: string, name: string): void {
  const others = listOf(x.docs, key).filter((other) => other !== name);
  x.docs.put(key, others);
}
