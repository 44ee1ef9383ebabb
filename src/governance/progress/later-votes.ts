import type { Proposal, Vote } from '../../modules/proposals/types.ts';
import { isSamePerson } from '../author.ts';
import { unusedCount } from '../transitions.ts';

/** A request has used it. A reservation that ended without a stored change counts only if somebody voted meanwhile. */
export const hasBegun = (proposal: Proposal): boolean =>
  proposal.laterVotes !== undefined || unusedCount(proposal) < proposal.changeCount;

/** Whether ballots or a withdrawal can stop it, from app version 10 on. */
export const isStoppable = (proposal: Proposal): boolean => hasBegun(proposal) && proposal.stop === undefined;

/** The last ballot of each member, before or after the first use, in the order of the log. */
export const currentVotes = ({ votes, laterVotes = [] }: Pick<Proposal, 'votes' | 'laterVotes'>): readonly Vote[] => [
  ...votes.filter((vote) => !laterVotes.some((later) => isSamePerson(later, vote))),
  ...laterVotes,
];

/** Whether the ballot of this record stopped it. A stopped proposal takes no further ballot. */
export const isStoppedBy = ({ stop, laterVotes }: Proposal, record: number): boolean =>
  stop?.code === 'GOVERNANCE_APPROVAL_IMPOSSIBLE' && stop.by !== undefined && laterVotes?.at(-1)?.leaf === record;
