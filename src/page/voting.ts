/** What a passkey can do about a proposal. The chain decides that again for each ballot; the page says it before the touch. */
import { hash } from 'node:crypto';
import { ChainError } from '../errors/chain-error.ts';
import { isSamePerson, type Person } from '../governance/author.ts';
import { ballotRefusal } from '../governance/members/ballot-refusal.ts';
import { passkeyRefusal } from '../governance/members/passkeys.ts';
import { currentVotes } from '../governance/progress/later-votes.ts';
import { lacksReason, patternsOf, reasonText } from '../governance/reasons/required.ts';
import { isLive, isUntouched } from '../governance/transitions.ts';
import type { Proposal, Vote } from '../modules/proposals/types.ts';

export type Choice = 'approve' | 'reject';

/** Of a proposal as the state has it, or of a list. The script compares it to notice a change. */
export const versionOf = (shown: object): string => hash('sha256', JSON.stringify(shown), 'base64url');

export const voteOf = (proposal: Proposal, person: Person): Vote | undefined =>
  currentVotes(proposal).find((vote) => isSamePerson(vote, person) && vote.frozen !== true);

export function refusalOf(proposal: Proposal, person: Person, choice: Choice): ChainError | undefined {
  const { id, state, stop, requirements } = proposal;
  if (!isLive(proposal) || stop !== undefined)
    return new ChainError('GOVERNANCE_PROPOSAL_CLOSED', { proposal: id, state: stop ? 'stopped' : state });
  const refusal = ballotRefusal(proposal, person) ?? passkeyRefusal(proposal, person, choice);
  if (refusal !== undefined || choice === 'reject') return refusal;
  if (state === 'APPROVED' && !isUntouched(proposal))
    return new ChainError('GOVERNANCE_BALLOT_IN_USE', { proposal: id });
  const needs = reasonText(patternsOf(requirements));
  return lacksReason(proposal) ? new ChainError('GOVERNANCE_REASON_MISSING', { proposal: id, needs }) : undefined;
}
