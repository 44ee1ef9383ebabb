import type { Proposal } from '../../../src/modules/proposals/types.ts';

/** An earlier proposal that voters rejected. `votes` is empty if it was not read. */
export interface RejectionJson {
  readonly proposal: number;
  readonly votes: readonly { readonly org: string; readonly member: string; readonly reason: string }[];
}

export function describeRejection({ id, votes }: Pick<Proposal, 'id' | 'votes'>): RejectionJson {
  const against = votes.filter(({ choice, frozen }) => choice === 'reject' && frozen !== true);
  return { proposal: id, votes: against.map(({ org, member, reason }) => ({ org, member, reason })) };
}

/** One line for each ballot. The words of the member come last, so that they cannot pass for ours. */
export const rejectionLines = ({ proposal, votes }: RejectionJson): readonly string[] =>
  votes.map(
    ({ org, member, reason }) =>
      `proposal/${proposal}, by ${org}/${member}: ${reason.trim() === '' ? 'no reason given' : `"${reason}"`}`,
  );
