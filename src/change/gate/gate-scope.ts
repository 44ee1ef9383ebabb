import type { ClusterRecord } from '../../types/chain.ts';

/**
 * Whether the API server calls the gate for objects in this namespace. `namespaces`: those of the cluster record; undefined if the gate covers the
 * whole cluster. Otherwise cluster-scoped objects are not covered, including Namespaces.
 */
export function isGated(
  namespaces: readonly string[] | undefined,
  { group, resource, namespace }: { readonly group: string; readonly resource: string; readonly namespace: string },
): boolean {
  return namespaces === undefined || (namespaces.includes(namespace) && !(group === '' && resource === 'namespaces'));
}

/** The namespace for the canaries of a cluster: the gate must cover it. */
export function canaryNamespace(cluster: Pick<ClusterRecord, 'namespaces' | 'chainNamespace'> | undefined): string {
  return cluster?.namespaces?.[0] ?? cluster?.chainNamespace ?? 'kube-system';
}

/** The only namespace that observers read; undefined: all. The API server has no common list for several namespaces. */
export function soleNamespace(namespaces: readonly string[] | undefined): string | undefined {
  return namespaces?.length === 1 ? namespaces[0] : undefined;
}
