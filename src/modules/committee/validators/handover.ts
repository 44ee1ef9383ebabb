import type { LeafIndex } from '../../../types/brand.ts';
import type { Validator } from '../../../types/chain.ts';
import type { HandoverPayload } from '../types.ts';
import { ChainError } from '../../../errors/chain-error.ts';
import { verifyCheckpoint } from '../../../ledger/log/checkpoint.ts';
import { done, type Execution, type Outcome } from '../../../execution/execution.ts';
import { completeHandover, newestSet, setNumber } from './validator-sets.ts';

/**
 * Records the handover to the newest validator set: a quorum of the previous set and one of the new set have signed the
 * log that ends with the block that made the change. Throws LEDGER_HANDOVER, LEDGER_CHECKPOINT_* and LEDGER_NOTE_FORM.
 */
export function executeHandover(x: Execution, { set: n, before, after }: HandoverPayload, leaf: LeafIndex): Outcome {
  const refuse = (reason: string): ChainError => new ChainError('LEDGER_HANDOVER', { set: n, reason });
  const set = newestSet(x.docs);
  const previous = setNumber(x.docs, set.n - 1);
  if (set.n !== n || previous === undefined) throw refuse(`the newest set is ${set.n}`);
  if (set.handover !== null) throw refuse('it is already on the chain');
  const { checkpoint } = set;
  if (checkpoint === null) throw refuse('there is no block yet after the one that made the change');
  const check = (note: string, validators: readonly Validator[]): void => {
    const found = verifyCheckpoint(note, x.chain.origin, validators, x.chain).checkpoint;
    if (found.size !== checkpoint.size || found.root !== checkpoint.root) throw refuse('a note is for a different log');
  };
  check(before, previous.validators);
  check(after, set.validators);
  completeHandover(x, set, leaf);
  return done();
}
