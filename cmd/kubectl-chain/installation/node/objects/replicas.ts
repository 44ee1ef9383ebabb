/** What a node has only when it runs as replicas. Pod N of its StatefulSet is replica N. */
import { isDeepStrictEqual } from 'node:util';
import { REPLICA_VARIABLE } from '../../../../../src/config/config.ts';
import type { Service, StatefulSet } from '../../../../../src/kube/objects.ts';
import { REPLICAS_ANNOTATION } from '../../../core/cluster/replica-pods.ts';
import type { Labels, NodeSpec, NodeValues } from '../values.ts';
import { metadataOf, selectorOf, when } from './parts.ts';

type Named = Pick<NodeSpec, 'name'>;

export const podName = ({ name }: Named, replica: number): string => `${name}-${replica}`;

export const replicaNumbers = (count: number): readonly number[] => Array.from({ length: count }, (_, n) => n);

const meshServiceName = ({ name }: Named, replica: number): string => `${name}-replica-${replica}`;

/** The peer address of each replica, as the chain records them. A single node needs none. */
export const replicaAddresses = (node: NodeSpec, count: number): string[] =>
  count === 1
    ? []
    : replicaNumbers(count).map((n) => `${meshServiceName(node, n)}.${node.namespace}.svc:${node.values.port}`);

export const replicasOf = ({ metadata }: Pick<StatefulSet, 'metadata'>): number =>
  Number(metadata.annotations?.[REPLICAS_ANNOTATION] ?? 1);

export function meshServices(node: NodeSpec): readonly Service[] {
  const { replicas, port } = node.values;
  return when(replicas > 1, ...replicaNumbers(replicas)).map((n) => ({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: metadataOf(node, meshServiceName(node, n)),
    spec: {
      // The replicas need each other to become ready.
      publishNotReadyAddresses: true,
      selector: { ...selectorOf(node), 'statefulset.kubernetes.io/pod-name': podName(node, n) },
      ports: [{ name: 'peer', port, targetPort: 'peer' }],
    },
  }));
}

export const REPLICA_ENV = {
  name: REPLICA_VARIABLE,
  valueFrom: { fieldRef: { apiVersion: 'v1', fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" } },
};

const MACHINE_LABEL = 'kubernetes.io/hostname';

/** Not a second spread constraint: the scheduler would then ignore both constraints on machines without a zone. */
export function preferApart(node: Named): object {
  const weights = { [MACHINE_LABEL]: 100, 'topology.kubernetes.io/zone': 20 };
  return {
    preferredDuringSchedulingIgnoredDuringExecution: Object.entries(weights).map(([topologyKey, weight]) => ({
      weight,
      podAffinityTerm: { topologyKey, labelSelector: { matchLabels: selectorOf(node) } },
    })),
  };
}

/** Only pods with this label exclude each other. The rule of a running pod also binds new ones, so without the label it could never be relaxed. */
const APART_LABEL = { 'kubectl-chain.dev/separate-machine': 'true' };

function requireApart(node: Named): object {
  const labelSelector = { matchLabels: { ...selectorOf(node), ...APART_LABEL } };
  return {
    ...preferApart(node),
    requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: MACHINE_LABEL, labelSelector }],
  };
}

export const isPlacedAutomatically = ({ replicas, separateMachines, affinity }: NodeValues): boolean =>
  replicas > 1 && separateMachines === 'auto' && !('podAntiAffinity' in affinity);

function mustBeApart({ values, areApart = false }: NodeSpec): boolean {
  if (values.replicas === 1 || 'podAntiAffinity' in values.affinity) return false;
  return values.separateMachines === 'auto' ? areApart : values.separateMachines;
}

export const replicasApart = (node: NodeSpec): object => (mustBeApart(node) ? requireApart(node) : preferApart(node));

export const apartLabels = (node: NodeSpec): Labels => (mustBeApart(node) ? APART_LABEL : {});

export const requiresApart = (set: StatefulSet): boolean =>
  isDeepStrictEqual(set.spec?.template.spec?.affinity?.podAntiAffinity, requireApart(set.metadata));

export const ROLLING_UPDATE = { type: 'RollingUpdate', rollingUpdate: { partition: 0 } };

/** Turns the StatefulSet of a single node into that of its replicas. */
export const replicated = (set: StatefulSet, replicas: number): StatefulSet => ({
  ...set,
  metadata: { ...set.metadata, annotations: { [REPLICAS_ANNOTATION]: String(replicas) } },
  spec: {
    ...set.spec!,
    replicas,
    // Time for the API servers to learn of a new pod, before the next one stops.
    minReadySeconds: 5,
    updateStrategy: ROLLING_UPDATE,
  },
});
