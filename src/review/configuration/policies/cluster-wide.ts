/** The committee's policy for what reaches governed namespaces from outside. From rules 12 on. */
import { isDeepStrictEqual } from 'node:util';
import { MUTATOR_GROUP } from '../../../change/index.ts';
import { matchesAnyGlob } from '../../../governance/pattern.ts';
import type { PolicySpec, Selector } from '../../../governance/policy.ts';
import { inGroup, overlaps } from '../../coverage/selectors.ts';
import { HARMLESS_MUTATORS, MUTATORS } from './namespace-policy.ts';

export const CLUSTER_WIDE = 'cluster-wide';

/** The requests that `indirectChanges` can match. */
export const INDIRECT: Selector = {
  resources: [
    ...inGroup('apiextensions.k8s.io', 'customresourcedefinitions'),
    ...inGroup('apiregistration.k8s.io', 'apiservices'),
    ...inGroup('', 'nodes/proxy'),
  ],
  scopes: ['Cluster'],
};

export const MUTATORS_TEXT = 'mutating webhooks and admission policies';
export const INDIRECT_TEXT = 'changes of CRDs and APIServices, and the proxy of Nodes';

export const isForMutators = ({ resources }: Selector): boolean =>
  resources?.every(({ group }) => group === MUTATOR_GROUP) === true;

export const hasMutators = ({ match }: PolicySpec): boolean => match.some((one) => isDeepStrictEqual(one, MUTATORS));

/** The policy of a namespace, after it has left the mutators to `cluster-wide`. */
export function withoutMutators(spec: PolicySpec): PolicySpec {
  const match = spec.match.filter((entry) => !isDeepStrictEqual(entry, MUTATORS));
  const outside = match.filter(({ namespaces = ['*'] }) => matchesAnyGlob(namespaces, ''));
  const isNeeded = (entry: Selector): boolean =>
    isDeepStrictEqual(entry, HARMLESS_MUTATORS)
      ? concerns(MUTATORS, outside)
      : !isForMutators(entry) || concerns(entry, outside);
  return { ...spec, match, exclude: spec.exclude.filter(isNeeded) };
}

/** Whether an entry of `exclude` could free some request that these entries of `match` select. */
export const concerns = (exclusion: Selector, match: readonly Selector[]): boolean =>
  match.some((entry) => overlaps(entry, exclusion) && overlaps(exclusion, entry));
