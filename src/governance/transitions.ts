import { ChainError } from '../errors/chain-error.ts';
import type { ChangeState, Proposal, ProposalState } from '../modules/proposals/types.ts';
import { understaffedRequirement } from './approvers.ts';
import { isSamePerson, isSupported, isUnclaimedAutomatic, type Person, countsOnlySignatures } from './author.ts';

/** Closed tables (README.md): what is not listed does not happen. A state without an arrow is terminal and never changes. */
export const PROPOSAL_TRANSITIONS: { readonly [S in ProposalState]: readonly ProposalState[] } = {
  OPEN: ['APPROVED', 'REJECTED', 'WITHDRAWN', 'EXPIRED', 'SUPERSEDED', 'UNAVAILABLE'],
  // Only for configuration proposals. For changes the vote ends with APPROVED, and each change goes on by itself.
  APPROVED: ['EXECUTED', 'FAILED'],
  REJECTED: [],
  WITHDRAWN: [],
  EXPIRED: [],
  SUPERSEDED: [],
  UNAVAILABLE: [],
  EXECUTED: [],
  FAILED: [],
};

export const CHANGE_TRANSITIONS: { readonly [S in ChangeState]: readonly ChangeState[] } = {
  OPEN: ['READY'],
  READY: ['RESERVED', 'EXECUTED', 'LAPSED', 'REVOKED', 'STALE'],
  RESERVED: ['READY', 'EXECUTED', 'UNCERTAIN', 'LAPSED', 'REVOKED'],
  EXECUTED: [],
  UNCERTAIN: [],
  // Only the second step of a recreation whose first step was used.
  LAPSED: ['RESERVED'],
  REVOKED: ['RESERVED'],
  STALE: [],
};

/** Throws GOVERNANCE_TRANSITION unless the table has the arrow. */
export function checkProposalTransition(from: ProposalState, to: ProposalState): void {
  if (!PROPOSAL_TRANSITIONS[from].includes(to)) throw new ChainError('GOVERNANCE_TRANSITION', { from, to });
}

export function checkChangeTransition(from: ChangeState, to: ChangeState): void {
  if (!CHANGE_TRANSITIONS[from].includes(to)) throw new ChainError('GOVERNANCE_TRANSITION', { from, to });
}

/** READY or RESERVED: the approval of this change may still be used or its use be confirmed. */
function isChangePending(state: ChangeState): boolean {
  return state === 'READY' || state === 'RESERVED';
}

type Counted = Pick<Proposal, 'state' | 'kind' | 'changeCount' | 'unused' | 'reserved' | 'executed' | 'uncertain'>;

/** How many changes have no `ChangeUse`: they are all in the state `unused`. */
export function unusedCount({
  changeCount,
  reserved,
  executed,
  uncertain,
}: Pick<Proposal, 'changeCount' | 'reserved' | 'executed' | 'uncertain'>): number {
  return changeCount - reserved.length - executed - uncertain;
}

/** True until nothing about the proposal can change any more, except by the late second step of a recreation. */
export function isLive(proposal: Counted): boolean {
  if (proposal.state === 'OPEN') return true;
  if (proposal.state !== 'APPROVED') return false;
  if (proposal.kind === 'configuration' || proposal.reserved.length > 0) return true;
  return proposal.unused === 'READY' && unusedCount(proposal) > 0;
}

/** True while none of the approvals is in use, spent or lost: only then may votes still change them. */
export function isUntouched(proposal: Counted): boolean {
  return unusedCount(proposal) === proposal.changeCount && (proposal.unused === 'OPEN' || proposal.unused === 'READY');
}

export const isUnusedApproval = (proposal: Counted): boolean =>
  proposal.state === 'APPROVED' && proposal.kind === 'change' && isUntouched(proposal);

/** Its proposer may give it up. That includes what is left of a pull request's Helm release that failed, because it would be the rival of its own fix. */
export const isRenounceable = (proposal: Counted & Pick<Proposal, 'source' | 'grants'>): boolean =>
  isUnusedApproval(proposal) ||
  (proposal.source !== undefined &&
    proposal.grants?.helm !== undefined &&
    proposal.unused === 'READY' &&
    isLive(proposal));

/** True while the digest of this change must not get another proposal. */
export function holdsDigest(proposal: Pick<Proposal, 'state'>, change: ChangeState): boolean {
  return proposal.state === 'OPEN' || (proposal.state === 'APPROVED' && isChangePending(change));
}

/**
 * Whether an open proposal ends when this person proposes its change: one that a refusal made, nobody claims, and no other person asked for. A service
 * account is nobody in person, also where an organisation owns it: it applies what any member has merged.
 *
 * Only one live proposal may have a change, so somebody could hold it by proposing and withdrawing it. Therefore a repeated proposal gives way too,
 * and nobody else's gives way to a member who has failed with this change (`failed` has them as `org/member`).
 */
export function isReplaceableBy(proposal: Proposal, person: Person, failed: readonly string[]): boolean {
  const hasFailed = failed.includes(`${person.org}/${person.member}`);
  if (proposal.state !== 'OPEN') return false;
  // Otherwise a request in the name of a team's only member would hold the change until the deadline.
  if (understaffedRequirement(proposal) !== undefined) return true;
  // With a source, it can be withdrawn whoever has approved it, so approvals do not protect it either.
  if (proposal.repeated === true && !hasFailed)
    return proposal.source === undefined ? !isSupported(proposal) : !isSamePerson(proposal.requester, person);
  if (!isUnclaimedAutomatic(proposal)) return false;
  // Its votes would be lost. Before app version 7, that only matters if it may list other changes.
  const keepsVotes =
    countsOnlySignatures(proposal) || proposal.requirements.some(({ binding }) => binding === 'result');
  if (proposal.votes.length > 0 && keepsVotes) return false;
  const { requester } = proposal;
  return (requester.member === null && !hasFailed) || isSamePerson(requester, person);
}

/**
 * True if nodes delete the contents of this proposal, because it ended without admitting anything. What a member chose to
 * show the voters stays for `propose again`, unless that member withdraws it.
 */
export function losesContents({ state, origin, executed, uncertain }: Proposal): boolean {
  if (executed + uncertain > 0) return false;
  if (state === 'WITHDRAWN') return true;
  return origin === 'refusal' && ['REJECTED', 'EXPIRED', 'SUPERSEDED', 'UNAVAILABLE'].includes(state);
}
