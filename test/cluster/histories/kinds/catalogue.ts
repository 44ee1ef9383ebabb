import { BUILT_IN, pluralOf, type StoredResource } from '../../../../src/etcd/admission/keys.ts';
import { CONFIGURATION } from './configuration.ts';
import { definition, order, ORDER_VERSIONS } from './custom.ts';
import type { Content } from './kind.ts';
import { NETWORK } from './network.ts';
import { STORAGE } from './storage.ts';
import { WORKLOADS } from './workloads.ts';

export interface Kind extends StoredResource {
  /** For a built-in kind, the first is the storage version. */
  readonly versions: readonly string[];
  readonly content: Content;
}

/** A run fails if the API server's discovery has a stored kind or a version that is missing here. */
export const BUILT_IN_KINDS: readonly Kind[] = Object.entries({
  ...WORKLOADS,
  ...NETWORK,
  ...STORAGE,
  ...CONFIGURATION,
  'CustomResourceDefinition.apiextensions.k8s.io': definition,
}).map(([name, content]) => {
  const [kind = '', ...labels] = name.split('.');
  const group = labels.join('.');
  const namespaced = BUILT_IN.values().some((known) => known.kind === kind && known.namespaced);
  const versions = group === 'autoscaling' ? ['v2', 'v1'] : ['v1'];
  return { group, kind, resource: pluralOf(kind), namespaced, versions, content };
});

export function customKind(group: string, namespaced: boolean): Kind {
  return { group, kind: 'Order', resource: 'orders', namespaced, versions: ORDER_VERSIONS, content: order };
}

export const isCustom = ({ kind }: Kind): boolean => kind === 'Order';

/** As kubectl takes it. */
export const typeOf = ({ group, resource }: Pick<Kind, 'group' | 'resource'>): string =>
  group === '' ? resource : `${resource}.${group}`;
