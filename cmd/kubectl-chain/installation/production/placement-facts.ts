/** What decides whether replicas survive drains and autoscalers. */
import { parseDocument } from 'yaml';
import { at, listAt, textAt } from '../../../../src/change/json.ts';
import { selectsLabels } from '../../../../src/change/index.ts';
import { ifReadable } from '../../../../src/review/cluster/api-status.ts';
import { listOf } from '../../../../src/review/cluster/list-of.ts';
import { nameOf } from '../../../../src/review/cluster/objects.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { machineOf } from '../../core/cluster/scheduling.ts';
import type { ItemContext } from './item.ts';

export interface Placement {
  /** All replicas, which are ready. */
  readonly pods: readonly JsonObject[];
  /** They only prefer separate machines, and nobody has chosen that. */
  readonly isLoose: boolean;
  /** Those that select the replicas. */
  readonly budgets: readonly JsonObject[];
  readonly machines: readonly JsonObject[];
  /** The required node affinity of each pod's volume, by the name of the pod. */
  readonly volumeAffinities: ReadonlyMap<string, Json | undefined>;
  /** An autoscaler can add a machine. */
  readonly canGrow: boolean;
  /** An autoscaler runs, and so may remove machines. */
  readonly canShrink: boolean;
  /** What the reader may not read. The other fields are empty in its place. */
  readonly hidden: readonly string[];
}

const AUTOSCALER_STATUS = 'cluster-autoscaler-status';

/** Reads only what this placement depends on, so that replicas which are kept apart need no rights outside their namespace. */
export async function readPlacement(
  { kube, namespace, values }: ItemContext,
  pods: readonly JsonObject[],
): Promise<Placement> {
  const isChosen = at(values, 'separateMachines') === false || at(values, 'affinity', 'podAntiAffinity') !== undefined;
  const isLoose = !isChosen && !pods.every(hasRequiredRule);
  const shareMachines = new Set(pods.map(machineOf)).size < pods.length;
  const [budgets, machines, groups, volumes] = await Promise.all([
    listOf(kube, `/apis/policy/v1/namespaces/${namespace}/poddisruptionbudgets`),
    shareMachines ? listOf(kube, '/api/v1/nodes') : [],
    isLoose || shareMachines ? ifReadable(nodeGroups(kube)) : [],
    shareMachines ? ifReadable(volumeAffinities(kube, namespace, pods)) : [],
  ]);
  const sources = {
    [`the PodDisruptionBudgets in ${namespace}`]: budgets,
    'the Nodes': machines,
    [`the ConfigMap kube-system/${AUTOSCALER_STATUS}`]: groups,
    "the replicas' volumes": volumes,
  };
  const selectsReplicas = (budget: JsonObject): boolean => {
    const selector = at(budget, 'spec', 'selector');
    return selector !== undefined && selectsLabels(selector, at(pods[0], 'metadata', 'labels'));
  };
  const hasKarpenter = (machines ?? []).some(
    (one) => textAt(one, 'metadata', 'labels', 'karpenter.sh/nodepool') !== '',
  );
  return {
    pods,
    isLoose,
    budgets: (budgets ?? []).filter(selectsReplicas),
    machines: machines ?? [],
    volumeAffinities: new Map(volumes),
    canGrow: hasKarpenter || (groups ?? []).some(hasRoom),
    canShrink: (groups ?? []).length > 0,
    hidden: Object.entries(sources).flatMap(([source, found]) => (found === undefined ? [source] : [])),
  };
}

const hasRequiredRule = (pod: JsonObject): boolean =>
  at(pod, 'spec', 'affinity', 'podAntiAffinity', 'requiredDuringSchedulingIgnoredDuringExecution') !== undefined;

/** The groups of machines that Cluster Autoscaler manages. */
async function nodeGroups(kube: KubeApi): Promise<readonly Json[]> {
  const found = await kube.get(`/api/v1/namespaces/kube-system/configmaps/${AUTOSCALER_STATUS}`);
  const status = parseDocument(textAt(found, 'data', 'status'));
  return status.errors.length > 0 ? [] : listAt(status.toJS() as Json, 'nodeGroups');
}

const hasRoom = (group: Json): boolean =>
  Number(at(group, 'health', 'cloudProviderTarget')) < Number(at(group, 'health', 'maxSize'));

function volumeAffinities(kube: KubeApi, namespace: string, pods: readonly JsonObject[]) {
  const entryOf = async (pod: string): Promise<readonly [string, Json | undefined]> => {
    const claim = await kube.get(`/api/v1/namespaces/${namespace}/persistentvolumeclaims/data-${pod}`);
    const volume = claim && (await kube.get(`/api/v1/persistentvolumes/${textAt(claim, 'spec', 'volumeName')}`));
    return [pod, at(volume, 'spec', 'nodeAffinity', 'required')];
  };
  return Promise.all(pods.map(nameOf).map(entryOf));
}
