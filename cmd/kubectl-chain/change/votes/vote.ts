// This file runs `kubectl chain approve`, `reject` and `vote`. The plugin trusts neither the proposer nor the node, so
// `buildReview` recomputes the proposal's hashes from the contents that the member is shown. The plugin then asks for
// confirmation, signs a ballot for exactly those terms, and sends it to a node, where src/modules/proposals/ballot.ts
// executes it.

import { ChainError } from '../../../../src/errors/chain-error.ts';
import { isStoppable } from '../../../../src/governance/progress/later-votes.ts';
import type { BallotChoice, Proposal } from '../../../../src/modules/proposals/types.ts';
import { REASON_MAX } from '../../../../src/schema/limits.ts';
import type { Hash } from '../../../../src/types/brand.ts';
import { type Signing, identityOf, signerName, signerOf, type Identity } from '../../core/chain/identity.ts';
import { isUpgrade, refuseOldRules } from '../../core/chain/old-rules.ts';
import { reviewKeys } from '../../core/chain/read-plan.ts';
import { withSession, type Session } from '../../core/chain/session.ts';
import { followProposal } from '../../core/installed-gate/follow-votes.ts';
import type { SigningOptions } from '../../core/output/options.ts';
import { printOutcome } from '../../core/output/outcome.ts';
import { printPaged, type PagerOptions } from '../../core/output/pager.ts';
import { ballotOf, castBallot, isTooLate } from '../../core/proposals/ballot.ts';
import { proposalNumber } from '../../../../src/review/proposal/proposal.ts';
import { confirm } from '../../core/terminal/confirm.ts';
import { paintDiff, type Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { ballotEffect, keysOfTally } from './ballot-effect.ts';
import { checkCodes, type CodeOptions } from './invitation-code.ts';
import { stopNote } from './stopping.ts';
import { approvesAsAuthor, awaitsReason, checkApprovable, giveReason, lackingBeforePassphrase } from './give-reason.ts';
import { mayVote, type Person } from '../../../../src/governance/author.ts';
import { sourcesOf } from '../../core/proposals/sources.ts';
import { plainly, warn, tell } from '../../core/terminal/tell.ts';
import { buildReview, loadForReview, readProposal } from '../../../../src/review/build-review.ts';
import { overtakenError, winnerOver } from '../../../../src/review/context/race.ts';
import { termsToSign, type Review } from '../../../../src/review/review.ts';
import { noteLines, reviewLines } from '../../../../src/review/terminal/review.ts';
import type { Text } from '../../../../src/text/sentence.ts';
import { inline } from '../../../../src/text/terminal.ts';
import { signerBeforePassphrase, voteRefusal } from '../../core/proposals/who-votes.ts';

export interface VoteOptions extends SigningOptions, PagerOptions, CodeOptions {
  readonly approve?: boolean;
  readonly reject?: boolean;
  readonly abstain?: boolean;
  /** Show every diff, however many there are. */
  readonly full?: boolean;
}

/** A proposal whose content was read and verified. */
export interface Reviewed {
  readonly proposal: Proposal;
  readonly termsHash: Hash;
  readonly review: Review;
  /** The lines for the screen with the question. */
  readonly notes: readonly Text[];
}

/**
 * Shows the review of each proposal, built from the very bytes that the vote covers. It then asks once for
 * confirmation, and signs a ballot for each. If a proposal is part of a release, the release's other proposals are
 * included. If one proposal cannot be reviewed, the member still votes on those before it.
 */
export async function vote(terminal: Terminal, words: readonly string[], options: VoteOptions): Promise<void> {
  const choice = choiceOf(options);
  if ((options.reason?.length ?? 0) > REASON_MAX) throw usageError(`--reason: at most ${REASON_MAX} characters`);
  const ids = new Set(words.map((word) => Number(proposalNumber(word))));
  const plan = reviewKeys(ids);
  const reviewAndVote = async (session: Session): Promise<void> => {
    const presumed = await signerBeforePassphrase(session, options);
    const [first = 0] = ids;
    if (presumed !== undefined && options.dryRun !== true) await checkVoter(session, presumed, first, options);
    const lacking = choice === 'approve' ? await lackingBeforePassphrase(session, ids, options) : undefined;
    if (lacking !== undefined) checkApprovable(lacking, options.reason);
    const identity = await identityOf(session, options);
    const reviewed: Reviewed[] = [];
    let failure: Error | undefined;
    for (const id of ids) {
      try {
        await checkVoter(session, identity, id, options);
        const one = await review(session, identity, id, choice, options.full === true);
        const { state } = one.proposal;
        const hasEnded = state !== 'OPEN' && state !== 'APPROVED';
        if (hasEnded && options.dryRun !== true && !isInReleaseOf(reviewed, id))
          throw await tooLateError(session, one.proposal);
        if (choice === 'approve') checkApprovable(one.proposal, options.reason, signerOf(identity));
        reviewed.push(one);
        // A release is decided for all its clusters together, so its other proposals need this vote too. After the
        // approval, each cluster is handled separately.
        if (one.proposal.state === 'OPEN') for (const other of one.proposal.release?.proposals ?? []) ids.add(other);
      } catch (error) {
        failure = error as Error;
        break;
      }
    }
    if (reviewed.length > 0) await voteOn(session, identity, reviewed, choice, options);
    if (failure === undefined) return;
    const skipped = [...ids].slice(reviewed.length + 1).map((id) => `proposal/${id}`);
    if (skipped.length > 0) terminal.stderr(`note: not reviewed: ${skipped.join(', ')}\n`);
    throw failure;
  };
  await withSession(terminal, options, reviewAndVote, plan);
}

/** A dry run only warns, because people use it to read a review. */
async function checkVoter(session: Session, signer: Signing, id: number, options: VoteOptions): Promise<void> {
  const givesReason = (proposal: Proposal, person: Person): boolean =>
    options.approve === true && awaitsReason(proposal) && approvesAsAuthor(proposal, person);
  const refusal = await voteRefusal(session, signer, id, givesReason);
  if (refusal === undefined) return;
  if (options.dryRun !== true) throw refusal;
  warn(session.terminal, plainly(session.terminal, refusal.message));
}

const isInReleaseOf = (reviewed: readonly Reviewed[], id: number): boolean =>
  reviewed.some(({ proposal }) => proposal.release?.proposals.includes(id) === true);

const closedError = (proposal: number, state: string, why = 'It no longer accepts votes'): ChainError =>
  new ChainError('GOVERNANCE_PROPOSAL_CLOSED', {
    proposal,
    state,
    remedy: `${why}. To review the proposals that are waiting for yours: kubectl chain vote`,
  });

async function tooLateError({ reader }: Session, proposal: Proposal): Promise<ChainError> {
  const winner = await winnerOver(reader, proposal);
  return closedError(
    proposal.id,
    proposal.state,
    winner && `It no longer accepts votes, because ${inline(winner.text)}`,
  );
}

export async function review(
  session: Session,
  identity: Identity,
  id: number,
  choice: BallotChoice,
  isFull: boolean,
): Promise<Reviewed> {
  const { reader, terminal } = session;
  const loaded = await loadForReview(reader, id);
  const { proposal } = loaded;
  if (!isUpgrade(proposal.config)) await refuseOldRules(reader);
  if (
    proposal.state === 'SUPERSEDED' &&
    proposal.overtaken !== undefined &&
    proposal.endCode === 'GOVERNANCE_OBJECT_CHANGED'
  )
    throw await overtakenError(reader, proposal);
  if (loaded.lastInState !== null) throw await tooLateError(session, proposal);
  if (proposal.stop !== undefined) throw closedError(id, 'stopped');
  const sources = sourcesOf(session, identity);
  const built = await buildReview(sources, await readProposal(sources, loaded), { isFull });
  const termsHash = termsToSign(built, choice);
  const mayStop = proposal.kind === 'change' && choice !== 'approve' && isStoppable(proposal);
  const notes = mayStop ? stopNote(proposal, 'reject') : noteLines(built, terminal.rows);
  return { proposal, termsHash, review: built, notes };
}

async function voteOn(
  session: Session,
  identity: Identity,
  reviewed: readonly Reviewed[],
  choice: BallotChoice,
  options: VoteOptions,
): Promise<void> {
  const { terminal } = session;
  await showReviews(terminal, reviewed, options);
  const names = reviewed.map(({ proposal }) => `proposal/${proposal.id}`);
  for (const { proposal } of choice === 'approve' ? reviewed : [])
    if (awaitsReason(proposal))
      tell(terminal, `note: you sign proposal/${proposal.id} as its author, with the reason: ${options.reason ?? ''}`);
  if (choice === 'approve') await checkCodes(terminal, reviewed, options);
  if (options.dryRun === true) {
    const outcome = `would be voted ${choice} as ${signerName(identity)} (dry run)`;
    for (const name of names) await printOutcome(terminal, options, name, outcome);
    return;
  }
  await confirm(terminal, options, `${choice} ${names.join(', ')} as ${signerName(identity)}`);
  await castBallots(session, identity, reviewed, choice, options);
}

export async function showReviews(
  terminal: Terminal,
  reviewed: readonly Reviewed[],
  options: PagerOptions,
): Promise<void> {
  // Show exemptions last. Their review would fill the first screen, which should show the risks of the release. Those
  // risks mention the exemption anyway.
  const { config = [], others = [] } = Object.groupBy(reviewed, ({ proposal }) =>
    proposal.config.length > 0 && proposal.config.every(({ type }) => type === 'exemption-put') ? 'config' : 'others',
  );
  const texts = [...others, ...config].map((one) => paintDiff(terminal, reviewLines(one.review)));
  await printPaged(terminal, options, 'stderr', texts.join('\n'));
  // Print the notes after the pager has closed, so that they are still on the screen when we ask for confirmation.
  tell(terminal, ...reviewed.flatMap(({ notes }) => notes));
  if (others.length > 0)
    for (const { proposal } of config)
      terminal.stderr(`note: proposal/${proposal.id}, at the end of the review, changes exemptions\n`);
}

export async function castBallots(
  session: Session,
  identity: Identity,
  reviewed: readonly Reviewed[],
  choice: BallotChoice,
  options: VoteOptions,
): Promise<void> {
  const { terminal } = session;
  const { org, member } = identity;
  const { reason = '' } = options;
  for (const [i, shown] of reviewed.entries()) {
    // The member may have been shown the review before choosing.
    termsToSign(shown.review, choice);
    const givesReason = choice === 'approve' && awaitsReason(shown.proposal);
    const terms = givesReason ? await giveReason(session, identity, shown, reason) : shown;
    const { proposal } = terms;
    const { id } = proposal;
    if (givesReason && !mayVote(proposal, signerOf(identity))) {
      await printOutcome(terminal, options, `proposal/${id}`, 'claimed', { proposal: id, org, member: member.name });
      terminal.stderr(
        `note: proposal/${id} now has a reason. You are its author, so only other members can vote on it\n`,
      );
      continue;
    }
    const ballot = ballotOf(session, identity, terms, choice, givesReason ? '' : reason);
    // An earlier ballot on the same release may already have decided all its proposals, so being too late is not an
    // error here.
    const before = reviewed.slice(0, i);
    const isDecided = (error: unknown): boolean => isTooLate(error) && isInReleaseOf(before, id);
    const recorded = await castBallot(session, identity, ballot, keysOfTally(proposal)).catch((error: unknown) => {
      if (isDecided(error)) return undefined;
      throw error;
    });
    if (recorded === undefined) {
      terminal.stderr(`note: proposal/${id} was already decided by your votes on the other proposals of its release\n`);
      continue;
    }
    const { index, sequence } = recorded;
    const effect = await ballotEffect(session, proposal, index);
    await printOutcome(terminal, options, `proposal/${id}`, 'voted', {
      proposal: id,
      choice,
      org,
      member: member.name,
      sequence,
      record: index,
      ...effect.fields,
    });
    tell(terminal, ...effect.lines);
    await followProposal(session, proposal);
  }
}

function choiceOf(options: VoteOptions): BallotChoice {
  const [choice, ...others] = (['approve', 'reject', 'abstain'] as const).filter((one) => options[one]);
  if (choice === undefined || others.length > 0)
    throw usageError('use exactly one of --approve, --reject and --abstain');
  return choice;
}
