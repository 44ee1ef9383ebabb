/** `node set --volume-size`. Each step can run again, and none needs a node that answers. */
import type { KubeApi } from '../../../core/cluster/kube-api.ts';
import { confirm } from '../../../core/terminal/confirm.ts';
import { pollUntil } from '../../../core/terminal/poll.ts';
import type { Terminal } from '../../../core/terminal/terminal.ts';
import { timeoutOf, type ChangeOptions } from '../change.ts';
import {
  bytesIn,
  claimNameOf,
  claimOf,
  claimsOf,
  expansionOf,
  largerOf,
  requestedSize,
  requestSize,
} from '../claim.ts';
import { isGateDown, throughGate } from '../gate-bypass.ts';
import type { InstalledNode } from '../installed.ts';
import { podName } from '../objects/replicas.ts';
import { refuse } from '../refuse.ts';
import { failureOf, lastWarning, rolloutsOf, untilReady } from '../rollout.ts';
import type { NodeSpec } from '../values.ts';
import { replaceTemplate } from './claim-template.ts';

/** Returns false if the volume has that size already. Throws CLI_NODE. */
export async function growVolume(
  terminal: Terminal,
  kube: KubeApi,
  node: InstalledNode,
  size: string,
  options: ChangeOptions,
): Promise<boolean> {
  const timeoutMs = timeoutOf(options);
  const titleOf = (replica: number): string => `${node.namespace}/${claimNameOf(node, replica)}`;
  const claims = await claimsOf(kube, node);
  for (const [replica, claim] of claims.entries()) {
    const present = largerOf(node.values.storage.size, requestedSize(claim));
    if (bytesIn(size) < bytesIn(present))
      refuse(
        `the volume ${titleOf(replica)} has a size of ${present}, and cannot shrink to ${size}`,
        'Give a larger size with its unit, as in 50Gi.',
      );
  }
  const existing = [...claims.keys()].filter((replica) => claims[replica] !== undefined);
  const growing = existing.filter((replica) => bytesIn(size) > bytesIn(requestedSize(claims[replica])));
  const growsTemplate = !node.isHelmManaged && bytesIn(size) > bytesIn(node.values.storage.size);
  for (const replica of growing)
    if (claims[replica]?.status?.phase !== 'Bound')
      refuse(
        `the claim ${titleOf(replica)} has no volume yet`,
        `Nothing was changed. See why: kubectl describe pvc ${claimNameOf(node, replica)} -n ${node.namespace}`,
      );
  const expand = async (flags?: readonly string[]): Promise<void> => {
    for (const replica of growing)
      if (!(await requestSize(kube, node, size, flags, replica)))
        refuse(
          `the StorageClass of the volume ${titleOf(replica)} does not allow expansion`,
          `Nothing was changed. Move the node to a new volume: kubectl chain node move --node ${node.name} --volume-size ${size}`,
        );
  };
  const isChanged = growing.length > 0 || growsTemplate;
  for (const replica of growing)
    terminal.stderr(`  volume ${titleOf(replica)}: ${requestedSize(claims[replica])} -> ${size}\n`);
  if (growing.length === 0 && growsTemplate)
    terminal.stderr(`  volume ${titleOf(0)}: ${node.values.storage.size} -> ${size}\n`);
  if (growing.length > 0 && node.isHelmManaged)
    terminal.stderr('note: do not change storage.size in the Helm release, because Helm cannot change it\n');
  await expand(['--dry-run=server']).catch((error: unknown) => {
    if (!isGateDown(error)) throw error;
    if (options.bypassGate !== true) refuse((error as Error).message, 'The gate is down. Add --bypass-gate.');
  });
  if (options.dryRun === true) return isChanged;
  const volumes = claims.length > 1 ? 'the volumes of all replicas' : `the volume ${titleOf(0)}`;
  if (isChanged) await confirm(terminal, options, `grow ${volumes}, which cannot be undone`);
  await throughGate(terminal, kube, node, options.bypassGate === true, async () => {
    await expand();
    if (growsTemplate) await replaceTemplate(terminal, kube, node, { ...node.values.storage, size });
  });
  if (options.wait === false) return isChanged;
  let isRestarted = false;
  for (const replica of existing) {
    await untilGrown(terminal, kube, node, replica, timeoutMs);
    if (await restartIfFailed(terminal, kube, node, replica)) isRestarted = true;
  }
  if (isRestarted) await untilReady(terminal, kube, node, timeoutMs);
  return isChanged;
}

async function untilGrown(
  terminal: Terminal,
  kube: KubeApi,
  node: NodeSpec,
  replica: number,
  timeoutMs: number,
): Promise<void> {
  const { namespace } = node;
  const expansion = async () => expansionOf(await claimOf(kube, node, replica));
  if ((await expansion()) !== 'done') terminal.stderr('waiting for the storage driver\n');
  if (!(await pollUntil(terminal, timeoutMs, async () => (await expansion()) === 'done'))) {
    const warning = await lastWarning(kube, { name: claimNameOf(node, replica), namespace });
    refuse(
      `the volume has not grown within ${timeoutMs / 1_000} s${warning}`,
      `The resize request remains in place. Some drivers finish only while the pod restarts: kubectl delete pod ${podName(node, replica)} -n ${namespace}`,
    );
  }
}

/** After a full disk, kubelet would wait for up to five minutes before the next start. */
async function restartIfFailed(terminal: Terminal, kube: KubeApi, node: NodeSpec, replica: number): Promise<boolean> {
  if (failureOf((await rolloutsOf(kube, node))?.pods[replica]?.updated) === undefined) return false;
  const pod = podName(node, replica);
  terminal.stderr(`restarting pod ${node.namespace}/${pod}\n`);
  await kube.run(['delete', `pod/${pod}`, `--namespace=${node.namespace}`, '--ignore-not-found']);
  return true;
}
