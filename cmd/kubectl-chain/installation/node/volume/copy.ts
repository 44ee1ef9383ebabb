/** The part of a move during which the node is down. */
import { tell } from '../../../core/terminal/tell.ts';
import { isChainError } from '../../../../../src/errors/chain-error.ts';
import type { KubeApi } from '../../../core/cluster/kube-api.ts';
import type { Terminal } from '../../../core/terminal/terminal.ts';
import { claimNameOf } from '../claim.ts';
import { isGateDown } from '../gate-bypass.ts';
import { findNode, type InstalledNode } from '../installed.ts';
import { refuse } from '../refuse.ts';
import { COPY_DONE, COPY_SCRIPT } from './copy-script.ts';
import { besideUserOf, withHelperPod } from './helper-pod.ts';
import { scale, untilStopped } from './stop.ts';
import { beginSwap, commitSwap, ensureNewClaim, newClaimNameOf, type Storage } from './swap.ts';

/** The node stops only when the new volume is mounted, and has room. */
export async function copyAndSwap(
  terminal: Terminal,
  kube: KubeApi,
  node: InstalledNode,
  storage: Storage,
): Promise<void> {
  const { name, namespace, values, statefulSet } = node;
  const claims = { old: claimNameOf(node), new: newClaimNameOf(node) };
  const hasOutdatedCopy = await ensureNewClaim(kube, node, storage);
  terminal.stderr('waiting for the new volume\n');
  const helper = {
    name: `${name}-move`,
    namespace,
    values,
    spec: {
      ...(await besideUserOf(kube, namespace, claims.old)),
      serviceAccountName: statefulSet.spec?.template.spec?.serviceAccountName,
      volumes: Object.entries(claims).map(([mount, claimName]) => ({
        name: mount,
        persistentVolumeClaim: { claimName },
      })),
    },
    volumeMounts: [
      { name: 'old', mountPath: '/old', readOnly: true },
      { name: 'new', mountPath: '/new' },
    ],
  };
  const liveSet = async () => (await findNode(kube, { node: name, chainNamespace: namespace })).statefulSet;
  const { swap, stopped } = await withHelperPod(terminal, kube, helper, async (exec) => {
    await runScript(terminal, kube, exec, hasOutdatedCopy ? 'clear' : 'check');
    const begun = await beginSwap(terminal, kube, node, statefulSet.spec?.replicas ?? 1);
    terminal.stderr('stopping the node. If this command is interrupted, run it again\n');
    await scale(kube, node, 0);
    const scaled = await liveSet();
    await untilStopped(terminal, kube, node);
    await runScript(terminal, kube, exec, 'copy');
    return { swap: begun, stopped: scaled };
  });
  terminal.stderr('switching to the new volume\n');
  await commitSwap(terminal, kube, node, swap, async () => {
    if (stopped.spec?.replicas !== 0 || (await liveSet()).metadata.generation !== stopped.metadata.generation)
      refuse(
        `something has changed statefulset/${name} during the copy, so the node may have written data that was not copied`,
        'Suspend the tool that manages it, such as Argo CD or Flux, and run this command again.',
      );
  });
}

async function runScript(
  terminal: Terminal,
  kube: KubeApi,
  exec: readonly string[],
  mode: 'check' | 'clear' | 'copy',
): Promise<void> {
  let isDone = false;
  const onLine = (line: string): void => {
    isDone = line === COPY_DONE;
    if (!isDone) tell(terminal, line);
  };
  // On standard input, because the log records the arguments of an exec.
  await kube
    .run([...exec, '--stdin', '--', 'node', '-', mode, '/old', '/new'], COPY_SCRIPT, { onLine })
    .catch((error: unknown) => {
      if (!isChainError(error, 'CLI_KUBECTL') || isGateDown(error)) throw error;
      refuse(
        `the node's files cannot be copied: ${error.payload.reason.split('\n')[0]}`,
        'Correct this, or choose another --volume-size or --storage-class, and run the command again.',
      );
    });
  if (!isDone) refuse('the connection to the pod ended before the copy was complete', 'Run this command again.');
}
