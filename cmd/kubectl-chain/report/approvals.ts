import { countsAsApproval, isSamePerson, mayVote } from '../../../src/governance/author.ts';
import type { Proposal } from '../../../src/modules/proposals/types.ts';
import { timeOf, type Approver } from './row.ts';
import { rosterAtApproval } from '../../../src/governance/teams/roster.ts';

/** Somebody who has left a team since is still an approver of what was admitted before. */
const asApproved = (proposal: Proposal): Proposal => ({ ...proposal, roster: rosterAtApproval(proposal.roster) });

export function authorOf({ requester: { user, org, member }, claims }: Proposal): string {
  const requester = member === null ? user : `${org}/${member}`;
  return [...new Set([requester, ...claims.map((claim) => `${claim.org}/${claim.member}`)])].join(', ');
}

export function approversOf(proposal: Proposal, votes = proposal.votes): readonly Approver[] {
  return votes
    .filter((vote) => vote.choice === 'approve' && mayVote(asApproved(proposal), vote))
    .toSorted((a, b) => a.leaf - b.leaf)
    .map(({ org, member, atMs, leaf, reason, frozen }) => ({
      member: `${org}/${member}`,
      time: timeOf(atMs),
      record: leaf,
      reason,
      voided: frozen === true,
    }));
}

/** A note for each author whose own ballot counted as an approval. Proposers of a configuration always vote on it, so that counts only if nobody else approved. */
export function selfApprovals(proposal: Proposal, votes = proposal.votes): readonly string[] {
  const { kind, requester, claims, requirements } = proposal;
  const counted = votes.filter(
    (vote) =>
      vote.choice === 'approve' && requirements.some((one) => countsAsApproval(asApproved(proposal), one, vote)),
  );
  const own = counted.filter((vote) => [requester, ...claims].some((author) => isSamePerson(author, vote)));
  if (kind === 'configuration' && own.length < counted.length) return [];
  return own.map(({ org, member }) => `${org}/${member} is both author and approver`);
}
