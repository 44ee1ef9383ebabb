import type { LeafIndex, StateKey } from '../../types/brand.ts';
import type { AttestedChange, ChangeAttributes } from '../../types/change.ts';
import type { ChangeUse, Proposal } from '../proposals/types.ts';
import { hasRandomSuffix, isEviction, isPod } from '../../change/index.ts';
import type { Policy } from '../../governance/policy.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { addDue, removeDue } from '../../execution/due.ts';
import type { Execution } from '../../execution/execution.ts';
import { ruled } from '../../execution/users.ts';
import { noteStoredHelmRelease } from './grants/helm.ts';
import type { Request } from './request.ts';
import { decisionKey, reservationKey, type DecisionDocument, type Held } from './state-keys.ts';
import { attemptsOf, bystanderTrace, isBystander, provesCreation, withMissed } from './takeover.ts';
import { dropUse, leaseId, proposalById, putUse, saveProposal, useOf } from '../proposals/proposals.ts';
import { noteOutcome } from './grants/rollout.ts';

/**
 * An API server stores a change within its request timeout (60 s). The rest is for the consistent read of the observers
 * and for its commit.
 */
export const LEASE_MS = 120_000;

/**
 * Uses the approval for an admitted change. Blocks are ordered, so it is used once. It is spent at once if nobody could
 * observe the result, or if the request can be repeated at will: CONNECT, a generated name, a created subresource such
 * as a token. An eviction can be observed, and a PodDisruptionBudget may still refuse it after its admission.
 * A bystander's generated name is observed too, or any editor could spend the approval without storing anything. So is that of
 * an interactive Pod, because its author may attach only to a Pod that observers have seen.
 */
export function reserve(
  x: Execution,
  proposal: Proposal,
  index: number,
  change: AttestedChange,
  leaf: LeafIndex,
  matched: readonly Policy[],
): void {
  const { attributes } = change;
  const { generatedName, containers } = attributes;
  const request = { ...ruled(x), change, matched };
  const isByBystander = x.appVersion >= SINCE_VERSION.rights && isBystander(request, proposal, index);
  const key = reservationKey(x.chain.sha256, attributes);
  const base = {
    decision: leaf,
    reservedUid: attributes.uid,
    reservation: key,
    persistedBy: [],
    notPersistedBy: [],
    ...(containers && { containers }),
  };
  if (consumesAtAdmission(attributes) && !(generatedName && (isByBystander || containers?.length))) {
    const used: ChangeUse = { ...base, state: 'EXECUTED', leaseMs: null, reusable: false };
    noteStoredHelmRelease(x, proposal);
    saveOutcome(x, proposal, putUse(x, proposal, index, used));
    return;
  }
  const leaseMs = x.timeMs + LEASE_MS;
  const before = useOf(x.docs, proposal.id, index);
  const trace = bystanderTrace(before, attributes, isByBystander);
  // If a bystander's debug container is stored first, the API server's retry of this request would add a second one.
  const reusable = before === undefined || before.containers?.join() === containers?.join();
  const reserved = putUse(x, proposal, index, { ...base, ...trace, state: 'RESERVED', leaseMs, reusable });
  removeDue(x, new Set([leaseId(proposal.id, index)]));
  addDue(x, { dueMs: leaseMs, id: leaseId(proposal.id, index) });
  x.docs.put(decisionKey(leaf), { proposal: proposal.id, change: index });
  const held = reservationsAt(x, key);
  const mine = held.find((other) => isSame(other, proposal.id, index));
  const decisions = [...(mine?.decisions ?? []), leaf];
  x.docs.put(key, [...held.filter((other) => other !== mine), { proposal: proposal.id, change: index, decisions }]);
  saveProposal(x, proposal, reserved);
}

/**
 * Ends a reservation: the approval is spent, or available again. Then it can be used until its deadline, unless it was
 * revoked.
 */
