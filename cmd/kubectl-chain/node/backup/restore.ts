import { closeSync, openSync } from 'node:fs';
import { textAt } from '../../../../src/change/json.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { describeBackup } from '../../../../src/files/backup-archive.ts';
import { isLossReason, LOSS_REASON_RULE } from '../../../../src/modules/gaps/types.ts';
import { KubeApi } from '../../cluster/kube-api.ts';
import { confirm } from '../../terminal/confirm.ts';
import { pollUntil } from '../../terminal/poll.ts';
import { printable } from '../../terminal/printable.ts';
import type { Terminal } from '../../terminal/terminal.ts';
import { applyNode, write } from '../apply.ts';
import { isGateDown, untilGateAnswers, withGateBypassed } from '../gate-bypass.ts';
import { findNode, getObjects, isForbidden, type InstalledNode } from '../installed.ts';
import { selectorOf, type KubeObject } from '../objects/parts.ts';
import { titleOf } from '../plan.ts';
import { refuse } from '../refuse.ts';
import { START_TIMEOUT_MS, untilReady } from '../rollout.ts';
import { patchOf } from '../set.ts';
import { patched, type NodeSpec } from '../values.ts';
import { withHelperPod } from './helper-pod.ts';
import { namespaceObjects, readPodBackup } from './pod-backup.ts';
import {
  acceptedLoss,
  checkCluster,
  checkRunningNodes,
  checkVolumes,
  isInstalled,
  targetOf,
  type RestoreOptions,
} from './restore-checks.ts';

/** Each step can run again, so the same command completes an interrupted restore. */
export async function restore(terminal: Terminal, file: string, options: RestoreOptions): Promise<void> {
  const flags = nodeFlags(options);
  const kube = new KubeApi(terminal, options);
  const backup = await readPodBackup(file);
  const { manifest } = backup;
  const target = await targetOf(kube, file, backup, options);
  const { name, namespace } = target;
  const patches = (options.set ?? []).map(patchOf);
  if (isInstalled(target) && target.isHelmManaged && patches.length > 0)
    refuse(`Helm manages the settings of the node ${name}`, 'Change them with Helm, and restore without --set.');
  const node = { name, namespace, values: patched(target.values, ...patches) };
  const objects = namespaceObjects(backup, node);
  if (!isInstalled(target) && options.newCluster !== true) await checkCluster(kube, file, backup);
  await checkRunningNodes(terminal, file, manifest, target, options);
  await checkVolumes(kube, node, objects);
  const loss = acceptedLoss(terminal, manifest, options);
  const title = printable(`${namespace}/${name}`);
  const plan = [
    `${file} has ${describeBackup(manifest)}.`,
    isInstalled(target)
      ? `The node ${title} stops. Its data and keys are replaced, and kept on its volume.`
      : `The node ${title} is created. No other process may run with its keys.`,
    loss ?? 'The node fetches later blocks from its peers, and signs nothing that it may have signed before.',
    'If the gate is down and refuses these writes, you bypass it for them.',
  ];
  terminal.stderr(`${plan.join('\n')}\n`);
  if (options.dryRun === true) return terminal.stdout(`node ${title} restored (dry run)\n`);
  await confirm(terminal, options, `restore ${title}`);

  const steps = async (): Promise<void> => {
    for (const object of [{ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } }, ...objects])
      await createIfAbsent(terminal, kube, object).catch((error: unknown) => {
        if (!isForbidden(error) || isGateDown(error)) throw error;
        terminal.stderr(
          `warning: you may not create ${printable(titleOf(object))}; an administrator must check that it exists\n`,
        );
      });
    if (isInstalled(target) && patches.length === 0) await scale(kube, node, 0);
    else await applyNode(terminal, kube, node, { replicas: 0 });
    try {
      await fillVolume(terminal, kube, await findNode(kube, { node: name, chainNamespace: namespace }), file, flags);
    } catch (error) {
      // A new node stays stopped: on an empty volume it would create other keys.
      if (isInstalled(target) && target.statefulSet.spec?.replicas !== 0) await scale(kube, node, 1);
      throw error;
    }
    await scale(kube, node, 1);
  };
  await steps().catch((error: unknown) => {
    if (!isGateDown(error)) throw error;
    return withGateBypassed(terminal, kube, namespace, steps);
  });
  await untilReady(terminal, kube, node);
  if (manifest.validators === 1) await untilGateAnswers(terminal, kube, namespace);
  terminal.stdout(`node ${title} restored\n`);
  terminal.stderr('Next, run `kubectl chain status` and `kubectl chain check`.\n');
}

