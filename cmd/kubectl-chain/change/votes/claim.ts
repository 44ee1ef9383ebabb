import { ChainError } from '../../../../src/errors/chain-error.ts';
import { isStoppable } from '../../../../src/governance/progress/later-votes.ts';
import { isRenounceable } from '../../../../src/governance/transitions.ts';
import type { Proposal } from '../../../../src/modules/proposals/types.ts';
import { type Signing, identityOf, signerName, signerOf, type Identity } from '../../core/chain/identity.ts';
import { withSession, type Session } from '../../core/chain/session.ts';
import { followProposal } from '../../core/installed-gate/follow-votes.ts';
import type { SigningOptions } from '../../core/output/options.ts';
import { printOutcome } from '../../core/output/outcome.ts';
import { printPaged, type PagerOptions } from '../../core/output/pager.ts';
import { executionOf } from '../../../../src/review/proposal/proposal-json.ts';
import { loadProposals, checkedTerms, loadProposal, proposalNumber } from '../../../../src/review/proposal/proposal.ts';
import { loadWithRights } from '../../../../src/review/rights/load.ts';
import { isWithdrawableRefusal } from '../../core/proposals/of-source.ts';
import { confirm } from '../../core/terminal/confirm.ts';
import { paintDiff, type Terminal } from '../../core/terminal/terminal.ts';
import { stopNote } from './stopping.ts';
import { review } from './vote.ts';
import { grantOf } from '../../../../src/modules/access/coverage.ts';
import { submitAndPrint } from '../../core/chain/submit-and-print.ts';
import { closeAccess } from '../../emergency/close-access.ts';
import { isSamePerson, countsOnlySignatures } from '../../../../src/governance/author.ts';
import { awaitsReason, missingReason, lackingBeforePassphrase } from './give-reason.ts';
import { matchingReason } from '../../core/proposals/required-reason.ts';
import { proposalKey } from '../../../../src/modules/proposals/state-keys.ts';
import { checkReasonIsOpen } from '../../../../src/modules/proposals/claim.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { tell } from '../../core/terminal/tell.ts';
import { sourcesOf } from '../../core/proposals/sources.ts';
import { buildReview } from '../../../../src/review/build-review.ts';
import { noteLines, reviewLines } from '../../../../src/review/terminal/review.ts';
import { frozenRefusal, roleRefusal, signerBeforePassphrase } from '../../core/proposals/who-votes.ts';
import { closingProblem } from '../../../../src/modules/access/access.ts';
import { accessKey } from '../../../../src/modules/access/state-keys.ts';
import { outsiderProblem } from '../../../../src/modules/committee/outsiders.ts';
import { evaluateOnState } from '../../../../src/review/chain/state-documents.ts';

export interface ClaimOptions extends SigningOptions, PagerOptions {
  /** Shows every diff, however many there are. */
  readonly full?: boolean;
  /** Withdraws an earlier claim. */
  readonly withdraw?: boolean;
}

/**
 * "I am the author": the claimant's organisation is then responsible for the changes, and its votes are no approvals any more. Shows each proposal before it
 * is claimed.
 */
export async function claim(terminal: Terminal, words: readonly string[], given: ClaimOptions): Promise<void> {
  const ids = words.map((word) => Number(proposalNumber(word)));
  if (given.withdraw === true && given.reason !== undefined) throw usageError('use either --withdraw or --reason');
  await withSession(terminal, given, async (session) => {
    const presumed = await signerBeforePassphrase(session, given);
    if (presumed !== undefined) await checkClaimant(session, presumed, ids[0] ?? 0, given);
    const lacking = given.withdraw === true ? undefined : await lackingBeforePassphrase(session, ids, given);
    const options = lacking ? { ...given, reason: await matchingReason(terminal, lacking.requirements, given) } : given;
    const identity = await identityOf(session, options);
    for (const id of ids) {
      await checkClaimant(session, identity, id, options);
      await claimOne(session, identity, id, options);
    }
  });
}

/** Throws what the chain would say to this member's claim, as far as that depends on who they are. */
async function checkClaimant(session: Session, signer: Signing, id: number, options: ClaimOptions): Promise<void> {
  const refusal = frozenRefusal(signer) ?? roleRefusal(signer, 'member', 'proposer');
  if (refusal !== undefined) throw refusal;
  const [loaded] = options.withdraw === true ? [] : await loadProposals(session.reader, [id], false);
  if (loaded === undefined) return;
  const reason = await evaluateOnState(session.reader, (docs) =>
    outsiderProblem(docs, loaded.proposal, signerOf(signer)),
  );
  if (reason !== undefined) throw new ChainError('GOVERNANCE_CLAIM_NOT_POSSIBLE', { proposal: id, reason });
}

