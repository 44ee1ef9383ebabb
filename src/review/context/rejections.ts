import { ChainError } from '../../errors/chain-error.ts';
import { currentVotes } from '../../governance/progress/later-votes.ts';
import { stopText } from '../../governance/progress/stop.ts';
import { inline } from '../../text/terminal.ts';
import type { Proposal, Vote } from '../../modules/proposals/types.ts';

/** An earlier proposal that voters rejected. `votes` is empty if it was not read. */
export interface RejectionJson {
  readonly proposal: number;
  readonly votes: readonly { readonly org: string; readonly member: string; readonly reason: string }[];
}

export const isObjection = ({ choice, frozen }: Vote): boolean => choice === 'reject' && frozen !== true;

/** Whether ballots against it ended it. One that was outvoted, or that stood alone until the proposal ended for another reason, is only an objection. */
export function wasRejected(proposal: Proposal): boolean {
  const code = proposal.stop?.code ?? proposal.endCode;
  const isLost = code === 'GOVERNANCE_APPROVAL_IMPOSSIBLE' || code === 'GOVERNANCE_VETOED';
  return isLost && currentVotes(proposal).some(isObjection);
}

export function describeRejection(proposal: Pick<Proposal, 'id' | 'votes' | 'laterVotes'>): RejectionJson {
  const against = currentVotes(proposal).filter(isObjection);
  return { proposal: proposal.id, votes: against.map(({ org, member, reason }) => ({ org, member, reason })) };
}

/** One line for each ballot. The words of the member come last, so that they cannot pass for ours. */
export const rejectionLines = ({ proposal, votes }: RejectionJson): readonly string[] =>
  votes.map(({ org, member, reason }) => `proposal/${proposal}, by ${org}/${member}: ${quotedReason(reason)}`);

export const quotedReason = (reason: string): string => (reason.trim() === '' ? 'no reason given' : `"${reason}"`);

/** For an author who waits to apply a proposal that has ended. */
export const endedError = (proposal: Proposal): ChainError =>
  new ChainError('CLI_NOT_APPLIED', { reason: inline(whyEnded(proposal)) });

export function whyEnded(proposal: Proposal): string {
  const { id, state, unused, endCode, stop } = proposal;
  const against = rejectionLines(describeRejection(proposal));
  if (stop !== undefined) return [`proposal/${id} ${stopText(stop)}`, ...against].join('; ');
  if (endCode === 'GOVERNANCE_OBJECT_CHANGED')
    return `proposal/${id} was overtaken by another change to the same object`;
  if (endCode === 'GOVERNANCE_CONFIG_CONFLICT')
    return `proposal/${id} was overtaken by another change of the configuration`;
  if (wasRejected(proposal)) return `rejected in ${against.join('; ')}`;
  if (state === 'EXPIRED' || endCode === 'GOVERNANCE_VOTING_OVER')
    return `proposal/${id} expired before it got enough votes`;
  if (state === 'APPROVED' && (unused === 'READY' || unused === 'LAPSED'))
    return `the approval of proposal/${id} expired unused`;
  return `proposal/${id} is ${state === 'APPROVED' ? unused : state}${endCode === '' ? '' : ` (${endCode})`}`;
}
