import { warn } from '../../core/terminal/tell.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { failedWith } from '../../../../src/review/cluster/api-status.ts';
import { pollUntil } from '../../core/terminal/poll.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { getObjects } from './installed.ts';
import { omit } from './merge.ts';
import type { KubeObject } from './objects/parts.ts';
import { planNode, titleOf, type Plan, type Write } from './plan.ts';
import { refuse } from './refuse.ts';
import { replaceStuckPod, START_TIMEOUT_MS } from './rollout.ts';
import type { NodeSpec } from './values.ts';

/** A write has no precondition: controllers raise the resourceVersion with each status, and a rollback must not fail for that. */
const SERVER_FIELDS = ['resourceVersion', 'uid', 'creationTimestamp', 'generation'];
const WRITE_ATTEMPTS_MAX = 5;

export function printWarnings(terminal: Terminal, { warnings }: Plan): void {
  for (const warning of warnings) warn(terminal, `${warning}`);
}

/** Creates or updates the objects of a node, and does not wait for its pod. */
export async function applyNode(
  terminal: Terminal,
  kube: KubeApi,
  node: NodeSpec,
  scale: { readonly replicas?: 0 } = {},
): Promise<void> {
  if ((await kube.get(`/api/v1/namespaces/${node.namespace}`)) === undefined) {
    const after = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: node.namespace } };
    await write(kube, { before: undefined, after, isShared: true });
  }
  const plan = await planNode(kube, node, scale);
  printWarnings(terminal, plan);
  for (const one of plan.writes) await write(kube, one);
  await replaceStuckPods(terminal, kube, plan.writes);
}

export async function replaceStuckPods(terminal: Terminal, kube: KubeApi, writes: readonly Write[]): Promise<void> {
  for (const { before, after } of writes)
    if (before !== undefined && after?.kind === 'StatefulSet') await replaceStuckPod(terminal, kube, after.metadata);
}

export async function write(
  kube: KubeApi,
  { before, after, isShared = false }: Write,
  flags: readonly string[] = [],
): Promise<void> {
  const run = (args: readonly string[], object: unknown) =>
    kube.run([...args, ...flags, '--filename=-'], JSON.stringify(object));
  if (after === undefined) {
    await run(['delete', '--ignore-not-found', '--wait=false'], before);
    return;
  }
  const object = { ...after, metadata: omit(after.metadata, SERVER_FIELDS) };
  for (let attempt = 1; ; attempt += 1) {
    try {
      await run([before === undefined ? 'create' : 'replace', '--field-manager=kubectl-chain'], object);
      return;
    } catch (error) {
      // Nodes that are installed at the same time race for the objects that they share.
      if (isShared && failedWith(error, 'AlreadyExists')) return;
      // kubectl fetches a resourceVersion itself, and a controller may write a status before the update arrives.
      if (!failedWith(error, 'Conflict') || attempt === WRITE_ATTEMPTS_MAX) throw error;
    }
  }
}

/** Waits for an object that is being deleted. */
export async function createIfAbsent(terminal: Terminal, kube: KubeApi, object: KubeObject): Promise<void> {
  let live: KubeObject | undefined;
  const isSettled = await pollUntil(terminal, START_TIMEOUT_MS, async () => {
    [live] = await getObjects(kube, ['--filename=-'], JSON.stringify(object));
    return live?.metadata.deletionTimestamp === undefined;
  });
  if (!isSettled) refuse(`${titleOf(object)} is still being deleted`, 'Run this command again when it is gone.');
  if (live === undefined) await write(kube, { before: undefined, after: object });
}
