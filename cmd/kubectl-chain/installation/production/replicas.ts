import { offered, SEE_STATUS } from '../../../../src/client/problems/problem.ts';
import { companyStatuses, replicaState, type CompanyAnswer } from '../../core/chain/replica-statuses.ts';
import { counted } from '../../../../src/codec/english.ts';
import { say } from '../../../../src/text/sentence.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { listOf } from '../../../../src/review/cluster/list-of.ts';
import { nameOf } from '../../../../src/review/cluster/objects.ts';
import { isReady, machineOf } from '../../core/cluster/scheduling.ts';
import { verdict, type Item, type ItemContext } from './item.ts';
import { judgePlacement } from './placement.ts';
import { readPlacement } from './placement-facts.ts';

export async function replicasItem(context: ItemContext): Promise<Item> {
  const { kube, session, namespace, name: node, replicas, nowMs } = context;
  const name = 'replicas';
  if (replicas === 1) {
    const text = 'Governed changes are refused whenever the only node restarts or is upgraded.';
    return { name, ...verdict('missing', text, offered('scale', 'kubectl chain node scale 4')) };
  }
  const pods = await listOf(kube, `/api/v1/namespaces/${namespace}/pods`);
  if (pods === undefined) return { name, ...verdict('unknown', `You may not list the pods in ${namespace}.`) };
  const names = Array.from({ length: replicas }, (_, replica) => `${node}-${replica}`);
  const own = pods.filter((pod) => names.includes(nameOf(pod)));
  const answers = session === undefined ? [] : await companyStatuses(session.reader);
  const ready = readyReplicas(own, answers.find((answer) => answer.replicas?.size)?.replicas);
  const count = `${ready.length} of ${replicas} are ready, on ${counted(new Set(ready.map(machineOf)).size, 'machine')}.`;
  if (ready.length < replicas) return { name, ...verdict('failing', count, SEE_STATUS) };
  const found = judgePlacement(await readPlacement(context, ready));
  if (found === undefined) return { name, ...verdict('done', count), lastWorkedMs: nowMs };
  return { name, ...found, text: say`${count} ${found.text}`, ...(found.state === 'done' && { lastWorkedMs: nowMs }) };
}

/** Kubernetes calls a pod ready even if its replica is cut off from the others, or does not sign. */
export function readyReplicas(
  pods: readonly JsonObject[],
  statuses?: CompanyAnswer['replicas'],
): readonly JsonObject[] {
  const signs = (pod: JsonObject): boolean =>
    statuses === undefined || replicaState(statuses.get(Number(nameOf(pod).split('-').at(-1)))) === 'ready';
  return pods.filter((pod) => isReady(pod) && signs(pod));
}
