import { createReadStream } from 'node:fs';
import { inline } from '../../../../../src/text/terminal.ts';
import { warn } from '../../../core/terminal/tell.ts';
import { descriptorIn } from '../../../../../src/client/config-title.ts';
import { describeBackup } from '../../../../../src/files/backup-archive.ts';
import { decrypted, decrypterFor } from '../../../../../src/files/backup-encryption.ts';
import { REPLICAS_MAX } from '../../../../../src/governance/replicas.ts';
import { isLossReason, LOSS_REASON_RULE } from '../../../../../src/modules/gaps/types.ts';
import type { Hash } from '../../../../../src/types/brand.ts';
import { KubeApi } from '../../../core/cluster/kube-api.ts';
import { isBeingRestored } from '../../../core/cluster/replica-pods.ts';
import { failedWith } from '../../../../../src/review/cluster/api-status.ts';
import { confirm } from '../../../core/terminal/confirm.ts';
import { readInput } from '../../../core/terminal/files.ts';
import type { Terminal } from '../../../core/terminal/terminal.ts';
import { usageError } from '../../../../../src/errors/usage-error.ts';
import { applyNode, createIfAbsent } from '../apply.ts';
import { restoreClientBinding } from '../client-binding.ts';
import { isGateDown, throughGate, untilGateAnswers } from '../gate-bypass.ts';
import { findNode } from '../installed.ts';
import { hasPage, pageName } from '../objects/page.ts';
import { when } from '../objects/parts.ts';
import { titleOf } from '../plan.ts';
import { isMissing, refuseNewClearUpload, uploadSecretCommand } from '../preflight.ts';
import { refuse } from '../refuse.ts';
import { removeClaims } from '../replicas/pods.ts';
import { untilReady } from '../rollout.ts';
import { patchOf } from '../set.ts';
import { refuseNetworkStorage } from '../storage-class.ts';
import { patched, valueAt } from '../values.ts';
import { scale, untilStopped } from '../volume/stop.ts';
import { refuseDuringSwap } from '../volume/swap.ts';
import { fillVolume } from './fill-volume.ts';
import { namespaceObjects, needsUsersOfChain, readPodBackup } from './pod-backup.ts';
import {
  acceptedLoss,
  checkCluster,
  checkRunningNodes,
  checkVolumes,
  isInstalled,
  targetOf,
  type RestoreOptions,
} from './restore-checks.ts';
import { markRestore } from './restore-mark.ts';
import { fillFurtherReplicas, helmNote, replicasAfterRestore } from './restore-replicas.ts';
import { prepareClaim, sizeFor } from './restored-claim.ts';
import { verifyAuthor } from './verify-author.ts';

