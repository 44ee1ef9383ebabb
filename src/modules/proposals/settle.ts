// This file counts the votes on a proposal, and acts on the result. When a change of the cluster is approved, it
// becomes READY, and somebody must still apply it before its deadline. When a change of the chain's own configuration
// is approved, this file puts it into force. It also counts again when a ballot is changed, a key is frozen or a member
// leaves.

import type { OrgId } from '../../types/brand.ts';
import type { Proposal } from './types.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { isChainError } from '../../errors/chain-error.ts';
import { isAmongGone, type Gone, type Person } from '../../governance/author.ts';
import { formerSigners, frozenVoters, hasCommittee } from '../../governance/electors.ts';
import { awaitsObjections, OBJECTION_PERIOD_MS } from '../../governance/members/frozen-voters.ts';
import { countRequirement, tally, type Verdict } from '../../governance/tally.ts';
import { metaOf, organisation, organisations } from '../../execution/active-config.ts';
import { stoppedMs } from '../emergency/brake.ts';
import { endRatification } from '../emergency/break-glass.ts';
import {
  applyConfiguration,
  closeConflicting,
  delayOf,
  waitsForHandover,
  withFailureDetails,
} from './configuration.ts';
import { addDue, removeDue } from '../../execution/due.ts';
import { epochOf, postpone } from '../receipts/epoch.ts';
import { attempt, type Execution } from '../../execution/execution.ts';
import {
  closeProposal,
  dueId,
  liveProposalIds,
  othersOfRelease,
  proposalById,
  readProposal,
  saveProposal,
  withUnused,
} from './proposals.ts';
import { closeExempted, reconcileProposals, supersedeVotesOfEverybody } from './reconcile.ts';
import { replaceEarlier, replaceEarlierHelmRelease } from './release.ts';
import { asCountedNow, signersOf, updateSignatures } from './signatures.ts';
import { canBeStopped, endApproval } from './stop.ts';
import { endedProposalIds } from './ended.ts';
import { rolloutOf } from '../admission/grants/rollout.ts';
import { isHandoverPending } from '../committee/validators/validator-sets.ts';
import { hasObjection, overruleRejections, recordRejection } from './rejections.ts';
import { revokeAccesses } from '../access/access.ts';
import { voidWithPage } from '../committee/passkeys/voiding.ts';

/** Counts the ballots, using the number of votes that each organisation currently requires of its members. */
export function verdictOn(x: Execution, proposal: Proposal): Verdict {
  const votesRequired = (org: OrgId): number => organisation(x.docs, org)?.votesRequired ?? 1;
  const verdict = tally(proposal, votesRequired);
  // A proposal that a refusal opened may be waiting for its author to claim it. But nobody will claim a controller's
  // change after voters have turned it down, so we reject it without waiting.
  const isLost =
    x.appVersion >= SINCE_VERSION.deadProposals &&
    verdict.kind === 'pending' &&
    hasObjection(proposal) &&
    proposal.requirements.some((one) => countRequirement(proposal, one, votesRequired).impossible);
  return isLost ? { kind: 'rejected', code: 'GOVERNANCE_APPROVAL_IMPOSSIBLE' } : verdict;
}

/**
 * Approves or rejects an open proposal as soon as the result is certain. Call this after anything that changes its
 * count.
 */
export function settle(x: Execution, proposal: Proposal): Proposal {
  // Voting has no deadline until enough organisations have the proposal's contents. Until then nothing is decided, even
  // if there are ballots already.
  if (proposal.state !== 'OPEN' || proposal.deadlineVotingMs === null) return proposal;
  const verdict = verdictOn(x, proposal);
  switch (verdict.kind) {
    case 'approved': {
      const others = othersOfRelease(x.docs, proposal);
      // A release for several clusters is approved as a whole. Until all its proposals have their votes, it must change
      // nothing in any cluster.
      if (!others.every((other) => isReady(x, other))) return proposal;
      for (const other of others) approve(x, other);
      const approved = approve(x, proposal);
      replaceEarlier(x, approved);
      replaceEarlierHelmRelease(x, approved);
      return approved;
    }
    case 'rejected':
      endRatification(x, proposal, 'unaccepted');
      recordRejection(x, closeProposal(x, proposal, 'REJECTED', verdict.code));
      return proposalById(x, proposal.id);
    case 'pending':
      return proposal;
  }
}

