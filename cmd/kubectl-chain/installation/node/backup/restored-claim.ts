/** The volume that a restore fills. */
import type { KubeApi } from '../../../core/cluster/kube-api.ts';
import { pollUntil } from '../../../core/terminal/poll.ts';
import type { Terminal } from '../../../core/terminal/terminal.ts';
import { createIfAbsent } from '../apply.ts';
import {
  bytesIn,
  claimNameOf,
  claimOf,
  claimTarget,
  expansionOf,
  largerOf,
  requestedSize,
  requestSize,
} from '../claim.ts';
import type { InstalledNode } from '../installed.ts';
import { mergePatch } from '../merge.ts';
import { selectorOf } from '../objects/parts.ts';
import { START_TIMEOUT_MS } from '../rollout.ts';
import type { NodeSpec } from '../values.ts';
import { clusterStateIn, type PodBackup } from './pod-backup.ts';
import { isInstalled } from './restore-checks.ts';
import { warn } from '../../../core/terminal/tell.ts';

const GIB = 2 ** 30;
/** A file system needs a part of its volume, and the node needs room to start. */
const FILLED_MAX = 0.9;

/** The size that the volume had at the backup, or a later or chosen one; more if the data would not fit. */
export function sizeFor(backup: Omit<PodBackup, 'manifest'>, target: NodeSpec, chosen: string): string {
  const saved = clusterStateIn(backup)?.values.storage.size ?? chosen;
  const size = isInstalled(target) ? largerOf(chosen, saved) : chosen;
  return backup.dataBytes <= FILLED_MAX * bytesIn(size) ? size : `${Math.ceil((2 * backup.dataBytes) / GIB)}Gi`;
}

/** Creates the claim, or grows one that has returned with its first size. If that is impossible, the node finds out whether the backup fits. */
export async function prepareClaim(
  terminal: Terminal,
  kube: KubeApi,
  node: InstalledNode,
  size: string,
): Promise<void> {
  const name = claimNameOf(node);
  const before = await claimOf(kube, node);
  const isSmaller = before !== undefined && bytesIn(requestedSize(before)) < bytesIn(size);
  // A claim without a volume cannot grow, and has nothing to lose.
  if (isSmaller && before.spec?.volumeName === undefined)
    await kube.run(['delete', ...claimTarget(node), '--wait=false']);
  await createIfAbsent(terminal, kube, {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name, namespace: node.namespace, labels: selectorOf(node) },
    spec: mergePatch(node.statefulSet.spec?.volumeClaimTemplates?.[0]?.spec, {
      resources: { requests: { storage: size } },
    }),
  });
  const claim = await claimOf(kube, node);
  const present = requestedSize(claim);
  if (bytesIn(present) >= bytesIn(size)) return;
  terminal.stderr(`growing the volume ${name} from ${present} to ${size}\n`);
  const hasGrown =
    claim?.status?.phase === 'Bound' &&
    (await requestSize(kube, node, size)) &&
    (await pollUntil(terminal, START_TIMEOUT_MS, async () => expansionOf(await claimOf(kube, node)) !== 'pending'));
  if (!hasGrown)
    warn(terminal, `the storage driver has not grown the volume, so the restore continues with ${present}`);
}
