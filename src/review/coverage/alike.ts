/** Most namespaces of a company have the same policy under another name. What it leaves open is then worked out for only one of them. */
import { partsOf } from '../../governance/match.ts';
import { policiesIn, reachesOtherNamespaces } from '../../governance/matching/policy-index.ts';
import { matchesAnyGlob } from '../../governance/pattern.ts';
import type { Selector } from '../../governance/policy.ts';
import { remembered } from '../remembered.ts';
import { ANY, operatorEntries, type Probe, type Rules } from './requests.ts';

/** A namespace in which the same parts of these requests need votes. It may be `namespace` itself. Without `probes`, for its ordinary objects. */
export function alikeNamespace(rules: Rules, namespace: string, probes: readonly Probe[] = []): string {
  if (probes.length > 0 && probes.every(hasOwnPlace)) return '';
  return namespace.includes(ANY) || !probes.every(isOrdinary) ? namespace : firstAlike(rules, namespace);
}

const hasOwnPlace = ({ namespace, resource }: Probe): boolean =>
  namespace !== undefined && partsOf(resource)[0] !== 'namespaces';

function isOrdinary(probe: Probe): boolean {
  const [resource, subresource = ''] = partsOf(probe.resource);
  return probe.namespace === undefined && !reachesOtherNamespaces({ group: probe.group, resource, subresource });
}

const firstAlike = remembered((rules: Rules, namespace: string): string =>
  firstByTerms(rules).getOrInsert(JSON.stringify(termsIn(rules, namespace)), namespace),
);

const firstByTerms = remembered((_rules: Rules) => new Map<string, string>());

/** All that decides about the ordinary objects of a namespace, without its name. */
function termsIn({ cluster, policies }: Rules, namespace: string): object {
  const here = (entries: readonly Selector[]): readonly Selector[] =>
    entries.flatMap(({ namespaces = [ANY], ...entry }) => (matchesAnyGlob(namespaces, namespace) ? entry : []));
  return {
    isGated: cluster.namespaces?.includes(namespace),
    operators: here(operatorEntries(cluster)),
    policies: policiesIn(policies, namespace).map(({ name, spec: { require: _votes, owner: _team, ...spec } }) => ({
      ...spec,
      match: here(spec.match),
      exclude: here(spec.exclude),
      // The limit of a hole names such a policy.
      ...(spec.when !== undefined && { name }),
    })),
  };
}
