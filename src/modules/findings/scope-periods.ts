/**
 * The history of a gate's scope. Observers derive each scope from the policies, so the chain only counts who agrees. A cluster whose scope never
 * changes has no history.
 */
import { canonicalText } from '../../codec/index.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { NO_ZONE } from '../../governance/scope-order.ts';
import { domainHashHex } from '../../ledger/domain-hash.ts';
import { observerNode, observersNeeded } from '../../execution/active-config.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import { done, type Execution, type Outcome } from '../../execution/execution.ts';
import { newestVersionFirst } from '../../execution/resource-version.ts';
import type { Sha256 } from '../../ports/crypto.ts';
import type { Hash } from '../../types/brand.ts';
import type { ClusterRecord } from '../../types/chain.ts';
import type { GateScope } from '../../types/zone.ts';
import { scopeHistoryKey, scopePeriodKey } from './state-keys.ts';
import type { ScopeHistory, ScopePeriod, ScopeSeenPayload } from './types.ts';

/** A period begins when min(f+1, observers) organisations report the same. Throws LEDGER_CLUSTER_UNKNOWN, LEDGER_NOT_AN_OBSERVER, LEDGER_GUARD. */
export function executeScopeSeen(x: Execution, payload: ScopeSeenPayload): Outcome {
  const { period, scope, isInstalled, throughVersion } = payload;
  const { cluster, org } = observerNode(x.docs, x.validators, payload.cluster, payload.node);
  const refuse = (reason: string): ChainError => new ChainError('LEDGER_GUARD', { cluster: cluster.name, reason });
  const history = scopeHistoryOf(x.docs, cluster.name);
  // All observers report at once, so most come too late.
  if (period < history.periods) return done();
  if (period > history.periods) throw refuse(`the next period of its scope is ${history.periods}`);
  const hash = scopeReportHash(x.chain.sha256, payload);
  if (history.reports.some((report) => report.org === org && report.hash === hash))
    throw refuse('its organisation already reported it');
  const others = history.reports.filter((report) => report.org !== org && cluster.observers.includes(report.org));
  const reports = [...others, { org, hash, throughVersion }];
  const versions = reports.flatMap((report) => (report.hash === hash ? [report.throughVersion] : []));
  // The oldest one, so that a liar cannot have later changes accepted.
  const agreed = versions.sort(newestVersionFirst)[observersNeeded(x.validators.length, cluster) - 1];
  if (agreed === undefined) x.docs.put(scopeHistoryKey(cluster.name), { ...history, reports });
  else
    beginPeriod(x, cluster.name, { scope, isInstalled, sinceVersion: startOf(x.docs, cluster.name, period, agreed) });
  return done();
}

/** No period begins before the previous one, and the first one covers all earlier versions. */
function startOf(docs: ReadDocuments, cluster: string, period: number, agreed: string): string {
  const previous = docs.get(scopePeriodKey(cluster, period - 1))?.sinceVersion;
  if (previous === undefined) return '0';
  return newestVersionFirst(agreed, previous) < 0 ? agreed : previous;
}

/** Before a vote changes the scope in a cluster's record: the gate that is installed stays valid until observers have seen a wider one. */
export function keepFirstScope(x: Execution, before: ClusterRecord): void {
  if (scopeHistoryOf(x.docs, before.name).periods === 0)
    beginPeriod(x, before.name, { scope: unreportedScope(before), isInstalled: true, sinceVersion: '0' });
}

function beginPeriod(x: Execution, cluster: string, period: Omit<ScopePeriod, 'sinceMs'>): void {
  const { periods, lastInstalled } = scopeHistoryOf(x.docs, cluster);
  x.docs.put(scopePeriodKey(cluster, periods), { ...period, sinceMs: x.timeMs });
  const history = { periods: periods + 1, lastInstalled: period.isInstalled ? periods : lastInstalled, reports: [] };
  x.docs.put(scopeHistoryKey(cluster), history);
}

export function scopeHistoryOf(docs: ReadDocuments, cluster: string): ScopeHistory {
  return docs.get(scopeHistoryKey(cluster)) ?? { periods: 0, lastInstalled: null, reports: [] };
}

export function scopeReportHash(
  sha256: Sha256,
  { scope, isInstalled }: Pick<ScopePeriod, 'scope' | 'isInstalled'>,
): Hash {
  return domainHashHex(sha256, 'gate-scope', canonicalText({ scope, isInstalled }));
}

/** The scope with which the cluster began, and the last one that observers saw installed. */
export function knownScopes(
  docs: ReadDocuments,
  cluster: ClusterRecord,
): Readonly<Record<'first' | 'confirmed', GateScope>> {
  const scopeOf = (period: number): GateScope | undefined => docs.get(scopePeriodKey(cluster.name, period))?.scope;
  const first = scopeOf(0) ?? unreportedScope(cluster);
  const { lastInstalled } = scopeHistoryOf(docs, cluster.name);
  const confirmed = lastInstalled === null ? undefined : scopeOf(lastInstalled);
  return { first, confirmed: confirmed ?? { ...first, ...(first.zone && { zone: NO_ZONE }) } };
}

/** What the record alone says about the installed gate. */
function unreportedScope({ namespaces, failClosed }: ClusterRecord): GateScope {
  return { ...(namespaces && { namespaces }), ...(failClosed === 'governed' && { zone: NO_ZONE }) };
}
