import { isRefusal } from '../../../../src/client/answer.ts';
import { isSamePerson } from '../../../../src/governance/author.ts';
import { loadProposal } from '../../../../src/review/proposal/proposal.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import { currentVotes } from '../../../../src/governance/progress/later-votes.ts';
import type { BallotChoice, BallotPayload, Proposal } from '../../../../src/modules/proposals/types.ts';
import type { Hash } from '../../../../src/types/brand.ts';
import type { MemberPayload } from '../../../../src/types/payload-base.ts';
import { signAndSubmit, type Identity } from '../chain/identity.ts';
import type { Session } from '../chain/session.ts';

type Ballot = Omit<BallotPayload, Exclude<keyof MemberPayload, 'kind'>>;

/** Each needs a signature, and a member has rarely lost more than one ballot. */
const SKIPPED_NUMBERS_MAX = 8;

export function ballotOf(
  { terminal }: Session,
  { org, member }: Identity,
  { proposal, termsHash }: { readonly proposal: Proposal; readonly termsHash: Hash },
  choice: BallotChoice,
  reason: string,
): Ballot {
  const mine = currentVotes(proposal).find((ballot) => ballot.org === org && ballot.member === member.name);
  // After a key freeze, a timestamp is the sequence number: a thief may have used any small one.
  const sequence = mine?.frozen === true ? terminal.nowMs() : 1 + (mine?.sequence ?? 0);
  return { kind: 'ballot', proposal: proposal.id, sequence, choice, reason, termsHash };
}

/**
 * Signs and submits a ballot. One that the log recorded as refused keeps its number for a while, although the proposal does
 * not show it, so this then takes the next number.
 */
export async function castBallot(
  session: Session,
  identity: Identity,
  ballot: Ballot,
  nextKeys: readonly string[] = [],
): Promise<{ readonly index: number; readonly sequence: number }> {
  const voter = { org: identity.org, member: identity.member.name };
  for (let { sequence } = ballot; ; sequence += 1) {
    try {
      return { ...(await signAndSubmit(session, identity, { ...ballot, sequence }, nextKeys)), sequence };
    } catch (error) {
      if (!isRefusal(error, 'LEDGER_CONFLICT') || sequence >= ballot.sequence + SKIPPED_NUMBERS_MAX) throw error;
      // If the other ballot counts, it came from another terminal, and must not be replaced unseen.
      const { proposal } = await loadProposal(session.reader, ballot.proposal, false);
      if (currentVotes(proposal).some((vote) => isSamePerson(vote, voter) && vote.sequence === sequence)) throw error;
    }
  }
}

/** True if the chain refused a ballot because its proposal is decided. */
export const isTooLate = (error: unknown): boolean =>
  (isChainError(error, 'CLI_RECORDED_REFUSAL') || isChainError(error, 'CLIENT_REFUSED')) &&
  ['GOVERNANCE_PROPOSAL_CLOSED', 'GOVERNANCE_BALLOT_IN_USE'].includes(error.payload.code);
