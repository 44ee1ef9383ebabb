import type { ReadDocuments } from '../../execution/documents.ts';
import type { CometPosition, ValidatorSet } from '../../types/chain.ts';
import { newestSet, setAt, setNumber } from '../committee/validators/validator-sets.ts';
import { enginePeriods } from './periods.ts';

/*
 * CometBFT applies a change of the validators one block later than we do. So it makes one empty block after each, which the old set decides and which is no
 * block of ours: its height is ours plus the number of the set.
 */

/** For any past height, and the next one. Undefined if the embedded engine decides it. */
export function cometAt(docs: ReadDocuments, height: number): CometPosition | undefined {
  const period = enginePeriods(docs).findLast(({ fromHeight }) => fromHeight <= height);
  if (period?.engine !== 'cometbft') return undefined;
  return { fromHeight: period.fromHeight, height: height + (setAt(docs, height)?.n ?? 0) };
}

/** The set that votes at a height of CometBFT. Undefined if no period on CometBFT began at `fromHeight`, or if it began later. */
export function setAtComet(docs: ReadDocuments, { fromHeight, height }: CometPosition): ValidatorSet | undefined {
  const first = cometAt(docs, fromHeight);
  if (first?.fromHeight !== fromHeight || height < first.height) return undefined;
  let set: ValidatorSet | undefined = newestSet(docs);
  while (set !== undefined && set.fromHeight + set.n > height) set = setNumber(docs, set.n - 1);
  return set;
}
