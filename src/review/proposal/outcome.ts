import { END_CAUSES } from '../../governance/progress/end-causes.ts';
import { stopText } from '../../governance/progress/stop.ts';
import { nameAmong } from '../../client/sentences/naming.ts';
import type { ProposalJson } from './proposal-json.ts';

/** What has become of a proposal, as a sentence. Its state alone would mislead: APPROVED lasts even if the approval has ended. */
export const outcomeText = (proposal: ProposalJson): string => `This proposal ${fateOf(proposal)}.`;

function fateOf(proposal: ProposalJson): string {
  const { state, endCode, stop, electors } = proposal;
  if (stop !== undefined) return stopText(stop, (id) => nameAmong(electors, id));
  const cause = endCode === 'GOVERNANCE_WITHDRAWN' ? 'it was withdrawn' : END_CAUSES[endCode];
  const because = cause === undefined ? '' : `, because ${cause}`;
  switch (state) {
    case 'OPEN':
      return 'is still open';
    case 'APPROVED':
      return fateOfApproval(proposal, because);
    case 'EXECUTED':
      return 'is approved, and has taken effect';
    case 'REJECTED':
      // The chain also calls a proposal REJECTED if its time for voting has run out.
      return endCode === 'GOVERNANCE_VOTING_OVER' ? 'expired before it got enough votes' : `is rejected${because}`;
    case 'WITHDRAWN':
      return 'was withdrawn';
    case 'FAILED':
      return `did not take effect${because || ', because the chain could not carry it out'}`;
    case 'EXPIRED':
    case 'SUPERSEDED':
    case 'UNAVAILABLE':
      return `has ended${because}`;
  }
}

function fateOfApproval({ type, changeCount, executionCounts }: ProposalJson, because: string): string {
  if (type === 'configuration') return 'is approved, and has not taken effect yet';
  const { EXECUTED = 0, RESERVED, UNCERTAIN, LAPSED, REVOKED, STALE } = executionCounts;
  if (EXECUTED === changeCount) return 'is approved, and was applied';
  const part = EXECUTED === 0 ? '' : `was applied in part (${EXECUTED} of ${changeCount} changes), and `;
  if (REVOKED ?? STALE) return `${part}has lost its approval${because}`;
  if (LAPSED) return `${part}can no longer be applied, because its approval has expired`;
  if (UNCERTAIN) return 'is approved, but no node could confirm that all of it was applied';
  return `${part}is approved${RESERVED ? ', and is being applied' : EXECUTED === 0 ? ', but not applied yet' : ''}`;
}
