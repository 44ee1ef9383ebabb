/** The PersistentVolumeClaim of a node's volume. Its size can differ from the setting, which is that of the StatefulSet's template. */
import { quantityThousandths } from '../../../../src/codec/quantity.ts';
import type { PersistentVolumeClaim } from '../../../../src/kube/objects.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { failedWith } from '../../core/terminal/api-status.ts';
import { usageError } from '../../core/terminal/usage-error.ts';
import { getObjects } from './installed.ts';
import type { NodeSpec } from './values.ts';

export const claimNameOf = ({ name }: NodeSpec): string => `data-${name}-0`;

/** Arguments of kubectl. */
export const claimTarget = (node: NodeSpec): readonly string[] => [
  `persistentvolumeclaim/${claimNameOf(node)}`,
  `--namespace=${node.namespace}`,
];

export async function claimOf(kube: KubeApi, node: NodeSpec): Promise<PersistentVolumeClaim | undefined> {
  return (await getObjects<PersistentVolumeClaim>(kube, claimTarget(node)))[0];
}

export const requestedSize = (claim: PersistentVolumeClaim | undefined): string =>
  claim?.spec?.resources?.requests?.['storage'] ?? '0';

export const bytesIn = (size = '0'): number => Number((quantityThousandths(size) ?? 0n) / 1_000n);

export const largerOf = (size: string, other: string): string => (bytesIn(other) > bytesIn(size) ? other : size);

/** Throws CLI_USAGE. */
export function checkSizeFlag(size: string | undefined): void {
  if (size !== undefined && !/^\d+(\.\d+)?[MGTP]i?$/.test(size))
    throw usageError(`--volume-size ${size}: must be a number with a unit of Kubernetes, such as 50Gi or 1Ti`);
}

/** False if its storage class cannot expand volumes. */
export async function requestSize(
  kube: KubeApi,
  node: NodeSpec,
  storage: string,
  flags: readonly string[] = [],
): Promise<boolean> {
  const patch = JSON.stringify({ spec: { resources: { requests: { storage } } } });
  try {
    await kube.run(['patch', ...claimTarget(node), '--type=merge', `--patch=${patch}`, ...flags]);
    return true;
  } catch (error) {
    if (failedWith(error, 'not-expandable')) return false;
    throw error;
  }
}

/** `on-mount`: the device has the size, and kubelet grows the file system while a pod has it mounted, or mounts it. */
export function expansionOf(claim: PersistentVolumeClaim | undefined): 'pending' | 'on-mount' | 'done' {
  const { capacity, conditions = [] } = claim?.status ?? {};
  if (bytesIn(capacity?.['storage']) >= bytesIn(requestedSize(claim))) return 'done';
  return conditions.some(({ type }) => type === 'FileSystemResizePending') ? 'on-mount' : 'pending';
}
