/** The acts and votes that a report leaves out, because they lie wholly in another scope. */
import { CLUSTER_SCOPED } from '../../../../src/governance/contents.ts';
import { partsOf } from '../../../../src/governance/match.ts';
import { matchesAnyGlob } from '../../../../src/governance/pattern.ts';
import type { Policy } from '../../../../src/governance/policy.ts';
import { ownerOf } from '../../../../src/governance/teams/owners.ts';
import type { Brake, BreakGlassPayload, Scope as Match } from '../../../../src/modules/emergency/types.ts';
import type { Payload } from '../../../../src/types/transaction.ts';
import type { Configuration } from './configuration.ts';
import { concerns } from './gate/enforcement.ts';
import { namespacesAt, turnsOf } from './places.ts';
import type { Scope, Selection } from './scope.ts';

export function isActElsewhere(scope: Scope, configuration: Configuration, payload: Payload, timeMs: number): boolean {
  if (payload.kind === 'breakglass') return !opensScope(scope, configuration, payload, timeMs);
  return (
    payload.kind === 'brake' &&
    isOfOtherTeams(scope, configuration, payload, { sinceMs: timeMs, untilMs: timeMs + payload.forMs })
  );
}

/** Only the report of a team leaves out votes. It keeps those of the committee, which hold for every team. */
export function isVoteElsewhere(
  scope: Scope,
  configuration: Configuration,
  { change, row }: Configuration['changes'][number],
): boolean {
  const [{ team }, { policies }, timeMs] = [scope, configuration, Date.parse(row.time)];
  if (team === null) return false;
  switch (change.type) {
    case 'policy-put':
    case 'policy-delete':
    case 'exemption-put': {
      const name = change.type === 'exemption-put' ? change.policy : change.name;
      const versions = [timeMs - 1, timeMs].flatMap((ms) => policies.at(name, ms) ?? []);
      const isOurs = (policy: Policy): boolean =>
        policy.spec.owner === team || concerns(policy, configuration, scope, timeMs - 1);
      return versions.some(({ spec }) => spec.owner !== undefined) && !versions.some(isOurs);
    }
    case 'team-put':
    case 'team-delete':
    case 'step-in': {
      const name = change.type === 'step-in' ? change.team : change.name;
      const ours = policies.allAt(timeMs).filter(({ spec }) => (spec.owner ?? team) === team);
      return (
        name !== team && !ours.some(({ spec }) => spec.require.approvers?.some(({ teams }) => teams.includes(name)))
      );
    }
    case 'access-grant':
      return isOfOtherTeams(
        scope,
        configuration,
        { clusters: [change.cluster], match: [change] },
        { sinceMs: timeMs, untilMs: timeMs + change.forMs },
      );
    case 'brake-plan':
      return isOfOtherTeams(scope, configuration, change, { sinceMs: timeMs, untilMs: change.untilMs });
    default: {
      // A team ratifies its own incidents, under its own policies.
      const owners = row.policies.map((name) => policies.at(name, timeMs)?.spec.owner ?? team);
      return owners.length > 0 && !owners.includes(team);
    }
  }
}

/** Whether the report is of a team that owned none of these namespaces in that time. */
export function isOfOtherTeams(
  scope: Scope,
  configuration: Configuration,
  { clusters, match }: Pick<Brake, 'clusters' | 'match'>,
  span: Omit<Selection, 'cluster'>,
): boolean {
  if (scope.team === null) return false;
  const names = configuration.clusters.names.filter((name) => matchesAnyGlob(clusters, name));
  return !turnsOf(span, configuration)
    .flatMap((timeMs) => names.flatMap((name) => namespacesAt(scope, configuration, name, timeMs) ?? []))
    .some((namespace) => isMatched(match, namespace));
}

const isMatched = (match: readonly Match[], namespace: string): boolean =>
  match.some(({ namespaces = ['*'] }) => matchesAnyGlob(namespaces, namespace));

const hasClusterScoped = ({ namespaces = ['*'], resources = [] }: Match): boolean =>
  matchesAnyGlob(namespaces, '') && resources.some(({ resource }) => CLUSTER_SCOPED.includes(partsOf(resource)[0]));

/** Whether this break-glass could admit a change that reaches the scope. It holds only where its team, or no team, is the owner. */
function opensScope(
  scope: Scope,
  configuration: Configuration,
  { team, open }: BreakGlassPayload,
  openedMs: number,
): boolean {
  if (open === null) return false;
  const { cluster, match, forMs } = open;
  const span = { sinceMs: openedMs, untilMs: Math.min(openedMs + forMs, scope.untilMs) };
  return turnsOf(span, configuration).some((timeMs) => {
    const isOpen = (namespace: string): boolean =>
      ownerOf(configuration.policies.allAt(timeMs), cluster, namespace) === team && isMatched(match, namespace);
    const namespaces = namespacesAt(scope, configuration, cluster, timeMs);
    return namespaces?.some((one) => isOpen(one) || (team === undefined && match.some(hasClusterScoped))) ?? true;
  });
}
