/** Runs `chain-node restore` in a helper pod, on the volume of the stopped node. */
import { closeSync, openSync } from 'node:fs';
import { listAt, textAt } from '../../../../../src/change/json.ts';
import type { KubeApi } from '../../../core/cluster/kube-api.ts';
import { pollUntil } from '../../../core/terminal/poll.ts';
import { printable } from '../../../core/terminal/printable.ts';
import type { Terminal } from '../../../core/terminal/terminal.ts';
import { claimNameOf } from '../claim.ts';
import type { InstalledNode } from '../installed.ts';
import { refuse } from '../refuse.ts';
import { START_TIMEOUT_MS } from '../rollout.ts';
import type { NodeSpec } from '../values.ts';
import { withHelperPod } from './helper-pod.ts';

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

/** The node's pod must be gone. */
export async function fillVolume(
  terminal: Terminal,
  kube: KubeApi,
  node: InstalledNode,
  file: string,
  flags: readonly string[],
): Promise<void> {
  const { name, namespace, values } = node;
  const { containers = [], volumes = [], serviceAccountName } = node.statefulSet.spec?.template.spec ?? {};
  const claimName = claimNameOf(node);
  terminal.stderr(`copying the backup to the volume ${claimName}, and verifying every block\n`);
  const spec = {
    // As the successor of the node's pod, it may take over the lock that a dead machine has left on the volume.
    hostname: `${name}-0`,
    serviceAccountName,
    volumes: [...volumes, { name: 'data', persistentVolumeClaim: { claimName } }],
  };
  const volumeMounts = containers.find((container) => container.name === 'node')?.volumeMounts;
  const helper = { name: `${name}-restore`, namespace, values, spec, volumeMounts };
  await withHelperPod(terminal, kube, helper, async (exec) => {
    const command = ['chain-node', 'restore', '--config=/config/node.yaml', '--from=-', ...flags];
    const stdin = openSync(file, 'r');
    const onLine = (line: string): void => terminal.stderr(`${printable(line)}\n`);
    const output = await kube
      .run([...exec, '--stdin', '--', ...command], undefined, { stdin, onLine })
      .finally(() => closeSync(stdin));
    // kubectl may exit with 0 when a proxy closes an idle stream.
    if (!/^restored at height/m.test(Buffer.from(output).toString()))
      refuse('the connection to the pod ended before the restore', 'Run this command again.');
  });
}
