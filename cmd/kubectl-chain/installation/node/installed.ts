/** Finds the nodes that run as pods of a cluster. It needs a kubeconfig, but no trusted chain, and no node that answers. */
import { utf8Decode } from '../../../../src/codec/index.ts';
import type { ConfigMap, Service, StatefulSet } from '../../../../src/kube/objects.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { failedWith } from '../../../../src/review/cluster/api-status.ts';
import { documentIn, liveValues } from './live-values.ts';
import { MANAGER_LABEL, type KubeObject } from './objects/parts.ts';
import { requiresApart } from './objects/replicas.ts';
import { refuse } from './refuse.ts';
import type { NodeSpec } from './values.ts';

export interface InstalledNode extends NodeSpec {
  /** Also if Flux or Argo CD renders the chart. */
  readonly isHelmManaged: boolean;
  readonly statefulSet: StatefulSet;
}

export interface NodeChoice {
  readonly node?: string;
  readonly chainNamespace?: string;
}

export const NODE_SELECTOR = '--selector=app.kubernetes.io/name=kubectl-chain,app.kubernetes.io/instance';

export const isReady = ({ statefulSet: { status } }: InstalledNode): boolean => (status?.readyReplicas ?? 0) > 0;

/** `kubectl get`, without the objects that do not exist. */
export async function getObjects<T = KubeObject>(
  kube: KubeApi,
  args: readonly string[],
  stdin?: string,
): Promise<readonly T[]> {
  const text = utf8Decode(await kube.run(['get', ...args, '--ignore-not-found', '--output=json'], stdin));
  if (text.trim() === '') return [];
  const found = JSON.parse(text) as T & { readonly items?: readonly T[] };
  return found.items ?? [found];
}

/** By default in all namespaces, or in `chain` for a user who may not list these. */
export async function installedNodes(
  kube: KubeApi,
  namespace?: string,
  name?: string,
): Promise<readonly InstalledNode[]> {
  const scope = namespace === undefined ? '--all-namespaces' : `--namespace=${namespace}`;
  let objects: readonly (StatefulSet | ConfigMap | Service)[];
  try {
    objects = await getObjects(kube, ['statefulsets,configmaps,services', scope, NODE_SELECTOR]);
  } catch (error) {
    if (namespace !== undefined || !failedWith(error, 'Forbidden')) throw error;
    return installedNodes(kube, 'chain', name);
  }
  const wanted = objects.filter(({ metadata }) => name === undefined || metadata.name === name);
  const nodes = [];
  for (const own of Map.groupBy(wanted, ({ metadata }) => `${metadata.namespace}/${metadata.name}`).values()) {
    const statefulSet = own.find((one) => one.kind === 'StatefulSet');
    const files = own.find((one) => one.kind === 'ConfigMap');
    const service = own.find((one) => one.kind === 'Service');
    if (statefulSet === undefined || files === undefined) continue;
    nodes.push({
      name: statefulSet.metadata.name,
      namespace: statefulSet.metadata.namespace ?? '',
      values: liveValues(documentIn(files, 'values.json') ?? {}, statefulSet, files, service),
      areApart: requiresApart(statefulSet),
      isHelmManaged: statefulSet.metadata.labels?.[MANAGER_LABEL] === 'Helm',
      statefulSet,
    });
  }
  return nodes;
}

/** Throws CLI_NODE unless exactly one node fits. */
export async function findNode(kube: KubeApi, { node, chainNamespace }: NodeChoice): Promise<InstalledNode> {
  const found = await installedNodes(kube, chainNamespace, node);
  if (found.length > 1)
    refuse(
      `the cluster has several nodes: ${found.map(({ name, namespace }) => `${name} in ${namespace}`).join(', ')}`,
      `Choose one with ${node === undefined ? '--node NAME' : '--chain-namespace NAMESPACE'}.`,
    );
  const where = chainNamespace === undefined ? 'this cluster' : `the namespace ${chainNamespace}`;
  return (
    found[0] ??
    refuse(
      `no node ${node === undefined ? '' : `${node} `}runs as a pod in ${where}`,
      'See `kubectl chain node list`, and check --context and --chain-namespace. For a node on a host, see docs/install/hosts.md.',
    )
  );
}
