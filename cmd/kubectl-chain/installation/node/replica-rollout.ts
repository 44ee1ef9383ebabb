/**
 * Restarts replicas one at a time. Kubernetes' own rolling update looks only at the pods that it has already replaced, so it would stop a replica while
 * another one is down. The plugin therefore pauses it, and evicts each pod itself: the disruption budget then also covers a drain at the same time.
 */
import type { Pod } from '../../../../src/kube/objects.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { failedWith } from '../../../../src/review/cluster/api-status.ts';
import { pollUntil } from '../../core/terminal/poll.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import type { KubeObject } from './objects/parts.ts';
import { ROLLING_UPDATE } from './objects/replicas.ts';
import type { Write } from './plan.ts';
import { refuse } from './refuse.ts';
import { deleteStuckPods, isUp, refuseFailed, refuseLate, rolloutsOf, type Rollouts } from './rollout.ts';
import { valueAt, type NodeSpec } from './values.ts';

export const PAUSED = { type: 'OnDelete' };

export const isPaused = (set: unknown): boolean => valueAt(set, ['spec', 'updateStrategy', 'type']) === PAUSED.type;

/** The write of a StatefulSet, such that Kubernetes replaces none of its pods. */
export const paused = ({ before, after }: Write): Write => ({
  before,
  after: { ...(after as KubeObject), spec: { ...(after?.['spec'] as object), updateStrategy: PAUSED } },
});

/** By the pods, because the StatefulSet still counts one that is terminating as ready. */
export const areAllUp = async (kube: KubeApi, node: NodeSpec): Promise<boolean> =>
  (await rolloutsOf(kube, node))?.pods.every(isUp) === true;

/** Says what a restart does while replicas are down. Throws CLI_NODE if it cannot succeed, or could stop a further one. */
export async function checkReplicas(terminal: Terminal, kube: KubeApi, node: NodeSpec, waits: boolean): Promise<void> {
  const { namespace, values } = node;
  const { pods = [] } = (await rolloutsOf(kube, node)) ?? {};
  const down = pods.filter((pod) => !isUp(pod));
  for (const { name } of down) {
    const log = await kube.attempt(['logs', name, '--container=keys', '--tail=1', `--namespace=${namespace}`]);
    if (Buffer.from(log.stdout).includes('waits for a copy'))
      refuse(
        `pod ${namespace}/${name} has an empty volume, so no other replica may restart`,
        `Nothing was changed. First run \`kubectl chain node rebuild ${name}\`, or finish \`kubectl chain node scale ${values.replicas}\`.`,
      );
    if (down.length === pods.length) continue;
    if (!waits)
      refuse(
        `pod ${namespace}/${name} is not ready, and Kubernetes would restart another replica anyway`,
        'Nothing was changed. Leave out --no-wait, so that this pod is updated first, and the others once it is ready.',
      );
    terminal.stderr(`note: pod ${name} is not ready. It is updated first, and the others only once it is ready\n`);
  }
}

/** Returns when no pod is outdated, and gives a paused update back to Kubernetes. `timeoutMs` is for each pod. Throws CLI_NODE. */
export async function restartReplicas(
  terminal: Terminal,
  kube: KubeApi,
  node: NodeSpec,
  timeoutMs: number,
): Promise<void> {
  let last: Rollouts | undefined;
  let [isDone, refusal] = [false, ''];
  const advance = async (): Promise<boolean> => {
    // A lost request says nothing about the pods.
    const now = await rolloutsOf(kube, node).catch(() => undefined);
    if (now === undefined) return false;
    const { set, pods } = (last = now);
    const next = pods.findLast(({ outdated }) => outdated !== undefined)?.outdated;
    isDone = !isPaused(set) || next === undefined;
    if (isDone || next === undefined) return true;
    refuseFailed(node, pods);
    refusal = '';
    if (await deleteStuckPods(kube, node, pods)) return true;
    if (!pods.every(isUp) || set.status?.availableReplicas !== pods.length) return false;
    refusal = await evict(kube, next);
    if (refusal === '') terminal.stderr(`restarting pod ${node.namespace}/${next.metadata?.name}\n`);
    return refusal === '';
  };
  while (!isDone) {
    if (await pollUntil(terminal, timeoutMs, advance)) continue;
    if (refusal !== '') refuse(refusal, `See \`kubectl get poddisruptionbudgets -n ${node.namespace}\`.`);
    await refuseLate(
      kube,
      node,
      last?.pods.find((pod) => !isUp(pod)),
      timeoutMs,
    );
  }
  if (!isPaused(last?.set)) return;
  const patch = JSON.stringify({ spec: { updateStrategy: ROLLING_UPDATE } });
  await kube.run([
    ...['patch', `statefulset/${node.name}`, `--namespace=${node.namespace}`],
    ...['--type=merge', `--patch=${patch}`, '--field-manager=kubectl-chain'],
  ]);
}

/** Returns why the pod stays, or the empty text. */
async function evict(kube: KubeApi, { metadata }: Pod): Promise<string> {
  const { name, namespace, uid } = metadata ?? {};
  const eviction = {
    apiVersion: 'policy/v1',
    kind: 'Eviction',
    metadata: { name, namespace },
    deleteOptions: { preconditions: { uid } },
  };
  try {
    const path = `/api/v1/namespaces/${namespace}/pods/${name}/eviction`;
    await kube.run(['create', `--raw=${path}`, '--filename=-'], JSON.stringify(eviction));
    return '';
  } catch (error) {
    if (!isChainError(error, 'CLI_KUBECTL') || failedWith(error, 'Forbidden')) throw error;
    return `pod ${namespace}/${name} cannot be evicted: ${error.payload.reason}`;
  }
}
