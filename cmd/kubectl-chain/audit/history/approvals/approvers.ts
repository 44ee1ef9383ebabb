import { timeOf } from '../../../../../src/client/time-text.ts';
import {
  consentingAuthors,
  countsAsApproval,
  isSamePerson,
  countsOnlySignatures,
  type Person,
} from '../../../../../src/governance/author.ts';
import { tally } from '../../../../../src/governance/tally.ts';
import { idOf } from '../../../../../src/governance/teams/roster.ts';
import type { Proposal, Vote } from '../../../../../src/modules/proposals/types.ts';
import { approvingBallots, asApproved } from '../../../core/records/ballots.ts';

export interface Approver {
  /** ORG/MEMBER. */
  readonly member: string;
  readonly time: string;
  /** Index of the ballot. */
  readonly record: number;
  readonly reason: string;
  /** The ballot no longer counts: its key was frozen, or a vote took the key or the role away. */
  readonly voided: boolean;
  /** Only if a passkey signed the ballot, on the page for voting. */
  readonly passkey?: true;
}

/** When an executed proposal came into force: after its delay or, without one, with its last ballot. */
export function inForceMs({ deadlineExecutionMs, openedMs, votes }: Proposal): number {
  return deadlineExecutionMs ?? Math.max(openedMs, ...votes.map(({ atMs }) => atMs));
}

export function authorOf({ requester: { user, org, member }, claims }: Proposal): string {
  const requester = member === null ? user : `${org}/${member}`;
  return [...new Set([requester, ...claims.map((claim) => `${claim.org}/${claim.member}`)])].join(', ');
}

export function approversOf(proposal: Proposal, votes = proposal.votes): readonly Approver[] {
  return approvingBallots(proposal, votes).map(({ org, member, atMs, leaf, reason, frozen, passkey }) => ({
    member: `${org}/${member}`,
    time: timeOf(atMs),
    record: leaf,
    reason,
    voided: frozen === true,
    ...(passkey && { passkey }),
  }));
}

export const passkeyApprovers = (approvers: readonly Approver[]): readonly string[] =>
  approvers.filter(({ passkey }) => passkey).map(({ member }) => member);

/** A proposal that a refusal opened has no reason of its own, but its approvers may have given one. */
export function reasonOf(proposal: Proposal, votes = proposal.votes): string {
  return (
    proposal.reason || [...new Set(approvingBallots(proposal, votes).flatMap(({ reason }) => reason || []))].join('; ')
  );
}

export interface FourEyes {
  /** Two people signed, or a voter approved what another voter had asked for. */
  readonly hasSecondPerson: boolean;
  /** One person approved what a pipeline had asked for: a key, an account or a user name that is not a voter's. */
  readonly isWithPipeline: boolean;
  /** A note if nobody but an author approved. */
  readonly selfApprovals: readonly string[];
}

/** The roles of the past. */
export interface Voters {
  wasVoter(person: Person, timeMs: number): boolean;
}

/** An author's signature on the proposal is consent, like a ballot. That of a `proposer` key is not, and a user name only says who asked. */
export function fourEyesOf(proposal: Proposal, voters: Voters, votes = proposal.votes): FourEyes {
  const { requester, claims } = proposal;
  const approving = countedApprovals(asApproved(proposal), votes);
  const isAuthor = (vote: Vote): boolean => [requester, ...claims].some((author) => isSamePerson(author, vote));
  const signers = new Set([...approving, ...consentingAuthors(proposal)].map(idOf));
  const isByPerson = isAuthoredByVoter(proposal, voters);
  const hasSecondPerson = signers.size > 1 || (isByPerson && !approving.every(isAuthor));
  const own = hasSecondPerson ? [] : approving.filter(isAuthor);
  return {
    hasSecondPerson,
    isWithPipeline: !isByPerson && signers.size === 1 && own.length === 0,
    selfApprovals: own.map((vote) => `${idOf(vote)} is both author and approver`),
  };
}

/** A claim says whether its key could vote when it signed. A requester without a claim is judged by its roles when the proposal opened. */
function isAuthoredByVoter({ requester, claims, openedMs }: Proposal, voters: Voters): boolean {
  if (claims.some(({ nonVoting }) => nonVoting !== true)) return true;
  const { org, member } = requester;
  if (org === null || member === null || claims.some((claim) => isSamePerson(requester, claim))) return false;
  return voters.wasVoter({ org, member }, openedMs);
}

/** The same for an access. For a second person, somebody other than its holder must have signed for it. */
export function fourEyesOfAccess(proposal: Proposal, voters: Voters): FourEyes {
  const holders = proposal.config.flatMap((change) => (change.type === 'access-grant' ? [idOf(change)] : []));
  const signers = [...countedApprovals(asApproved(proposal), proposal.votes), ...consentingAuthors(proposal)];
  const eyes = fourEyesOf(proposal, voters);
  return {
    ...eyes,
    hasSecondPerson: eyes.hasSecondPerson && signers.some((signer) => !holders.includes(idOf(signer))),
  };
}

/** The state does not say when a ballot was voided. If the others do not suffice, it must still have counted when the proposal was used. */
function countedApprovals(proposal: Proposal, votes: readonly Vote[]): readonly Vote[] {
  const counted = votes.filter(
    (vote) => vote.choice === 'approve' && proposal.requirements.some((one) => countsAsApproval(proposal, one, vote)),
  );
  const valid = counted.filter(({ frozen }) => frozen !== true);
  if (valid.length === counted.length || !countsOnlySignatures(proposal)) return counted;
  return tally({ ...proposal, votes }, () => 1).kind === 'approved' ? valid : counted;
}
