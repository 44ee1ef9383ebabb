/** Runs `chain-node restore` in a helper pod, on the volume of the stopped node. */
import type { Readable } from 'node:stream';
import { tell } from '../../../core/terminal/tell.ts';
import type { KubeApi } from '../../../core/cluster/kube-api.ts';
import type { Terminal } from '../../../core/terminal/terminal.ts';
import { claimNameOf } from '../claim.ts';
import type { InstalledNode } from '../installed.ts';
import { refuse } from '../refuse.ts';
import { withHelperPod } from '../volume/helper-pod.ts';

/** The node's pod must be gone. */
export async function fillVolume(
  terminal: Terminal,
  kube: KubeApi,
  node: InstalledNode,
  open: () => Readable,
  flags: readonly string[],
  signer: string | undefined,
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
    if (signer !== undefined) command.push(`--signer=${signer}`);
    const onLine = (line: string): void => tell(terminal, line);
    const output = await kube.run([...exec, '--stdin', '--', ...command], undefined, { stdin: open(), onLine });
    // kubectl may exit with 0 when a proxy closes an idle stream.
    if (!/^restored at height/m.test(Buffer.from(output).toString()))
      refuse('the connection to the pod ended before the restore was complete', 'Run this command again.');
  });
}
