/** Entries of `match` that close the ways into a governed namespace. None of them closes a part of the recovery set. */
import { RBAC_GROUP, TOKEN_SECRET } from '../../governance/rights.ts';
import type { Selector } from '../../governance/policy.ts';
import { recoveryNamespaces } from '../../governance/zone.ts';
import { chunksOf } from '../../math/chunks.ts';
import { BUILT_IN_WORKLOADS } from './acts.ts';
import type { Rules } from './requests.ts';
import { inGroup } from './selectors.ts';

/** The most that one list of a policy may have. */
const NAMES_MAX = 64;

const POD_SOURCES = [
  ...BUILT_IN_WORKLOADS.map(({ group, resource }) => ({ group, resource })),
  ...inGroup('', 'pods/exec', 'pods/attach', 'pods/ephemeralcontainers'),
];

/** Only a literal name closes a part of the recovery set. With a wildcard, votes apply while the chain answers. */
function patternsFor({ cluster }: Rules, places: readonly Place[]): Record<'namespaces' | 'names', readonly string[]> {
  const unlocked = (name: string): string => (recoveryNamespaces(cluster).includes(name) ? `${name}*` : name);
  return {
    namespaces: [...new Set(places.map(({ namespace }) => namespace))].map(unlocked),
    names: places.map(({ name }) => name),
  };
}

function byNames(entry: Selector, given: readonly string[]): readonly Selector[] {
  const names = [...new Set(given)].sort();
  return chunksOf(names, NAMES_MAX).map((some) => ({ ...entry, names: some }));
}

/** Deletions, scaling and the annotations of network drivers stay free. */
const podCover = (namespaces: readonly string[]): Selector => ({
  operations: ['CREATE', 'UPDATE', 'CONNECT'],
  resources: POD_SOURCES,
  namespaces,
  paths: ['/spec/**'],
});

/** Such an entry protects another namespace, and makes no claim for the workloads of its own. */
export const isPodCover = ({ operations, resources = [], paths }: Selector): boolean =>
  paths !== undefined &&
  operations?.includes('DELETE') === false &&
  resources.length === POD_SOURCES.length &&
  POD_SOURCES.every(({ resource }) => resources.some((one) => one.resource === resource));

export interface Place {
  readonly namespace: string;
  readonly name: string;
}

export function accountCover(rules: Rules, accounts: readonly Place[]): readonly Selector[] {
  const { namespaces, names } = patternsFor(rules, accounts);
  // By name, because network drivers request tokens for their own accounts.
  const tokens: Selector = { operations: ['CREATE'], resources: inGroup('', 'serviceaccounts/token'), namespaces };
  return [
    podCover(namespaces),
    { operations: ['CREATE'], resources: inGroup('', 'secrets'), namespaces, secretTypes: [TOKEN_SECRET] },
    ...byNames(tokens, names),
  ];
}

export function backendCover(rules: Rules, services: readonly Place[]): readonly Selector[] {
  const { namespaces, names } = patternsFor(rules, services);
  const entry: Selector = {
    operations: ['CREATE', 'UPDATE'],
    resources: inGroup('', 'services'),
    namespaces,
    paths: ['/spec/**'],
  };
  return [podCover(namespaces), ...byNames(entry, names)];
}

export const RBAC_COVER: Selector = {
  operations: ['CREATE', 'UPDATE'],
  resources: inGroup(RBAC_GROUP, 'clusterroles', 'clusterrolebindings'),
  scopes: ['Cluster'],
};

/** Attaching and resizing stay free. */
export const volumeCover = (names: readonly string[]): readonly Selector[] =>
  byNames(
    {
      resources: inGroup('', 'persistentvolumes*'),
      scopes: ['Cluster'],
      paths: ['/spec/claimRef/**', '/spec/mountOptions/**', '/spec/persistentVolumeReclaimPolicy'],
    },
    names,
  );

export const ownerCover = (group: string, resource: string, name: string): Selector => ({
  operations: ['DELETE'],
  resources: [{ group, resource }],
  scopes: ['Cluster'],
  names: [name],
});
