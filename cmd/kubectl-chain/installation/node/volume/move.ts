/** `node move`: copies the stopped node's files to a new volume. Unlike a backup and a restore, this loses no record. */
import { isDeepStrictEqual } from 'node:util';
import type { Pod } from '../../../../../src/kube/objects.ts';
import { KubeApi } from '../../../core/cluster/kube-api.ts';
import type { GlobalOptions } from '../../../core/output/options.ts';
import { ifPermitted } from '../../../../../src/review/cluster/api-status.ts';
import { confirm } from '../../../core/terminal/confirm.ts';
import type { Terminal } from '../../../core/terminal/terminal.ts';
import { usageError } from '../../../../../src/errors/usage-error.ts';
import { refuseDuringRestore } from '../backup/restore-mark.ts';
import { bytesIn, checkSizeFlag, claimNameOf, claimOf, requestedSize } from '../claim.ts';
import { isGateDown, throughGate, untilGateAnswers } from '../gate-bypass.ts';
import { findNode, getObjects, type InstalledNode, type NodeChoice } from '../installed.ts';
import { refuse } from '../refuse.ts';
import { untilReady } from '../rollout.ts';
import { refuseNetworkStorage } from '../storage-class.ts';
import { withImage, type NodeSpec } from '../values.ts';
import { replaceTemplate } from './claim-template.ts';
import { copyAndSwap } from './copy.ts';
import { moveReplicas } from './move-replicas.ts';
import { newClaimNameOf, settleSwap, unfinishedSwap, type Storage } from './swap.ts';

interface MoveOptions extends GlobalOptions, NodeChoice {
  readonly volumeSize?: string;
  readonly storageClass?: string;
  readonly image?: string;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
}

const HELPERS = ['move', 'backup', 'restore'];

const describe = ({ size, storageClassName }: Storage): string => `${size} (${storageClassName || 'no class'})`;

export async function move(terminal: Terminal, options: MoveOptions): Promise<void> {
  checkSizeFlag(options.volumeSize);
  if ((options.volumeSize ?? options.storageClass) === undefined)
    throw usageError('give --volume-size SIZE, --storage-class NAME, or both');
  const kube = new KubeApi(terminal, options);
  let node = await findNode(kube, options);
  refuseDuringRestore(node);
  if (node.values.replicas > 1)
    return moveReplicas(terminal, kube, node, (await planMove(kube, node, options)).wanted, options);
  const { name, namespace } = node;
  let keptAs: string | undefined;
  const settle = async (): Promise<void> => void (keptAs = (await cleanUp(terminal, kube, node)) ?? keptAs);

  if ((await unfinishedSwap(kube, node)) !== undefined) {
    terminal.stderr('An earlier move has not finished. Make sure that its command no longer runs.\n');
    if (options.dryRun === true) return terminal.stdout(`node/${name} moved (dry run)\n`);
    await confirm(terminal, options, `resume the move of the node ${namespace}/${name}`);
    await throughGate(terminal, kube, node, true, settle);
    node = await findNode(kube, options);
  }
  const { present, wanted } = await planMove(kube, node, options);
  await checkSwap(kube, node);
  const isNeeded = !isDeepStrictEqual(present, wanted);
  if (isNeeded)
    terminal.stderr(`  volume ${namespace}/${claimNameOf(node)}: ${describe(present)} -> ${describe(wanted)}
The node stops while its files are copied. The old volume is kept.
If the gate is down and refuses these writes, this command bypasses it for them.
`);
  if (options.dryRun === true) return terminal.stdout(`node/${name} ${isNeeded ? 'moved' : 'unchanged'} (dry run)\n`);
  if (isNeeded) {
    await confirm(terminal, options, `move the node ${namespace}/${name}`);
    await throughGate(terminal, kube, node, true, async () => {
      await settle();
      try {
        await copyAndSwap(terminal, kube, { ...node, values: withImage(node.values, options.image) }, wanted);
      } catch (error) {
        if (isGateDown(error)) throw error;
        await settle();
        if (keptAs === undefined)
          terminal.stderr(
            `The node stays on its old volume. The next attempt reuses or replaces the claim ${newClaimNameOf(node)}.\n`,
          );
        throw error;
      }
      await settle();
    });
  }
  if (keptAs !== undefined) await untilRunning(terminal, kube, node, keptAs);
  await updateSettings(terminal, kube, await findNode(kube, options), options);
  terminal.stdout(`node/${name} ${keptAs === undefined ? 'unchanged' : 'moved'}\n`);
  if (keptAs !== undefined)
    terminal.stderr(`The node runs on its new volume. The old one still holds the node's private keys. To delete it:
  kubectl delete pvc ${keptAs} -n ${namespace}
`);
}

