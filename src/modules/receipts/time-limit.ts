import type { MutationPayload } from '../admission/types.ts';
import type { Payload } from '../../types/transaction.ts';
import type { Validator } from '../../types/chain.ts';
import { replicaNumber } from '../../governance/replicas.ts';
import { policiesFor, ruled } from '../../execution/users.ts';
import { activePolicies } from '../../execution/active-config.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import { epochOf, INCLUSION_WINDOW_BLOCKS } from './epoch.ts';
import type { Execution } from '../../execution/execution.ts';
import { isHeightBound, type HeightBoundMutation } from './height-bound.ts';
import { ChainError } from '../../errors/chain-error.ts';
import type { SignerRule } from '../../execution/kind.ts';
import { byNode } from '../../execution/signers.ts';
import { validatorsAt } from '../committee/validators/validator-sets.ts';

/**
 * Whether `notAfterMs` counts. It does not for a change that no policy matches: it was allowed when a quorum had receipted it, and must then get into the
 * log however long the chain was halted.
 */
export function hasTimeLimit(x: Execution, payload: Payload): boolean {
  return !isHeightBound(payload) || !isOfEpoch(x.docs, payload) || isMatched(x, payload);
}

/** For a matched change of an earlier epoch too: its node may not have known that it is matched, and that the changes before it must be in the log first. */
export function isExpired(x: Execution, payload: Exclude<Payload, { readonly kind: 'spooled-record' }>): boolean {
  if (x.timeMs > payload.notAfterMs) return hasTimeLimit(x, payload);
  return isHeightBound(payload) && !isOfEpoch(x.docs, payload) && isMatched(x, payload);
}

/** Throws LEDGER_PLACE unless the block is one of the next after the named one. A mempool keeps transactions of nodes that are `ahead`. */
export function checkInclusionWindow(x: Execution, { height }: HeightBoundMutation, ahead: number): void {
  if (height >= x.height + ahead || height + INCLUSION_WINDOW_BLOCKS < x.height)
    throw new ChainError('LEDGER_PLACE', { height, block: x.height });
}

/** Whoever signed it knew the rules of this epoch. */
export function isOfEpoch(docs: ReadDocuments, { height }: HeightBoundMutation): boolean {
  return height >= (epochOf(docs)?.from ?? Infinity);
}

function isMatched(x: Execution, { attestation }: MutationPayload): boolean {
  return policiesFor(ruled(x), activePolicies(x), attestation.attributes).length > 0;
}

/** The validators that may have attested it. A replica leaves within an epoch, and what it allowed on receipts must still get into the log. */
export function possibleAttesters(
  docs: ReadDocuments,
  validators: readonly Validator[],
  payload: MutationPayload,
): readonly Validator[] {
  if (validators.some(({ id }) => id === payload.node) || !isHeightBound(payload) || !isOfEpoch(docs, payload))
    return validators;
  return validatorsAt(docs, payload.height + 1).filter((one) => replicaNumber(one) > 0);
}

/**
 * A height-bound mutation is signed with the key that its node had then, because the node may replace the key while an allowed change waits for its
 * block.
 */
export const byAttestingNode: SignerRule<MutationPayload> = {
  isMember: false,
  find(docs, validators, payload) {
    const isBound = isHeightBound(payload) && isOfEpoch(docs, payload);
    return byNode.find(docs, isBound ? validatorsAt(docs, payload.height + 1) : validators, payload);
  },
};
