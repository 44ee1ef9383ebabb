/** `node rebuild`: gives one replica a new volume, with a copy of another. The copy is fenced, so the replica never signs twice for one height. */
import { quorumOf } from '../../../../../src/math/quorum.ts';
import { KubeApi } from '../../../core/cluster/kube-api.ts';
import type { GlobalOptions } from '../../../core/output/options.ts';
import { confirm } from '../../../core/terminal/confirm.ts';
import { orUndefined } from '../../../../../src/errors/or-undefined.ts';
import { pollUntil } from '../../../core/terminal/poll.ts';
import type { Terminal } from '../../../core/terminal/terminal.ts';
import { usageError } from '../../../../../src/errors/usage-error.ts';
import { refuseDuringRestore } from '../backup/restore-mark.ts';
import { claimNameOf } from '../claim.ts';
import { findNode, type InstalledNode } from '../installed.ts';
import { podName, replicaNumbers } from '../objects/replicas.ts';
import { refuse } from '../refuse.ts';
import { areAllUp } from '../replica-rollout.ts';
import { failureOf, lastWarning, START_TIMEOUT_MS } from '../rollout.ts';
import { untilPodIsGone } from '../volume/stop.ts';
import { checkMayExec, copyIfEmpty, hasEmptyVolume } from './copy.ts';
import { allowSharing, keepApart } from './keep-apart.ts';
import { freshMembership, refuseWithLeftPods } from './membership.ts';
import { allClaimsOf, deleteClaims, describeMachines, isServing, podsOf } from './pods.ts';

/** Long enough for a port-forward to find another pod. */
const QUORUM_TIMEOUT_MS = 30_000;

interface RebuildOptions extends GlobalOptions {
  readonly dryRun?: boolean;
  readonly yes?: boolean;
}

export async function rebuild(terminal: Terminal, word: string, options: RebuildOptions): Promise<void> {
  const [, name, number] = /^(?:pods?\/)?(.+)-(\d)$/.exec(word) ?? [];
  if (name === undefined) throw usageError(`${word}: must be the pod of a replica, such as acme-2`);
  const kube = new KubeApi(terminal, options);
  const node = await findNode(kube, { ...options, node: name });
  const replica = Number(number);
  const pod = podName(node, replica);
  refuseDuringRestore(node);
  await refuseWithLeftPods(terminal, options, node);
  const isValidator = await checkRebuild(terminal, options, node, replica);
  const source = [...(await podsOf(kube, node))].find(([n, other]) => n !== replica && isServing(other))?.[0];
  // Nothing is deleted unless a copy can follow.
  await checkMayExec(kube, node, source ?? 0);
  if (options.dryRun === true) return terminal.stdout(`pod/${pod} rebuilt (dry run)\n`);
  if (!(await hasEmptyVolume(kube, node, replica).catch(orUndefined))) {
    await confirm(
      terminal,
      options,
      `delete the volume ${claimNameOf(node, replica)}, and copy another replica to a new one`,
    );
    // The question takes time.
    if (options.yes !== true) await checkRebuild(terminal, options, node, replica);
    await requireQuorum(terminal, options, pod);
    await replaceVolume(terminal, kube, node, replica);
  }
  await copyIfEmpty(terminal, options, node, replica);
  if (isValidator) {
    await untilServing(terminal, kube, node, replica);
    if (await areAllUp(kube, node)) await keepApart(terminal, kube, node);
  }
  terminal.stdout(`pod/${pod} rebuilt\n`);
  terminal.stderr(isValidator ? await describeMachines(kube, node) : 'Next, run `kubectl chain node scale` again.\n');
}

