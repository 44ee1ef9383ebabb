import type { Validator } from '../types/chain.ts';
import type { BlockLeaf, ValidatorChanges } from '../types/leaf.ts';
import type { Sha256 } from '../ports/crypto.ts';
import { canonicalText } from '../codec/index.ts';
import { validatorsHashOf } from './header.ts';

/** No rule reorders validators, and a new one comes last: so these changes determine `after`. */
export function changesBetween(before: readonly Validator[], after: readonly Validator[]): ValidatorChanges {
  const unchanged = new Set(before.map((validator) => canonicalText(validator)));
  return {
    put: after.filter((validator) => !unchanged.has(canonicalText(validator))),
    removed: before.map(({ id }) => id).filter((id) => !after.some((other) => other.id === id)),
  };
}

/**
 * The set that a block made from `before`, in either form of its leaf. Undefined if the block changed no validator, or if the result is not the set
 * whose hash the leaf has: then `before` is not the set of that block.
 */
export function nextValidatorsOf(
  { nextValidators, validatorChanges, nextValidatorsHash }: BlockLeaf['block'],
  before: readonly Validator[],
  sha256: Sha256,
): readonly Validator[] | undefined {
  const next = nextValidators ?? (validatorChanges && withChanges(before, validatorChanges));
  return next !== undefined && validatorsHashOf(next, sha256) === nextValidatorsHash ? next : undefined;
}

function withChanges(before: readonly Validator[], { put, removed }: ValidatorChanges): readonly Validator[] {
  // A Map keeps the position of a key that is set again.
  const byId = new Map([...before, ...put].map((validator) => [validator.id, validator]));
  return [...byId.values()].filter(({ id }) => !removed.includes(id));
}
