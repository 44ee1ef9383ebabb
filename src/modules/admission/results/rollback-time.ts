import type { AttestedChange } from '../../../types/change.ts';
import { isAbout } from '../../../governance/match.ts';
import { brakesOf } from '../../emergency/brake.ts';
import type { ReadDocuments } from '../../../execution/documents.ts';
import type { ValidResults } from './history.ts';

/** The end of the time for a rollback. A brake refuses the rollback, so it stops this time too. */
export function rollbackEndMs(
  docs: ReadDocuments,
  { approved, untilMs }: ValidResults,
  { attributes }: AttestedChange,
): number {
  let endMs = untilMs;
  let countedMs = untilMs - (approved[0]?.executionMs ?? 0);
  for (const brake of brakesOf(docs).toSorted((one, other) => one.sinceMs - other.sinceMs)) {
    const fromMs = Math.max(countedMs, brake.sinceMs);
    const { clusters, match } = brake;
    if (fromMs > endMs || brake.untilMs <= fromMs || !isAbout({ clusters, match, exclude: [] }, attributes)) continue;
    endMs += brake.untilMs - fromMs;
    countedMs = brake.untilMs;
  }
  return endMs;
}