/** Each step can run again, so the same command completes an interrupted restore. */
export async function restore(terminal: Terminal, file: string, options: RestoreOptions): Promise<void> {
  checkFlags(options);
  const kube = new KubeApi(terminal, options);
  if (file === '-') throw usageError('a restore reads the backup twice, so it needs a file, not standard input');
  const { identity } = options;
  const decrypter = identity === undefined ? undefined : decrypterFor(identity, await readInput(terminal, identity));
  // Decrypted twice, so that the node's keys reach no disk here, and the identity never reaches the cluster.
  const open = () => decrypted(file, () => createReadStream(file), decrypter);
  const backup = await readPodBackup(file, open());
  const signer = await verifyAuthor(terminal, file, backup, options);
  const { manifest } = backup;
  const target = await targetOf(kube, file, backup, options);
  const { name, namespace } = target;
  if (isInstalled(target)) await refuseDuringSwap(kube, target);
  const patches = (options.set ?? []).map(patchOf);
  if (isInstalled(target) && target.isHelmManaged && patches.length > 0)
    refuse(`Helm manages the settings of the node ${name}`, 'Change them with Helm, and restore without --set.');
  if (patches.some((patch) => valueAt(patch, ['replicas']) !== undefined))
    throw usageError(
      '--set replicas: the backup determines the number of replicas; to change it afterwards, run `kubectl chain node scale`',
    );
  const replicas = await replicasAfterRestore(kube, backup, target, options);
  const isWhole = replicas !== undefined;
  const accepted = isWhole ? { ...options, through: String(manifest.height) } : options;
  const flags = nodeFlags(accepted);
  const values = patched(target.values, ...patches, { replicas: replicas ?? 1 });
  refuseNewClearUpload(values, target.values);
  const size = sizeFor(backup, target, values.storage.size);
  // The size in an installed StatefulSet is immutable.
  const storage = { size: isInstalled(target) ? target.values.storage.size : size };
  const node = { name, namespace, values: patched(values, { storage }) };
  const objects = namespaceObjects(backup, node);
  if (!isInstalled(target) && options.newCluster !== true) await checkCluster(kube, file, backup);
  await checkRunningNodes(terminal, manifest, target, options, isWhole);
  await checkVolumes(kube, node, objects);
  if (!isInstalled(target))
    await refuseNetworkStorage(kube, values.storage.storageClassName, '--set storage.storageClassName=NAME');
  if (isInstalled(target) && target.values.replicas > 1)
    terminal.stderr('note: if only one replica is lost, `kubectl chain node rebuild POD` loses no record\n');
  const loss = acceptedLoss(terminal, manifest, accepted);
  const title = inline(`${namespace}/${name}`);
  const forHelm = helmNote(target, values.replicas);
  const plan = [
    `${file} contains ${describeBackup(manifest)}.`,
    isInstalled(target)
      ? `The node ${title} will be stopped, and its data and keys replaced. The old database is kept on the volume if both databases fit with room to spare (up to 10 % of the volume). Otherwise it is deleted once the backup is verified.`
      : `The node ${title} will be created, with a volume of ${size}. Make sure that no other process runs with its keys.`,
    ...when(
      isWhole,
      `The volumes of all replicas except the first will be deleted. Then ${replicas === 1 ? 'a single node starts' : `${replicas} replicas start`} from this backup.`,
    ),
    ...forHelm,
    loss ?? 'The node fetches later blocks from its peers, and does not sign any block that it may have signed before.',
    'If the gate is down and refuses these writes, this command bypasses it for them.',
  ];
  terminal.stderr(`${plan.join('\n')}\n`);
  if (options.dryRun === true) return terminal.stdout(`node ${title} restored (dry run)\n`);
  await confirm(terminal, options, `restore ${title}`);

  const hasLostPageKey = hasPage(node) && (await isMissing(kube, namespace, 'secrets', pageName(node)));
  await throughGate(terminal, kube, node, true, async () => {
    for (const object of [{ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } }, ...objects])
      await createIfAbsent(terminal, kube, object).catch((error: unknown) => {
        if (!failedWith(error, 'Forbidden') || isGateDown(error)) throw error;
        warn(terminal, `you are not allowed to create ${titleOf(object)}; an administrator must check that it exists`);
      });
    // The cluster may have lost machines, so the replicas must be able to share one.
    const keepsPlacement = isInstalled(target) && (target.isHelmManaged || target.areApart !== true);
    if (keepsPlacement && patches.length === 0 && values.replicas === target.values.replicas)
      await scale(kube, node, 0);
    else await applyNode(terminal, kube, node, { replicas: 0 });
    try {
      const stopped = await findNode(kube, { node: name, chainNamespace: namespace });
      await untilStopped(terminal, kube, stopped, isWhole ? REPLICAS_MAX : 1);
      await prepareClaim(terminal, kube, stopped, size);
      if (isWhole) await markRestore(kube, node, true);
      await fillVolume(terminal, kube, stopped, open, flags, signer);
      if (isWhole) await removeClaims(terminal, kube, node, (replica) => replica > 0);
      if (isWhole || isBeingRestored(stopped.statefulSet)) await markRestore(kube, node, false);
    } catch (error) {
      // A new node stays stopped: on an empty volume it would create other keys. So do replicas, whose volumes may disagree now.
      if (!isWhole && isInstalled(target) && target.statefulSet.spec?.replicas !== 0) await scale(kube, node, 1);
      // If the gate is down, the same steps follow at once through the bypass.
      if (isWhole && !isGateDown(error))
        terminal.stderr('note: the replicas stay stopped until a restore has succeeded\n');
      throw error;
    }
    await scale(kube, node, values.replicas);
  });
  // Apart from the steps above, which must not run again because the gate refuses one of these.
  const signed = [...flags, ...when(signer !== undefined, `--signer=${signer}`)];
  await throughGate(terminal, kube, node, true, () => fillFurtherReplicas(terminal, kube, node, open, signed));
  const wasScaling = isWhole && manifest.validators !== replicas;
  if (wasScaling)
    terminal.stderr(
      `note: the backup was taken while the number of replicas was changing. Finish that change with \`kubectl chain node scale ${replicas}\`, unless \`kubectl chain status\` shows a smaller number\n`,
    );
  else await untilReady(terminal, kube, node);
  if (manifest.validators === 1 || isWhole) await untilGateAnswers(terminal, kube, namespace);
  if (needsUsersOfChain(backup)) {
    const own = descriptorIn(backup.files.get('descriptor.json')?.toString().trim() ?? '');
    const chain = { genesisHash: manifest.chain as Hash, nodes: own === undefined ? [] : [own] };
    await restoreClientBinding(terminal, options, { ...chain, cluster: values.cluster.name, namespace });
  }
  terminal.stdout(`node ${title} restored\n`);
  const { to, secret } = values.backup.upload;
  if (to !== '' && secret !== '' && (await isMissing(kube, namespace, 'secrets', secret)))
    warn(terminal, `backups are not uploaded until you run: ${uploadSecretCommand(node)}`);
  if (hasLostPageKey)
    warn(
      terminal,
      `backups do not hold the key of the voting page, so the members must vote for a new one, which takes effect 24 hours later. Begin with: kubectl chain node set --page ${values.page.url}`,
    );
  for (const note of forHelm) terminal.stderr(`${note}\n`);
  terminal.stderr('Next, run `kubectl chain status` and `kubectl chain check`.\n');
}

function checkFlags({ acceptDataLoss: reason, through }: RestoreOptions): void {
  if (reason !== undefined && !isLossReason(reason)) throw usageError(`--accept-data-loss ${LOSS_REASON_RULE}`);
  if (through !== undefined && !/^[1-9]\d{0,14}$/.test(through))
    throw usageError(`--through ${through}: must be a block height`);
}

/** For `chain-node restore`. */
function nodeFlags({ acceptDataLoss: reason, through }: RestoreOptions): readonly string[] {
  return Object.entries({ 'accept-data-loss': reason, through }).flatMap(([flag, value]) =>
    value === undefined ? [] : [`--${flag}=${value}`],
  );
}
