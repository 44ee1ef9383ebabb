import { isBallotExcluded, isSamePerson, mayVote } from '../../../src/governance/author.ts';
import type { Proposal, Vote } from '../../../src/modules/proposals/types.ts';
import { timeOf, type Approver } from './row.ts';
import type { Source } from './source/source.ts';

export function authorOf({ requester: { user, org, member }, claims }: Proposal): string {
  const requester = member === null ? user : `${org}/${member}`;
  return [...new Set([requester, ...claims.map((claim) => `${claim.org}/${claim.member}`)])].join(', ');
}

export function approversOf(proposal: Proposal, votes = proposal.votes): readonly Approver[] {
  return votes
    .filter((vote) => vote.choice === 'approve' && mayVote(proposal, vote))
    .toSorted((a, b) => a.leaf - b.leaf)
    .map(({ org, member, atMs, leaf, reason, frozen }) => ({
      member: `${org}/${member}`,
      time: timeOf(atMs),
      record: leaf,
      reason,
      voided: frozen === true,
    }));
}

/** The ballots in force at a record. A proposal keeps only the last one of each member, who may vote again after a change that was not stored. */
export async function votesBefore(source: Source, proposal: Proposal, index: number): Promise<readonly Vote[]> {
  const votes = proposal.votes.filter(({ leaf }) => leaf < index);
  const replaced = proposal.votes.filter(({ leaf, sequence }) => leaf > index && sequence > 1);
  if (replaced.length === 0) return votes;
  for (const record of (await source.search(`ballots/${proposal.id}`)).toReversed()) {
    const { payload } = record.transaction;
    if (payload.kind !== 'ballot' || record.index > index) continue;
    const isOwn = (vote: Vote): boolean => isSamePerson(vote, payload);
    if (!replaced.some(isOwn) || votes.some(isOwn)) continue;
    const { org, member, choice, sequence, reason } = payload;
    votes.push({
      org,
      member,
      choice,
      sequence,
      reason,
      atMs: await source.timeOf(record),
      leaf: record.index as Vote['leaf'],
    });
  }
  return votes;
}

/** A source can omit a replaced ballot. Only consecutive sequence numbers prove that it has not. */
export function unprovenBallots(proposal: Proposal, before: readonly Vote[], index: number): readonly string[] {
  return proposal.votes
    .filter(
      (last) =>
        last.leaf > index && last.sequence !== 1 + (before.find((one) => isSamePerson(one, last))?.sequence ?? 0),
    )
    .map(({ org, member }) => `${org}/${member} voted later, and an earlier ballot may be missing`);
}

/** A note for each author whose own ballot counted as an approval. Proposers of a configuration always vote on it, so that counts only if nobody else approved. */
export function selfApprovals(proposal: Proposal, votes = proposal.votes): readonly string[] {
  const { kind, requester, claims, requirements } = proposal;
  const counted = votes.filter(
    (vote) => vote.choice === 'approve' && requirements.some((one) => !isBallotExcluded(proposal, one, vote)),
  );
  const own = counted.filter((vote) => [requester, ...claims].some((author) => isSamePerson(author, vote)));
  if (kind === 'configuration' && own.length < counted.length) return [];
  return own.map(({ org, member }) => `${org}/${member} is both author and approver`);
}
