import { governsObject } from '../governance/governed-object.ts';
import type { Policy } from '../governance/policy.ts';
import { ungovernedRetentionMs } from '../ledger/params-range.ts';
import type { ChainParams } from '../types/chain.ts';
import type { ChangeAttributes } from '../types/change.ts';

/** Observers compare these objects with their whole history, whatever the policies say. */
const ALWAYS_CONCERNED_GROUP = 'admissionregistration.k8s.io';

/** How long a node keeps the contents of a write that needs no votes. */
export function retentionMs(params: ChainParams, policies: readonly Policy[], write: ChangeAttributes): number {
  const isShort = params.ungovernedBodyRetentionMs !== undefined && !concernsObject(policies, write);
  return isShort ? ungovernedRetentionMs(params) : params.bodyRetentionMs;
}

/**
 * Whether a policy is about any write of this object, even if it only warns. An exempt write counts too: it changed a governed object without votes, and
 * observers compare the object with it.
 */
export function concernsObject(policies: readonly Policy[], write: ChangeAttributes): boolean {
  if (write.group === ALWAYS_CONCERNED_GROUP) return true;
  return policies.some(({ spec: { mode: _mode, ...enforced } }) => governsObject(enforced, write));
}
