import { ChainError } from '../../errors/chain-error.ts';
import { organisations } from '../../execution/active-config.ts';
import type { Execution } from '../../execution/execution.ts';
import { canVoteNow, votingOrgsMin } from '../../governance/electors.ts';
import type { Organisation } from '../../types/chain.ts';

/** How many more organisations would have to be able to vote, so that frozen keys can be replaced. */
const shortfall = (orgs: readonly Organisation[]): number =>
  Math.max(0, votingOrgsMin(orgs.length) - orgs.filter(canVoteNow).length);

/** A committee that earlier rules left short may still do whatever makes it no worse. */
export const losesVote = (x: Execution, before: readonly Organisation[]): boolean =>
  shortfall(organisations(x.docs)) > shortfall(before);

/**
 * The invariant of the committee: enough unfrozen keys remain to vote. Call this after each freeze, and after each change of the configuration.
 * Throws GOVERNANCE_LAST_VOTERS.
 */
export function checkAbleToVote(x: Execution, before: readonly Organisation[], act: string): void {
  if (losesVote(x, before))
    throw new ChainError('GOVERNANCE_LAST_VOTERS', { act, needed: votingOrgsMin(organisations(x.docs).length) });
}
