// This file runs `kubectl chain approve`, `reject` and `vote`. The plugin trusts neither the proposer nor the node, so
// it recomputes the proposal's hashes from the contents that it shows to the member. It then asks for confirmation,
// signs a ballot for exactly those terms, and sends it to a node, where src/modules/proposals/ballot.ts executes it.

import { changeTitle } from '../../../../src/codec/change-title.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { ChainError, isChainError } from '../../../../src/errors/chain-error.ts';
import { isStoppable } from '../../../../src/governance/progress/later-votes.ts';
import { checkDetails, digestsOf, reviewedRequests } from '../../../../src/modules/proposals/details.ts';
import type { BallotChoice, Proposal } from '../../../../src/modules/proposals/types.ts';
import { REASON_MAX } from '../../../../src/schema/limits.ts';
import type { Hash } from '../../../../src/types/brand.ts';
import { identityOf, signAndSubmit, type Identity } from '../../core/chain/identity.ts';
import { isUpgrade, refuseOldRules } from '../../core/chain/old-rules.ts';
import { policiesInForce } from '../../../../src/review/chain/policies-in-force.ts';
import { withSession, type Session } from '../../core/chain/session.ts';
import { reviewConfig } from '../../../../src/review/configuration/change-views.ts';
import { configText } from '../../../../src/review/configuration/review-text.ts';
import { followProposal } from '../../core/installed-gate/follow-votes.ts';
import type { SigningOptions } from '../../core/output/options.ts';
import { printOutcome } from '../../core/output/outcome.ts';
import { printPaged, type PagerOptions } from '../../core/output/pager.ts';
import { contextNote } from '../../../../src/review/context/context.ts';
import { upgradeNote } from '../../../../src/review/configuration/others/review-upgrade.ts';
import { ballotOf, isTooLate } from '../../core/proposals/ballot.ts';
import type { Content } from '../../../../src/review/objects/content-review.ts';
import { loadReview } from '../../../../src/review/proposal/load-review.ts';
import { outdatedChanges } from '../../../../src/review/context/outdated.ts';
import { describeProposal } from '../../../../src/review/proposal/proposal-json.ts';
import { proposalReview } from '../../../../src/review/proposal/proposal-review.ts';
import {
  checkedTerms,
  missingBody,
  proposalNumber,
  type LoadedProposal,
} from '../../../../src/review/proposal/proposal.ts';
import { loadWithRights } from '../../../../src/review/rights/load.ts';
import type { CheckedBase } from '../../../../src/review/bases/checked-base.ts';
import { checkedBases } from '../../../../src/review/bases/stated-base.ts';
import { allBodies } from '../../../../src/review/records/bodies.ts';
import { confirm } from '../../core/terminal/confirm.ts';
import { printable } from '../../../../src/text/printable.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { ballotEffect } from './ballot-effect.ts';
import { stopNote } from './stopping.ts';
import { awaitsReason, checkApprovable, giveReason, lackingBeforePassphrase, personOf } from './give-reason.ts';
import { mayVote } from '../../../../src/governance/author.ts';
import { sourcesOf } from '../../core/proposals/sources.ts';

