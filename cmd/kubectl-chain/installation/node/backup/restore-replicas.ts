/**
 * A restore of a node that has replicas, now or in the backup, returns all of them to that backup. The first volume is restored like that of a single
 * node, and records the loss. The others are deleted before any pod starts, because a replica with later blocks would fork the chain.
 */
import type { Readable } from 'node:stream';
import { REPLICA_COUNTS, REPLICAS_MAX } from '../../../../../src/governance/replicas.ts';
import type { KubeApi } from '../../../core/cluster/kube-api.ts';
import { ifPermitted } from '../../../core/terminal/api-status.ts';
import type { Terminal } from '../../../core/terminal/terminal.ts';
import { usageError } from '../../../core/terminal/usage-error.ts';
import { helmCommand } from '../describe.ts';
import { podName, replicaNumbers } from '../objects/replicas.ts';
import { refuse } from '../refuse.ts';
import { fillIfEmpty, restoreInto } from '../replicas/copy.ts';
import { allClaimsOf } from '../replicas/pods.ts';
import { patched, withDefaults, type NodeSpec } from '../values.ts';
import { clusterStateIn, type PodBackup } from './pod-backup.ts';
import { isInstalled, type RestoreOptions } from './restore-checks.ts';

/** The number of replicas after the restore; undefined if replicas play no part in it. Throws CLI_USAGE, CLI_NODE. */
export async function replicasAfterRestore(
  kube: KubeApi,
  backup: PodBackup,
  target: NodeSpec,
  options: RestoreOptions,
): Promise<number | undefined> {
  const saved = clusterStateIn(backup);
  // The backup of a host has no settings.
  const ofHost = target.values.replicas > 1 ? REPLICA_COUNTS.find((one) => one >= backup.manifest.validators) : 1;
  const count = saved === undefined ? (ofHost ?? REPLICAS_MAX) : withDefaults(saved.values).replicas;
  const claims = [...((await ifPermitted(allClaimsOf(kube, target)))?.keys() ?? [])];
  const hasLeftVolumes = backup.manifest.validators === 1 && claims.some((replica) => replica > 0);
  if (count === 1 && target.values.replicas === 1 && !hasLeftVolumes) return undefined;
  if (options.through !== undefined)
    throw usageError('all replicas return to the height of the backup, so leave out --through');
  if (isInstalled(target) && target.isHelmManaged && count !== target.values.replicas)
    refuse(
      `the backup needs replicas=${count}, and Helm manages the settings of the node ${target.name}`,
      [
        'Nothing was changed. First change that, and then run this command again:',
        ...(count < target.values.replicas
          ? [
              `kubectl annotate service -n ${target.namespace} -l app.kubernetes.io/instance=${target.name} kubectl-chain.dev/left=true`,
            ]
          : []),
        helmCommand(target, patched(target.values, { replicas: count })).replace(' --atomic', ''),
      ].join('\n  '),
    );
  return count;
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
