import type { OrgId } from '../types/brand.ts';
import type { Proposal, Requirement, Vote, BallotChoice } from '../modules/proposals/types.ts';
import { faultyMax } from '../math/quorum.ts';
import { countApprovers, type ApproversTally } from './approvers.ts';
import {
  authorOrgs,
  awaitsClaim,
  ballotsNeeded,
  isBallotExcluded,
  isOrgExcluded,
  isSamePerson,
  consentingAuthors,
  countsOnlySignatures,
  speaksForOrg,
  type Person,
} from './author.ts';
import type { Reasoned } from './reasons/required.ts';

export type TallyInput = Pick<
  Proposal,
  'requester' | 'claims' | 'electors' | 'origin' | 'requirements' | 'votes' | 'thresholds' | 'roster'
> &
  Reasoned;
/** k of the k-of-m rule of an organisation at the time of counting, for proposals without `thresholds`. */
export type VotesRequired = (org: OrgId) => number;

export type Verdict =
  | { readonly kind: 'approved' }
  | { readonly kind: 'rejected'; readonly code: 'GOVERNANCE_APPROVAL_IMPOSSIBLE' | 'GOVERNANCE_VETOED' }
  /** `unclaimed`: it cannot be approved before somebody answers for the author. */
  | { readonly kind: 'pending'; readonly unclaimed: boolean };

/** The status of one requirement. */
export interface RequirementTally {
  readonly eligible: readonly OrgId[];
  readonly approvedBy: readonly OrgId[];
  /** Organisations whose vote is still open, and may be needed. */
  readonly undecided: readonly OrgId[];
  /** Required organisations that have not consented. */
  readonly missingOrgs: readonly OrgId[];
  /** The people whom the policy names. `met`, `impossible` and `undecided` include them. */
  readonly approvers: ApproversTally;
  readonly met: boolean;
  readonly impossible: boolean;
  readonly vetoed: boolean;
}

/** Counts all requirements: every one must be met, and the proposal is rejected once one cannot be met any more. */
export function tally(proposal: TallyInput, votesRequired: VotesRequired): Verdict {
  const unclaimed = awaitsClaim(proposal);
  if (unclaimed && !countsOnlySignatures(proposal)) return { kind: 'pending', unclaimed };
  const counts = proposal.requirements.map((requirement) => countRequirement(proposal, requirement, votesRequired));
  if (counts.some((count) => count.vetoed)) return { kind: 'rejected', code: 'GOVERNANCE_VETOED' };
  // A claim may exclude those who have rejected. But from app version 7 on it changes no veto, so a veto does not wait for it.
  if (unclaimed) return { kind: 'pending', unclaimed };
  if (counts.some((count) => count.impossible)) return { kind: 'rejected', code: 'GOVERNANCE_APPROVAL_IMPOSSIBLE' };
  // Every proposal has a requirement. An empty count must never approve one.
  if (counts.length > 0 && counts.every((count) => count.met)) return { kind: 'approved' };
  return { kind: 'pending', unclaimed };
}

export function countRequirement(
  proposal: TallyInput,
  requirement: Requirement,
  votesRequired: VotesRequired,
): RequirementTally {
  const kOf = (org: OrgId): number =>
    proposal.thresholds?.find((one) => one.org === org)?.votesRequired ?? votesRequired(org);
  const counted = (org: OrgId): readonly Vote[] =>
    ballotsOf(proposal, org).filter((vote) => !isBallotExcluded(proposal, requirement, vote));
  const eligible = proposal.electors.filter((org) => !isOrgExcluded(proposal, requirement, org));
  const choices = new Map(
    eligible.map((org) => [org, choiceOf(counted(org), ballotsNeeded(proposal, requirement, kOf(org)))]),
  );
  const approvedBy = eligible.filter((org) => choices.get(org) === 'approve');
  const open = eligible.filter((org) => choices.get(org) === undefined);
  const named = (org: OrgId): OrgVote =>
    countsOnlySignatures(proposal)
      ? signedOrgVote(proposal, requirement, org, kOf(org))
      : orgVoteByName(proposal, org, choices, counted(org));
  const missingOrgs = requirement.requiredOrgs.filter((org) => named(org).consent !== 'given');
  const lost = missingOrgs.some((org) => named(org).consent === 'refused');
  const approvers = countApprovers(proposal, requirement);
  const isAwaited = (org: OrgId): boolean =>
    approvers.awaited.some((person) => person.org === org) ||
    ([...missingOrgs, ...requirement.veto].includes(org) && named(org).consent === 'open');
  return {
    eligible,
    approvedBy,
    undecided: proposal.electors.filter((org) => open.includes(org) || isAwaited(org)),
    missingOrgs,
    approvers,
    met: approvedBy.length >= requirement.approvals && missingOrgs.length === 0 && approvers.met,
    impossible: approvedBy.length + open.length < requirement.approvals || lost || approvers.impossible,
    vetoed: requirement.veto.some((org) => named(org).objects),
  };
}

/** The status of an organisation that a policy names as required, or with a veto. */
interface OrgVote {
  readonly consent: 'given' | 'open' | 'refused';
  /** It rejects with a reason. Without one, it is a plain rejection and no veto. */
  readonly objects: boolean;
}

/** All its ballots count, whoever the author is. A member who signed as an author has approved, unless its ballot says otherwise. */
function signedOrgVote(proposal: TallyInput, requirement: Requirement, org: OrgId, k: number): OrgVote {
  const speaks = (person: Person): boolean => person.org === org && speaksForOrg(proposal, requirement, person);
  const ballots = ballotsOf(proposal, org).filter(speaks);
  const authors = consentingAuthors(proposal).filter(
    (author) => speaks(author) && !ballots.some((vote) => isSamePerson(vote, author)),
  );
  const choice = choiceOf([...ballots, ...authors.map(() => ({ choice: 'approve' as const }))], k);
  return orgVoteOf(choice, ballots, proposal.electors.includes(org));
}

/** Before app version 7: every author's organisation has consented, and an excluded one has no veto. */
function orgVoteByName(
  proposal: TallyInput,
  org: OrgId,
  choices: ReadonlyMap<OrgId, BallotChoice | undefined>,
  ballots: readonly Vote[],
): OrgVote {
  const stance = orgVoteOf(choices.get(org), ballots, choices.has(org));
  return authorOrgs(proposal).has(org) ? { ...stance, consent: 'given' } : stance;
}

function orgVoteOf(choice: BallotChoice | undefined, ballots: readonly Vote[], mayVote: boolean): OrgVote {
  const hasReason = ballots.some((vote) => vote.choice === 'reject' && vote.reason.trim() !== '');
  const consent = choice === 'approve' ? 'given' : choice === undefined && mayVote ? 'open' : 'refused';
  return { consent, objects: choice === 'reject' && hasReason };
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
function choiceOf(ballots: readonly Pick<Vote, 'choice'>[], k: number): BallotChoice | undefined {
  const counts = { approve: 0, reject: 0, abstain: 0 };
  for (const vote of ballots) {
    counts[vote.choice] += 1;
    if (counts[vote.choice] >= k) return vote.choice;
  }
  return undefined;
}

/** The newest first. */
function ballotsOf(proposal: TallyInput, org: OrgId): readonly Vote[] {
  return proposal.votes.filter((vote) => vote.frozen !== true && vote.org === org).sort((a, b) => b.leaf - a.leaf);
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
