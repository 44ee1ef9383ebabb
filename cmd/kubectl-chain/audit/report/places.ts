/** Which namespaces a report is about. For a team, that depends on the policies of each time. */
import { usageError } from '../../../../src/errors/usage-error.ts';
import { matchesAnyGlob } from '../../../../src/governance/pattern.ts';
import { wholeNamespaces } from '../../../../src/governance/teams/owners.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import type { Configuration } from './configuration.ts';
import { coversCluster, type Scope } from './scope.ts';

export interface Place {
  readonly cluster: string;
  readonly namespace: string;
}

/** Null for all. A policy that only warns counts too, or a team's report would be silent about the time when its votes were not needed. */
export function namespacesAt(
  scope: Scope,
  { policies }: Configuration,
  cluster: string,
  timeMs: number,
): readonly string[] | null {
  const { namespace, team } = scope;
  if (!coversCluster(scope, cluster)) return [];
  if (team === null) return namespace === null ? null : [namespace];
  return policies
    .allAt(timeMs)
    .filter(({ spec }) => spec.owner === team && matchesAnyGlob(spec.clusters, cluster))
    .flatMap(({ spec }) => wholeNamespaces(spec).filter((one) => (namespace ?? one) === one));
}

/** Every namespace that the report covers at any time. Only for a report about a namespace or a team. */
export function placesOf(scope: Scope, configuration: Configuration): readonly Place[] {
  const times = turnsOf({ sinceMs: 0, untilMs: Infinity }, configuration);
  return configuration.clusters.names.flatMap((cluster) => {
    const namespaces = new Set(times.flatMap((timeMs) => namespacesAt(scope, configuration, cluster, timeMs) ?? []));
    return [...namespaces].map((namespace) => ({ cluster, namespace }));
  });
}

export const coversPlace = (scope: Scope, configuration: Configuration, place: Place, timeMs: number): boolean =>
  namespacesAt(scope, configuration, place.cluster, timeMs)?.includes(place.namespace) ?? true;

/** An object without a namespace, such as a mutating webhook, a ClusterRoleBinding or a PersistentVolume, is a way into every namespace. */
export function reachesScope(
  scope: Scope,
  configuration: Configuration,
  { cluster, namespace, group, resource, name }: Place & Pick<ChangeAttributes, 'group' | 'resource' | 'name'>,
  timeMs: number,
): boolean {
  const place = { cluster, namespace: group === '' && resource === 'namespaces' ? name : namespace };
  if (place.namespace === '') return namespacesAt(scope, configuration, cluster, timeMs)?.length !== 0;
  return coversPlace(scope, configuration, place, timeMs);
}

/** The start of the period, and each time in it at which a vote took effect. */
export function turnsOf(
  { sinceMs, untilMs }: Pick<Scope, 'sinceMs' | 'untilMs'>,
  { changes }: Configuration,
): number[] {
  const votesMs = new Set(changes.map(({ row }) => Date.parse(row.time)));
  return [sinceMs, ...votesMs.values().filter((ms) => ms > sinceMs && ms <= untilMs)];
}

/** Throws CLI_USAGE for a team that is unknown or owned nothing, because an empty report would look like a clean one. */
export function checkTeam(scope: Scope, configuration: Configuration): void {
  const [{ team, namespace, cluster }, { teams, clusters }] = [scope, configuration];
  if (team === null) return;
  if (!teams.names.includes(team))
    throw usageError(`--team ${team}: there is no such team (teams: ${teams.names.toSorted().join(', ') || 'none'})`);
  const ownsAt = (timeMs: number): boolean =>
    clusters.names.some((name) => namespacesAt(scope, configuration, name, timeMs)?.length !== 0);
  if (turnsOf(scope, configuration).some(ownsAt)) return;
  const what = namespace === null ? 'owned no namespace' : `did not own the namespace ${namespace}`;
  throw usageError(
    `--team ${team}: this team ${what}${cluster === null ? '' : ` in cluster ${cluster}`} in this period; leave out --team, and choose a namespace with -n`,
  );
}
