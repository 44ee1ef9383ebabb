/**
 * Gives the node's claim another volume. A StatefulSet fixes the name of its claim, and a claim cannot be renamed, so claims are deleted and created again.
 *
 * Meanwhile both volumes have the reclaim policy Retain, and a ConfigMap names them. The creation of the node's claim on the new volume commits the swap:
 * `settleSwap` completes it after that, and undoes it before that, also in a later run of the command.
 */
import type { ConfigMap, PersistentVolumeClaim } from '../../../../../src/kube/objects.ts';
import type { KubeApi } from '../../../core/cluster/kube-api.ts';
import { ifPermitted } from '../../../../../src/review/cluster/api-status.ts';
import { pollUntil } from '../../../core/terminal/poll.ts';
import type { Terminal } from '../../../core/terminal/terminal.ts';
import { write } from '../apply.ts';
import { bytesIn, claimNameOf, claimOf, requestedSize } from '../claim.ts';
import { getObjects } from '../installed.ts';
import { refuse } from '../refuse.ts';
import { START_TIMEOUT_MS } from '../rollout.ts';
import { valueAt, type Labels, type NodeSpec } from '../values.ts';
import { scale, untilStopped } from './stop.ts';

/** Annotations of a claim that Kubernetes writes about its binding. */
const OF_BINDING = /^(pv|volume|volume\.beta|kubectl)\.kubernetes\.io\//;

/** On the new claim of a swap that was undone: all that its volume has is an outdated copy. */
const OUTDATED_COPY = 'kubectl-chain.dev/outdated-copy';

export interface Storage {
  readonly size: string;
  readonly storageClassName: string;
}

interface Volume {
  readonly name: string;
  readonly reclaimPolicy: string;
  readonly claimSpec: object;
}

interface Swap {
  readonly from: Volume;
  readonly to: Volume;
  /** Of the node's claim. */
  readonly metadata: { readonly labels: Labels; readonly annotations: Labels };
  /** The claim that keeps the old volume. */
  readonly keptAs: string;
  /** Of the StatefulSet, before the move. */
  readonly replicas: number;
}

export const newClaimNameOf = (node: NodeSpec): string => `${claimNameOf(node)}-new`;

const recordOf = ({ name, namespace }: NodeSpec) => [`configmap/${name}-move`, `--namespace=${namespace}`];
const claimArgs = ({ namespace }: NodeSpec, name: string) => [
  `persistentvolumeclaim/${name}`,
  `--namespace=${namespace}`,
];

const claimNamed = async (kube: KubeApi, node: NodeSpec, name: string) =>
  (await getObjects<PersistentVolumeClaim>(kube, claimArgs(node, name)))[0];

const deleteClaim = (kube: KubeApi, node: NodeSpec, name: string): Promise<unknown> =>
  kube.run(['delete', ...claimArgs(node, name), '--ignore-not-found', '--timeout=120s']);

const patchVolume = (kube: KubeApi, { name }: Volume, spec: object): Promise<unknown> =>
  kube.run(['patch', `persistentvolume/${name}`, '--type=merge', `--patch=${JSON.stringify({ spec })}`]);

async function reclaimPolicyOf(kube: KubeApi, name: string): Promise<string> {
  const [volume] = await getObjects(kube, [`persistentvolume/${name}`]);
  return valueAt(volume, ['spec', 'persistentVolumeReclaimPolicy']) as string;
}

async function volumeOf(kube: KubeApi, claim: PersistentVolumeClaim | undefined): Promise<Volume> {
  const {
    volumeName: name = '',
    storageClassName = '',
    accessModes,
    resources,
    volumeAttributesClassName,
  } = claim?.spec ?? {};
  const claimSpec = { volumeName: name, storageClassName, accessModes, resources, volumeAttributesClassName };
  return { name, reclaimPolicy: await reclaimPolicyOf(kube, name), claimSpec };
}

export async function unfinishedSwap(kube: KubeApi, node: NodeSpec): Promise<Swap | undefined> {
  const text = (await getObjects<ConfigMap>(kube, recordOf(node)))[0]?.data?.['swap.json'];
  return text === undefined ? undefined : (JSON.parse(text) as Swap);
}

/** Meanwhile the node may have no claim: a start would give it an empty volume, and a restore would give up records that are intact. Throws CLI_NODE. */
export async function refuseDuringSwap(kube: KubeApi, node: NodeSpec): Promise<void> {
  if ((await ifPermitted(unfinishedSwap(kube, node))) === undefined) return;
  refuse(
    `a move of the node ${node.name} to another volume has not finished`,
    'Nothing was changed, and its data is kept. Run the same `kubectl chain node move` again, or see "An interrupted move" in docs/reference/recovery.md.',
  );
}

/** Keeps the claim of an earlier attempt if it fits: a class without a provisioner may have no other volume. Returns true if its files may be deleted. */
export async function ensureNewClaim(
  kube: KubeApi,
  node: NodeSpec,
  { size, storageClassName }: Storage,
): Promise<boolean> {
  const metadata = { name: newClaimNameOf(node), namespace: node.namespace };
  const earlier = await claimNamed(kube, node, metadata.name);
  if (earlier?.spec?.storageClassName === storageClassName && bytesIn(requestedSize(earlier)) === bytesIn(size))
    return earlier.metadata?.annotations?.[OUTDATED_COPY] === 'true';
  await deleteClaim(kube, node, metadata.name);
  const spec = { accessModes: ['ReadWriteOnce'], storageClassName, resources: { requests: { storage: size } } };
  await write(kube, { before: undefined, after: { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, spec } });
  return false;
}

