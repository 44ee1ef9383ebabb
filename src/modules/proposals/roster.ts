import { ChainError } from '../../errors/chain-error.ts';
import { approversText, countApprovers } from '../../governance/approvers.ts';
import { narrowedRoster, rosterOf } from '../../governance/teams/roster.ts';
import { organisations } from '../../machine/active-config.ts';
import type { ReadDocuments } from '../../machine/documents.ts';
import { teamsOf } from '../committee/teams.ts';
import type { Proposal, Requirement } from './types.ts';

/** The same object if no requirement names approvers. */
export function withCurrentRoster(docs: ReadDocuments, proposal: Proposal): Proposal {
  const { requirements, state, roster = [] } = proposal;
  if (requirements.every(({ approvers }) => approvers === undefined)) return proposal;
  const now = rosterOf(requirements, organisations(docs), teamsOf(docs));
  return { ...proposal, roster: state === 'OPEN' ? now : narrowedRoster(roster, now) };
}

/** A requirement that has too few approvers besides the authors, however they vote. */
export const understaffedRequirement = (proposal: Proposal): Requirement | undefined =>
  proposal.requirements.find((one) => countApprovers({ ...proposal, votes: [] }, one).impossible);

/** Throws GOVERNANCE_AUTHOR_IS_APPROVER, so that the proposer learns it at once. */
export function checkApproversLeft(proposal: Proposal): void {
  const found = understaffedRequirement(proposal);
  if (found === undefined) return;
  const { policy, approvers = [] } = found;
  throw new ChainError('GOVERNANCE_AUTHOR_IS_APPROVER', {
    policy,
    needs: approversText(approvers),
    author: proposal.requester.user,
  });
}
