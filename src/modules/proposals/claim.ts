import type { Claim, ClaimPayload, Proposal } from './types.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { isSamePerson, type Person, countsOnlySignatures, signedAuthors } from '../../governance/author.ts';
import { checkRole, memberOf } from '../../execution/active-config.ts';
import { done, type Execution, type Outcome } from '../../execution/execution.ts';
import { outsiderProblem } from '../committee/outsiders.ts';
import { digestsOfProposal, proposalById, saveProposal } from './proposals.ts';
import { checkApproversLeft } from './roster.ts';
import { settle } from './settle.ts';
import { termsHashOf } from './terms.ts';
import { checkReason, lacksReason } from '../../governance/reasons/required.ts';

/**
 * "I am the author" of a proposal that a refusal opened, or the withdrawal of this claim. Members with a claim count as
 * authors, which may exclude ballots that they cast before. If the last claim is withdrawn, the proposal has no known
 * author again.
 */
export function executeClaim(x: Execution, payload: ClaimPayload): Outcome {
  const { org, member, proposal: id, sequence, claim, termsHash } = payload;
  checkRole(x.docs, org, member, 'member', 'proposer');
  const proposal = proposalById(x, id);
  const refuse = (reason: string): ChainError =>
    new ChainError('GOVERNANCE_CLAIM_NOT_POSSIBLE', { proposal: id, reason });
  // If the key of its proposer no longer counts, somebody else may answer for it.
  const isOrphaned = proposal.claims.every((one) => one.frozen === true || !isSamePerson(proposal.requester, one));
  if (proposal.kind !== 'change' || (proposal.origin !== 'refusal' && !isOrphaned))
    throw refuse('its author is already known');
  if (proposal.state !== 'OPEN') throw refuse(`it is ${proposal.state}`);
  const problem = claim ? outsiderProblem(x.docs, proposal, payload) : undefined;
  if (problem !== undefined) throw refuse(problem);
  // The claim of a required organisation is its consent, so it must name what it consents to.
  const isRequired = proposal.requirements.some(({ requiredOrgs }) => requiredOrgs.includes(org));
  const mark = claimOf(x, payload, sequence);
  const isConsent = claim && isRequired && mark.nonVoting !== true && countsOnlySignatures(proposal);
  if ((isConsent || termsHash !== undefined) && termsHash !== proposal.termsHash)
    throw new ChainError('GOVERNANCE_BALLOT_TERMS', { proposal: id });
  const mine = (other: { readonly org: string; readonly member: string }): boolean =>
    other.org === org && other.member === member;
  const last = [...proposal.claims, ...proposal.withdrawnClaims].find((one) => mine(one) && !one.frozen)?.sequence;
  if (last !== undefined && sequence <= last)
    throw new ChainError('GOVERNANCE_CLAIM_SEQUENCE', { proposal: id, sequence, last });
  if (!claim && !proposal.claims.some(mine)) throw new ChainError('GOVERNANCE_CLAIM_MISSING', { proposal: id });
  const claims = proposal.claims.filter((other) => !mine(other));
  const withdrawnClaims = proposal.withdrawnClaims.filter((other) => !mine(other));
  if (claim) checkApproversLeft({ ...proposal, claims: [...claims, mark] });
  settle(
    x,
    saveProposal(x, proposal, {
      ...(claim ? withReason(x, proposal, payload) : proposal),
      claims: claim ? [...claims, mark] : claims,
      withdrawnClaims: claim ? withdrawnClaims : [...withdrawnClaims, mark],
    }),
  );
  return done(id);
}

/** A claim can be consent, so nobody claims a proposal that lacks its reason without giving it. */
function withReason(x: Execution, proposal: Proposal, payload: ClaimPayload): Proposal {
  if (payload.reason === undefined && !lacksReason(proposal)) return proposal;
  const { reason = '' } = payload;
  checkReasonIsOpen(proposal, payload);
  checkReason(proposal.requirements, reason);
  const terms = { ...proposal, reason };
  const termsHash = termsHashOf(x.chain.sha256, x.chain.hash, terms, digestsOfProposal(x.docs, proposal.id));
  return { ...terms, termsHash };
}

/**
 * An author can correct the reason until a ballot or the claim of somebody else has signed it. For the request of a
 * member, only that member gives it: anybody can claim a proposal. Throws GOVERNANCE_REASON_FIXED.
 */
export function checkReasonIsOpen(proposal: Proposal, author: Person): void {
  const { id, origin, requester, votes } = proposal;
  const refuse = (why: string): ChainError => new ChainError('GOVERNANCE_REASON_FIXED', { proposal: id, why });
  if (origin !== 'refusal') throw refuse('its proposer has already signed it');
  if (requester.member !== null && !isSamePerson(requester, author))
    throw refuse('only the member who sent the request can give it');
  if (lacksReason(proposal)) return;
  if (votes.some(({ frozen }) => frozen !== true)) throw refuse('somebody has already voted on it');
  if (signedAuthors(proposal).some((other) => !isSamePerson(other, author)))
    throw refuse('another author has already signed it');
}

export function claimOf(x: Execution, { org, member }: Person, sequence: number): Claim {
  const isVoter = memberOf(x.docs, org, member).roles.includes('member');
  return { org, member, sequence, ...(!isVoter && { nonVoting: true }) };
}
