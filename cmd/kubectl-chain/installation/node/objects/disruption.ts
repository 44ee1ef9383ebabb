/** Keeps the only node on its machine: while its pod moves, governed changes are refused. */
import { omit } from '../merge.ts';
import type { Labels, NodeSpec, NodeValues } from '../values.ts';
import { genesisOf, metadataOf, when, type KubeObject } from './parts.ts';

/** The highest value below the system's classes, which GKE refuses in a namespace without a quota for them. */
const PRIORITY = 1_000_000_000;

/** Only autoscalers read these annotations. A disruption budget would block drains too. */
export const DO_NOT_DISRUPT: Labels = {
  'cluster-autoscaler.kubernetes.io/safe-to-evict': 'false',
  'karpenter.sh/do-not-disrupt': 'true',
};

const isProtected = (values: NodeValues): boolean =>
  values.doNotDisrupt === 'auto' ? !values.joining && genesisOf(values).validators?.length === 1 : values.doNotDisrupt;

/** Replicas need none, because autoscalers respect their disruption budget. */
export const autoscalerAnnotations = (values: NodeValues): Labels =>
  isProtected(values) && (values.replicas === 1 || values.doNotDisrupt === true) ? DO_NOT_DISRUPT : {};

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