/** For `chain-node restore`. */
function nodeFlags({ acceptDataLoss: reason, through }: RestoreOptions): readonly string[] {
  if (reason !== undefined && !isLossReason(reason))
    throw new ChainError('CLI_USAGE', { problem: `--accept-data-loss ${LOSS_REASON_RULE}` });
  if (through !== undefined && !/^[1-9]\d{0,14}$/.test(through))
    throw new ChainError('CLI_USAGE', { problem: `--through ${through}: must be a block height` });
  return Object.entries({ 'accept-data-loss': reason, through }).flatMap(([flag, value]) =>
    value === undefined ? [] : [`--${flag}=${value}`],
  );
}

async function scale(kube: KubeApi, { name, namespace }: NodeSpec, replicas: number): Promise<void> {
  await kube.run(['scale', `statefulset/${name}`, `--namespace=${namespace}`, `--replicas=${replicas}`]);
}

/** Waits for an object that is being deleted. */
async function createIfAbsent(terminal: Terminal, kube: KubeApi, object: KubeObject): Promise<void> {
  let live: KubeObject | undefined;
  const isSettled = await pollUntil(terminal, START_TIMEOUT_MS, async () => {
    [live] = await getObjects(kube, ['--filename=-'], JSON.stringify(object));
    return live?.metadata.deletionTimestamp === undefined;
  });
  if (!isSettled) refuse(`${titleOf(object)} is still being deleted`, 'Run this command again when it is gone.');
  if (live === undefined) await write(kube, { before: undefined, after: object });
}

async function fillVolume(
  terminal: Terminal,
  kube: KubeApi,
  node: InstalledNode,
  file: string,
  flags: readonly string[],
): Promise<void> {
  const { name, namespace, values } = node;
  const pod = `/api/v1/namespaces/${namespace}/pods/${name}-0`;
  if (!(await pollUntil(terminal, START_TIMEOUT_MS, async () => (await kube.get(pod)) === undefined)))
    refuse(
      `pod ${namespace}/${name}-0 has not stopped, and two processes with its keys could sign twice`,
      `Make sure that the machine ${textAt(await kube.get(pod), 'spec', 'nodeName')} is off, delete the pod with --force, and run this command again.`,
    );
  const { template, volumeClaimTemplates = [] } = node.statefulSet.spec ?? {};
  const { containers = [], volumes = [], serviceAccountName } = template?.spec ?? {};
  const claimName = `data-${name}-0`;
  await createIfAbsent(terminal, kube, {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: claimName, namespace, labels: selectorOf(node) },
    spec: volumeClaimTemplates[0]?.spec,
  });
  terminal.stderr(`copying the backup to the volume ${claimName}, and verifying every block\n`);
  const spec = { serviceAccountName, volumes: [...volumes, { name: 'data', persistentVolumeClaim: { claimName } }] };
  const volumeMounts = containers.find((container) => container.name === 'node')?.volumeMounts;
  const helper = { name: `${name}-restore`, namespace, values, spec, volumeMounts };
  await withHelperPod(terminal, kube, helper, async (exec) => {
    const command = ['chain-node', 'restore', '--config=/config/node.yaml', '--from=-', ...flags];
    const stdin = openSync(file, 'r');
    const output = await kube
      .run([...exec, '--stdin', '--', ...command], undefined, { stdin })
      .finally(() => closeSync(stdin));
    const lines = Buffer.from(output).toString().trimEnd().split('\n');
    for (const line of lines) terminal.stderr(`${printable(line)}\n`);
    // kubectl may exit with 0 when a proxy closes an idle stream.
    if (!lines.some((line) => line.startsWith('restored at height')))
      refuse('the connection to the pod ended before the restore', 'Run this command again.');
  });
}