/** Changes nothing. Throws CLI_NODE. */
async function planMove(
  kube: KubeApi,
  node: NodeSpec,
  options: MoveOptions,
): Promise<Record<'present' | 'wanted', Storage>> {
  const { namespace } = node;
  const claimName = claimNameOf(node);
  const claim = await claimOf(kube, node);
  // Stopping the node would complete the deletion.
  if (claim?.status?.phase !== 'Bound' || claim.metadata?.deletionTimestamp !== undefined)
    refuse(
      `the claim ${namespace}/${claimName} has no volume, or is being deleted`,
      `Nothing was changed. See: kubectl describe pvc ${claimName} -n ${namespace}`,
    );
  const present = { size: requestedSize(claim), storageClassName: claim.spec?.storageClassName ?? '' };
  const { volumeSize: size = present.size, storageClass: storageClassName = present.storageClassName } = options;
  if (bytesIn(size) < bytesIn(present.size))
    refuse(
      `the volume ${namespace}/${claimName} has a size of ${present.size}, and cannot shrink to ${size}`,
      'Give a larger size with its unit, as in 50Gi.',
    );
  const classes = (await ifPermitted(getObjects(kube, ['storageclasses'])))?.map(({ metadata }) => metadata.name);
  if (storageClassName !== present.storageClassName && classes?.includes(storageClassName) === false)
    refuse(
      `the cluster has no StorageClass ${storageClassName}`,
      `Nothing was changed. It has: ${classes.join(', ') || 'none'}.`,
    );
  if (storageClassName !== '') await refuseNetworkStorage(kube, storageClassName);
  return { present, wanted: { size: bytesIn(size) === bytesIn(present.size) ? present.size : size, storageClassName } };
}

/** Throws CLI_NODE. */
async function checkSwap(kube: KubeApi, node: NodeSpec): Promise<void> {
  const { name, namespace } = node;
  const claimName = claimNameOf(node);
  if ((await kube.attempt(['auth', 'can-i', 'patch', 'persistentvolumes'])).code !== 0)
    refuse(
      'you are not allowed to patch PersistentVolumes, which a move needs',
      'Nothing was changed. Ask a cluster administrator to run this command.',
    );
  const own = ['0', ...HELPERS].map((suffix) => `${name}-${suffix}`);
  for (const { metadata, spec } of await getObjects<Pod>(kube, ['pods', `--namespace=${namespace}`]))
    if (
      !own.includes(metadata?.name ?? '') &&
      spec?.volumes?.some((one) => one.persistentVolumeClaim?.claimName === claimName)
    )
      refuse(
        `the pod ${metadata?.name} also uses the node's volume`,
        `Nothing was changed. Remove it: kubectl delete pod ${metadata?.name} -n ${namespace}`,
      );
}

/** Ends a move, however far it got. Returns the claim of the old volume if the node now has the new one. */
async function cleanUp(terminal: Terminal, kube: KubeApi, node: NodeSpec): Promise<string | undefined> {
  // A claim cannot be deleted while the pod of an interrupted command names it.
  const pods = HELPERS.map((suffix) => `pod/${node.name}-${suffix}`);
  await kube.run(['delete', ...pods, `--namespace=${node.namespace}`, '--ignore-not-found', '--timeout=60s']);
  const swap = await unfinishedSwap(kube, node);
  return swap !== undefined && (await settleSwap(terminal, kube, node, swap)) ? swap.keptAs : undefined;
}

/** A failure is not rolled back: the node may already have signed blocks that the old volume lacks. */
async function untilRunning(terminal: Terminal, kube: KubeApi, node: NodeSpec, keptAs: string): Promise<void> {
  terminal.stderr(`waiting for pod ${node.namespace}/${node.name}-0\n`);
  await untilReady(terminal, kube, node).catch((error: unknown) =>
    refuse(
      (error as Error).message,
      `The node's files are on the new volume, and the old volume is kept as the claim ${keptAs}. See \`kubectl chain status\`, and run this command again when the node runs.`,
    ),
  );
  await untilGateAnswers(terminal, kube, node.namespace);
}

async function updateSettings(
  terminal: Terminal,
  kube: KubeApi,
  node: InstalledNode,
  options: MoveOptions,
): Promise<void> {
  const { storage } = node.values;
  const wanted = {
    size: options.volumeSize ?? storage.size,
    storageClassName: options.storageClass ?? storage.storageClassName,
  };
  if (node.isHelmManaged)
    return terminal.stderr(
      'note: do not change the `storage` values in the Helm release, because Helm cannot apply them\n',
    );
  if (bytesIn(storage.size) !== bytesIn(wanted.size) || storage.storageClassName !== wanted.storageClassName)
    await replaceTemplate(terminal, kube, node, { ...storage, ...wanted });
}