/** Returns false for a replica that has not joined yet, which the chain does not need. Throws CLI_NODE. */
async function checkRebuild(
  terminal: Terminal,
  options: GlobalOptions,
  node: InstalledNode,
  replica: number,
): Promise<boolean> {
  const { replicas } = node.values;
  const pod = podName(node, replica);
  if (replicas === 1)
    refuse(
      `the node ${node.name} has no replicas from which to copy`,
      'Restore its backup: kubectl chain node restore FILE',
    );
  if (replica >= replicas) refuse(`there is no replica ${pod}`, `The last one is ${podName(node, replicas - 1)}.`);
  const pods = await podsOf(new KubeApi(terminal, options), node);
  const others = replicaNumbers(replicas).filter((n) => n !== replica);
  const down = others.filter((n) => !isServing(pods.get(n))).map((n) => podName(node, n));
  if (down.length === 0) return true;
  const which = `${down.join(', ')} ${down.length === 1 ? 'is' : 'are'} not ready`;
  if (isServing(pods.get(replica)))
    refuse(
      `${pod} is ready, but ${which}`,
      `Nothing was changed. Fix ${down[0]} first; \`kubectl chain status\` says how.`,
    );
  if (others.length - down.length >= quorumOf(replicas)) return true;
  if ((await freshMembership(terminal, options))?.validators.includes(replica) === false) return false;
  return refuse(
    `rebuilding ${pod} needs ${quorumOf(replicas)} other replicas, which tell it what it may safely sign, but ${which}`,
    'Nothing was changed. Start those first. If their volumes are lost too, back up a remaining replica, and restore all replicas from that backup:\n  kubectl chain node backup FILE && kubectl chain node restore FILE --accept-data-loss REASON',
  );
}

/** Pods stay ready without a quorum, and then this volume may have the only copy of the last block. Throws CLI_NODE. */
async function requireQuorum(terminal: Terminal, options: GlobalOptions, pod: string): Promise<void> {
  const isConfirmed = async (): Promise<boolean> => (await freshMembership(terminal, options)) !== undefined;
  if (!(await pollUntil(terminal, QUORUM_TIMEOUT_MS, isConfirmed)))
    refuse(
      `too few replicas have answered; rebuilding ${pod} needs a quorum of them, which tell it what it may safely sign`,
      'Nothing was changed. `kubectl chain status` says why.',
    );
}

/** The claim goes first, so that the pod's successor cannot start on it. */
export async function replaceVolume(
  terminal: Terminal,
  kube: KubeApi,
  node: InstalledNode,
  replica: number,
): Promise<void> {
  const name = podName(node, replica);
  const deletePod = async (): Promise<void> => {
    const uid = (await podsOf(kube, node)).get(replica)?.metadata?.uid;
    await kube.run(['delete', 'pod', name, `--namespace=${node.namespace}`, '--wait=false', '--ignore-not-found']);
    if (uid !== undefined) await untilPodIsGone(terminal, kube, { name, namespace: node.namespace, uid });
  };
  const old = (await allClaimsOf(kube, node)).get(replica)?.metadata?.uid;
  await allowSharing(terminal, kube, node);
  await deleteClaims(terminal, kube, node, (n) => n === replica);
  await deletePod();
  const isReplaced = await pollUntil(terminal, START_TIMEOUT_MS, async () => {
    const pod = (await podsOf(kube, node)).get(replica);
    const claim = (await allClaimsOf(kube, node)).get(replica);
    // A successor that came while the old claim still existed would wait for a new one for ever.
    if (pod !== undefined && claim === undefined) await deletePod();
    return claim !== undefined && claim.metadata?.uid !== old;
  });
  if (!isReplaced)
    refuse(
      `the volume ${claimNameOf(node, replica)} has not been replaced${await lastWarning(kube, node)}`,
      `See \`kubectl describe pvc ${claimNameOf(node, replica)} -n ${node.namespace}\`, and run this command again.`,
    );
}

async function untilServing(terminal: Terminal, kube: KubeApi, node: InstalledNode, replica: number): Promise<void> {
  const title = `pod ${node.namespace}/${podName(node, replica)}`;
  const remedy = 'See `kubectl chain status`.';
  terminal.stderr(`waiting for ${title}\n`);
  const isReady = await pollUntil(terminal, START_TIMEOUT_MS, async () => {
    const pod = (await podsOf(kube, node)).get(replica);
    const failure = failureOf(pod);
    return failure === undefined ? isServing(pod) : refuse(`${title} does not start: ${failure}`, remedy);
  });
  if (!isReady)
    refuse(`${title} has received its copy of the data, but is not ready after ${START_TIMEOUT_MS / 1000} s`, remedy);
}
