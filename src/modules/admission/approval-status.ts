// This file answers the question of whether the votes allow a request. It looks for a proposal with the digest of the
// change, and checks that the proposal is approved, in time, unused, and meant for this user. It also checks whether an
// approval that was already applied covers the request, as it does for a rollback. permission.ts then takes brakes and
// emergencies into account, and mutation.ts acts on the result.

import type { ChangeUse, Proposal } from '../proposals/types.ts';
import type { UsedGrant } from '../../types/grant.ts';
import type { Sha256 } from '../../ports/crypto.ts';
import type { BindingMode, AttestedChange } from '../../types/change.ts';
import type { ErrorCode } from '../../errors/registry.ts';
import { boundDigest } from '../../codec/change-digest.ts';
import { isObservedOnly } from '../../change/index.ts';
import { awaitsClaim } from '../../governance/author.ts';
import { bindingOf } from '../../governance/match.ts';
import type { Policy } from '../../governance/policy.ts';
import { coversPolicies, requirementsOf } from '../../governance/requirement.ts';
import { unusedCount } from '../../governance/transitions.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import { isGrantee } from './legacy/grantees.ts';
import { followUpGrant, liveHelmReleases, storageGrant } from './grants/helm.ts';
import { obstacleTo } from './grants/window.ts';
import type { Request, Standing } from './request.ts';
import { withBrakes } from './legacy/without-grants.ts';
import { isOutdated, type AcceptedState } from './results/accepted-state.ts';
import { policyKey } from '../../execution/state-keys.ts';
import { heldDigest, useOf } from '../proposals/proposals.ts';
import { hasReviewedBase, isSuperseded, objectStateOf, reviewOf, type ObjectState } from './results/reviewed-base.ts';
import { reviewedForms, type ReviewedForm } from './results/reviewed-forms.ts';
import { objectOf } from './results/leads-to.ts';
import { callerOf, scopedDigest } from '../../codec/caller.ts';
import { asksSameTeams } from '../../governance/teams/owners.ts';
import { bindsOwners, standingRejection } from '../proposals/rejections.ts';
import { heldFor, type HeldDigest } from './held-digest.ts';
import { servesAgain } from './reservation.ts';
import { secondStepOf } from './recreation.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { approvalOf } from './grants/holders.ts';
import { groupOf } from './grants/list.ts';
import { holds, isDeployer, isHolderOf } from './grants/rights.ts';
import { actionOf } from './grants/rules.ts';
import { sessionGrant, unconfirmedSession } from './grants/sessions.ts';
import { standingOf } from './grants/standing.ts';
import { undoesNothing } from './results/undone-repairs.ts';
import { earlierStandingOf, holdsEarlier, mayRestoreEarlier } from './legacy/standing.ts';
import { acceptedState } from './results/accepted-state.ts';
import { isRescaled } from './results/reviewed-base.ts';
import { changesOwners, holdsFor, keepsReplicas } from './results/leads-to.ts';
import { isTooLate, takesOver } from './takeover.ts';
import { beforeUnconfirmedUse } from './results/explained.ts';
import { lacksReason } from '../../governance/reasons/required.ts';
import { plannedStopOf } from '../emergency/planned-brake.ts';
import { isSuspended } from './planned-stop.ts';

/**
 * The status of a change under the policies that match it. Computing it writes nothing, so a dry run gets the same
 * answer as a real request.
 */
export type ApprovalStatus =
  | { readonly kind: 'unmatched' }
  /**
   * Exactly this change is approved. `reuse` is true if an earlier AdmissionReview of the same request has already
   * reserved the approval.
   */
  | {
      readonly kind: 'usable';
      readonly binding: BindingMode;
      readonly proposal: Proposal;
      readonly index: number;
      readonly reuse: boolean;
      /** The change as its voters saw it. */
      readonly as: Pick<AttestedChange, 'commitment' | 'digest'>;
      /** The right that the request uses. It is absent for the ordinary first use, `apply`. */
      readonly grant?: UsedGrant;
    }
  /** An approval that has already been used covers this change too, for example as a rollback. */
  | (Standing & { readonly kind: 'valid-result'; readonly binding: BindingMode })
  /** The change has a live proposal, but cannot use it now. `code` says why. */
  | {
      readonly kind: 'pending';
      readonly binding: BindingMode;
      readonly proposal: Proposal;
      readonly code: ErrorCode;
      /** The use of the approval, if an earlier request reserved it. */
      readonly use: ChangeUse | undefined;
    }
  /**
   * The change has a live proposal that does not satisfy the current policies. That proposal ends, and the refusal
   * opens a new one.
   */
  | { readonly kind: 'outdated'; readonly binding: BindingMode; readonly proposal: Proposal }
  /**
   * Voters rejected the change in this proposal, so only a member can open another one. This status exists from app
   * version 8 on.
   */
  | { readonly kind: 'rejected'; readonly binding: BindingMode; readonly proposal: Proposal }
  /** The change has no live proposal, so the refusal opens one. */
  | { readonly kind: 'unproposed'; readonly binding: BindingMode };

