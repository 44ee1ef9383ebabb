/** `node scale`. Each step compares the chain and the cluster with the wanted number, so the same command finishes an interrupted one. */
import { isDeepStrictEqual } from 'node:util';
import type { ConfigChange } from '../../../../../src/types/config-change.ts';
import { identityOf } from '../../../core/chain/identity.ts';
import { durationOption, withSession, type Session } from '../../../core/chain/session.ts';
import { KubeApi } from '../../../core/cluster/kube-api.ts';
import { versionOf } from '../../../../../src/review/configuration/comparison.ts';
import { liveProposals } from '../../../../../src/review/configuration/live-proposals.ts';
import { submitConfig, type ConfigOptions } from '../../../core/config/propose-config.ts';
import { printOutcome } from '../../../core/output/outcome.ts';
import { wait } from '../../../core/proposals/wait.ts';
import { confirm } from '../../../core/terminal/confirm.ts';
import { pollUntil } from '../../../core/terminal/poll.ts';
import type { Terminal } from '../../../core/terminal/terminal.ts';
import { applyNode } from '../apply.ts';
import { chainOf } from '../backup/restore-checks.ts';
import { refuseDuringRestore } from '../backup/restore-mark.ts';
import { checkOwner } from '../change.ts';
import { helmCommand } from '../describe.ts';
import { untilGateAnswers } from '../gate-bypass.ts';
import { findNode, type InstalledNode, type NodeChoice } from '../installed.ts';
import { meshServices, replicaAddresses } from '../objects/replicas.ts';
import { refuse } from '../refuse.ts';
import { untilReady } from '../rollout.ts';
import { patched, type NodeSpec } from '../values.ts';
import { refuseDuringSwap } from '../volume/swap.ts';
import { copyToEmpty } from './copy.ts';
import { keepApart } from './keep-apart.ts';
import { checkedCount, membershipOf, untilSettled, type Membership } from './membership.ts';
import { deleteClaims, describeMachines, removeClaims } from './pods.ts';
import { checkOneCompany, checkScaling } from './scale-checks.ts';

/** On the Service of a replica. Without it, the chart refuses to remove that replica. */
const LEFT_ANNOTATION = 'kubectl-chain.dev/left';

interface ScaleOptions extends ConfigOptions, NodeChoice {
  readonly wait?: string;
}

interface Scaling {
  readonly terminal: Terminal;
  readonly options: ScaleOptions;
  readonly kube: KubeApi;
  readonly node: InstalledNode;
  readonly count: number;
  readonly waitMs: number;
}

export async function scaleNode(terminal: Terminal, word: string, options: ScaleOptions): Promise<void> {
  checkedCount('', word);
  const waitMs = durationOption('--wait', options.wait, 0);
  const kube = new KubeApi(terminal, options);
  const node = await findNode(kube, options);
  const count = checkedCount(node.values.org, word);
  await refuseDuringSwap(kube, node);
  refuseDuringRestore(node);
  if (node.statefulSet.spec?.replicas === 0)
    refuse(`the node ${node.name} is stopped`, 'If a restore has stopped it, run that command again.');
  const scaling = { terminal, options, kube, node, count, waitMs };
  const subject = `node/${node.name}`;
  const { before, proposal } = await withSession(terminal, options, (session) => propose(scaling, session));
  const isUnchanged = before.wanted === count && before.isSettled && hasPods(node, count);
  if (options.dryRun === true)
    return printOutcome(
      terminal,
      options,
      subject,
      `${isUnchanged ? 'unchanged' : `would be scaled to ${count}`} (dry run)`,
    );
  if (proposal !== undefined) {
    terminal.stderr(`\nNext, the members vote:\n  kubectl chain approve ${proposal}\n`);
    if (waitMs === 0)
      return terminal.stderr(
        `After the vote, run this command again. Or start it now, and let it wait for the vote:\n  kubectl chain node scale ${count} --wait 24h\n`,
      );
    const quiet = { ...terminal, stdout: () => undefined };
    await wait(quiet, [String(proposal)], { ...options, for: 'executed', timeout: options.wait ?? '' });
  }
  // The vote may have taken a day, in which the settings can change.
  const outcome = await carryOut({ ...scaling, node: await current(scaling) }, before);
  if (outcome === 'waits-for-helm') return;
  await printOutcome(
    terminal,
    options,
    subject,
    isUnchanged && outcome === 'kept' ? 'unchanged' : `scaled to ${count}`,
  );
}

const hasPods = ({ values, statefulSet }: InstalledNode, count: number): boolean =>
  values.replicas === count && statefulSet.spec?.replicas === count;

const current = ({ kube, node }: Scaling): Promise<InstalledNode> =>
  findNode(kube, { node: node.name, chainNamespace: node.namespace });

