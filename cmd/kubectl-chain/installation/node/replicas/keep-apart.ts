/** With `separateMachines: auto`, a new volume starts with a mere preference, because only the scheduler can tell whether it gets a machine of its own. */
import type { KubeApi } from '../../../core/cluster/kube-api.ts';
import { pollUntil } from '../../../core/terminal/poll.ts';
import type { Terminal } from '../../../core/terminal/terminal.ts';
import { changeNode } from '../change.ts';
import { findNode, installedNodes, type InstalledNode } from '../installed.ts';
import { patchBetween } from '../merge.ts';
import { isPlacedAutomatically } from '../objects/replicas.ts';
import { statefulSet } from '../objects/stateful-set.ts';
import { isPaused, PAUSED } from '../replica-rollout.ts';
import { rolloutsOf, START_TIMEOUT_MS, untilReady } from '../rollout.ts';
import type { NodeSpec } from '../values.ts';
import { haveSeparateMachines } from './machines.ts';

const isOursToPlace = (node: InstalledNode): boolean => !node.isHelmManaged && isPlacedAutomatically(node.values);

/** Lets the next pod share a machine, and restarts none. `keepApart` must follow. */
export async function allowSharing(terminal: Terminal, kube: KubeApi, node: InstalledNode): Promise<void> {
  if (!isOursToPlace(node) || node.areApart !== true) return;
  const [strict, loose] = [true, false].map((areApart) => statefulSet({ ...node, areApart }).spec?.template);
  const spec = { template: patchBetween(strict, loose), updateStrategy: { ...PAUSED, rollingUpdate: null } };
  await kube.run([
    ...['patch', `statefulset/${node.name}`, `--namespace=${node.namespace}`],
    ...['--type=merge', `--patch=${JSON.stringify({ spec })}`, '--field-manager=kubectl-chain'],
  ]);
  // Until the controller has seen this, it would create the next pod from the earlier template.
  await pollUntil(terminal, START_TIMEOUT_MS, async () => (await rolloutsOf(kube, node)) !== undefined);
}

/** Gives all replicas the rule that fits the machines on which they have landed. */
export async function keepApart(
  terminal: Terminal,
  kube: KubeApi,
  { name, namespace }: Pick<NodeSpec, 'name' | 'namespace'>,
): Promise<void> {
  const [node] = await installedNodes(kube, namespace, name);
  if (node === undefined || !isOursToPlace(node)) return;
  if (!isPaused(node.statefulSet)) {
    if (node.areApart === true || !(await haveSeparateMachines(kube, node))) return;
    await untilReady(terminal, kube, node);
  }
  terminal.stderr('updating the rule that keeps the replicas apart\n');
  const ready = await findNode(kube, { node: name, chainNamespace: namespace });
  await changeNode(terminal, kube, ready, ready.values, { yes: true });
}