export function approvalStatus(
  docs: ReadDocuments,
  sha256: Sha256,
  matched: readonly Policy[],
  change: AttestedChange,
  timeMs: number,
  appVersion: number,
): ApprovalStatus {
  if (matched.length === 0) return { kind: 'unmatched' };
  const binding = bindingOf(matched, change.attributes, change.digest.result !== undefined);
  const request: Request = { docs, sha256, matched, change, binding, timeMs, appVersion };
  const recreation = secondStep(request);
  if (recreation !== undefined) return recreation;
  const { state, standing, followUp } = laterUses(request, objectStateOf(docs, sha256, change.attributes));
  const proposed = binding === 'result' ? proposedResult(request, state, standing?.valid) : proposedChange(request);
  // We prefer an unused approval to the rights of an earlier one, so that observers report when the change is stored.
  // But if a planned brake stops that approval, it must not hide the right to roll back or to correct drift.
  if (proposed.kind === 'usable' && !plannedStopOf(docs, change.attributes, timeMs, proposed.proposal.grants))
    return proposed;
  const covered = standing ?? followUp() ?? storageGrant(request) ?? sessionGrant(request, state.results);
  if (covered !== undefined && !isSuspended(request, covered)) return { kind: 'valid-result', binding, ...covered };
  if (proposed.kind !== 'unproposed') return proposed;
  return earlyForHelm(request) ?? earlyToAttach(request, state) ?? proposed;
}

/**
 * The author of a throwaway Pod may try to attach before observers have seen the Pod. That request must be told to
 * wait, instead of opening a proposal.
 */
function earlyToAttach(request: Request, { results }: ObjectState): ApprovalStatus | undefined {
  const proposal = unconfirmedSession(request, results);
  const { binding } = request;
  return proposal && { kind: 'pending', binding, proposal, code: 'GOVERNANCE_POD_NOT_SEEN', use: undefined };
}

interface LaterUses {
  readonly state: ObjectState;
  readonly standing: Standing | undefined;
  readonly followUp: () => Standing | undefined;
}

/** Finds out whether approvals that have already been used give the right to make this request. */
function laterUses(request: Request, state: ObjectState): LaterUses {
  if (request.appVersion < SINCE_VERSION.rights) {
    const braked = withBrakes(request, state);
    const followUp = (): Standing | undefined => followUpGrant(request, braked.results, holdsEarlier);
    return { state: braked, standing: earlierStandingOf(request, braked), followUp };
  }
  const before = beforeUnconfirmedUse(request.docs, state, request.change);
  const back = before && standingOf(request, before);
  const standing = standingOf(request, state) ?? (back?.switches ? back : undefined);
  return { state, standing, followUp: () => followUpGrant(request, state.results, holds) };
}

function secondStep(request: Request): ApprovalStatus | undefined {
  const { change, binding } = request;
  const step = secondStepOf(request);
  if (step === undefined) return undefined;
  const grant = step.proposal.grants && ({ proposal: step.proposal.id, name: 'recreate' } as const);
  return {
    kind: 'usable',
    binding,
    ...step,
    reuse: false,
    as: { commitment: change.commitment, digest: change.digest },
    ...(grant && { grant }),
  };
}

function proposedChange(request: Request): ApprovalStatus {
  const held = holderOf(request);
  return held === undefined ? unproposedStatus(request, [request.change]) : proposalStatus(request, held);
}

/**
 * Finds the status of a request when policies approve results. Voters may have seen the same result in several forms,
 * so we look for a proposal for each form. `valid` is the accepted state that would admit the request without using a
 * new approval.
 */
function proposedResult(request: Request, state: ObjectState, valid: AcceptedState | undefined): ApprovalStatus {
  const forms = reviewedForms(request, state);
  const proposals = forms.flatMap((form) => {
    const asReviewed = { ...request, change: form };
    const held = holderOf(asReviewed);
    return held !== undefined && isAsReviewed(request, state, { form, held, valid })
      ? [proposalStatus(asReviewed, held)]
      : [];
  });
  return (
    proposals.find(({ kind }) => kind === 'usable') ??
    proposals[0] ??
    heldAsUpdate(request.docs, state, request.change) ??
    unproposedStatus(request, forms)
  );
}

const holderOf = ({ docs, sha256, change, binding }: Request): HeldDigest | undefined =>
  heldFor(docs, sha256, change.attributes, boundDigest(change.digest, binding));

