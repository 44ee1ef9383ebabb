import type { ChangeAttributes } from '../../types/change.ts';
import { brakesOf } from './brake.ts';
import { holdsFor } from './team-brakes.ts';
import type { ReadDocuments } from '../../execution/documents.ts';

/** The end of a period, such as the time for a rollback. A brake refuses the request, so it stops this time too. */
export function pausedEndMs(
  docs: ReadDocuments,
  sinceMs: number,
  lengthMs: number,
  attributes: ChangeAttributes,
): number {
  let endMs = sinceMs + lengthMs;
  let countedMs = sinceMs;
  for (const brake of brakesOf(docs).toSorted((one, other) => one.sinceMs - other.sinceMs)) {
    const fromMs = Math.max(countedMs, brake.sinceMs);
    if (fromMs > endMs || brake.untilMs <= fromMs || !holdsFor(docs, brake, attributes)) continue;
    endMs += brake.untilMs - fromMs;
    countedMs = brake.untilMs;
  }
  return endMs;
}