export interface VoteOptions extends SigningOptions, PagerOptions {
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
  readonly text: string;
  readonly note: string;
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
  await withSession(terminal, options, async (session) => {
    const lacking = choice === 'approve' ? await lackingBeforePassphrase(session, ids, options) : undefined;
    if (lacking !== undefined) checkApprovable(lacking, options.reason);
    const identity = await identityOf(session, options);
    const reviewed: Reviewed[] = [];
    let failure: Error | undefined;
    for (const id of ids) {
      try {
        const one = await review(session, identity, id, choice, options.full === true);
        const { state } = one.proposal;
        const hasEnded = state !== 'OPEN' && state !== 'APPROVED';
        if (hasEnded && options.dryRun !== true && !isInReleaseOf(reviewed, id)) throw closedError(id, state);
        if (choice === 'approve') checkApprovable(one.proposal, options.reason, personOf(identity));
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
  });
}

const isInReleaseOf = (reviewed: readonly Reviewed[], id: number): boolean =>
  reviewed.some(({ proposal }) => proposal.release?.proposals.includes(id) === true);

const closedError = (proposal: number, state: string): ChainError =>
  new ChainError('GOVERNANCE_PROPOSAL_CLOSED', {
    proposal,
    state,
    remedy: 'It no longer accepts votes. To review the proposals that are waiting for yours: kubectl chain vote',
  });

export async function review(
  session: Session,
  identity: Identity,
  id: number,
  choice: BallotChoice,
  isFull: boolean,
): Promise<Reviewed> {
  const { reader, chain } = session;
  const loaded = await loadWithRights(reader, id);
  const { proposal } = loaded;
  if (!isUpgrade(proposal.config)) await refuseOldRules(reader);
  if (
    proposal.state === 'SUPERSEDED' &&
    proposal.overtaken !== undefined &&
    proposal.endCode === 'GOVERNANCE_OBJECT_CHANGED'
  )
    throw new ChainError('GOVERNANCE_OBJECT_CHANGED', { proposal: id });
  if (loaded.lastInState !== null) throw closedError(id, proposal.state);
  if (proposal.stop !== undefined) throw closedError(id, 'stopped');
  if (proposal.kind === 'change' && loaded.details === undefined) throw missingBody(proposal);
  const termsHash = checkedTerms(chain.genesisHash, proposal, loaded.details);
  if (proposal.kind === 'configuration')
    return { proposal, termsHash, ...(await configReview(session, identity, loaded, isFull)) };
  const { text, note: ofContent, bases } = await reviewFor(session, identity, loaded, choice, isFull);
  if (choice !== 'approve' && isStoppable(proposal))
    return { proposal, termsHash, text, note: stopNote(proposal, 'reject') };
  const outdated = await outdatedChanges(reader, loaded, bases);
  // Normally there is no point in approving a proposal whose objects have all changed since. But the other clusters of
  // a release cannot go ahead until this part is approved too.
  const isNeeded = proposal.release !== undefined && proposal.overtaken !== undefined;
  if (outdated.isAll && !isNeeded && choice === 'approve')
    throw new ChainError('GOVERNANCE_OBJECT_CHANGED', { proposal: id });
  const note = ofContent + (await contextNote(sourcesOf(session, identity), { loaded, bases }));
  return { proposal, termsHash, text, note };
}

async function configReview(
  session: Session,
  identity: Identity,
  loaded: LoadedProposal,
  isFull: boolean,
): Promise<Pick<Reviewed, 'text' | 'note'>> {
  const { terminal } = session;
  const { proposal } = loaded;
  const reviews = await reviewConfig(sourcesOf(session, identity), proposal.config, proposal);
  const { text, note } = configText(terminal, reviews, isFull, proposal);
  return {
    text: `${proposalReview(terminal, describeProposal(loaded), isFull)}${text}`,
    note: note + (await upgradeNote(session, proposal.config)),
  };
}

async function voteOn(
  session: Session,
  identity: Identity,
  reviewed: readonly Reviewed[],
  choice: BallotChoice,
  options: VoteOptions,
): Promise<void> {
  const { terminal } = session;
  const { org, member } = identity;
  await showReviews(terminal, reviewed, options);
  const names = reviewed.map(({ proposal }) => `proposal/${proposal.id}`);
  for (const { proposal } of choice === 'approve' ? reviewed : [])
    if (awaitsReason(proposal))
      terminal.stderr(
        `note: you sign proposal/${proposal.id} as its author, with the reason: ${printable(options.reason ?? '')}\n`,
      );
  if (options.dryRun === true) {
    const outcome = `would be voted ${choice} as ${org}/${member.name} (dry run)`;
    for (const name of names) await printOutcome(terminal, options, name, outcome);
    return;
  }
  await confirm(terminal, options, `${choice} ${names.join(', ')} as ${org}/${member.name}`);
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
  await printPaged(terminal, options, 'stderr', [...others, ...config].map(({ text }) => text).join('\n'));
  // Print the notes after the pager has closed, so that they are still on the screen when we ask for confirmation.
  terminal.stderr(reviewed.map(({ note }) => note).join(''));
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
    const givesReason = choice === 'approve' && awaitsReason(shown.proposal);
    const terms = givesReason ? await giveReason(session, identity, shown, reason) : shown;
    const { proposal } = terms;
    const { id } = proposal;
    if (givesReason && !mayVote(proposal, personOf(identity))) {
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
    const recorded = await signAndSubmit(session, identity, ballot).catch((error: unknown) => {
      if (isDecided(error)) return undefined;
      throw error;
    });
    if (recorded === undefined) {
      terminal.stderr(`note: proposal/${id} was already decided by your votes on the other proposals of its release\n`);
      continue;
    }
    const { index } = recorded;
    const effect = await ballotEffect(session, proposal, index);
    await printOutcome(terminal, options, `proposal/${id}`, 'voted', {
      proposal: id,
      choice,
      org,
      member: member.name,
      sequence: ballot.sequence,
      record: index,
      ...effect.fields,
    });
    terminal.stderr(effect.text);
    await followProposal(session, proposal);
  }
}

/**
 * Builds the review of a change. A member may reject or abstain even if the content is unavailable, but can approve
 * only content that was shown and that matches the hashes on the chain.
 */
async function reviewFor(
  session: Session,
  identity: Identity,
  loaded: LoadedProposal,
  choice: BallotChoice,
  isFull: boolean,
): Promise<Pick<Reviewed, 'text' | 'note'> & { readonly bases?: readonly CheckedBase[] }> {
  const { terminal } = session;
  const described = describeProposal(loaded);
  try {
    const contents = await verifiedContents(session, identity, loaded);
    const bases = await checkedBases(
      session,
      identity,
      loaded,
      contents.map(({ body }) => body),
    );
    const objects = await loadReview(sourcesOf(session, identity), { contents, bases, isFull }, loaded);
    return { text: proposalReview(terminal, described, isFull, objects), note: objects.note, bases };
  } catch (error) {
    const isContent = isChainError(error, 'CLI_BODY') || isChainError(error, 'GOVERNANCE_DETAILS');
    if (choice === 'approve' || !isContent) throw error;
    return {
      text: `${proposalReview(terminal, described, isFull)}\nwarning: ${printable(error.message)}\n`,
      note: '',
    };
  }
}

/**
 * Recomputes everything that the proposer has claimed, so that a false claim cannot mislead the voter. The digests,
 * approval scope, title and policies are checked against the proposal's details, and each change against its own body.
 */
async function verifiedContents(
  session: Session,
  identity: Identity,
  { proposal, details }: LoadedProposal,
): Promise<readonly Content[]> {
  if (details === undefined) return [];
  const { sha256 } = nativeBackend;
  checkDetails(proposal, digestsOf(details, sha256), details, await policiesInForce(session), sha256);
  const changes = reviewedRequests(details, sha256).map((change) => ({
    ...change,
    title: changeTitle(change.attributes),
  }));
  const bodies = await allBodies(session, identity, proposal.id, changes);
  return changes.map((change, i) => ({ change, body: bodies[i] }));
}

function choiceOf(options: VoteOptions): BallotChoice {
  const [choice, ...others] = (['approve', 'reject', 'abstain'] as const).filter((one) => options[one]);
  if (choice === undefined || others.length > 0)
    throw usageError('use exactly one of --approve, --reject and --abstain');
  return choice;
}
