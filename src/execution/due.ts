import type { Execution } from './execution.ts';
import { KEY, type Due } from './state-keys.ts';
import type { ReadDocuments } from './documents.ts';

/** At most this many run in one block; the others run first in the next one. */
const DUE_PER_BLOCK_MAX = 100;

/** All scheduled transitions, by (dueMs, id). The limits for open proposals and for their changes bound the list. */
export function dueList(docs: ReadDocuments): readonly Due[] {
  return docs.get(KEY.due)?.due ?? [];
}

export function addDue(x: Execution, ...added: readonly Due[]): void {
  const list = [...dueList(x.docs), ...added].sort(byTimeAndId);
  x.docs.put(KEY.due, { due: list });
}

/** Removes transitions that must not happen any more. */
export function removeDue(x: Execution, ids: ReadonlySet<string>): void {
  const list = dueList(x.docs);
  const left = list.filter((due) => !ids.has(due.id));
  if (left.length !== list.length) x.docs.put(KEY.due, { due: left });
}

/** The transitions that a block with this time would run, oldest first. */
export function dueAt(docs: ReadDocuments, timeMs: number): readonly Due[] {
  const oldest = dueList(docs).slice(0, DUE_PER_BLOCK_MAX);
  return oldest.filter((due) => due.dueMs <= timeMs);
}

/** Takes the transitions that are due at the block's time off the list. */
export function takeDue(x: Execution): readonly Due[] {
  const dueNow = dueAt(x.docs, x.timeMs);
  if (dueNow.length > 0) x.docs.put(KEY.due, { due: dueList(x.docs).slice(dueNow.length) });
  return dueNow;
}

/** Compares code units and uses no locale, because every node must sort in the same way. */
function byTimeAndId(a: Due, b: Due): number {
  if (a.dueMs !== b.dueMs) return a.dueMs - b.dueMs;
  return a.id < b.id ? -1 : a.id > b.id ? 1 : 0;
}
