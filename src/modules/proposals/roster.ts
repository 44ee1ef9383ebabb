import { ChainError } from '../../errors/chain-error.ts';
import { approversText, understaffedRequirement } from '../../governance/approvers.ts';
import { idOf, namesPeople, narrowedRoster, rosterOf } from '../../governance/teams/roster.ts';
import { organisations } from '../../execution/active-config.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import { actingTeams } from '../committee/teams.ts';
import type { Proposal } from './types.ts';

/** The same object if no requirement names approvers or the committee. */
export function withCurrentRoster(docs: ReadDocuments, proposal: Proposal): Proposal {
  const { requirements, state, roster = [] } = proposal;
  if (!requirements.some(namesPeople)) return proposal;
  const now = rosterOf(requirements, organisations(docs), actingTeams(docs), proposal.requester);
  return { ...proposal, roster: state === 'OPEN' ? now : narrowedRoster(roster, now) };
}

/** Throws GOVERNANCE_AUTHOR_IS_APPROVER, so that neither a proposal nor a claim is signed only to be rejected. */
export function checkApproversLeft(proposal: Proposal): void {
  const found = understaffedRequirement(proposal);
  if (found === undefined) return;
  const { user, org, member } = proposal.requester;
  const { policy, approvers = [] } = found;
  throw new ChainError('GOVERNANCE_AUTHOR_IS_APPROVER', {
    policy,
    needs: approversText(approvers),
    author: [...new Set([member === null ? user : `${org}/${member}`, ...proposal.claims.map(idOf)])].join(' with '),
  });
}
