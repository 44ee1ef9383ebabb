import type { Claim, ClaimPayload } from './types.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { isSamePerson, type Person, countsOnlySignatures } from '../../governance/author.ts';
import { checkRole, memberOf } from '../../execution/active-config.ts';
import { done, type Execution, type Outcome } from '../../execution/execution.ts';
import { proposalById, saveProposal } from './proposals.ts';
import { checkApproversLeft } from './roster.ts';
import { settle } from './settle.ts';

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
      ...proposal,
      claims: claim ? [...claims, mark] : claims,
      withdrawnClaims: claim ? withdrawnClaims : [...withdrawnClaims, mark],
    }),
  );
  return done(id);
}

export function claimOf(x: Execution, { org, member }: Person, sequence: number): Claim {
  const isVoter = memberOf(x.docs, org, member).roles.includes('member');
  return { org, member, sequence, ...(!isVoter && { nonVoting: true }) };
}
