/** A proposal that a refusal opened gets its reason with the claim of its author. `approve --reason` sends that claim first. */
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { countsAsApproval, isSamePerson, mayVote, type Person } from '../../../../src/governance/author.ts';
import { lacksReason, patternsOf, reasonError, reasonText } from '../../../../src/governance/reasons/required.ts';
import type { Proposal } from '../../../../src/modules/proposals/types.ts';
import { signAndSubmit, signerOf, type Identity } from '../../core/chain/identity.ts';
import type { Session } from '../../core/chain/session.ts';
import type { SigningOptions } from '../../core/output/options.ts';
import { checkedTerms, loadProposal, loadProposals } from '../../../../src/review/proposal/proposal.ts';
import { needsPassphrase } from '../../core/proposals/required-reason.ts';

type Terms = Pick<Proposal, 'termsHash'> & { readonly proposal: Proposal };

export const awaitsReason = (proposal: Proposal): boolean => proposal.state === 'OPEN' && lacksReason(proposal);

/** An approval must not make a colleague an author unawares. For a pipeline's request it may, if that costs no vote. */
export function approvesAsAuthor(proposal: Proposal, person: Person): boolean {
  const { requester, requirements } = proposal;
  if (requester.member !== null) return isSamePerson(requester, person);
  if (requirements.some(({ team }) => team !== undefined) && !mayVote(proposal, person)) return false;
  const claimed = { ...proposal, claims: [{ ...person, sequence: 0 }] };
  return requirements.every(
    (one) => countsAsApproval(claimed, one, person) || !countsAsApproval(proposal, one, person),
  );
}

export function missingReason(proposal: Proposal): ChainError {
  const { id, requester, requirements } = proposal;
  const { org, member } = requester;
  const claim = `kubectl chain claim ${id} --reason TEXT`;
  const own = org !== null && member !== null && mayVote(proposal, { org, member });
  return new ChainError('GOVERNANCE_REASON_MISSING', {
    proposal: id,
    needs: reasonText(patternsOf(requirements)),
    remedy:
      member === null
        ? `A member must sign it as its author, and give the reason: ${claim}`
        : `Its author ${member} must give the reason: ${own ? `kubectl chain approve ${id} --reason TEXT` : claim}`,
  });
}

/** Throws GOVERNANCE_REASON_MISSING, GOVERNANCE_REASON_REQUIRED. Without a person, only the reason is checked. */
export function checkApprovable(proposal: Proposal, reason = '', person?: Person): void {
  if (!awaitsReason(proposal)) return;
  if (reason === '' || (person !== undefined && !approvesAsAuthor(proposal, person))) throw missingReason(proposal);
  const error = reasonError(proposal.requirements, reason);
  if (error !== undefined) throw person === undefined ? missingReason(proposal) : error;
}

/** The first of these proposals, if it lacks its reason and the member is about to type a passphrase. */
export async function lackingBeforePassphrase(
  session: Session,
  ids: Iterable<number>,
  options: SigningOptions,
): Promise<Proposal | undefined> {
  if (!(await needsPassphrase(session, options))) return undefined;
  const [first] = await loadProposals(session.reader, [...ids].slice(0, 1), false);
  return first !== undefined && awaitsReason(first.proposal) ? first.proposal : undefined;
}

/** Claims the reviewed proposal with this reason, and returns the terms that ballots sign from then on. */
export async function giveReason(
  session: Session,
  identity: Identity,
  reviewed: Terms,
  reason: string,
): Promise<Terms> {
  const { terminal, reader, chain } = session;
  const { id, withdrawnClaims } = reviewed.proposal;
  const own = withdrawnClaims.filter((mark) => isSamePerson(mark, signerOf(identity)));
  const sequence = Math.max(terminal.nowMs(), ...own.map((mark) => mark.sequence + 1));
  const { termsHash: before } = reviewed;
  await signAndSubmit(session, identity, {
    kind: 'claim',
    proposal: id,
    sequence,
    claim: true,
    termsHash: before,
    reason,
  });
  const { proposal, details } = await loadProposal(reader, id);
  // Only the reason may differ from what was shown.
  const expected = { ...reviewed.proposal, reason, termsHash: proposal.termsHash };
  return { proposal, termsHash: checkedTerms(chain.genesisHash, expected, details) };
}
