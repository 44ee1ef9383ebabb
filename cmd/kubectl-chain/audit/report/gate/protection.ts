import { isEnforcedIn } from '../../../../../src/governance/match.ts';
import { matchesGlob } from '../../../../../src/governance/pattern.ts';
import { containsRule } from '../../../../../src/governance/zone-rules.ts';
import { recoveryNamespaces, recoveryReach, requiredScope } from '../../../../../src/governance/zone.ts';
import type { ScopePeriod } from '../../../../../src/modules/findings/types.ts';
import type { GateScope, Zone } from '../../../../../src/types/zone.ts';
import type { Configuration } from '../configuration.ts';
import { namespacesAt } from '../places.ts';
import type { Scope } from '../scope.ts';
import { concerns, protects } from './enforcement.ts';
import type { Span } from './span.ts';

/** Observers need a moment after a vote to confirm a gate that was widened before it. */
const CONFIRMATION_MS = 10_000;

export interface Protection {
  /** A policy was enforced for something that the report covers. */
  readonly isGoverned: boolean;
  /** The gate that observers had confirmed failed closed for all of that, throughout. */
  readonly isCovered: boolean;
  /** Except for a part of it that is in the recovery set. */
  readonly reachesRecovery: boolean;
  /** The zones of that gate. */
  readonly zones: readonly Zone[];
}

/** How the gate of that time protected what the report covers, under the policies of that time. */
export function protectionIn(
  [sinceMs, untilMs]: Span,
  cluster: string,
  periods: readonly ScopePeriod[],
  configuration: Configuration,
  scope: Scope,
): Protection {
  const votesMs = configuration.changes.map(({ row }) => Date.parse(row.time));
  const turnsMs = [...votesMs, ...periods.map((period) => period.sinceMs)].filter((ms) => ms > sinceMs && ms < untilMs);
  const steps = [sinceMs, ...turnsMs].flatMap((atMs) => {
    const record = configuration.clusters.at(cluster, atMs);
    const here = { ...scope, cluster };
    const policies = configuration.policies
      .allAt(atMs)
      .filter((one) => isEnforcedIn(one.spec, cluster) && protects(one, configuration, here, atMs));
    if (record === undefined || !policies.some((one) => concerns(one, configuration, here, atMs))) return [];
    const namespaces = namespacesAt(scope, configuration, cluster, atMs) ?? [null];
    const required = requiredScope({ ...record, failClosed: 'governed' }, policies);
    const next = periods.find((period) => period.sinceMs >= atMs);
    const voteMs = votesMs.findLast((ms) => ms <= atMs) ?? -Infinity;
    const isPrompt = next?.isInstalled === true && next.sinceMs <= voteMs + CONFIRMATION_MS;
    const confirmed = isPrompt ? next : periods.findLast((period) => period.isInstalled && period.sinceMs <= atMs);
    const reachesRecovery =
      namespaces.some((one) => one === null || recoveryNamespaces(record).includes(one)) &&
      policies.some(({ spec }) => recoveryReach(record, spec).open.length > 0);
    const installed = confirmed?.scope;
    const isCovered = installed !== undefined && namespaces.every((one) => covers(installed, required, one));
    return [{ installed, isCovered, reachesRecovery }];
  });
  return {
    isGoverned: steps.length > 0,
    isCovered: steps.every((step) => step.isCovered),
    reachesRecovery: steps.some((step) => step.reachesRecovery),
    zones: steps.flatMap(({ installed }) => installed?.zone ?? []),
  };
}

/** Like `coversScope`, for one namespace or all. Who may repair does not matter here: the comparison afterwards covers that. */
function covers({ namespaces, zone }: GateScope, required: GateScope, only: string | null): boolean {
  const wanted = only === null ? required.namespaces : [only];
  if (namespaces !== undefined && wanted?.every((name) => namespaces.includes(name)) !== true) return false;
  if (zone === undefined) return true;
  const closed = [...zone.always, ...zone.governed];
  return (required.zone?.governed ?? []).every((rule) =>
    rule.namespaces
      .filter((glob) => only === null || matchesGlob(glob, only))
      .every((glob) => containsRule(closed, { ...rule, namespaces: [only ?? glob] })),
  );
}
