import type { ChangeUse, Proposal } from '../proposals/types.ts';
import type { Hash } from '../../types/brand.ts';
import type { Sha256 } from '../../ports/crypto.ts';
import type { BindingMode, ChangeAttributes, AttestedChange } from '../../types/change.ts';
import type { ErrorCode } from '../../errors/registry.ts';
import { boundDigest, changeDigests } from '../../codec/change-digest.ts';
import { hasRandomSuffix } from '../../change/index.ts';
import { awaitsClaim } from '../../governance/author.ts';
import { bindingOf } from '../../governance/match.ts';
import type { Policy } from '../../governance/policy.ts';
import { coversPolicies } from '../../governance/requirement.ts';
import type { PolicyDocument } from '../../execution/active-config.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import { undoneCreation } from './results/baseline.ts';
import { isOutdated, type ApprovedResult } from './results/history.ts';
import { policyKey } from '../../execution/state-keys.ts';
import { heldDigest, useOf } from '../proposals/proposals.ts';
import { hasReviewedBase, isSuperseded, objectStateOf, reviewOf, type ObjectState } from './results/reviewed-base.ts';
import { rollbackEndMs } from './results/rollback-time.ts';
import { objectOf, validResultOf } from './results/valid-result.ts';
import { callerOf, scopedDigest } from '../../codec/caller.ts';
import { standingRejection } from '../proposals/rejections.ts';
import { heldFor, type HeldDigest } from './held-digest.ts';
import { secondStepOf } from './recreation.ts';

/**
 * The state of a change under the policies that match it. Read-only, so that a dry run and an admission get the same
 * answer.
 */
export type ApprovalStatus =
  | { readonly kind: 'unmatched' }
  /** There is an approval for exactly this change. `reuse`: an earlier review of the same request has reserved it. */
  | {
      readonly kind: 'usable';
      readonly binding: BindingMode;
      readonly proposal: Proposal;
      readonly index: number;
      readonly reuse: boolean;
      /** The change as its voters saw it. */
      readonly as: Pick<AttestedChange, 'commitment'>;
    }
  /** It leads to an object that this proposal approved, and this result is still valid. */
  | {
      readonly kind: 'valid-result';
      readonly binding: BindingMode;
      readonly proposal: number;
      readonly valid: ApprovedResult;
      /** It is a rollback, or the return from one. From app version 7 on. */
      readonly switches: boolean;
      /** It leads to a baseline, so no vote approved it. From app version 8 on. */
      readonly isAdopted: boolean;
    }
  /** There is a live proposal for it; `code` says what is missing. */
  | {
      readonly kind: 'pending';
      readonly binding: BindingMode;
      readonly proposal: Proposal;
      readonly code: ErrorCode;
      /** The use of the approval, if an earlier request reserved it. */
      readonly use: ChangeUse | undefined;
    }
  /**
   * There is a live proposal for it that does not satisfy the current policies. It ends, and a refusal opens another
   * one.
   */
  | { readonly kind: 'outdated'; readonly binding: BindingMode; readonly proposal: Proposal }
  /** Voters rejected it in this proposal: only a member can open another one. From app version 8 on. */
  | { readonly kind: 'rejected'; readonly binding: BindingMode; readonly proposal: Proposal }
  /** There is no live proposal for it: a refusal opens one. */
  | { readonly kind: 'unproposed'; readonly binding: BindingMode };

