/** What may move a node's pod. While the only one moves, governed changes are refused. */
import { omit } from '../merge.ts';
import type { Labels, NodeSpec, NodeValues } from '../values.ts';
import { genesisOf, metadataOf, when, type KubeObject } from './parts.ts';
import { isPlacedAutomatically } from './replicas.ts';

/** The highest value below the system's classes, which GKE refuses in a namespace without a quota for them. */
const PRIORITY = 1_000_000_000;

const SAFE_TO_EVICT = 'cluster-autoscaler.kubernetes.io/safe-to-evict';

/** Only autoscalers read these annotations. A disruption budget would block drains too. */
export const DO_NOT_DISRUPT: Labels = {
  [SAFE_TO_EVICT]: 'false',
  'karpenter.sh/do-not-disrupt': 'true',
};

const isProtected = (values: NodeValues): boolean =>
  values.doNotDisrupt === 'auto' ? !values.joining && genesisOf(values).validators?.length === 1 : values.doNotDisrupt;

/** Autoscalers respect the disruption budget of replicas, and move one at a time. */
export function autoscalerAnnotations({ values, areApart = false }: NodeSpec): Labels {
  if (values.replicas === 1) return isProtected(values) ? DO_NOT_DISRUPT : {};
  if (values.doNotDisrupt === true) return DO_NOT_DISRUPT;
  // Unlike Karpenter, Cluster Autoscaler ignores a preference, and would pack the replicas onto one machine.
  if (values.doNotDisrupt === 'auto' && isPlacedAutomatically(values) && !areApart) return { [SAFE_TO_EVICT]: 'false' };
  // By default, it removes no machine with an emptyDir.
  return { [`${SAFE_TO_EVICT}-local-volumes`]: 'tmp' };
}

export const ownPriorityClassName = (namespace: string, name: string): string => `kubectl-chain-${namespace}-${name}`;

/** The node's own PriorityClass, if it needs one. */
export function priorityClasses(node: NodeSpec): readonly KubeObject[] {
  const { name, namespace, values } = node;
  return when(isProtected(values) && values.priorityClassName === '', {
    apiVersion: 'scheduling.k8s.io/v1',
    kind: 'PriorityClass',
    metadata: { ...omit(metadataOf(node), ['namespace']), name: ownPriorityClassName(namespace, name) },
    value: PRIORITY,
  });
}
