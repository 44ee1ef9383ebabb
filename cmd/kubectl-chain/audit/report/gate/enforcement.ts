import { matchesAnyGlob } from '../../../../../src/governance/pattern.ts';
import type { Selector } from '../../../../../src/governance/policy.ts';
import type { Configuration } from '../configuration.ts';
import { timeOf } from '../row.ts';
import { coversCluster, isInPeriod, type Scope } from '../scope.ts';

export interface Span {
  readonly since: string;
  readonly until: string;
}

/** The parts of the period in which no policy refused anything that the report covers. */
export function unenforcedTimes(configuration: Configuration, scope: Scope): readonly Span[] {
  const votesMs = configuration.changes.map(({ row }) => Date.parse(row.time)).filter((ms) => isInPeriod(scope, ms));
  const spans: Span[] = [];
  let sinceMs: number | undefined;
  for (const timeMs of [scope.sinceMs, ...votesMs]) {
    if (!isEnforced(configuration, scope, timeMs)) sinceMs ??= timeMs;
    else if (sinceMs !== undefined) {
      spans.push({ since: timeOf(sinceMs), until: timeOf(timeMs) });
      sinceMs = undefined;
    }
  }
  return sinceMs === undefined ? spans : [...spans, { since: timeOf(sinceMs), until: timeOf(scope.untilMs) }];
}

function isEnforced({ policies, clusters }: Configuration, scope: Scope, timeMs: number): boolean {
  const { namespace } = scope;
  const gated = clusters
    .allAt(timeMs)
    .filter(
      ({ name, namespaces }) =>
        coversCluster(scope, name) && (namespace === null || (namespaces?.includes(namespace) ?? true)),
    );
  const reaches = ({ namespaces = ['*'], scopes }: Selector): boolean =>
    namespace === null || (scopes === undefined && matchesAnyGlob(namespaces, namespace));
  return policies
    .allAt(timeMs)
    .some(
      ({ spec }) =>
        spec.mode !== 'warn' &&
        gated.some(({ name }) => matchesAnyGlob(spec.clusters, name)) &&
        spec.match.some(reaches),
    );
}
