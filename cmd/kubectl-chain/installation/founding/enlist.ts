/**
 * Gives organisations that joined later their duties in a cluster. From the vote on, a change needs every webhook of the new record, so the nodes of a new
 * webhook stand by before it. Nodes enter an existing webhook last, when the API server trusts their certificates.
 */
import { canaryNamespace } from '../../../../src/change/index.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import { durationOption, withSession } from '../../core/chain/session.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { kubeContext } from '../../core/cluster/kubeconfig.ts';
import { proposeConfig } from '../../core/config/propose-config.ts';
import { accessChanges } from '../gate/access-changes.ts';
import { hookFlags, rememberGate } from '../gate/founded-gate.ts';
import { install } from '../gate/install.ts';
import { observerAccess } from '../../../../src/review/cluster/observer-rbac.ts';
import { applying, write } from '../../core/installed-gate/writes.ts';
import { assignDuties } from '../node/duties.ts';
import { installedNodes, type InstalledNode } from '../node/installed.ts';
import { imageOf } from '../node/objects/parts.ts';
import { rolloutOf, START_TIMEOUT_MS, untilReady } from '../node/rollout.ts';
import type { SigningOptions } from '../../core/output/options.ts';
import { printOutcome } from '../../core/output/outcome.ts';
import { wait } from '../../core/proposals/wait.ts';
import { confirm } from '../../core/terminal/confirm.ts';
import { homeFolder, writePublicly } from '../../core/terminal/home.ts';
import { pollUntil } from '../../core/terminal/poll.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { bindObservers, createHooks, failoverImage, hostAccess } from './cluster-side.ts';
import { planEnlistment, type EnlistPlan } from './enlist-plan.ts';
import { invitationText, readInvitation, readRequest, refuse, sealSecrets, type Request } from './exchange.ts';
import { checkedLabel, defaultImage } from './layout.ts';
import { withoutOutput } from './prepare.ts';
import { liveProposals, liveProposalWith, proposalWith } from '../../../../src/review/configuration/live-proposals.ts';

interface EnlistOptions extends SigningOptions {
  readonly request?: readonly string[];
  readonly wait?: string;
}

interface Enlistment extends EnlistPlan {
  readonly terminal: Terminal;
  readonly options: EnlistOptions;
  readonly kube: KubeApi;
  readonly namespace: string;
  readonly orgs: readonly string[];
  /** All pods of the chain in the namespace. */
  readonly pods: readonly InstalledNode[];
  /** The sealing key of each of `orgs` that runs on a host. */
  readonly hosts: ReadonlyMap<string, string>;
}

type Hooks = ClusterRecord['hooks'];

export async function enlist(terminal: Terminal, words: readonly string[], options: EnlistOptions): Promise<void> {
  const orgs = [...new Set(words)].sort().map((org) => checkedLabel('organisation', org));
  const isWaiting = durationOption('--wait', options.wait, 0) > 0;
  const requests = (options.request ?? []).map(readRequest);
  const kube = new KubeApi(terminal, options);
  const [plan, proposed] = await withSession(terminal, options, async (session) => {
    // Before the plan, so that a proposal which is executed in between is not made again.
    const live = await liveProposals(session.reader);
    const planned = await planEnlistment(session, kube, orgs);
    return [planned, proposalWith(live, planned.config)?.id] as const;
  });
  const { namespace } = plan.invitation.content;
  const pods = await installedNodes(kube, namespace);
  const enlistment = {
    ...plan,
    terminal,
    options,
    kube,
    namespace,
    orgs,
    pods,
    hosts: hostsOf(plan, orgs, pods, requests),
  };
  const subject = `cluster/${plan.record.name}`;
  const propose = (): Promise<void> =>
    proposeConfig(terminal, { ...options, offersVote: false }, async () => plan.config);
  const mustPropose = plan.config.length > 0 && proposed === undefined;
  if (options.dryRun === true)
    return mustPropose ? propose() : printOutcome(terminal, options, subject, 'would be updated (dry run)');
  for (const hook of plan.record.hooks) terminal.stderr(`webhook ${hook.name}: ${hook.orgs.join(', ')}\n`);
  await confirm(
    terminal,
    options,
    `restart the nodes of ${orgs.join(', ')}, and after the vote let them read everything in ${subject}, including Secrets`,
  );

  // Before the proposal, so that no vote can add a webhook that cannot be installed.
  await standBy(enlistment);
  if (mustPropose) await propose();
  if (plan.config.length > 0) {
    const id =
      proposed ?? (await withSession(terminal, options, ({ reader }) => liveProposalWith(reader, plan.config)))?.id;
    if (id === undefined) refuse('the proposal is no longer open', 'Run this command again.');
    terminal.stderr(`\nNext, the committee votes:\n  kubectl chain approve ${id}\n`);
    if (!isWaiting) return terminal.stderr(afterVote(enlistment));
    await wait(withoutOutput(terminal), [String(id)], { ...options, for: 'executed', timeout: options.wait ?? '' });
  }
  await activate(enlistment);
  await printOutcome(terminal, options, subject, 'updated');
}

