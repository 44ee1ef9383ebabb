import type { OrgId } from '../types/brand.ts';
import type { Proposal, Requirement, Vote } from '../types/proposal.ts';
import type { BallotChoice } from '../types/ballot.ts';
import { faultyMax } from '../math/quorum.ts';
import { authorOrgs, isBallotExcluded, isOrgExcluded, isUnclaimed } from './author.ts';

export type TallyInput = Pick<Proposal, 'requester' | 'claims' | 'electors' | 'origin' | 'requirements' | 'votes'>;
/** k of the k-of-m rule of an organisation at the time of counting. */
export type VotesRequired = (org: OrgId) => number;

export type Verdict =
  | { readonly kind: 'approved' }
  | { readonly kind: 'rejected'; readonly code: 'GOVERNANCE_APPROVAL_IMPOSSIBLE' | 'GOVERNANCE_VETOED' }
  /** `unclaimed`: nothing can be decided before somebody answers for the author. */
  | { readonly kind: 'pending'; readonly unclaimed: boolean };

/** How one requirement stands. */
export interface RequirementTally {
  readonly eligible: readonly OrgId[];
  readonly approvedBy: readonly OrgId[];
  readonly undecided: readonly OrgId[];
  /** Required organisations that have neither approved nor are authors. */
  readonly missingOrgs: readonly OrgId[];
  readonly met: boolean;
  readonly impossible: boolean;
  readonly vetoed: boolean;
}

/** Counts all requirements: every one must be met, and the proposal is rejected once one cannot be met any more. */
export function tally(proposal: TallyInput, votesRequired: VotesRequired): Verdict {
  const excludes = proposal.requirements.some((requirement) => requirement.excludeAuthor !== 'none');
  if (excludes && proposal.electors.length > 1 && isUnclaimed(proposal)) return { kind: 'pending', unclaimed: true };
  const counts = proposal.requirements.map((requirement) => countRequirement(proposal, requirement, votesRequired));
  if (counts.some((count) => count.vetoed)) return { kind: 'rejected', code: 'GOVERNANCE_VETOED' };
  if (counts.some((count) => count.impossible)) return { kind: 'rejected', code: 'GOVERNANCE_APPROVAL_IMPOSSIBLE' };
  // Every proposal has a requirement. An empty count must never approve one.
  if (counts.length > 0 && counts.every((count) => count.met)) return { kind: 'approved' };
  return { kind: 'pending', unclaimed: false };
}

export function countRequirement(
  proposal: TallyInput,
  requirement: Requirement,
  votesRequired: VotesRequired,
): RequirementTally {
  const authors = authorOrgs(proposal);
  const eligible = proposal.electors.filter((org) => !isOrgExcluded(proposal, requirement, org));
  const choices = new Map(eligible.map((org) => [org, choiceOf(proposal, requirement, org, votesRequired(org))]));
  const approvedBy = eligible.filter((org) => choices.get(org) === 'approve');
  const undecided = eligible.filter((org) => choices.get(org) === undefined);
  const missingOrgs = requirement.requiredOrgs.filter((org) => !authors.has(org) && choices.get(org) !== 'approve');
  const lost = missingOrgs.some((org) => choices.get(org) !== undefined || !eligible.includes(org));
  return {
    eligible,
    approvedBy,
    undecided,
    missingOrgs,
    met: approvedBy.length >= requirement.approvals && missingOrgs.length === 0,
    impossible: approvedBy.length + undecided.length < requirement.approvals || lost,
    vetoed: requirement.veto.some((org) => choices.get(org) === 'reject' && hasReason(proposal, requirement, org)),
  };
}

/** True if the vote goes on, and may still need this organisation's. */
export function isAsked(
  proposal: TallyInput & Pick<Proposal, 'state' | 'deadlineVotingMs'>,
  org: OrgId,
  votesRequired: VotesRequired,
): boolean {
  return (
    proposal.state === 'OPEN' &&
    proposal.deadlineVotingMs !== null &&
    proposal.requirements.some((one) => countRequirement(proposal, one, votesRequired).undecided.includes(org))
  );
}

/**
 * The organisation's vote: the first choice that k of its members share, counted from the newest ballot back. So for k
 * = 1 the newest ballot of any member replaces the earlier ones.
 */
function choiceOf(proposal: TallyInput, requirement: Requirement, org: OrgId, k: number): BallotChoice | undefined {
  const counts = { approve: 0, reject: 0, abstain: 0 };
  for (const vote of ballotsOf(proposal, requirement, org)) {
    counts[vote.choice] += 1;
    if (counts[vote.choice] >= k) return vote.choice;
  }
  return undefined;
}

function ballotsOf(proposal: TallyInput, requirement: Requirement, org: OrgId): readonly Vote[] {
  return proposal.votes
    .filter((vote) => vote.org === org && vote.frozen !== true && !isBallotExcluded(proposal, requirement, vote))
    .sort((a, b) => b.leaf - a.leaf);
}

/** A veto needs a reason: without one it is a plain rejection. */
function hasReason(proposal: TallyInput, requirement: Requirement, org: OrgId): boolean {
  return ballotsOf(proposal, requirement, org).some((vote) => vote.choice === 'reject' && vote.reason.trim() !== '');
}

/**
 * How many organisations besides the requester's must hold the bodies before voting starts: min(f+1, the others). So at
 * least one of them is honest and can show the electors what they vote on.
 */
export function bodyHoldersNeeded(requester: OrgId | null, orgs: readonly OrgId[]): number {
  const others = orgs.filter((org) => org !== requester).length;
  return Math.min(faultyMax(orgs.length) + 1, others);
}

export function bodyHolders(proposal: Pick<Proposal, 'bodyHeldBy' | 'requester'>): readonly OrgId[] {
  return proposal.bodyHeldBy.filter((org) => org !== proposal.requester.org);
}