/** Both claims must be bound. The node may still run. */
export async function beginSwap(terminal: Terminal, kube: KubeApi, node: NodeSpec, replicas: number): Promise<Swap> {
  const claim = await claimOf(kube, node);
  const { labels = {}, annotations = {} } = claim?.metadata ?? {};
  const swap = {
    from: await volumeOf(kube, claim),
    to: await volumeOf(kube, await claimNamed(kube, node, newClaimNameOf(node))),
    metadata: {
      labels,
      annotations: Object.fromEntries(Object.entries(annotations).filter(([key]) => !OF_BINDING.test(key))),
    },
    keptAs: `${claimNameOf(node)}-until-${new Date(terminal.nowMs()).toISOString().replace(/\D/g, '').slice(0, 14)}`,
    replicas,
  };
  const metadata = { name: `${node.name}-move`, namespace: node.namespace };
  await write(kube, {
    before: undefined,
    after: { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { 'swap.json': JSON.stringify(swap) } },
  });
  for (const volume of [swap.from, swap.to])
    await patchVolume(kube, volume, { persistentVolumeReclaimPolicy: 'Retain' });
  return swap;
}

/** No pod may use either claim. `checkCopy` throws if the copy is outdated; it runs when nothing can write to the old volume any more. */
export async function commitSwap(
  terminal: Terminal,
  kube: KubeApi,
  node: NodeSpec,
  swap: Swap,
  checkCopy: () => Promise<void>,
): Promise<void> {
  await checkCopy();
  for (const { name } of [swap.from, swap.to])
    if ((await reclaimPolicyOf(kube, name)) !== 'Retain')
      refuse(
        `something has reset the reclaim policy of the volume ${name}`,
        'Make sure that the volume keeps the reclaim policy Retain, and run this command again.',
      );
  for (const name of [newClaimNameOf(node), claimNameOf(node)]) await deleteClaim(kube, node, name);
  await checkCopy();
  await bind(terminal, kube, node, swap.to, { ...swap.metadata, name: claimNameOf(node) });
}

/** Starts the node on one of the two volumes. Returns true for the new one. */
export async function settleSwap(terminal: Terminal, kube: KubeApi, node: NodeSpec, swap: Swap): Promise<boolean> {
  const { from, to, metadata } = swap;
  const name = claimNameOf(node);
  const claim = await claimOf(kube, node);
  const present = claim?.spec?.volumeName;
  if (present !== undefined && present !== from.name && present !== to.name)
    refuse(
      `an interrupted move left the node's data on the volume ${from.name}, but the claim ${name} is now bound to ${present}`,
      'Nothing was deleted. See "An interrupted move" in docs/reference/recovery.md.',
    );
  const isMoved = present === to.name;
  if (!isMoved && (present === undefined || claim?.metadata?.deletionTimestamp !== undefined)) {
    await scale(kube, node, 0);
    await untilStopped(terminal, kube, node);
    await deleteClaim(kube, node, name);
  }
  // While both volumes are reserved for the node's claim, Kubernetes could give it either.
  if (!isMoved) await bind(terminal, kube, node, to, { name: newClaimNameOf(node) });
  await bind(terminal, kube, node, isMoved ? to : from, { ...metadata, name });
  await scale(kube, node, isMoved ? 1 : swap.replicas);
  if (isMoved) await bind(terminal, kube, node, from, { name: swap.keptAs });
  for (const volume of [from, to])
    await patchVolume(kube, volume, { persistentVolumeReclaimPolicy: volume.reclaimPolicy });
  if (!isMoved)
    await kube.run(['annotate', ...claimArgs(node, newClaimNameOf(node)), `${OUTDATED_COPY}=true`, '--overwrite']);
  await kube.run(['delete', ...recordOf(node)]);
  return isMoved;
}

/** Returns when a claim of this name is bound to the volume. The volume is reserved for that name, so no other claim can take it in between. */
async function bind(
  terminal: Terminal,
  kube: KubeApi,
  node: NodeSpec,
  volume: Volume,
  metadata: { readonly name: string },
): Promise<void> {
  const [{ namespace }, { name }] = [node, metadata];
  if ((await claimNamed(kube, node, name)) === undefined) {
    await patchVolume(kube, volume, { claimRef: { namespace, name, uid: null, resourceVersion: null } });
    const after = {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { ...metadata, namespace },
      spec: volume.claimSpec,
    };
    await write(kube, { before: undefined, after });
  }
  const isBound = await pollUntil(terminal, START_TIMEOUT_MS, async () => {
    const claim = await claimNamed(kube, node, name);
    return claim?.status?.phase === 'Bound' && claim.spec?.volumeName === volume.name;
  });
  if (!isBound)
    refuse(
      `the claim ${name} is not bound to the volume ${volume.name}`,
      `Both volumes are kept. See \`kubectl describe pvc ${name} -n ${namespace}\`, and run this command again.`,
    );
}