async function claimOne(session: Session, identity: Identity, id: number, options: ClaimOptions): Promise<void> {
  const { terminal } = session;
  const loaded = await loadWithRights(session.reader, id);
  const { proposal } = loaded;
  if (loaded.details !== undefined) checkedTerms(session.chain.genesisHash, proposal, loaded.details);
  const { org, member } = identity;
  const isClaim = options.withdraw !== true;
  const name = `proposal/${id}`;
  const outcome = isClaim ? 'claimed' : 'unclaimed';
  const reason = isClaim ? await reasonOfClaim(terminal, identity, proposal, options) : '';
  // Then the claim is consent, so the member must see what a voter sees.
  const isConsent =
    isClaim &&
    member.roles.includes('member') &&
    proposal.requirements.some(({ requiredOrgs }) => requiredOrgs.includes(org));
  const reviewed = isConsent ? await review(session, identity, id, 'approve', options.full === true) : undefined;
  if (isClaim) {
    const shown =
      reviewed?.review ?? (await buildReview(sourcesOf(session, identity), loaded, { isFull: options.full }));
    await printPaged(terminal, options, 'stderr', paintDiff(terminal, reviewLines(shown)));
    tell(terminal, ...noteLines(shown, terminal.rows));
  }
  if (isConsent) tell(terminal, `note: a policy requires the consent of ${org}, so this claim counts as your consent`);
  if (reason !== '') tell(terminal, `note: your claim sets the reason of the proposal to: ${reason}`);
  if (options.dryRun === true)
    return printOutcome(terminal, options, name, `would be ${outcome} as ${signerName(identity)} (dry run)`);
  await confirm(terminal, options, `${isClaim ? 'claim' : 'withdraw the claim on'} ${name} as ${signerName(identity)}`);
  const own = [...proposal.claims, ...proposal.withdrawnClaims].filter(
    (mark) => mark.org === org && mark.member === member.name,
  );
  // Marks of a frozen key are gone, but their numbers cannot be used again for a day.
  const sequence = Math.max(terminal.nowMs(), ...own.map((mark) => mark.sequence + 1));
  const terms = reviewed === undefined || !countsOnlySignatures(proposal) ? {} : { termsHash: reviewed.termsHash };
  const reasoned = reason === '' ? terms : { termsHash: proposal.termsHash, ...terms, reason };
  const content = { kind: 'claim', proposal: id, sequence, claim: isClaim, ...reasoned } as const;
  await submitAndPrint(session, identity, options, content, name, outcome);
}

/** Empty if the claim leaves the reason as it is. Throws CLI_USAGE, GOVERNANCE_REASON_FIXED, GOVERNANCE_REASON_MISSING, GOVERNANCE_REASON_REQUIRED. */
async function reasonOfClaim(
  terminal: Terminal,
  identity: Identity,
  proposal: Proposal,
  options: ClaimOptions,
): Promise<string> {
  if (!awaitsReason(proposal) && (options.reason || proposal.reason) === proposal.reason) return '';
  const { requester } = proposal;
  if (awaitsReason(proposal) && requester.member !== null && !isSamePerson(requester, signerOf(identity)))
    throw missingReason(proposal);
  checkReasonIsOpen(proposal, signerOf(identity));
  return matchingReason(terminal, proposal.requirements, options);
}

export async function withdraw(terminal: Terminal, word: string, options: SigningOptions): Promise<void> {
  const id = Number(proposalNumber(word));
  await withSession(terminal, options, async (session) => {
    const presumed = await signerBeforePassphrase(session, options);
    if (presumed !== undefined) await checkWithdrawer(session, presumed, id);
    const identity = await identityOf(session, options);
    const { proposal } = await loadProposal(session.reader, id);
    await checkWithdrawer(session, identity, id);
    if (proposal.state === 'EXECUTED' && grantOf(proposal) !== undefined)
      return closeAccess(session, identity, id, options);
    // The chain would refuse a second withdrawal only as a repeated transaction, which does not explain the problem.
    // The owner of a key that is not lost can still end the vote that replaces it.
    const isStop = isStoppable(proposal);
    const mayEnd =
      isStop ||
      proposal.state === 'OPEN' ||
      isRenounceable(proposal) ||
      (proposal.state === 'APPROVED' && proposal.kind === 'configuration');
    if (!mayEnd)
      throw new ChainError('GOVERNANCE_WITHDRAWAL_NOT_POSSIBLE', {
        proposal: id,
        reason: whyNotWithdrawable(proposal),
      });
    if (isStop) tell(terminal, ...stopNote(proposal, 'withdraw'));
    if (options.dryRun === true)
      return printOutcome(
        terminal,
        options,
        `proposal/${id}`,
        `would be withdrawn as ${signerName(identity)} (dry run)`,
      );
    if (proposal.origin === 'refusal' && !isWithdrawableRefusal(proposal, identity))
      throw new ChainError('GOVERNANCE_WITHDRAWAL_NOT_POSSIBLE', {
        proposal: id,
        reason: 'it was opened automatically, when the gate refused a change',
        remedy: `It expires by itself. To end it sooner, ask its voters to run: kubectl chain reject ${id}`,
      });
    await confirm(terminal, options, `withdraw proposal/${id} as ${signerName(identity)}`);
    const content = { kind: 'withdrawal', proposal: id } as const;
    await submitAndPrint(session, identity, options, content, `proposal/${id}`, 'withdrawn');
    await followProposal(session, proposal);
  });
}

/** Throws what the chain would say to a member who has no say on this proposal, or on its access. */
function checkWithdrawer({ reader }: Session, signer: Signing, id: number): Promise<void> {
  return evaluateOnState(reader, (docs) => {
    const [proposal, access] = [docs.get(proposalKey(id)), docs.get(accessKey(id))];
    const closing = access && access.end === undefined && closingProblem(docs, access, signerOf(signer));
    if (closing) throw new ChainError('GOVERNANCE_ACCESS_REFUSED', { reason: closing });
    const reason = proposal?.origin === 'refusal' && outsiderProblem(docs, proposal, signerOf(signer));
    if (reason) throw new ChainError('GOVERNANCE_WITHDRAWAL_NOT_POSSIBLE', { proposal: id, reason });
  });
}

function whyNotWithdrawable(proposal: Proposal): string {
  if (proposal.stop !== undefined) return 'it has already been stopped';
  return proposal.state === 'APPROVED' ? `its changes are ${executionOf(proposal)}` : `it is ${proposal.state}`;
}
