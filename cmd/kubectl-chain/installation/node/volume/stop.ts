/** Stops a node, so that another pod may use its volume. */
import { listAt, textAt } from '../../../../../src/change/json.ts';
import type { KubeApi } from '../../../core/cluster/kube-api.ts';
import { pollUntil } from '../../../core/terminal/poll.ts';
import type { Terminal } from '../../../core/terminal/terminal.ts';
import { refuse } from '../refuse.ts';
import { START_TIMEOUT_MS } from '../rollout.ts';
import type { NodeSpec } from '../values.ts';

export async function scale(kube: KubeApi, { name, namespace }: NodeSpec, replicas: number): Promise<void> {
  await kube.run(['scale', `statefulset/${name}`, `--namespace=${namespace}`, `--replicas=${replicas}`]);
}

/** The pod of a dead machine never ends, and only a person can know that the machine is off. */
export async function untilStopped(terminal: Terminal, kube: KubeApi, { name, namespace }: NodeSpec): Promise<void> {
  const pod = () => kube.get(`/api/v1/namespaces/${namespace}/pods/${name}-0`);
  const machine = textAt(await pod(), 'spec', 'nodeName');
  const remedy = `Make sure that the machine ${machine} is off, and run: kubectl delete pod ${name}-0 -n ${namespace} --force`;
  const found = machine === '' ? undefined : await kube.get(`/api/v1/nodes/${machine}`).catch(() => undefined);
  if (listAt(found, 'status', 'conditions').some((one) => textAt(one, 'status') === 'Unknown'))
    terminal.stderr(`waiting for pod ${namespace}/${name}-0, whose machine does not answer. ${remedy}\n`);
  if (!(await pollUntil(terminal, START_TIMEOUT_MS, async () => (await pod()) === undefined)))
    refuse(
      `pod ${namespace}/${name}-0 has not stopped, and two processes with its keys could sign twice`,
      `${remedy}. Then run this command again.`,
    );
}
