// This file holds the rule for a ballot, which is one member's signed vote on a proposal. It checks that the member may
// vote, and that the ballot was signed for exactly the proposal's terms. It then stores the ballot, and has settle.ts
// count the votes again.

import type { LeafIndex, OrgId } from '../../types/brand.ts';
import type { Organisation } from '../../types/chain.ts';
import type { Proposal, Vote, BallotPayload } from './types.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { isSamePerson } from '../../governance/author.ts';
import { currentVotes } from '../../governance/progress/later-votes.ts';
import { afterObjections } from '../../governance/members/frozen-voters.ts';
import { isUntouched } from '../../governance/transitions.ts';
import { checkRole, memberOf, organisation } from '../../execution/active-config.ts';
import { done, type Execution, type Outcome } from '../../execution/execution.ts';
import { EMBEDDED_VALIDATORS_MAX } from '../../schema/limits.ts';
import { demotes } from '../committee/member-keys.ts';
import { excerptOf } from './comment.ts';
import { proposalById, saveProposal } from './proposals.ts';
import { recordRejection } from './rejections.ts';
import { revokeIfLost, settle, stopIfLost, updateObjectionPeriod } from './settle.ts';
import { canBeStopped } from './stop.ts';
import { idOf, isOnRoster, rosterAtApproval } from '../../governance/teams/roster.ts';
import { lacksReason, patternsOf, reasonText } from '../../governance/reasons/required.ts';
import { ballotRefusal } from '../../governance/members/ballot-refusal.ts';
import { originOf } from '../../codec/passkey.ts';
import { nextSequence, pageOf, passkeyOfMember, passkeyRefusal } from '../../governance/members/passkeys.ts';
import type { DecodedTransaction } from '../../ledger/transaction.ts';

/**
 * The most ballots that a proposal stores for one organisation. Even with reasons of full length, the ballots of 23
 * organisations then fit into one state value. Larger committees divide the same space among them, so that a minority
 * cannot fill it.
 */
const BALLOTS_PER_ORG_MAX = 16;
const BALLOTS_MAX = BALLOTS_PER_ORG_MAX * EMBEDDED_VALIDATORS_MAX;

/** Executes one member's ballot. It replaces any earlier ballot of that member on the same proposal. */
export function executeBallot(x: Execution, payload: BallotPayload, leaf: LeafIndex, tx: DecodedTransaction): Outcome {
  const { org, member, sequence, choice, reason } = payload;
  checkRole(x.docs, org, member, 'member');
  const proposal = proposalById(x, payload.proposal);
  checkBallot(x, proposal, payload);
  const passkey = payload.alg === 'passkey';
  if (passkey) checkPasskey(x, proposal, payload, tx.signature);
  const vote = { org, member, choice, sequence, reason, atMs: x.timeMs, leaf, ...(passkey && { passkey }) };
  if (canBeStopped(x, proposal)) countLater(x, proposal, vote);
  else count(x, proposal, vote);
  return done(proposal.id);
}

function count(x: Execution, proposal: Proposal, vote: Vote): void {
  const votes = withVote(x, proposal, proposal.votes, vote);
  const own = organisation(x.docs, vote.org) as Organisation;
  const voted = saveProposal(x, proposal, afterObjections(own, { ...proposal, votes }));
  if (voted.state === 'APPROVED') updateObjectionPeriod(x, revokeIfLost(x, voted));
  else settle(x, voted);
}

function countLater(x: Execution, proposal: Proposal, vote: Vote): void {
  // Keep only an excerpt of the reason, because the proposal has no room for a second list of ballots with full
  // reasons.
  const laterVotes = withVote(x, proposal, proposal.laterVotes ?? [], { ...vote, reason: excerptOf(vote.reason) });
  const counted = stopIfLost(x, saveProposal(x, proposal, { ...proposal, laterVotes }), [], idOf(vote));
  // Remember the stop as a rejection. Otherwise a controller's next retry would open a new proposal, and the voters
  // would be asked again.
  if (counted.stop !== undefined) recordRejection(x, counted);
}

function withVote(x: Execution, proposal: Proposal, votes: readonly Vote[], vote: Vote): readonly Vote[] {
  const others = votes.filter((other) => !isSamePerson(other, vote));
  return [...makeRoom(x, proposal, others, vote.org), vote];
}