function afterVote({ orgs, newHooks, options: { request = [] } }: Enlistment): string {
  const urgency =
    newHooks.length === 0
      ? 'Then run this again'
      : 'Once the vote passes, governed changes will fail until the new webhook is installed. To install it right away, leave this running during the vote';
  const words = [...orgs, ...(request.length === 0 ? [] : ['--request', ...request])];
  return `${urgency}:\n  kubectl chain enlist ${words.join(' ')} --wait 24h\n`;
}

/** A request counts only if it is that of the validator: its sender gets a token that reads Secrets. */
function hostsOf(
  { nodes }: EnlistPlan,
  orgs: readonly string[],
  pods: readonly InstalledNode[],
  requests: readonly Request[],
): ReadonlyMap<string, string> {
  const hosts = new Map<string, string>();
  for (const { org, line } of nodes.filter((node) => orgs.includes(node.org))) {
    const pod = pods.find(({ values }) => values.org === org);
    const key = requests.find((request) => request.line === line)?.sealingKey;
    if (pod?.isHelmManaged === true)
      refuse(
        `Helm manages the node of ${org}`,
        'Follow docs/optional/clusters.md#add-a-cluster, with the values of `cluster`.',
      );
    if (pod === undefined)
      hosts.set(
        org,
        key ??
          refuse(
            `${org} has no pod in the chain's namespace, and no --request file matches its node`,
            `If it runs on a host, pass the file that it was invited with: --request ${org}.request.json. For a pod elsewhere, see docs/optional/clusters.md#add-a-cluster.`,
          ),
      );
  }
  return hosts;
}

/** Gives no access to the cluster, and no secret of a webhook that is in use: the vote may still fail. */
async function standBy(enlistment: Enlistment): Promise<void> {
  const { terminal, kube, record, newHooks, hosts } = enlistment;
  // The observers' Role names the canary of each webhook. If a policy governs it, it can get its votes only now.
  const roles = observerAccess(record, false).filter(({ kind }) => kind === 'Role');
  for (const { manifest } of await accessChanges(kube, record, roles)) await write(kube, applying(manifest));
  await configureHooks(enlistment, newHooks);
  for (const pod of await podsOf(enlistment, newHooks)) {
    await assignDuties(withoutOutput(terminal), kube, pod, { ...record, observers: [] }, { yes: true, wait: false });
    await untilStarted(enlistment, pod);
  }
  if (newHooks.some(({ orgs }) => orgs.some((org) => hosts.has(org)))) await writeInvitation(enlistment, newHooks);
}

async function activate(enlistment: Enlistment): Promise<void> {
  const { terminal, options, kube, namespace, orgs, hosts, record, webhookCa, invitation } = enlistment;
  const hooks = record.hooks.filter((hook) => hook.orgs.some((org) => orgs.includes(org)));
  terminal.stderr('updating the gate\n');
  const hook = await hookFlags(kube, namespace, enlistment.newHooks);
  // A node that stood by still needs the key of the cluster, and one that did not must start.
  await install(withoutOutput(terminal), { ...options, hook, webhookCa, probeTimeout: '3m', yes: true });
  rememberGate(homeFolder(terminal.env), invitation.hash, {
    namespace,
    hook: await hookFlags(kube, namespace, record.hooks),
    webhookCa,
    orgs: record.hooks.flatMap((one) => one.orgs),
  });
  await bindObservers(kube, namespace, canaryNamespace(record), [...hosts.keys()]);
  for (const pod of await podsOf(enlistment, hooks))
    if (!(await assignDuties(terminal, kube, pod, record, { yes: true }))) await untilReady(terminal, kube, pod);
  await configureHooks(enlistment, hooks);
  await writeInvitation(enlistment, hooks);
  terminal.stderr(
    'The policies still require the same votes as before. Next, check that all nodes observe the cluster:\n  kubectl chain status --wait-for healthy\n',
  );
}