/**
 * True if the object is still as the voters of this proposal saw it. If it is not, a newer proposal may replace this
 * one.
 */
function isAsReviewed(
  request: Request,
  state: ObjectState,
  {
    form,
    held,
    valid,
  }: { readonly form: ReviewedForm; readonly held: HeldDigest; readonly valid: AcceptedState | undefined },
): boolean {
  const isUsed = useOf(request.docs, held.proposal.id, held.index) !== undefined;
  const isValid = held.proposal.id === valid?.proposal;
  // A change is not outdated by its own reservation. Otherwise, refusing somebody else who sends the same request would
  // take the change away from its proposal.
  const { granted, approved } = state.results;
  const isLastUse =
    granted === undefined
      ? request.appVersion >= SINCE_VERSION.rights && approved[0]?.object === objectOf(form)
      : granted.proposal === held.proposal.id && granted.change === held.index;
  const isOwnUse = isLastUse && state.results.by === held.proposal.id;
  if (!isValid && !isOwnUse && isOutdated(state.results, held.proposal, { leaf: held.leaf, isUsed })) return false;
  if (setsUnreviewedReplicas(request, form, held)) return false;
  if (isValid && objectOf(form) === valid.object) return true;
  const { change, appVersion } = request;
  const { by } = form;
  if (appVersion < SINCE_VERSION.rights)
    return hasReviewedBase(state, held, change, { by, mayRestore: () => mayRestoreEarlier(request, state) });
  if (isRescaled(state.results, held, change.commitment.replicas) || exceedsReview(state, held, change)) return false;
  return hasReviewedBase(state, held, change, { by, mayRestore: () => mayRestore(request, state, by) });
}

/**
 * True if the request sets a number of replicas that the voters did not see. The review of a change that leaves the
 * replicas alone shows the object's number at that time, and the review of a restart shows no number.
 */
function setsUnreviewedReplicas(
  { change, appVersion }: Request,
  form: ReviewedForm,
  { proposal, index }: HeldDigest,
): boolean {
  if (appVersion < SINCE_VERSION.fewerRights || keepsReplicas(change) || !keepsReplicas(form)) return false;
  const { replicas, restart } = change.commitment;
  return restart === true || replicas?.asked !== (proposal.grants && groupOf(proposal.grants, index)?.replicas);
}

/**
 * True if the request leads to the reviewed result, but the object has changed since the review, so that the request
 * now does something that voters would have needed to see.
 */
function exceedsReview({ witnessed }: ObjectState, held: HeldDigest, change: AttestedChange): boolean {
  const { base, delta, restart } = change.commitment;
  const review = reviewOf(witnessed, held);
  if (review?.base === base || (delta !== undefined && review?.delta === delta)) return false;
  // The request would either bring back an owner that the object has lost, or restore content under a vote that
  // approved only a restart.
  return changesOwners(change.attributes) || (restart === true && review?.base === review?.result);
}

/**
 * True if we may treat the accepted state as the request's old object, although the real old object differs. That is
 * safe if the user is a deployer who could restore the accepted state first anyway.
 */
function mayRestore(request: Request, state: ObjectState, by: ReviewedForm['by']): boolean {
  const [accepted] = state.results.approved;
  if (accepted === undefined || accepted !== acceptedState(state.results)) return false;
  if (actionOf(request.change) === 'RUN' || !holdsFor(request, state, accepted)) return false;
  return by === 'delta' || undoesNothing(request, state);
}

/**
 * Returns the status of a change that has no live proposal. `forms` lists each form in which voters may have seen and
 * rejected it.
 */
function unproposedStatus(
  { docs, sha256, matched, binding, timeMs }: Request,
  forms: readonly AttestedChange[],
): ApprovalStatus {
  const rejected = forms.flatMap(
    ({ attributes, digest }) =>
      standingRejection(docs, scopedDigest(sha256, boundDigest(digest, binding), callerOf(attributes)), timeMs) ?? [],
  );
  const proposal = rejected.find((one) => bindsOwners(one, matched));
  return proposal === undefined ? { kind: 'unproposed', binding } : { kind: 'rejected', binding, proposal };
}

/**
 * Finds the proposal that a Helm command belongs to, if the command comes too early or from the wrong user. Such a
 * command must not open new proposals for its Secret and its hooks.
 */
function earlyForHelm(request: Request): ApprovalStatus | undefined {
  const { change, binding, timeMs } = request;
  const proposal = liveHelmReleases(request).find((one) => unusedCount(one) > 0);
  if (proposal === undefined) return undefined;
  const obstacle = isFromDeployer(request, proposal)
    ? obstacleTo(proposal, change.attributes, timeMs)
    : 'GOVERNANCE_OTHER_APPLIER';
  const code = proposal.state === 'OPEN' ? pendingReason(proposal) : obstacle;
  return code && { kind: 'pending', binding, proposal, code, use: undefined };
}

