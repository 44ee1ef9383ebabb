import { timeOf } from '../../../../src/client/time-text.ts';
import {
  consentingAuthors,
  countsAsApproval,
  isSamePerson,
  countsOnlySignatures,
} from '../../../../src/governance/author.ts';
import { tally } from '../../../../src/governance/tally.ts';
import { idOf } from '../../../../src/governance/teams/roster.ts';
import type { Proposal, Vote } from '../../../../src/modules/proposals/types.ts';
import { approvingBallots, asApproved } from '../../core/records/ballots.ts';
import { type Approver } from './row.ts';

export function authorOf({ requester: { user, org, member }, claims }: Proposal): string {
  const requester = member === null ? user : `${org}/${member}`;
  return [...new Set([requester, ...claims.map((claim) => `${claim.org}/${claim.member}`)])].join(', ');
}

export function approversOf(proposal: Proposal, votes = proposal.votes): readonly Approver[] {
  return approvingBallots(proposal, votes).map(({ org, member, atMs, leaf, reason, frozen }) => ({
    member: `${org}/${member}`,
    time: timeOf(atMs),
    record: leaf,
    reason,
    voided: frozen === true,
  }));
}

export interface FourEyes {
  /** Two people signed, or a member approved what another one had asked for. */
  readonly hasSecondPerson: boolean;
  /** A note if nobody but an author approved. */
  readonly selfApprovals: readonly string[];
}

/** An author's signature on the proposal is consent, like a ballot. That of a `proposer` key is not, and a user name only says who asked. */
export function fourEyesOf(proposal: Proposal, votes = proposal.votes): FourEyes {
  const { requester, claims } = proposal;
  const approving = countedApprovals(asApproved(proposal), votes);
  const isAuthor = (vote: Vote): boolean => [requester, ...claims].some((author) => isSamePerson(author, vote));
  const signers = new Set([...approving, ...consentingAuthors(proposal)].map(idOf));
  const isAuthorKnown = requester.member !== null || claims.length > 0;
  const hasSecondPerson = signers.size > 1 || (isAuthorKnown && !approving.every(isAuthor));
  const own = hasSecondPerson ? [] : approving.filter(isAuthor);
  return { hasSecondPerson, selfApprovals: own.map((vote) => `${idOf(vote)} is both author and approver`) };
}

/** Whether an access has a second person: somebody other than its holder must have signed for it. */
export function isGrantedByAnother(proposal: Proposal): boolean {
  const holders = proposal.config.flatMap((change) => (change.type === 'access-grant' ? [idOf(change)] : []));
  const signers = [...countedApprovals(asApproved(proposal), proposal.votes), ...consentingAuthors(proposal)];
  return fourEyesOf(proposal).hasSecondPerson && signers.some((signer) => !holders.includes(idOf(signer)));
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
