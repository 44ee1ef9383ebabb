/** Changes a running node: review, preflight, apply, wait, and roll back if it does not become ready. */
import { isDeepStrictEqual } from 'node:util';
import { linesOf } from '../../../../src/text/sentence.ts';
import { tell, warn } from '../../core/terminal/tell.ts';
import type { Secret } from '../../../../src/kube/objects.ts';
import { version } from '../../../../src/version.ts';
import { durationOption } from '../../core/chain/session.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { statusIn } from '../../../../src/review/cluster/api-status.ts';
import { confirm } from '../../core/terminal/confirm.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { printWarnings, replaceStuckPods, write } from './apply.ts';
import { changedSettings, helmCommand } from './describe.ts';
import { isGateDown, ROLLBACK_NOTE, throughGate, untilGateAnswers } from './gate-bypass.ts';
import { installedNodes, isReady, type InstalledNode } from './installed.ts';
import { nodeObjects } from './objects/all.ts';
import { imageOf, VERSION_LABEL } from './objects/parts.ts';
import { planNode, titleOf, type Write } from './plan.ts';
import { checkSettings, testImage } from './preflight.ts';
import { refuse } from './refuse.ts';
import { areAllUp, checkReplicas, isPaused, paused, restartReplicas } from './replica-rollout.ts';
import { replaceStuckPod, START_TIMEOUT_MS, untilReady } from './rollout.ts';
import { valueAt, type NodeSpec, type NodeValues } from './values.ts';

export interface ChangeOptions {
  readonly yes?: boolean;
  readonly dryRun?: boolean;
  /** False: neither wait nor roll back. */
  readonly wait?: boolean;
  readonly timeout?: string;
  readonly bypassGate?: boolean;
}

export const timeoutOf = ({ timeout }: ChangeOptions): number =>
  durationOption('--timeout', timeout, START_TIMEOUT_MS) || Infinity;

/**
 * `tryFirst` runs before the first write, and `secret` stores the URLs of receivers. Returns false if there was nothing to change. Throws CLI_NODE, whose
 * remedy says in which state the node is.
 */
export async function changeNode(
  terminal: Terminal,
  kube: KubeApi,
  node: InstalledNode,
  values: NodeValues,
  options: ChangeOptions,
  tryFirst?: () => Promise<void>,
  secret?: Write,
): Promise<boolean> {
  const timeoutMs = timeoutOf(options);
  if (node.isHelmManaged && isDeepStrictEqual(values, node.values)) return false;
  checkOwner(node, values);
  const wanted = { ...node, values };
  const waits = options.wait !== false;
  await checkSettings(kube, wanted, node.values, secret?.after as Secret | undefined);
  const first = secret === undefined ? [] : [secret];
  const plan = await planNode(kube, wanted);
  let writes: readonly Write[] = [...first, ...plan.writes];
  for (const line of changedSettings(node.values, values)) tell(terminal, `  ${line}`);
  if (secret?.after !== undefined) terminal.stderr(`  the URLs in ${titleOf(secret.after)} change\n`);
  printWarnings(terminal, plan);
  if (options.dryRun === true) {
    for (const one of writes) await write(kube, one, ['--dry-run=server']);
    return writes.length > 0;
  }
  if (writes.length > 0) {
    const restarts = writes.some((one) => restartsPod(one, node));
    if (restarts) await announceRestart(terminal, kube, node, waits);
    await confirm(terminal, options, `change ${restarts ? 'and restart ' : ''}the node ${node.namespace}/${node.name}`);
    if (imageOf(values) !== imageOf(node.values)) await testImage(terminal, kube, wanted, timeoutMs);
    await tryFirst?.();
    const [now] = await installedNodes(kube, node.namespace, node.name);
    if (!isDeepStrictEqual(now?.values, node.values))
      refuse(
        `somebody else has changed the node ${node.name} in the meantime`,
        'Nothing was changed. Run the command again.',
      );
    // The question and the test take time, in which fields without a setting may have been edited too.
    writes = [...first, ...(await planNode(kube, wanted)).writes];
  }
  if (waits) writes = pausing(writes, node);
  const wasWhole = node.values.replicas > 1 ? await areAllUp(kube, node) : isReady(node);
  const done: Write[] = [];
  try {
    await throughGate(terminal, kube, node, options.bypassGate === true, async () => {
      await writeRemaining(terminal, kube, writes, done);
      // An earlier command may have ended before it replaced the pod.
      if (writes.length === 0) await replaceStuckPod(terminal, kube, node);
    });
    if (waits) await untilAllReady(terminal, kube, wanted, timeoutMs);
  } catch (error) {
    await recover(terminal, kube, node, {
      error: error as Error,
      done,
      isApplied: done.length === writes.length,
      wasWhole,
    });
  }
  return writes.length > 0;
}

export function checkOwner(node: InstalledNode, values: NodeValues): void {
  if (node.isHelmManaged)
    refuse(
      `Helm manages the node ${node.name}, and its next upgrade would undo this change`,
      `Change the values of the release, in git if Flux or Argo CD applies them, or with:\n  ${helmCommand(node, values)}`,
    );
  const installed = node.statefulSet.metadata.labels?.[VERSION_LABEL] ?? '';
  if (installed.localeCompare(version, 'en', { numeric: true }) > 0)
    refuse(
      `the node ${node.name} was configured by version ${installed} of the plugin, but you are running version ${version}`,
      'Upgrade the plugin first, because this version would drop the settings that it does not know.',
    );
}

