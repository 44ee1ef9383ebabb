import { governs } from '../../governance/match.ts';
import { possiblePolicy } from '../../governance/possible-policy.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import type { AttestContext } from '../attest.ts';
import { MUTATOR_GROUP, type MutatorObject } from './mutators.ts';

type Rules = Pick<AttestContext, 'cluster' | 'policies' | 'appVersion'>;

const WORKLOADS = Object.entries({
  '': ['pods', 'replicationcontrollers'],
  apps: ['deployments', 'replicasets', 'statefulsets', 'daemonsets'],
  batch: ['jobs', 'cronjobs'],
}).flatMap(([group, resources]) => resources.map((resource) => [group, resource] as const));

/** Patterns of the namespaces in which a new mutator needs approval. Under earlier rules there are none, so an upgrade adopts all mutators. */
export function workloadNamespaces({ cluster, policies = [], appVersion }: Rules): readonly string[] {
  if (appVersion < SINCE_VERSION.governedNamespaces) return [];
  const entries = policies.flatMap(({ spec }) =>
    spec.match.filter((entry) => WORKLOADS.some((kind) => governs({ ...spec, match: [entry] }, cluster, ...kind))),
  );
  return [...new Set(entries.flatMap(({ namespaces = ['*'] }) => namespaces))];
}

/** Whether the committee decides on this object: by a vote on each change, or by an `exclude` entry that leaves a change free. */
export function isGovernedMutator(
  { cluster, policies = [] }: Omit<Rules, 'appVersion'>,
  { resource, name }: MutatorObject,
): boolean {
  const matching = policies.map((policy) => ({ ...policy, spec: { ...policy.spec, exclude: [] } }));
  const write = { cluster, group: MUTATOR_GROUP, resource, subresource: '', namespace: '', name };
  const nobody = { user: '', groups: [] };
  return (['CREATE', 'UPDATE'] as const).every(
    (operation) => possiblePolicy(matching, { ...write, operation }, nobody) !== undefined,
  );
}