export function endReservation(
  x: Execution,
  proposal: Proposal,
  index: number,
  to: 'EXECUTED' | 'UNCERTAIN' | 'free',
): Proposal {
  const use = useOf(x.docs, proposal.id, index);
  if (use === undefined) return proposal;
  const held = reservationsAt(x, reservationOf(use));
  const left = held.filter((other) => !isSame(other, proposal.id, index));
  for (const other of held)
    if (!left.includes(other)) for (const leaf of other.decisions) x.docs.delete(decisionKey(leaf));
  if (left.length > 0) x.docs.put(reservationOf(use), left);
  else x.docs.delete(use.reservation);
  removeDue(x, new Set([leaseId(proposal.id, index)]));
  if (to !== 'free') noteStoredHelmRelease(x, proposal);
  const ended =
    to === 'free' ? dropUse(x, proposal, index) : putUse(x, proposal, index, { ...use, state: to, leaseMs: null });
  return saveOutcome(x, proposal, to === 'free' ? withMissed(ended, index, use) : ended);
}

function saveOutcome(x: Execution, before: Proposal, after: Proposal): Proposal {
  if (x.appVersion >= SINCE_VERSION.rights) noteOutcome(x, after);
  return saveProposal(x, before, after);
}

/**
 * True if a reserved approval may admit one more AdmissionReview. That is safe only if all the requests that it admits
 * can change just one and the same object.
 */
export function servesAgain(use: ChangeUse, { change: { attributes }, timeMs, appVersion }: Request): boolean {
  const { operation, uid, name, containers } = attributes;
  const leaseHolds = use.leaseMs !== null && timeMs < use.leaseMs;
  // Most evictions carry no uid. If two of them were admitted, they could delete a StatefulSet's Pod and then its
  // successor, which has the same name.
  const isSameObject = use.reservedUid === uid && (uid !== '' || hasRandomSuffix(name));
  // Another run of `kubectl debug` asks for the same change, but would add a second container.
  if (use.containers?.join() !== containers?.join()) return false;
  // No other write can undo a Pod's deletion, so none may stop a forced one between its two admission requests.
  const isFinal = appVersion >= SINCE_VERSION.gracePeriods && operation === 'DELETE' && isPod(attributes);
  const isReusable = use.reusable || isFinal;
  return leaseHolds && isSameObject && isReusable && attemptsOf(use).every((one) => one.persistedBy.length === 0);
}

/**
 * Any admitted change of an object may undo an earlier one. So once another change of the same object is admitted, a
 * reservation allows no further AdmissionReview. Repeated AdmissionReviews of the same request do not count as other changes.
 */
export function endReuseOfOthers(x: Execution, attributes: ChangeAttributes, own: DecisionDocument | undefined): void {
  for (const held of reservationsAt(x, reservationKey(x.chain.sha256, attributes))) {
    if (own !== undefined && isSame(held, own.proposal, own.change)) continue;
    const use = useOf(x.docs, held.proposal, held.change);
    if (use?.state !== 'RESERVED') continue;
    const isStored = provesCreation(use, attributes);
    if (!use.reusable && !isStored) continue;
    const { bystander: _bystander, ...kept } = use;
    const proposal = proposalById(x, held.proposal);
    saveProposal(x, proposal, putUse(x, proposal, held.change, { ...(isStored ? kept : use), reusable: false }));
  }
}

export function consumesAtAdmission(attributes: ChangeAttributes): boolean {
  const { operation, subresource, generatedName } = attributes;
  if (isEviction(attributes)) return false;
  return operation === 'CONNECT' || generatedName || (operation === 'CREATE' && subresource !== '');
}

function reservationsAt(x: Execution, key: StateKey<readonly Held[]>): readonly Held[] {
  return x.docs.get(key) ?? [];
}

function isSame(held: DecisionDocument, proposal: number, change: number): boolean {
  return held.proposal === proposal && held.change === change;
}

/** A use stores its `reservationKey` as text. */
const reservationOf = (use: { readonly reservation: string }) => use.reservation as StateKey<readonly Held[]>;