function isReady(x: Execution, proposal: Proposal): boolean {
  const { state, deadlineVotingMs } = proposal;
  return state === 'OPEN' && deadlineVotingMs !== null && verdictOn(x, proposal).kind === 'approved';
}

function approve(x: Execution, proposal: Proposal): Proposal {
  if (proposal.kind === 'configuration') return approveConfiguration(x, proposal);
  overruleRejections(x, proposal);
  const { notBeforeMs = 0, notAfterMs } = proposal.grants ?? {};
  const opensMs = Math.max(notBeforeMs, x.timeMs + stoppedMs(x, proposal));
  const deadlineExecutionMs = notAfterMs ?? opensMs + proposal.executionMs;
  if (notBeforeMs > x.timeMs) addDue(x, { dueMs: notBeforeMs, id: dueId(proposal.id, 'window') });
  addDue(x, { dueMs: deadlineExecutionMs, id: dueId(proposal.id, 'execution') });
  return saveProposal(x, proposal, { ...withUnused(proposal, 'READY'), state: 'APPROVED', deadlineExecutionMs });
}

function approveConfiguration(x: Execution, proposal: Proposal): Proposal {
  if (awaitsObjections(organisations(x.docs), proposal)) return beginObjectionPeriod(x, proposal);
  const delayMs = delayOf(x, proposal.config);
  // Anybody who waits for the approval expects the change to be in force at that moment. With receipts, it takes effect
  // only when the epoch ends, so the proposal stays open until then.
  if (epochOf(x.docs) !== undefined && delayMs === 0 && !isHandoverPending(x.docs))
    return executeConfiguration(x, proposal);
  return schedule(x, proposal, delayMs);
}

function schedule(x: Execution, proposal: Proposal, delayMs: number): Proposal {
  const deadlineExecutionMs = x.timeMs + delayMs;
  const approved = saveProposal(x, proposal, { ...proposal, state: 'APPROVED', deadlineExecutionMs });
  if (delayMs === 0) return executeConfiguration(x, approved);
  addDue(x, { dueMs: deadlineExecutionMs, id: dueId(proposal.id, 'configuration') });
  return approved;
}

function beginObjectionPeriod(x: Execution, proposal: Proposal): Proposal {
  removeDue(x, new Set([dueId(proposal.id, 'configuration')]));
  const marked = saveProposal(x, proposal, { ...proposal, hasObjectionPeriod: true });
  return schedule(x, marked, delayOf(x, proposal.config) + OBJECTION_PERIOD_MS);
}

/**
 * True if an approved proposal needs a period for objections, but has none yet. A later freeze or a changed ballot can
 * make an approval depend on a frozen key.
 */
const lacksObjectionPeriod = (x: Execution, proposal: Proposal): boolean =>
  proposal.state === 'APPROVED' &&
  proposal.hasObjectionPeriod !== true &&
  awaitsObjections(organisations(x.docs), proposal);

/**
 * Starts or ends the period for objections. Call this after a ballot on an approved proposal. The proposal waits for
 * objections only while it depends on a frozen key and no colleague has approved it.
 */
export function updateObjectionPeriod(x: Execution, proposal: Proposal): void {
  if (lacksObjectionPeriod(x, proposal)) beginObjectionPeriod(x, proposal);
  const { hasObjectionPeriod, ...unmarked } = proposal;
  if (proposal.state !== 'APPROVED' || !hasObjectionPeriod || awaitsObjections(organisations(x.docs), proposal)) return;
  const delayMs = delayOf(x, proposal.config);
  const saved = saveProposal(x, proposal, unmarked);
  if (x.timeMs + delayMs < (proposal.deadlineExecutionMs ?? 0)) schedule(x, saved, delayMs);
}

/**
 * Puts an approved configuration proposal into force when it is due, unless it must wait for a handover of the
 * validators or for the end of the receipt epoch.
 */
export function executeConfiguration(x: Execution, proposal: Proposal): Proposal {
  if (waitsForHandover(x, proposal)) return proposal;
  if (epochOf(x.docs) === undefined) return enforce(x, proposal);
  postpone(x, proposal);
  return proposal;
}

/**
 * Applies either all changes of an approved configuration proposal, or none. If one fails, the proposal ends as FAILED,
 * with the code of that error.
 */
