/** The PersistentVolumeClaim of a node's volume. Its size can differ from the setting, which is that of the StatefulSet's template. */
import { quantityThousandths } from '../../../../src/codec/quantity.ts';
import type { PersistentVolumeClaim } from '../../../../src/kube/objects.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { failedWith } from '../../../../src/review/cluster/api-status.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { getObjects } from './installed.ts';
import { podName, replicaNumbers } from './objects/replicas.ts';
import type { NodeSpec } from './values.ts';

export const claimNameOf = (node: NodeSpec, replica = 0): string => `data-${podName(node, replica)}`;

/** Arguments of kubectl. */
export const claimTarget = (node: NodeSpec, replica = 0): readonly string[] => [
  `persistentvolumeclaim/${claimNameOf(node, replica)}`,
  `--namespace=${node.namespace}`,
];

export async function claimOf(kube: KubeApi, node: NodeSpec, replica = 0): Promise<PersistentVolumeClaim | undefined> {
  return (await getObjects<PersistentVolumeClaim>(kube, claimTarget(node, replica)))[0];
}

/** By the number of the replica. */
export const claimsOf = (kube: KubeApi, node: NodeSpec): Promise<readonly (PersistentVolumeClaim | undefined)[]> =>
  Promise.all(replicaNumbers(node.values.replicas).map((replica) => claimOf(kube, node, replica)));

export const requestedSize = (claim: PersistentVolumeClaim | undefined): string =>
  claim?.spec?.resources?.requests?.['storage'] ?? '0';

export const bytesIn = (size = '0'): number => Number((quantityThousandths(size) ?? 0n) / 1_000n);

export const largerOf = (size: string, other: string): string => (bytesIn(other) > bytesIn(size) ? other : size);

/** Throws CLI_USAGE. */
export function checkSizeFlag(size: string | undefined): void {
  if (size !== undefined && !/^\d+(\.\d+)?[MGTP]i?$/.test(size))
    throw usageError(`--volume-size ${size}: must be a number with a Kubernetes unit, such as 50Gi or 1Ti`);
}

/** False if its storage class cannot expand volumes. */
export async function requestSize(
  kube: KubeApi,
  node: NodeSpec,
  storage: string,
  flags: readonly string[] = [],
  replica = 0,
): Promise<boolean> {
  const patch = JSON.stringify({ spec: { resources: { requests: { storage } } } });
  try {
    await kube.run(['patch', ...claimTarget(node, replica), '--type=merge', `--patch=${patch}`, ...flags]);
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
