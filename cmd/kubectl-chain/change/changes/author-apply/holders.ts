import { changeTitle } from '../../../../../src/codec/change-title.ts';
import { ChainError } from '../../../../../src/errors/chain-error.ts';
import { endedError } from '../../../../../src/review/context/rejections.ts';
import type { PredictedAdmission } from '../existing-proposal.ts';

/** A proposal that contains this many of the requested changes. */
export interface Holder {
  readonly id: number;
  readonly changes: number;
  readonly isNew: boolean;
  /** It goes to the same voters, but the changes are applied without it. */
  readonly isOptional?: true;
}

/** An object that the files list twice counts once. */
export function existingHolder(found: readonly PredictedAdmission[], id: number): Holder {
  const held = found.filter(({ existing }) => existing?.proposal.id === id);
  return { id, changes: new Set(held.map(({ change }) => changeTitle(change.attributes))).size, isNew: false };
}

/** The author neither waits for an approval that would not count, nor repeats a rejected proposal by accident. Throws CLI_NOT_APPLIED. */
export function checkEarlierProposals(answers: readonly PredictedAdmission[]): void {
  const stale = answers.find(({ existing }) => existing?.hasOtherBase === true)?.existing;
  if (stale !== undefined)
    throw new ChainError('CLI_NOT_APPLIED', { reason: `first withdraw or reject proposal/${stale.proposal.id}` });
  const rejected = answers.filter(({ admitted }) => admitted === undefined).map(({ rejectedIn }) => rejectedIn);
  const [first] = rejected;
  if (first?.changeCount === rejected.length && rejected.every((one) => one?.id === first.id)) throw endedError(first);
}
