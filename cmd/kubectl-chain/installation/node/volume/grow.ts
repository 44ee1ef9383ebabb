/** `node set --volume-size`. Each step can run again, and none needs a node that answers. */
import { durationOption } from '../../../core/chain/session.ts';
import type { KubeApi } from '../../../core/cluster/kube-api.ts';
import { confirm } from '../../../core/terminal/confirm.ts';
import { pollUntil } from '../../../core/terminal/poll.ts';
import type { Terminal } from '../../../core/terminal/terminal.ts';
import type { ChangeOptions } from '../change.ts';
import { bytesIn, claimNameOf, claimOf, expansionOf, largerOf, requestedSize, requestSize } from '../claim.ts';
import { isGateDown, throughGate } from '../gate-bypass.ts';
import type { InstalledNode } from '../installed.ts';
import { refuse } from '../refuse.ts';
import { failureOf, lastWarning, rolloutOf, START_TIMEOUT_MS, untilReady } from '../rollout.ts';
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
  const timeoutMs = durationOption('--timeout', options.timeout, START_TIMEOUT_MS) || Infinity;
  const title = `${node.namespace}/${claimNameOf(node)}`;
  const claim = await claimOf(kube, node);
  const present = largerOf(node.values.storage.size, requestedSize(claim));
  if (bytesIn(size) < bytesIn(present))
    refuse(
      `the volume ${title} has ${present}, and cannot shrink to ${size}`,
      'Give a larger size with its unit, as in 50Gi.',
    );
  const growsClaim = claim !== undefined && bytesIn(size) > bytesIn(requestedSize(claim));
  const growsTemplate = !node.isHelmManaged && bytesIn(size) > bytesIn(node.values.storage.size);
  if (growsClaim && claim.status?.phase !== 'Bound')
    refuse(
      `the claim ${title} has no volume yet`,
      `Nothing was changed. See why: kubectl describe pvc ${claimNameOf(node)} -n ${node.namespace}`,
    );
  const expand = async (flags?: readonly string[]): Promise<void> => {
    if (growsClaim && !(await requestSize(kube, node, size, flags)))
      refuse(
        `the StorageClass of the volume ${title} does not allow expansion`,
        `Nothing was changed. Move the node to a new volume: kubectl chain node move --node ${node.name} --volume-size ${size}`,
      );
  };
  const isChanged = growsClaim || growsTemplate;
  if (isChanged)
    terminal.stderr(`  volume ${title}: ${growsClaim ? requestedSize(claim) : node.values.storage.size} -> ${size}\n`);
  if (growsClaim && node.isHelmManaged)
    terminal.stderr('note: leave storage.size of the release as it is, because Helm cannot change it\n');
  await expand(['--dry-run=server']).catch((error: unknown) => {
    if (!isGateDown(error)) throw error;
    if (options.bypassGate !== true) refuse((error as Error).message, 'The gate is down. Add --bypass-gate.');
  });
  if (options.dryRun === true) return isChanged;
  if (isChanged) await confirm(terminal, options, `grow the volume ${title}, which cannot be undone`);
  await throughGate(terminal, kube, node, options.bypassGate === true, async () => {
    await expand();
    if (growsTemplate) await replaceTemplate(terminal, kube, node, { ...node.values.storage, size });
  });
  if (claim !== undefined && options.wait !== false) await untilGrown(terminal, kube, node, timeoutMs);
  return isChanged;
}

async function untilGrown(terminal: Terminal, kube: KubeApi, node: NodeSpec, timeoutMs: number): Promise<void> {
  const { name, namespace } = node;
  const expansion = async () => expansionOf(await claimOf(kube, node));
  if ((await expansion()) !== 'done') terminal.stderr('waiting for the storage driver\n');
  if (!(await pollUntil(terminal, timeoutMs, async () => (await expansion()) === 'done'))) {
    const warning = await lastWarning(kube, { name: claimNameOf(node), namespace });
    refuse(
      `the volume has not grown within ${timeoutMs / 1_000} s${warning}`,
      `The request stays. Some drivers finish only while the pod restarts: kubectl delete pod ${name}-0 -n ${namespace}`,
    );
  }
  // After a full disk, kubelet would wait for up to five minutes before the next start.
  if (failureOf((await rolloutOf(kube, node))?.updated) === undefined) return;
  terminal.stderr(`restarting pod ${namespace}/${name}-0\n`);
  await kube.run(['delete', `pod/${name}-0`, `--namespace=${namespace}`, '--ignore-not-found']);
  await untilReady(terminal, kube, node, timeoutMs);
}
