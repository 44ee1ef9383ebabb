import type { ChainReader } from '../../../src/client/reader.ts';
import { mayVote } from '../../../src/governance/author.ts';
import type { Proposal, Vote } from '../../../src/modules/proposals/types.ts';
import { loadProposals } from '../proposals/proposal.ts';
import { timeOf, type Approver } from './row.ts';

export const PROPOSALS_PER_REQUEST = 100;

/** From the state or, if they have left it, from the archive; proven in both cases. Those that no node has archived are missing. */
export async function proposalsById(reader: ChainReader, ids: readonly number[]): Promise<Map<number, Proposal>> {
  const found = new Map<number, Proposal>();
  for (let at = 0; at < ids.length; at += PROPOSALS_PER_REQUEST)
    for (const { proposal } of await loadProposals(reader, ids.slice(at, at + PROPOSALS_PER_REQUEST), false))
      found.set(proposal.id, proposal);
  return found;
}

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
export async function votesBefore(reader: ChainReader, proposal: Proposal, record: number): Promise<readonly Vote[]> {
  const votes = proposal.votes.filter(({ leaf }) => leaf < record);
  let replaced = proposal.votes.filter(({ leaf, sequence }) => leaf > record && sequence > 1);
  for (let before: number | null = record; before !== null && replaced.length > 0;) {
    const page = await reader.records({ proposal: String(proposal.id), before: String(before), blocks: '1' });
    const times = await reader.times(page.records);
    for (const { index, leaf, transaction } of page.records) {
      const { payload } = transaction;
      if (payload.kind !== 'ballot' || leaf.result.decision !== 'DONE') continue;
      const { org, member, choice, sequence, reason } = payload;
      const others = replaced.filter((vote) => vote.org !== org || vote.member !== member);
      const atMs = times.get(leaf.height) ?? 0;
      if (others.length < replaced.length)
        votes.push({ org, member, choice, sequence, reason, atMs, leaf: index as Vote['leaf'] });
      replaced = others;
    }
    before = page.next;
  }
  return votes;
}
