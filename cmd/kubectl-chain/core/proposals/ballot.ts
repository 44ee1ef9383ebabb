import { isChainError } from '../../../../src/errors/chain-error.ts';
import { currentVotes } from '../../../../src/governance/progress/later-votes.ts';
import type { BallotChoice, BallotPayload, Proposal } from '../../../../src/modules/proposals/types.ts';
import type { Hash } from '../../../../src/types/brand.ts';
import type { MemberPayload } from '../../../../src/types/payload-base.ts';
import type { Identity } from '../chain/identity.ts';
import type { Session } from '../chain/session.ts';

export function ballotOf(
  { terminal }: Session,
  { org, member }: Identity,
  { proposal, termsHash }: { readonly proposal: Proposal; readonly termsHash: Hash },
  choice: BallotChoice,
  reason: string,
): Omit<BallotPayload, Exclude<keyof MemberPayload, 'kind'>> {
  const mine = currentVotes(proposal).find((ballot) => ballot.org === org && ballot.member === member.name);
  // After a key freeze, a timestamp is the sequence number: a thief may have used any small one.
  const sequence = mine?.frozen === true ? terminal.nowMs() : 1 + (mine?.sequence ?? 0);
  return { kind: 'ballot', proposal: proposal.id, sequence, choice, reason, termsHash };
}

/** True if the chain refused a ballot because its proposal is decided. */
export const isTooLate = (error: unknown): boolean =>
  (isChainError(error, 'CLI_RECORDED_REFUSAL') || isChainError(error, 'CLIENT_REFUSED')) &&
  ['GOVERNANCE_PROPOSAL_CLOSED', 'GOVERNANCE_BALLOT_IN_USE'].includes(error.payload.code);