function isFromDeployer(request: Request, proposal: Proposal): boolean {
  const approval = approvalOf(proposal);
  if (approval === undefined) return false;
  const { change, matched, appVersion } = request;
  // App version 10 does not check whether the member has left. We must keep that behaviour for its blocks, because they
  // contain the code of the refusal.
  if (appVersion < SINCE_VERSION.formerDeployers)
    return isGrantee('named-deployer', approval, change.attributes, matched);
  return isObservedOnly(change.attributes.group) || isDeployer(request, approval);
}

/**
 * Anybody can send a CREATE for an object that already exists. Refusing that request must not take the digest away from
 * the proposal that updates the object.
 */
function heldAsUpdate(
  docs: ReadDocuments,
  state: ObjectState,
  { attributes, commitment, digest }: AttestedChange,
): ApprovalStatus | undefined {
  const held =
    commitment.base === null ? heldDigest(docs, attributes.cluster, boundDigest(digest, 'result')) : undefined;
  if (held === undefined || reviewOf(state.witnessed, held) === undefined) return undefined;
  if (isSuperseded(state, held, useOf(docs, held.proposal.id, held.index) !== undefined)) return undefined;
  return {
    kind: 'pending',
    binding: 'result',
    proposal: held.proposal,
    code: 'GOVERNANCE_PROPOSED_AS_UPDATE',
    use: undefined,
  };
}

/**
 * Returns the status of a request according to the live proposal that has its digest. This is where the right to apply
 * a change is checked.
 */
function proposalStatus(request: Request, { proposal, index }: HeldDigest): ApprovalStatus {
  const { docs, matched, change, binding, timeMs, appVersion } = request;
  const { attributes, commitment, digest } = change;
  const use = useOf(docs, proposal.id, index);
  const pending = (code: ErrorCode): ApprovalStatus => ({ kind: 'pending', binding, proposal, code, use });
  const predatesPolicy = matched.some(({ enforcedBy = 0 }) => enforcedBy > proposal.id);
  if (predatesPolicy || !coversPolicies(proposal.requirements, matched)) {
    // An approval that is in use is left for the observers to settle. And a policy that matches only because of who
    // sent the request is no reason to end a vote.
    const isOutdated =
      hasNewPolicy(docs, proposal, matched) || !asksSameTeams(proposal.requirements, requirementsOf(matched));
    if (use === undefined && isOutdated) return { kind: 'outdated', binding, proposal };
    if (proposal.state !== 'OPEN') return pending('GOVERNANCE_APPROVAL_OUTDATED');
  }
  if (proposal.state === 'OPEN') return pending(pendingReason(proposal));
  const obstacle = obstacleTo(proposal, attributes, timeMs);
  if (obstacle !== undefined) return pending(obstacle);
  const approval = appVersion < SINCE_VERSION.rights ? undefined : approvalOf(proposal);
  if (approval !== undefined && !isHolderOf(request, approval, 'apply')) return pending('GOVERNANCE_OTHER_APPLIER');
  if (isTooLate(request, proposal, index)) return pending('GOVERNANCE_OTHER_APPLIER');
  // The deadline applies to repeated requests too. Otherwise somebody could keep an approval for ever by repeating a
  // request that never succeeds.
  const isInTime = timeMs <= (proposal.deadlineExecutionMs ?? 0) && proposal.stop === undefined;
  const isFree = use === undefined || servesAgain(use, request) || takesOver(request, proposal, index, use);
  if (isInTime && isFree)
    return { kind: 'usable', binding, proposal, index, reuse: use !== undefined, as: { commitment, digest } };
  return pending('GOVERNANCE_APPROVAL_IN_USE');
}

/**
 * True if a matching policy came into force after the proposal was opened, so that the proposal could not have taken it
 * into account.
 */
function hasNewPolicy(docs: ReadDocuments, proposal: Proposal, matched: readonly Policy[]): boolean {
  return matched.some(
    (policy) =>
      !coversPolicies(proposal.requirements, [policy]) &&
      (docs.get(policyKey(policy.name))?.sinceHeight ?? 0) >= proposal.openedHeight,
  );
}

function pendingReason(proposal: Proposal): ErrorCode {
  if (lacksReason(proposal)) return 'GOVERNANCE_REASON_MISSING';
  if (awaitsClaim(proposal)) return 'GOVERNANCE_AUTHOR_UNKNOWN';
  return proposal.deadlineVotingMs === null ? 'GOVERNANCE_BODIES_MISSING' : 'GOVERNANCE_VOTES_MISSING';
}