const restartsPod = ({ before, after }: Write, { name }: NodeSpec): boolean =>
  after !== undefined &&
  titleOf(after) === `statefulset/${name}` &&
  (isPaused(before) || !isDeepStrictEqual(valueAt(before, ['spec', 'template']), valueAt(after, ['spec', 'template'])));

const changesIngress = ({ before, after }: Write, { name }: NodeSpec): boolean =>
  after !== undefined &&
  titleOf(after) === `networkpolicy/${name}` &&
  !isDeepStrictEqual(before?.['spec'], after['spec']);

/** Leaves the restart of replicas to `restartReplicas`. */
const pausing = (writes: readonly Write[], node: NodeSpec): readonly Write[] =>
  writes.map((one) =>
    node.values.replicas > 1 && node.values.genesis !== '' && restartsPod(one, node) ? paused(one) : one,
  );

async function announceRestart(terminal: Terminal, kube: KubeApi, node: InstalledNode, waits: boolean): Promise<void> {
  if (!isReady(node)) return;
  if (node.values.replicas > 1) {
    await checkReplicas(terminal, kube, node, waits);
    const rollback = waits ? '. If one does not become ready, the change is rolled back' : '';
    return terminal.stderr(`note: the replicas restart one at a time, while the others keep serving${rollback}\n`);
  }
  const down = (await installedNodes(kube, node.namespace)).filter((one) => one.values.genesis !== '' && !isReady(one));
  for (const { name } of down)
    warn(terminal, `the node ${name} is not ready, so the chain may halt during this restart`);
  if (waits) terminal.stderr(ROLLBACK_NOTE);
}

/** Appends to `done`, so that a second call goes on where the first one failed. */
async function writeRemaining(
  terminal: Terminal,
  kube: KubeApi,
  writes: readonly Write[],
  done: Write[],
): Promise<void> {
  await replaceStuckPods(terminal, kube, done);
  for (const one of writes.slice(done.length)) {
    await write(kube, one);
    done.push(one);
    await replaceStuckPods(terminal, kube, [one]);
  }
}

/** A node without a genesis is never ready. */
async function untilAllReady(terminal: Terminal, kube: KubeApi, node: NodeSpec, timeoutMs: number): Promise<void> {
  if (node.values.genesis === '') return;
  const isReplicated = node.values.replicas > 1;
  if (isReplicated) await restartReplicas(terminal, kube, node, timeoutMs);
  for (const { metadata } of nodeObjects(node)
    .filter(({ kind }) => kind === 'StatefulSet')
    .toReversed()) {
    const isAll = isReplicated && metadata.name === node.name;
    terminal.stderr(`waiting for ${isAll ? 'all replicas' : `pod ${node.namespace}/${metadata.name}-0`}\n`);
    await untilReady(terminal, kube, metadata, timeoutMs);
  }
  await untilGateAnswers(terminal, kube, node.namespace);
}

interface Failure {
  readonly error: Error;
  readonly done: readonly Write[];
  /** All writes succeeded. */
  readonly isApplied: boolean;
  /** A replica that was down before the change is not expected back. */
  readonly wasWhole: boolean;
}

async function recover(
  terminal: Terminal,
  kube: KubeApi,
  node: InstalledNode,
  { error, done, isApplied, wasWhole }: Failure,
): Promise<never> {
  // The gate has admitted the new NetworkPolicy, and then stopped answering: some drivers also cut open connections.
  const isLockedOut = isGateDown(error) && isReady(node) && done.some((one) => changesIngress(one, node));
  if (isGateDown(error) && !isLockedOut)
    refuse(
      error.message,
      'The gate is down. To fix this node, run `kubectl chain node set` or `node upgrade` with --bypass-gate.',
    );
  if (statusIn(error.message).codes.some((code) => code.startsWith('GOVERNANCE_VOTES_')))
    refuse(
      error.message,
      'A policy governs this object. Once the change is approved, run the same command again, and it will continue where it stopped.',
    );
  if (done.length === 0) throw error;
  if (isApplied && !isReady(node))
    refuse(
      error.message,
      'The new settings stay, because the node was not ready before the change either. See `kubectl chain status`.',
    );
  const problem = isLockedOut ? 'the API server could not call the webhook under the new NetworkPolicy' : error.message;
  tell(terminal, `rolling back, because ${linesOf(problem)[0]}`);
  // In the same order, so that the pod starts after its ConfigMap is back.
  const inverse = done
    .filter(({ isShared }) => isShared !== true)
    .map(({ before, after }) => ({ before: after, after: before }));
  const undone: Write[] = [];
  try {
    await throughGate(terminal, kube, node, isApplied || isLockedOut, () =>
      writeRemaining(terminal, kube, pausing(inverse, node), undone),
    );
    if (isApplied || isLockedOut)
      await (wasWhole ? untilAllReady : restartReplicas)(terminal, kube, node, START_TIMEOUT_MS);
  } catch (second) {
    refuse(
      `${problem}\nThe rollback failed too: ${(second as Error).message}`,
      'Restore the earlier values, which are listed above, with `kubectl chain node set`. See docs/operate/emergencies.md.',
    );
  }
  return refuse(problem, `The change was rolled back${isApplied && wasWhole ? ', and the node is ready again' : ''}.`);
}
