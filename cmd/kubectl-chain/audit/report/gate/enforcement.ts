import { timeOf } from '../../../../../src/client/time-text.ts';
import { isClusterScoped } from '../../../../../src/governance/match.ts';
import { matchesAnyGlob } from '../../../../../src/governance/pattern.ts';
import type { Policy, Selector } from '../../../../../src/governance/policy.ts';
import type { Configuration } from '../configuration.ts';
import { namespacesAt, turnsOf } from '../places.ts';
import { type Row } from '../row.ts';
import { overlapsPeriod, type Scope } from '../scope.ts';
import { spanRow, spansOf } from './span.ts';

export interface UnenforcedTime {
  readonly since: string;
  readonly until: string;
}

/** The parts of the period in which no policy refused anything that the report covers, or anything in one of its team's namespaces. */
export function unenforcedTimes(configuration: Configuration, scope: Scope): readonly UnenforcedTime[] {
  const { clusters, policies } = configuration;
  // A team also loses a namespace if its policy is deleted, and that must not end the report's interest in it.
  const watched = new Set<string | null>();
  const onceEnforced = new Map<string, Scope>();
  const steps = turnsOf(scope, configuration).map((atMs) => {
    const owned = clusters.names.flatMap((name) => namespacesAt(scope, configuration, name, atMs) ?? []);
    for (const namespace of scope.team === null ? [scope.namespace] : owned) watched.add(namespace);
    const enforced = policies.allAt(atMs).filter(({ spec }) => spec.mode !== 'warn');
    const isEnforced = (part: Scope): boolean => enforced.some((policy) => concerns(policy, configuration, part, atMs));
    const parts = [...watched].map((namespace) => ({ ...scope, team: null, namespace }));
    // Its policy in another cluster does not stand in for one that a namespace has lost.
    for (const { name: cluster } of scope.team === null ? [] : clusters.allAt(atMs))
      for (const namespace of namespacesAt(scope, configuration, cluster, atMs) ?? []) {
        const place = { ...scope, team: null, cluster, namespace };
        if (isEnforced(place)) onceEnforced.set(`${cluster}/${namespace}`, place);
      }
    return { atMs, isOpen: ![...parts, ...onceEnforced.values()].every(isEnforced) };
  });
  return spansOf(steps).map(([sinceMs, untilMs]) => ({
    since: timeOf(sinceMs),
    until: timeOf(Math.min(untilMs, scope.untilMs)),
  }));
}

/** The times in which a policy that had been enforced only warned. A new policy on trial takes nothing away. A vote chose this, so it is not unresolved. */
export function suspendedPolicies(configuration: Configuration, scope: Scope): readonly Row[] {
  return configuration.policies.names.flatMap((name) => {
    const first = configuration.policies
      .of(name)
      .find(({ value }) => value !== undefined && value.spec.mode !== 'warn');
    if (first === undefined) return [];
    const steps = turnsOf({ sinceMs: first.fromMs, untilMs: Infinity }, configuration).map((atMs) => {
      const policy = configuration.policies.at(name, atMs);
      return { atMs, isOpen: policy?.spec.mode === 'warn' && protects(policy, configuration, scope, atMs) };
    });
    const object = `policy ${name} was no longer enforced: it only warned`;
    return spansOf(steps)
      .filter(([sinceMs, untilMs]) => overlapsPeriod(scope, sinceMs, untilMs - 1))
      .map((span) => spanRow(scope, span, { exception: 'warned', unresolved: false, author: '', object }));
  });
}

/** Whether a row about a whole cluster is about one in which nothing of the scope was governed then, unlike in another cluster. */
export function isOfOtherCluster({ cluster, time, until }: Row, configuration: Configuration, scope: Scope): boolean {
  if (cluster === '' || (scope.namespace === null && scope.team === null)) return false;
  const sinceMs = Math.max(Date.parse(time), scope.sinceMs);
  const untilMs = Math.min(until ? Date.parse(until) : Infinity, scope.untilMs);
  return turnsOf({ sinceMs, untilMs }, configuration).every((atMs) => {
    const isGoverned = (part: Scope): boolean =>
      configuration.policies.allAt(atMs).some((policy) => concerns(policy, configuration, part, atMs));
    return !isGoverned({ ...scope, cluster }) && (scope.team !== null || isGoverned(scope));
  });
}

/** The policy `cluster-wide` has such entries, and so had the policy of each namespace before rules 12. They govern nothing in a namespace. */
const isOutsideNamespaces = (entry: Selector): boolean =>
  isClusterScoped(entry) || entry.resources?.every(({ group }) => group === 'admissionregistration.k8s.io') === true;

/** Whether the policy is about anything that the report covers. */
export function concerns({ spec }: Policy, configuration: Configuration, scope: Scope, timeMs: number): boolean {
  const globs = spec.match.flatMap((entry) => (isOutsideNamespaces(entry) ? [] : (entry.namespaces ?? ['*'])));
  return gatedBy(spec, configuration, scope, timeMs).some((one) => one === null || matchesAnyGlob(globs, one));
}

/** The same, or it exists to close the ways into every namespace. */
export function protects(policy: Policy, configuration: Configuration, scope: Scope, timeMs: number): boolean {
  const { spec } = policy;
  const isForAll = spec.indirectChanges === true || spec.match.every(isOutsideNamespaces);
  return isForAll
    ? gatedBy(spec, configuration, scope, timeMs).length > 0
    : concerns(policy, configuration, scope, timeMs);
}

/** The namespaces of the scope that a gate covers in the clusters of a policy. Null stands for all. */
function gatedBy(spec: Policy['spec'], configuration: Configuration, scope: Scope, timeMs: number): (string | null)[] {
  return configuration.clusters
    .allAt(timeMs)
    .filter(({ name }) => matchesAnyGlob(spec.clusters, name))
    .flatMap(
      ({ name, namespaces: gated }): readonly (string | null)[] =>
        namespacesAt(scope, configuration, name, timeMs)?.filter((one) => gated?.includes(one) ?? true) ?? [null],
    );
}
