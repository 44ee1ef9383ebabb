/**
 * A restore of a node that has replicas, now or in the backup, returns all of them to that backup. The first volume is restored like that of a single
 * node, and records the loss. The others are deleted before any pod starts, because a replica with later blocks would fork the chain.
 */
import type { Readable } from 'node:stream';
import { REPLICA_COUNTS, REPLICAS_MAX } from '../../../../../src/governance/replicas.ts';
import type { KubeApi } from '../../../core/cluster/kube-api.ts';
import { ifPermitted } from '../../../../../src/review/cluster/api-status.ts';
import type { Terminal } from '../../../core/terminal/terminal.ts';
import { usageError } from '../../../../../src/errors/usage-error.ts';
import { helmCommand } from '../describe.ts';
import { podName, replicaNumbers } from '../objects/replicas.ts';
import { fillIfEmpty, restoreInto } from '../replicas/copy.ts';
import { allClaimsOf } from '../replicas/pods.ts';
import { patched, withDefaults, type NodeSpec } from '../values.ts';
import { clusterStateIn, type PodBackup } from './pod-backup.ts';
import { isInstalled, type RestoreOptions } from './restore-checks.ts';

/** The number of replicas after the restore; undefined if replicas play no part in it. Throws CLI_USAGE. */
export async function replicasAfterRestore(
  kube: KubeApi,
  backup: PodBackup,
  target: NodeSpec,
  options: RestoreOptions,
): Promise<number | undefined> {
  const saved = clusterStateIn(backup);
  // The backup of a host has no settings, and those of a pod can lag behind its chain.
  const configured = saved === undefined ? 1 : withDefaults(saved.values).replicas;
  const needed = REPLICA_COUNTS.find((one) => one >= backup.manifest.validators) ?? REPLICAS_MAX;
  // Without any sign of replicas, the further validators are other companies.
  const count = configured > 1 || target.values.replicas > 1 ? Math.max(configured, needed) : 1;
  const claims = [...((await ifPermitted(allClaimsOf(kube, target)))?.keys() ?? [])];
  const hasLeftVolumes = backup.manifest.validators === 1 && claims.some((replica) => replica > 0);
  if (count === 1 && target.values.replicas === 1 && !hasLeftVolumes) return undefined;
  if (options.through !== undefined)
    throw usageError('all replicas are restored to the height of the backup, so leave out --through');
  return count;
}

/** Helm cannot change the number first, because the gate may refuse its writes while the node is down. So the restore writes the objects itself. */
export function helmNote(target: NodeSpec, replicas: number): readonly string[] {
  if (!isInstalled(target) || !target.isHelmManaged || replicas === target.values.replicas) return [];
  const command = helmCommand(target, patched(target.values, { replicas })).replace('--atomic', '--take-ownership');
  return [
    `The backup needs replicas=${replicas}, which the restore sets without Helm. If Flux or Argo CD applies the values, suspend that tool until the value is in git. Otherwise run this after the restore (with Helm 4, add --server-side=false):\n  ${command}`,
  ];
}

/** Their pods wait with empty volumes, which the scheduler has spread over the machines. */
export async function fillFurtherReplicas(
  terminal: Terminal,
  kube: KubeApi,
  node: NodeSpec,
  open: () => Readable,
  flags: readonly string[],
): Promise<void> {
  for (const replica of replicaNumbers(node.values.replicas).slice(1))
    await fillIfEmpty(terminal, kube, node, replica, () => {
      terminal.stderr(`copying the backup to ${podName(node, replica)}\n`);
      return restoreInto(terminal, kube, node, replica, open(), flags);
    });
}