/** Checks, and asks. `proposal` is undefined if no vote is needed any more, and in a dry run. */
async function propose(
  { terminal, options, kube, node, count }: Scaling,
  session: Session,
): Promise<{ readonly before: Membership; readonly proposal?: number | undefined }> {
  const { reader, chain } = session;
  if (chainOf(node) !== chain.genesisHash)
    refuse(
      `the node ${node.namespace}/${node.name} does not belong to the chain ${chain.name}`,
      'Check --context and --chain.',
    );
  if (!(await session.freshness()).isFresh)
    refuse(
      'too few replicas are working (there is no quorum), so their number cannot change',
      '`kubectl chain status` says how to fix this.',
    );
  await checkOneCompany(session);
  // Before the state, so that a proposal which is executed in between is not made again.
  const live = await liveProposals(reader);
  const before = await membershipOf(reader);
  const restartNote = 'note: the remaining node restarts once at the end, and governed changes are refused meanwhile\n';
  if (count === 1 && node.values.replicas > 1) terminal.stderr(restartNote);
  const running = count === 1 ? 'run a single pod' : `start ${count} pods`;
  const also = count < node.values.replicas ? 'delete the volumes of the removed replicas' : running;
  if (before.wanted === count) {
    if (!hasPods(node, count) && options.dryRun !== true)
      await confirm(
        terminal,
        options,
        `${before.voted === undefined ? 'no vote is needed' : 'the vote has passed'}: ${also}`,
      );
    return { before };
  }
  await checkScaling(session, kube, node, before, count);
  const replaces = before.voted === undefined ? null : versionOf(before.voted);
  const change: ConfigChange = { type: 'replicas-put', addresses: replicaAddresses(node, count), replaces };
  const open = live.find(({ config }) => isDeepStrictEqual(config, [change]));
  if (open === undefined) {
    const identity = await identityOf(session, options);
    return {
      before,
      proposal: await submitConfig(session, identity, [change], options, `, and after the vote ${also}`),
    };
  }
  if (options.wait !== undefined && options.dryRun !== true)
    await confirm(terminal, options, `wait for proposal/${open.id}, and then ${also}`);
  return { before, proposal: open.id };
}

/**
 * Kubernetes restarts the first pod only when all others are ready, which they are only as validators. So growing needs no outage. A replica that
 * leaves is needed until the last handover is recorded.
 */
async function carryOut(scaling: Scaling, { validators }: Membership): Promise<'changed' | 'kept' | 'waits-for-helm'> {
  const { terminal, options, kube, node, count } = scaling;
  const wanted = { ...node, values: patched(node.values, { replicas: count }) };
  const running = node.statefulSet.spec?.replicas ?? 1;
  if (node.isHelmManaged) await markLeavers(kube, node, (n) => n < count, false);
  if (running < count) {
    await removeClaims(terminal, kube, node, (n) => n >= running && !validators.includes(n));
    if (!(await resize(scaling, wanted))) return 'waits-for-helm';
  }
  const hasCopied = count > 1 && (await copyToEmpty(terminal, options, node, count));
  if (running !== count || hasCopied)
    terminal.stderr(`waiting until the chain has ${count === 1 ? 'one active replica' : `${count} active replicas`}\n`);
  if ((await untilSettled(terminal, options)).wanted !== count)
    refuse('another vote has changed the number of replicas in the meantime', 'See `kubectl chain status`.');
  if (running >= count && !hasPods(node, count)) {
    if (node.isHelmManaged) await markLeavers(kube, node, (n) => n >= count, true);
    if (!(await resize(scaling, wanted))) return 'waits-for-helm';
  }
  await untilReady(terminal, kube, wanted);
  await untilGateAnswers(terminal, kube, node.namespace);
  const hasDeleted = await deleteClaims(terminal, kube, node, (n) => n >= count);
  if (hasDeleted)
    terminal.stderr(
      "note: these volumes hold the node's keys, so erase their disks yourself if the reclaim policy is Retain\n",
    );
  await keepApart(terminal, kube, node);
  if (count > 1) terminal.stderr(await describeMachines(kube, wanted));
  return hasCopied || hasDeleted ? 'changed' : 'kept';
}

/** False if Helm must do it, and has not yet. */
async function resize(scaling: Scaling, wanted: NodeSpec): Promise<boolean> {
  const { terminal, kube, node, count, waitMs } = scaling;
  if (!node.isHelmManaged) {
    checkOwner(node, wanted.values);
    await applyNode(terminal, kube, wanted);
    return true;
  }
  // Helm must not wait for pods that wait for this command.
  const command = helmCommand(node, wanted.values).replace(' --atomic', '');
  terminal.stderr(
    `\nHelm manages the node. Now set replicas=${count}, in git if Flux or Argo CD applies the values, or with:\n  ${command}\n`,
  );
  if (waitMs > 0 && (await pollUntil(terminal, waitMs, async () => hasPods(await current(scaling), count))))
    return true;
  if (waitMs > 0) refuse(`Helm has not set replicas=${count}`, 'Run this command again when it has.');
  terminal.stderr(`Then finish with:\n  kubectl chain node scale ${count}\n`);
  return false;
}

async function markLeavers(
  kube: KubeApi,
  node: NodeSpec,
  which: (replica: number) => boolean,
  hasLeft: boolean,
): Promise<void> {
  const names = meshServices(node).flatMap(({ metadata }, n) => (which(n) ? [metadata.name] : []));
  const mark = hasLeft ? `${LEFT_ANNOTATION}=true` : `${LEFT_ANNOTATION}-`;
  if (names.length > 0)
    await kube.run(['annotate', 'service', ...names, mark, '--overwrite', `--namespace=${node.namespace}`]);
}