export function enforce(x: Execution, proposal: Proposal): Proposal {
  const before = organisations(x.docs);
  try {
    attempt(x, () => applyConfiguration(x, proposal.config, proposal.id));
  } catch (error) {
    if (!isChainError(error)) throw error;
    return closeProposal(x, withFailureDetails(x, proposal, error), 'FAILED', error.code);
  }
  for (const change of proposal.config) if (change.type === 'exemption-put') closeExempted(x, change);
  const executed = saveProposal(x, proposal, { ...proposal, state: 'EXECUTED', endCode: 'OK' });
  reconcileProposals(x);
  if (!hasCommittee(before) && hasCommittee(organisations(x.docs))) supersedeVotesOfEverybody(x);
  if (x.appVersion >= SINCE_VERSION.deadProposals) closeConflicting(x);
  const gone = [...formerSigners(before, organisations(x.docs)), ...voidWithPage(x, before)];
  if (x.appVersion >= SINCE_VERSION.signedAuthors) recount(x, gone);
  return executed;
}

/**
 * Counts the live proposals again, using each organisation's current rule and ignoring the signatures of the members in
 * `gone`. `freezer` is given if one member has frozen their keys without a vote.
 */
export function recount(x: Execution, gone: readonly Gone[], freezer?: Person): void {
  revokeAccesses(x, gone);
  // Update the signatures of all proposals before counting any, because the proposals of a release are counted
  // together.
  for (const id of updateSignatures(x, gone, freezer)) {
    const proposal = proposalById(x, id);
    if (proposal.state === 'APPROVED') revokeIfLost(x, proposal);
    else settle(x, proposal);
  }
  if (x.appVersion >= SINCE_VERSION.rights && gone.length > 0) recountRollouts(x, gone);
  if (freezer === undefined) return;
  for (const id of liveProposalIds(x.docs)) {
    const proposal = proposalById(x, id);
    if (lacksObjectionPeriod(x, proposal)) beginObjectionPeriod(x, proposal);
  }
}

/**
 * The rights to retry and to run tests outlast their proposal, so ended proposals are counted again too. We do not mark
 * their ballots, because their evidence must not change.
 */
function recountRollouts(x: Execution, gone: readonly Gone[]): void {
  for (const id of endedProposalIds(x)) {
    const proposal = rolloutOf(x.docs, id) && readProposal(x.docs, id);
    if (proposal === undefined || !canBeStopped(x, proposal)) continue;
    if (signersOf(proposal).some((signer) => isAmongGone(gone, signer))) stopIfLost(x, proposal, gone);
  }
}

/**
 * Runs at the start of each block, but acts only at the upgrade to app version 7. Open proposals are then counted by
 * the new rules, with the ballots that they already have. Approved proposals stay approved, unless they depend on a
 * frozen key.
 */
export function recountAfterUpgrade(x: Execution): void {
  if (x.appVersion >= SINCE_VERSION.signedAuthors && metaOf(x.docs).appVersion < SINCE_VERSION.signedAuthors)
    recount(x, frozenVoters(organisations(x.docs)));
}

/**
 * Revokes an approved proposal that no longer has the votes that it needs, so that it cannot be used. Call this after a
 * ballot on such a proposal.
 */
export function revokeIfLost(x: Execution, proposal: Proposal): Proposal {
  if (canBeStopped(x, proposal)) return stopIfLost(x, proposal, []);
  if (verdictOn(x, proposal).kind === 'approved') return proposal;
  if (proposal.kind === 'configuration') return closeProposal(x, proposal, 'FAILED', 'GOVERNANCE_APPROVAL_IMPOSSIBLE');
  return endApproval(x, proposal, { code: 'GOVERNANCE_APPROVAL_IMPOSSIBLE' });
}

/**
 * Stops an approval that is already in use if it no longer has the votes that it needs, ignoring the signatures of
 * `gone`. `by` is the member who has just voted.
 */
export function stopIfLost(x: Execution, proposal: Proposal, gone: readonly Gone[], by?: string): Proposal {
  if (verdictOn(x, asCountedNow(x, proposal, gone)).kind === 'approved') return proposal;
  return endApproval(x, proposal, { code: 'GOVERNANCE_APPROVAL_IMPOSSIBLE', ...(by !== undefined && { by }) });
}
