// This file holds the last rule on the path of an approved change. Admitting a change only reserves its approval,
// because the API server may still fail to store it. Once enough observers report that the change was stored, the
// approval is spent. If they report that it never will be, the approval can be used again. With one company, a single
// report is enough.

import type { OrgId } from '../../types/brand.ts';
import type { ClusterRecord } from '../../types/chain.ts';
import type { Attempt, Proposal } from '../proposals/types.ts';
import type { ObservationPayload, ObservedResult } from './types.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { observerNode, observersNeeded } from '../../execution/active-config.ts';
import { done, type Execution, type Outcome } from '../../execution/execution.ts';
import { decisionKey, observerKey } from './state-keys.ts';
import { proposalById, putUse, saveProposal, useOf } from '../proposals/proposals.ts';
import { endReservation } from './reservation.ts';
import { attemptsOf } from './takeover.ts';
import { recordNotStored } from './results/record-result.ts';
import { unlistNotStored } from './other-company.ts';
import { confirmEmergency, overtake } from './overtaking.ts';

/**
 * How often an observer repeats its report of whether it can see a cluster that has a release. Readers trust a report
 * for a little more than twice this time.
 */
export const OBSERVER_HEARTBEAT_MS = 600_000;

/**
 * Executes an observer's report of what became of admitted changes. The report can end a reservation, and a change that
 * was never stored no longer counts towards the object's accepted state. Throws LEDGER_CLUSTER_UNKNOWN,
 * LEDGER_NOT_AN_OBSERVER or LEDGER_SEQUENCE.
 */
export function executeObservation(
  x: Execution,
  { node, cluster: name, sequence, results, sees }: ObservationPayload,
): Outcome {
  const { cluster, org } = observerNode(x.docs, x.validators, name, node);
  const key = observerKey(name, node);
  const before = x.docs.get(key);
  const last = before?.sequence ?? -1;
  if (sequence <= last) throw new ChainError('LEDGER_SEQUENCE', { sequence, last });
  x.docs.put(key, { ...before, sequence });
  // Whether a company can see the cluster is stored once, whichever replica reports it. We keep it under the key of the
  // first replica, which is named after the company, just as a single node is.
  const shared = observerKey(name, org);
  if (sees !== undefined)
    x.docs.put(shared, { sequence: x.docs.get(shared)?.sequence ?? 0, sight: { sees, atMs: x.timeMs } });
  const needed = observersNeeded(x.validators.length, cluster);
  // Each result of a large release shortens the same proposal, and the same list of due transitions.
  x.docs.encodingOnce(() => {
    for (const result of results) observe(x, cluster, org, result, needed);
  });
  return done();
}

function observe(x: Execution, cluster: ClusterRecord, org: OrgId, result: ObservedResult, needed: number): void {
  if (result.persisted) confirmEmergency(x, cluster, org, result.decision, needed);
  else {
    recordNotStored(x, cluster, org, result.decision, needed);
    unlistNotStored(x, cluster, org, result.decision, needed);
  }
  const held = x.docs.get(decisionKey(result.decision));
  if (held === undefined) return;
  const proposal = proposalById(x, held.proposal);
  const use = useOf(x.docs, held.proposal, held.change);
  if (use?.state !== 'RESERVED' || proposal.cluster !== cluster.name) return;
  const attempt = use.displaced !== undefined && result.decision <= use.displaced.decision ? use.displaced : use;
  const seen = result.persisted ? sawPersisted(attempt, org, result) : sawNotPersisted(attempt, org, result);
  if (seen === undefined) return;
  const updated = attempt === use ? { ...use, ...seen } : { ...use, displaced: { ...attempt, ...seen } };
  const noted = saveProposal(x, proposal, putUse(x, proposal, held.change, updated));
  settleObserved(x, noted, held.change, cluster, needed);
}

function sawPersisted(change: Attempt, org: OrgId, result: ObservedResult): Partial<Attempt> | undefined {
  // The object's uid is known at admission, even for a CREATE, so a report with a different uid is about a different
  // object. Only an eviction may have no uid, in which case the observers determine it.
  if (change.reservedUid !== '' && result.uid !== change.reservedUid) return undefined;
  return {
    persistedBy: withOrg(change.persistedBy, org),
    notPersistedBy: change.notPersistedBy.filter((other) => other !== org),
  };
}

/**
 * Notes a report that the change was not stored. It counts only if it is about the latest AdmissionReview of the
 * request, because the API server may have stored a later attempt after an earlier one failed.
 */
function sawNotPersisted(change: Attempt, org: OrgId, result: ObservedResult): Partial<Attempt> | undefined {
  if (result.decision !== change.decision || change.persistedBy.includes(org)) return undefined;
  return { notPersistedBy: withOrg(change.notPersistedBy, org) };
}

function settleObserved(x: Execution, proposal: Proposal, index: number, cluster: ClusterRecord, needed: number): void {
  const change = useOf(x.docs, proposal.id, index);
  if (change === undefined) return;
  // Count only the organisations that are observers now, no matter when they reported.
  const count = (orgs: readonly OrgId[]): number => orgs.filter((org) => cluster.observers.includes(org)).length;
  const attempts = attemptsOf(change);
  const stored = attempts.find(({ persistedBy }) => count(persistedBy) >= needed);
  if (stored !== undefined) {
    // Make the stored attempt the recorded use, because readers find the object through the decision of that use.
    endReservation(x, putUse(x, proposal, index, { ...change, ...stored }), index, 'EXECUTED');
    overtake(x, stored.decision);
  }
  // Free the approval only if no observer at all has seen the change stored. Otherwise it could be used twice.
  else if (attempts.every((one) => count(one.notPersistedBy) >= needed && one.persistedBy.length === 0))
    endReservation(x, proposal, index, 'free');
}

function withOrg(orgs: readonly OrgId[], org: OrgId): readonly OrgId[] {
  return orgs.includes(org) ? orgs : [...orgs, org].sort();
}
