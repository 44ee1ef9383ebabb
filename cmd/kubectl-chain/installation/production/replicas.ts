import { offered, onNode, SEE_STATUS } from '../../../../src/client/problems/problem.ts';
import { companyStatuses, replicaState, type CompanyAnswer } from '../../core/chain/replica-statuses.ts';
import { counted } from '../../../../src/codec/english.ts';
import { at, listAt, textAt } from '../../../../src/change/json.ts';
import { faultyMax } from '../../../../src/math/quorum.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { listOf } from '../../../../src/review/cluster/list-of.ts';
import { nameOf } from '../../../../src/review/cluster/objects.ts';
import { verdict, type Item, type ItemContext } from './item.ts';

const isReady = (podOrNode: JsonObject): boolean =>
  at(podOrNode, 'metadata', 'deletionTimestamp') === undefined &&
  listAt(podOrNode, 'status', 'conditions').some((one) => at(one, 'type') === 'Ready' && at(one, 'status') === 'True');

export async function replicasItem({
  kube,
  session,
  namespace,
  name: node,
  replicas,
  nowMs,
}: ItemContext): Promise<Item> {
  const name = 'replicas';
  if (replicas === 1) {
    const text = 'Governed changes are refused whenever the only node restarts or is upgraded.';
    return { name, ...verdict('missing', text, offered('scale', 'kubectl chain node scale 4')) };
  }
  const [pods, machines = []] = await Promise.all([
    listOf(kube, `/api/v1/namespaces/${namespace}/pods`),
    listOf(kube, '/api/v1/nodes?limit=100'),
  ]);
  if (pods === undefined) return { name, ...verdict('unknown', `You may not list the pods in ${namespace}.`) };
  const names = Array.from({ length: replicas }, (_, replica) => `${node}-${replica}`);
  const own = pods.filter((pod) => names.includes(nameOf(pod)));
  const answers = session === undefined ? [] : await companyStatuses(session.reader);
  return judgeReplicas(replicas, own, machines, nowMs, answers.find((answer) => answer.replicas?.size)?.replicas);
}

/** Replicas that share a machine need action only if the cluster has room to spread them. Otherwise the summary names the limit. */
export function judgeReplicas(
  replicas: number,
  pods: readonly JsonObject[],
  machines: readonly JsonObject[],
  nowMs: number,
  statuses?: CompanyAnswer['replicas'],
): Item {
  const name = 'replicas';
  // Kubernetes calls a pod ready even if its replica is cut off from the others, or does not sign.
  const signs = (pod: JsonObject): boolean =>
    statuses === undefined || replicaState(statuses.get(Number(nameOf(pod).split('-').at(-1)))) === 'ready';
  const ready = pods.filter((pod) => isReady(pod) && signs(pod));
  const byMachine = Map.groupBy(ready, (pod) => textAt(pod, 'spec', 'nodeName'));
  const count = `${ready.length} of ${replicas} are ready, on ${counted(byMachine.size, 'machine')}.`;
  if (ready.length < replicas) return { name, ...verdict('failing', count, SEE_STATUS) };
  const perMachineMax = faultyMax(replicas);
  const surplus = [...byMachine.values()].flatMap((together) => together.slice(perMachineMax));
  const last = surplus.at(-1);
  if (last === undefined) return { name, ...verdict('done', count), lastWorkedMs: nowMs };
  const free = machines.filter((machine) => !byMachine.has(nameOf(machine)) && surelyAccepts(machine, last));
  const needed = Math.ceil(replicas / perMachineMax);
  const movable = `${count} If one machine fails, governed changes may be refused. The cluster has a free machine for ${nameOf(last)}.`;
  if (byMachine.size + free.length >= needed)
    return { name, ...verdict('missing', movable, onNode(`rebuild ${nameOf(last)}`)) };
  const text = `${count} That is enough for restarts and upgrades. To survive the loss of a machine, the replicas need ${needed} machines.`;
  return { name, ...verdict('done', text), lastWorkedMs: nowMs };
}

/** False if only the scheduler could tell, so that nobody is asked to move a pod that has nowhere to go. */
function surelyAccepts(machine: JsonObject, pod: JsonObject): boolean {
  const selector = Object.entries((at(pod, 'spec', 'nodeSelector') ?? {}) as JsonObject);
  return (
    isReady(machine) &&
    at(machine, 'spec', 'unschedulable') !== true &&
    listAt(machine, 'spec', 'taints').length === 0 &&
    at(pod, 'spec', 'affinity', 'nodeAffinity') === undefined &&
    selector.every(([key, value]) => at(machine, 'metadata', 'labels', key) === value)
  );
}