export function approvalStatus(
  docs: ReadDocuments,
  sha256: Sha256,
  matched: readonly Policy[],
  change: AttestedChange,
  timeMs: number,
): ApprovalStatus {
  if (matched.length === 0) return { kind: 'unmatched' };
  const { attributes, digest } = change;
  const binding = bindingOf(matched, attributes, digest.result !== undefined);
  const step = secondStepOf(docs, sha256, matched, change, binding, timeMs);
  if (step !== undefined)
    return { kind: 'usable', binding, ...step, reuse: false, as: { commitment: change.commitment } };
  if (binding !== 'result') {
    const status = proposalStatus(docs, sha256, matched, change, binding, timeMs);
    return status.kind === 'unproposed' ? unproposedStatus(docs, sha256, [change], binding, timeMs) : status;
  }
  const state = stateFor(docs, sha256, change);
  const undone = undoneCreation(docs, state, change, matched, timeMs);
  const valid = undone ?? validResultOf(state, change, matched, timeMs);
  const [lasting] = state.results.approved;
  const replicas = lasting?.adopted ? null : lasting?.replicas;
  const forms = asReviewed(sha256, change, state).flatMap(({ by, reviewed }) =>
    [reviewed, ...withReplicas(sha256, reviewed, replicas)].map((one) => ({ ...one, by })),
  );
  const proposals = forms
    .map(({ by, ...one }) =>
      proposalStatus(docs, sha256, matched, one, binding, timeMs, (held) => {
        const isUsed = useOf(docs, held.proposal.id, held.index) !== undefined;
        const isValid = held.proposal.id === valid?.proposal;
        if (!isValid && isOutdated(state.results, held.proposal, { leaf: held.leaf, isUsed })) return true;
        if (isValid && objectOf(one) === valid.object) return false;
        return !hasReviewedBase(state, held, change, {
          by,
          mayRestore: () => mayRestore(state, change, matched, timeMs),
        });
      }),
    )
    .filter(({ kind }) => kind !== 'unproposed');
  const usable = proposals.find(({ kind }) => kind === 'usable');
  const proposed =
    usable ??
    proposals[0] ??
    heldAsUpdate(docs, state, change) ??
    unproposedStatus(docs, sha256, forms, binding, timeMs);
  // An available approval is used first, so that observers report when the change is stored.
  if (valid === undefined || proposed.kind === 'usable') return proposed;
  return {
    kind: 'valid-result',
    binding,
    proposal: valid.proposal,
    valid,
    switches: switches(state, change, valid, timeMs),
    isAdopted: valid.adopted !== undefined || undone !== undefined,
  };
}

/** For a change without a live proposal. `forms`: each form in which voters may have seen it. */
function unproposedStatus(
  docs: ReadDocuments,
  sha256: Sha256,
  forms: readonly AttestedChange[],
  binding: BindingMode,
  timeMs: number,
): ApprovalStatus {
  const [proposal] = forms.flatMap(
    ({ attributes, digest }) =>
      standingRejection(docs, scopedDigest(sha256, boundDigest(digest, binding), callerOf(attributes)), timeMs) ?? [],
  );
  return proposal === undefined ? { kind: 'unproposed', binding } : { kind: 'rejected', binding, proposal };
}

/** Anybody can send the CREATE of an existing object. Its refusal must not take the digest from the proposal that updates the object. */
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

function stateFor(docs: ReadDocuments, sha256: Sha256, change: AttestedChange): ObjectState {
  const state = objectStateOf(docs, sha256, change.attributes);
  if (change.commitment.base === undefined) return state;
  return { ...state, results: { ...state.results, untilMs: rollbackEndMs(docs, state.results, change) } };
}

/** The change itself, and the results under which voters may have approved it: those of the same difference, or with paths that are ignored by now. */
function asReviewed(
  sha256: Sha256,
  change: AttestedChange,
  { witnessed }: ObjectState,
): readonly { readonly by: 'result' | 'delta'; readonly reviewed: AttestedChange }[] {
  const { result, exact, delta } = change.commitment;
  // Somebody may have made the object a hook since its review, and a hook may be deleted without votes.
  const { passing: _passing, ...unmarked } = change.commitment;
  const leadingTo = (other: Hash, marked: AttestedChange['commitment']): AttestedChange => {
    const commitment = { ...marked, result: other };
    return { ...change, commitment, digest: changeDigests(sha256, change.attributes, commitment) };
  };
  const alike = witnessed.reviews.filter((one) => delta !== undefined && one.delta === delta && one.result !== result);
  return [
    { by: 'result', reviewed: change },
    ...(exact === undefined ? [] : [{ by: 'result' as const, reviewed: leadingTo(exact, change.commitment) }]),
    ...[...new Set(alike.map((one) => one.result))].map((other) => ({
      by: 'delta' as const,
      reviewed: leadingTo(other, unmarked),
    })),
  ];
}

/** Whether a request of this kind could put the lasting result there without votes. */
function mayRestore(state: ObjectState, change: AttestedChange, matched: readonly Policy[], timeMs: number): boolean {
  const [lasting] = state.results.approved;
  if (lasting === undefined) return false;
  const { attributes, digest } = change;
  const operation = attributes.operation === 'CREATE' ? 'CREATE' : 'UPDATE';
  const commitment = {
    diff: digest.diff,
    strict: digest.strict,
    result: lasting.object,
    ...(lasting.passing && { passing: lasting.passing }),
  };
  return (
    validResultOf(state, { attributes: { ...attributes, operation }, commitment, digest }, matched, timeMs) === lasting
  );
}

