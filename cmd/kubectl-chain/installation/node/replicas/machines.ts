import { ifPermitted } from '../../../../../src/review/cluster/api-status.ts';
import type { Json, JsonObject } from '../../../../../src/types/json.ts';
import type { KubeApi } from '../../../core/cluster/kube-api.ts';
import { accepts, machineOf } from '../../../core/cluster/scheduling.ts';
import { getObjects } from '../installed.ts';
import { isPlacedAutomatically, podName, replicaNumbers } from '../objects/replicas.ts';
import type { NodeSpec } from '../values.ts';

/**
 * Decides `separateMachines: auto`. Separate machines are required only if each replica already has one to which it can return, with its volume. So the
 * rule never leaves a restarted pod Pending.
 */
export async function haveSeparateMachines(kube: KubeApi, node: NodeSpec): Promise<boolean> {
  if (!isPlacedAutomatically(node.values)) return false;
  const { replicas, nodeSelector, tolerations, affinity } = node.values;
  const names = replicaNumbers(replicas).map((n) => podName(node, n));
  const pods = await getObjects<JsonObject>(kube, ['pods', ...names, `--namespace=${node.namespace}`]);
  const used = new Set(pods.map(machineOf).filter((name) => name !== ''));
  if (used.size < replicas) return false;
  const machines = await ifPermitted(getObjects<JsonObject>(kube, ['nodes', ...used]));
  const spec: object = { nodeSelector, tolerations, affinity };
  // Like the chart, a user who may not read the machines goes by the pods alone.
  return machines === undefined || machines.filter((machine) => accepts(machine, spec as Json)).length === replicas;
}