/**
 * Makes room for a new ballot. If the organisation has reached its limit, its oldest ballot is dropped, because only
 * the newest ones count. `votes` is in the order in which the ballots were cast.
 */
function makeRoom(x: Execution, { electors, roster }: Proposal, votes: readonly Vote[], org: OrgId): readonly Vote[] {
  const share = Math.min(BALLOTS_PER_ORG_MAX, Math.floor(BALLOTS_MAX / electors.length));
  const keptMax = Math.max(share, organisation(x.docs, org)?.votesRequired ?? 1);
  // The ballot of a named approver counts for that person, not just for the organisation, so a colleague's ballot must
  // never push it out.
  const own = votes.filter((vote) => vote.org === org && !isOnRoster(rosterAtApproval(roster), vote));
  const oldest = own.length >= keptMax ? own[0] : undefined;
  return votes.filter((vote) => vote !== oldest);
}

function checkBallot(x: Execution, proposal: Proposal, payload: BallotPayload): void {
  const { org, member, sequence, choice, termsHash } = payload;
  const { id, state, deadlineVotingMs } = proposal;
  if (state !== 'OPEN' && state !== 'APPROVED')
    throw new ChainError('GOVERNANCE_PROPOSAL_CLOSED', { proposal: id, state });
  if (proposal.stop !== undefined)
    throw new ChainError('GOVERNANCE_PROPOSAL_CLOSED', { proposal: id, state: 'stopped' });
  // Once an approval has been used, a new vote in favour must not replace one that was taken back. Every use relies on
  // the ballots that were cast before the first use.
  const isTooLate = canBeStopped(x, proposal) ? choice === 'approve' : state === 'APPROVED' && !isUntouched(proposal);
  if (isTooLate) throw new ChainError('GOVERNANCE_BALLOT_IN_USE', { proposal: id });
  if (state === 'OPEN' && deadlineVotingMs !== null && x.timeMs > deadlineVotingMs) {
    throw new ChainError('GOVERNANCE_BALLOT_LATE', { proposal: id, deadlineMs: deadlineVotingMs });
  }
  if (termsHash !== proposal.termsHash) throw new ChainError('GOVERNANCE_BALLOT_TERMS', { proposal: id });
  // Nobody can approve while a required reason is missing. Otherwise their vote would later count for a reason that
  // they have never seen.
  if (choice === 'approve' && lacksReason(proposal))
    throw new ChainError('GOVERNANCE_REASON_MISSING', {
      proposal: id,
      needs: reasonText(patternsOf(proposal.requirements)),
    });
  const refusal = ballotRefusal(proposal, payload);
  if (refusal !== undefined) throw refusal;
  // Members cannot vote against their own demotion. The newest ballot is the vote of the whole organisation, so they
  // could otherwise overrule their colleagues.
  if (choice !== 'approve' && demotes(x, proposal.config, org, member))
    throw new ChainError('GOVERNANCE_BALLOT_OWN', { proposal: id, org, member });
  const before = currentVotes(proposal).find((vote) => isSamePerson(vote, payload));
  // Ignore the sequence number of a ballot whose key was frozen. Otherwise a thief could use up the numbers, and the
  // owner could never vote again on this proposal.
  const last = before?.frozen === true ? undefined : before?.sequence;
  if (last === sequence) throw new ChainError('GOVERNANCE_BALLOT_REPEATED', { proposal: id, sequence });
  if (last !== undefined && sequence < last)
    throw new ChainError('GOVERNANCE_BALLOT_SUPERSEDED', { proposal: id, sequence, last });
}

function checkPasskey(x: Execution, proposal: Proposal, ballot: BallotPayload, signature: Uint8Array): void {
  const refusal = passkeyRefusal(proposal, ballot, ballot.choice);
  if (refusal !== undefined) throw refusal;
  const refuse = (reason: string): ChainError =>
    new ChainError('GOVERNANCE_PASSKEY_BALLOT', { proposal: proposal.id, reason });
  if (ballot.sequence !== nextSequence(proposal, ballot)) throw refuse('it does not have the next number');
  // The signature already names the right host, but another port of it may be another program.
  const own = organisation(x.docs, ballot.org) as Organisation;
  const key = passkeyOfMember(own, memberOf(x.docs, ballot.org, ballot.member)) ?? '';
  if (originOf(key, signature) !== pageOf(own)?.url) throw refuse('it was signed for another page');
}
