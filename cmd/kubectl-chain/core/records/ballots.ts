import type { LoggedBlock, LogRange } from '../../../../src/client/log-range.ts';
import { isSamePerson, mayVote } from '../../../../src/governance/author.ts';
import { rosterAtApproval } from '../../../../src/governance/teams/roster.ts';
import type { Proposal, Vote } from '../../../../src/modules/proposals/types.ts';

interface Source {
  blocks(range: LogRange): AsyncIterable<LoggedBlock>;
}

/** Somebody who has left a team since is still an approver of what was admitted before. */
export const asApproved = (proposal: Proposal): Proposal => ({
  ...proposal,
  roster: rosterAtApproval(proposal.roster),
});

/** The approvals among these ballots, oldest first. */
export function approvingBallots(proposal: Proposal, votes = proposal.votes): readonly Vote[] {
  return votes
    .filter((vote) => vote.choice === 'approve' && mayVote(asApproved(proposal), vote))
    .toSorted((a, b) => a.leaf - b.leaf);
}

/**
 * A proposal keeps only the last ballot of each member, who may vote again after a change that was not stored. The replaced ones come from every leaf
 * since the proposal opened, because an index or a sender could omit one.
 */
export class Ballots {
  readonly #source: Source;
  /** By proposal: its ballots before the leaf `next`. */
  readonly #read = new Map<number, { readonly votes: Vote[]; next: number }>();

  constructor(source: Source) {
    this.#source = source;
  }

  /** The ballots in force at a record. */
  async before(proposal: Proposal, index: number): Promise<readonly Vote[]> {
    const kept = proposal.votes.filter(({ leaf }) => leaf < index);
    const later = proposal.votes.filter(({ leaf, sequence }) => leaf > index && sequence > 1);
    if (later.length === 0) return kept;
    const logged = await this.#loggedBefore(proposal, index);
    return [...kept, ...later.flatMap((vote) => logged.findLast((one) => isSamePerson(one, vote)) ?? [])];
  }

  async #loggedBefore({ id, openedLeaf }: Proposal, index: number): Promise<readonly Vote[]> {
    const read = this.#read.get(id) ?? { votes: [] as Vote[], next: Number(openedLeaf) };
    this.#read.set(id, read);
    for await (const logged of read.next < index ? this.#source.blocks({ from: read.next, to: Infinity }) : []) {
      for (const record of logged.records) {
        const { payload } = record.transaction;
        if (payload.kind !== 'ballot' || payload.proposal !== id || record.leaf.result.decision !== 'DONE') continue;
        const { org, member, choice, sequence, reason } = payload;
        read.votes.push({
          org,
          member,
          choice,
          sequence,
          reason,
          atMs: logged.block.timeMs,
          leaf: record.index as Vote['leaf'],
          ...(payload.alg === 'passkey' && { passkey: true }),
        });
      }
      read.next = logged.index + 1;
      if (read.next >= index) break;
    }
    return read.votes.filter(({ leaf }) => leaf < index);
  }
}