async function configureHooks(
  { kube, namespace, nodes, pods, webhookCa, invitation }: Enlistment,
  hooks: Hooks,
): Promise<void> {
  if (hooks.length === 0) return;
  await createHooks(kube, {
    namespace,
    image: (await failoverImage(kube, namespace)) || (pods[0] === undefined ? defaultImage : imageOf(pods[0].values)),
    isOpenShift: invitation.content.podsRewritten,
    hooks,
    nodes: nodes.map((node) => ({ ...node, isOnHost: !pods.some(({ values }) => values.org === node.org) })),
    authorities: webhookCa,
    isGateInstalled: true,
  });
}

/** As they are installed now. They are restarted one after the other, so that the chain keeps its quorum. */
async function podsOf({ kube, namespace, orgs }: Enlistment, hooks: Hooks): Promise<readonly InstalledNode[]> {
  const serving = hooks.flatMap<string>((hook) => hook.orgs).filter((org) => orgs.includes(org));
  return (await installedNodes(kube, namespace)).filter(({ values }) => serving.includes(values.org));
}

/** A pod that stands by is not ready before the vote. */
async function untilStarted({ terminal, kube }: Enlistment, pod: InstalledNode): Promise<void> {
  const name = `${pod.name}-0`;
  terminal.stderr(`waiting for pod ${pod.namespace}/${name}\n`);
  const hasStarted = async (): Promise<boolean> =>
    (await rolloutOf(kube, pod))?.updated?.status?.containerStatuses?.every(({ started }) => started) === true;
  if (!(await pollUntil(terminal, START_TIMEOUT_MS, hasStarted)))
    refuse(
      `pod ${pod.namespace}/${name} has not started`,
      `See \`kubectl describe pod ${name} -n ${pod.namespace}\`, and run this command again.`,
    );
}

/** With all nodes, so it also serves new members, auditors and the broker; and with the secrets of the hosts that answer these webhooks. */
async function writeInvitation(enlistment: Enlistment, hooks: Hooks): Promise<void> {
  const { terminal, options, kube, namespace, hosts, nodes, record } = enlistment;
  const { content, genesis, hash, nodes: invited } = enlistment.invitation;
  const { server } = kubeContext(terminal.env, options);
  const sealed = [];
  for (const { name: hook, orgs } of hooks)
    for (const [org, key] of hosts) {
      if (!orgs.some((one) => one === org)) continue;
      const access = await hostAccess(terminal, kube, { namespace, server }, org, hook);
      sealed.push([org, sealSecrets(key, hash, org, { enlisted: { name: record.name, hook }, ...access })] as const);
    }
  const isFounder = (org: string | undefined): boolean => genesis.orgs.some(({ name }) => name === org);
  const descriptors = [
    ...content.descriptors.filter((_, i) => isFounder(invited[i]?.org)),
    ...nodes.filter(({ org }) => !isFounder(org)).map(({ line }) => line),
  ];
  const file = `${encodeURIComponent(genesis.chainName)}-${nodes.length}.invitation.json`;
  writePublicly(file, invitationText({ ...content, descriptors, secrets: Object.fromEntries(sealed) }));
  terminal.stderr(`${file} lists all ${nodes.length} nodes\nfingerprint: ${readInvitation(file).fingerprint}\n`);
  if (sealed.length > 0)
    terminal.stderr(
      `Send it to ${sealed.map(([org]) => org).join(', ')} now. They must run this, and then restart their nodes:\n  kubectl chain join ${file}\n`,
    );
}
