/** The report of a team or a namespace lists its own people, and those who have power over it. */
import { matchesAnyGlob } from '../../../../../src/governance/pattern.ts';
import { ownerOf } from '../../../../../src/governance/teams/owners.ts';
import { governedPlaces } from '../../../../../src/review/coverage/deployers.ts';
import type { Configuration } from '../configuration.ts';
import { namespacesAt, turnsOf } from '../places.ts';
import { coversCluster, type Scope } from '../scope.ts';
import type { HeldRight } from './rights.ts';

/** The roles that read a team's values, freeze its keys or pass its votes on. */
const OVER_ALL_TEAMS: readonly string[] = ['auditor', 'operator', 'directory', 'page'];

export function withinScope(
  all: readonly HeldRight[],
  scope: Scope,
  configuration: Configuration,
): readonly HeldRight[] {
  const rights = all.filter(({ right, name }) => right !== 'repair' || coversCluster(scope, name));
  if (scope.namespace === null && scope.team === null) return rights;
  const { policies, teams, hasUnowned } = reachOf(scope, configuration);
  const relevant = rights.filter(({ right, name }) => {
    if (right === 'team') return teams.has(name);
    return (right !== 'approver' && right !== 'deployer') || policies.has(name);
  });
  // Without an owner, every voter decides, and everybody on call has break-glass. With one, a role alone gives neither.
  if (hasUnowned) return relevant;
  const powers = relevant.filter(({ right, name }) => right !== 'role' || OVER_ALL_TEAMS.includes(name));
  const people = new Set(powers.map(({ member }) => member));
  return relevant.filter(({ member }) => people.has(member));
}

/** The policies that were about the scope's namespaces at some time in the period, and the teams that they name. */
function reachOf(scope: Scope, configuration: Configuration) {
  const [policies, teams] = [new Set<string>(), new Set(scope.team === null ? [] : [scope.team])];
  let hasUnowned = false;
  for (const timeMs of turnsOf(scope, configuration)) {
    const inForce = configuration.policies.allAt(timeMs);
    for (const { name: cluster } of configuration.clusters.allAt(timeMs))
      for (const namespace of namespacesAt(scope, configuration, cluster, timeMs) ?? []) {
        hasUnowned ||= scope.team === null && ownerOf(inForce, cluster, namespace) === undefined;
        for (const { name, spec } of inForce) {
          if (!matchesAnyGlob(spec.clusters, cluster) || !matchesAnyGlob(governedPlaces(spec), namespace)) continue;
          policies.add(name);
          for (const team of spec.require.approvers?.flatMap((group) => group.teams) ?? []) teams.add(team);
        }
      }
  }
  return { policies, teams, hasUnowned };
}