/** Whether a request goes from one of two valid results to the other. */
function switches(
  { results, witnessed }: ObjectState,
  { commitment }: AttestedChange,
  valid: ApprovedResult,
  timeMs: number,
): boolean {
  const { approved, untilMs, voted } = results;
  if (commitment.base === undefined || approved.length < 2 || timeMs > untilMs) return false;
  return valid !== approved[0] || witnessed.rolledBack > Math.max(voted, witnessed.resumed);
}

/**
 * The same result as other voters saw it, because an autoscaler may change the replicas meanwhile. A request that keeps
 * the replicas also matches an approval for exactly this number, and a request for the approved number also matches an
 * approval that kept it.
 */
function withReplicas(
  sha256: Sha256,
  change: AttestedChange,
  approved: number | null | undefined,
): readonly AttestedChange[] {
  const { attributes, commitment } = change;
  const { replicas } = commitment;
  if (replicas === undefined || (replicas.asked !== replicas.was && replicas.asked !== approved)) return [];
  const was = replicas.asked === replicas.was ? null : replicas.asked;
  const asked = { ...commitment, replicas: { ...replicas, was } };
  return [{ ...change, commitment: asked, digest: changeDigests(sha256, attributes, asked) }];
}

/** The status by the proposals for exactly this digest, except one that is `outrun`: a newer one may replace it. */
function proposalStatus(
  docs: ReadDocuments,
  sha256: Sha256,
  matched: readonly Policy[],
  { attributes, commitment, digest }: AttestedChange,
  binding: BindingMode,
  timeMs: number,
  outrun: (held: HeldDigest) => boolean = () => false,
): ApprovalStatus {
  const held = heldFor(docs, sha256, attributes, boundDigest(digest, binding));
  if (held === undefined || outrun(held)) return { kind: 'unproposed', binding };
  const { proposal, index } = held;
  const use = useOf(docs, proposal.id, index);
  const pending = (code: ErrorCode): ApprovalStatus => ({ kind: 'pending', binding, proposal, code, use });
  if (!coversPolicies(proposal.requirements, matched)) {
    // Observers decide about an approval in use. A policy that matches only because of the requesting user is no reason
    // to end a vote.
    if (use === undefined && hasNewPolicy(docs, proposal, matched)) return { kind: 'outdated', binding, proposal };
    if (proposal.state !== 'OPEN') return pending('GOVERNANCE_APPROVAL_OUTDATED');
  }
  if (proposal.state === 'OPEN') return pending(pendingReason(proposal));
  // Otherwise somebody who repeats a request that never succeeds would keep its approval forever.
  const isInTime = timeMs <= (proposal.deadlineExecutionMs ?? 0);
  if (isInTime && (use === undefined || servesAgain(use, attributes, timeMs)))
    return { kind: 'usable', binding, proposal, index, reuse: use !== undefined, as: { commitment } };
  return pending('GOVERNANCE_APPROVAL_IN_USE');
}

/** Whether a reservation allows one more review: only if all its reviews can change only one and the same object. */
function servesAgain(use: ChangeUse, { uid, name }: ChangeAttributes, timeMs: number): boolean {
  const leaseHolds = use.leaseMs !== null && timeMs < use.leaseMs;
  // Most evictions name no uid. Two of them at once could delete a StatefulSet's pod and the next one of the same name.
  const isSameObject = use.reservedUid === uid && (uid !== '' || hasRandomSuffix(name));
  return leaseHolds && isSameObject && use.reusable && use.persistedBy.length === 0;
}

/** A matching policy that came into force after the proposal was opened, so that the proposal could not name it. */
function hasNewPolicy(docs: ReadDocuments, proposal: Proposal, matched: readonly Policy[]): boolean {
  return matched.some(
    (policy) =>
      !coversPolicies(proposal.requirements, [policy]) &&
      (docs.get<PolicyDocument>(policyKey(policy.name))?.sinceHeight ?? 0) >= proposal.openedHeight,
  );
}

function pendingReason(proposal: Proposal): ErrorCode {
  if (awaitsClaim(proposal)) return 'GOVERNANCE_AUTHOR_UNKNOWN';
  return proposal.deadlineVotingMs === null ? 'GOVERNANCE_BODIES_MISSING' : 'GOVERNANCE_VOTES_MISSING';
}
