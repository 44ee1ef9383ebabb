/** What to do while the chain is down. The installed gate and the pods decide that, so they are read from the API server: no node may answer. */
import { fault, offered, onNode, type Problem } from '../../../../src/client/problems/problem.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import { command, joined, moment, plainText, say, type Text } from '../../../../src/text/sentence.ts';
import { labelled, screen } from '../../../../src/text/terminal.ts';
import { hookEntryName, openEntryName, textAt } from '../../../../src/change/index.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import type { FailClosed } from '../../../../src/types/chain.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { lastVerifiedIn } from '../../core/chain/last-verified.ts';
import type { Session } from '../../core/chain/session.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { entriesOf, isGate, webhookConfigurations } from '../../../../src/review/cluster/configurations.ts';
import { installedZone } from '../../core/installed-gate/planned-zone.ts';
import { ifReadable } from '../../../../src/review/cluster/api-status.ts';
import { lastVerifiedFile } from '../../core/terminal/home.ts';
import { namespaceOfNodes, nodeCauses, type KnownNodes } from './node-pods.ts';
import { RESTORE } from './outage-cause.ts';
import { remedyFitter } from './remedies.ts';

export interface InstalledGate {
  /** `none`: it is not installed. Unknown to a member who may not read the gate. */
  readonly mode: FailClosed | 'none' | 'unknown';
  readonly recoveryUsers: readonly string[];
  /** In place of a gate that is unknown: what the chain said about it when this machine last reached a node. */
  readonly last?: { readonly mode: FailClosed; readonly recoveryUsers: readonly string[]; readonly seen: string };
}

const USUAL_REPAIRS = [
  say`  find stopped pods:          ${offered('list-pods', "kubectl get pods -A -l 'app.kubernetes.io/name in (kubectl-chain,kubectl-chain-failover)'")}`,
  say`  after a drain:              ${offered('change-machine', 'kubectl uncordon NODE')}`,
  say`  after a wrong image:        ${onNode('upgrade --image IMAGE')}, or helm rollback`,
];

const REMOVAL = say`a cluster-admin runs \`${command('kubectl chain uninstall')}\`, fixes the problem, and runs \`${command('kubectl chain install')}\` with the original flags. The node reports this afterwards.`;

/** With these causes, the user sees no trace of the installation in the cluster. */
const MAYBE_UNINSTALLED = ['no-node', 'pods-unread', 'host-down'];

const NO_GATE = 'no gate is installed in the cluster of this kube context';

export const STORE_WAY_OUT = `note: without a quorum, a cluster in the store can be neither read nor changed; its Pods keep running. Start the missing nodes.
  If they do not come back, export the cluster: chain-node store export (docs/optional/store.md). For other clusters, see docs/operate/emergencies.md.
`;

/** Undefined without a kube context. */
export const kubeOf = ({ terminal, options, context }: Session): KubeApi | undefined =>
  context.server === '' ? undefined : new KubeApi(terminal, { requestTimeout: '5s', ...options });

export async function installedGate(session: Session): Promise<InstalledGate> {
  const kube = kubeOf(session);
  const gates = (kube && (await ifReadable(webhookConfigurations(kube))))?.filter(isGate);
  if (!gates?.length) return { mode: gates ? 'none' : 'unknown', recoveryUsers: [] };
  const isOpen = (entry: JsonObject): boolean => textAt(entry, 'name').endsWith(openEntryName(hookEntryName('')));
  return {
    mode: gates.flatMap(entriesOf).some(isOpen) ? 'governed' : 'all',
    recoveryUsers: installedZone(gates[0])?.recoveryUsers ?? [],
  };
}

const lastVerified = ({ home, chain }: Session) => lastVerifiedIn(lastVerifiedFile(home, chain.genesisHash));

/** The installed gate, and for a user who cannot read it, the last verified state. */
export async function knownGate(session: Session): Promise<InstalledGate> {
  const [gate, stored] = [await installedGate(session), lastVerified(session)];
  if (gate.mode !== 'unknown' || stored === undefined) return gate;
  const asked = session.options.clusterName ?? session.chain.cluster;
  const [cluster, another] = stored.clusters.filter(({ name }) => asked === undefined || name === asked);
  return cluster === undefined || another !== undefined ? gate : { ...gate, last: { ...cluster, seen: stored.seen } };
}

/** One node for each organisation. Undefined if this machine has stored nothing, and no node answers. */
export async function knownNodes(session: Session): Promise<KnownNodes | undefined> {
  const known: KnownNodes | undefined =
    lastVerified(session) ?? (await session.reader.genesis().catch(() => undefined))?.genesis;
  const validators = known?.validators.filter(({ org }, i, all) => all.findIndex((one) => one.org === org) === i);
  return known && validators && { validators, clusters: known.clusters };
}

/** What the gate does meanwhile, why the nodes are down, and how to change production before they are back. */
export async function wayOut(session: Session, gate: InstalledGate): Promise<string> {
  const nodes = await knownNodes(session);
  const { causes, usual } = await repairsOf(session, gate, nodes ?? { validators: [], clusters: [] });
  return screen([
    effectLine(gate),
    ...causes.flatMap(({ text, remedies }) => [say`  cause:  ${text}`, say`  remedy: ${joined(remedies, '. ')}`]),
    ...usual,
    // A program may read these lines, so their times stay in UTC.
    ...meanwhileLines(gate, nodes?.validators.length === 1).map((line) => `  ${plainText(line)}`),
  ]);
}

/** The same for a person whose company has one node, and cannot reach it. */
export async function soleNodeDown(session: Session, gate: InstalledGate, nodes: KnownNodes): Promise<string> {
  const { causes, usual } = await repairsOf(session, gate, nodes);
  return screen([
    ...when(gate.mode === 'none', `Nothing is governed: ${NO_GATE}.`),
    `The server that approves changes for ${session.chain.name} (its node) does not answer.`,
    ...usual,
    ...labelled([
      ['Cause', ...causes.map(({ text }) => text)],
      ['Remedy', ...causes.map(({ remedies }) => joined(remedies, '. '))],
      ['While down', ...whileDownLines(gate, causes)],
    ]),
    '',
  ]);
}

/** The same if too few replicas are up. The status has already said why each one is down. */
export function whileNoQuorum(gate: InstalledGate): string {
  // Unlike a node that is down, the remaining replicas keep what they admit until it can reach the log.
  return screen(['', ...labelled([['While down', ...whileDownLines(gate, [], 'are recorded later')]])]);
}

/** The causes with repairs that fit this user's rights, or else the usual repairs. */
async function repairsOf(
  session: Session,
  gate: InstalledGate,
  nodes: KnownNodes,
): Promise<{ readonly causes: readonly Problem[]; readonly usual: readonly Text[] }> {
  const causes = await causesOf(session, gate, nodes);
  const usual = causes.length === 0 ? USUAL_REPAIRS : [];
  const where = { kube: kubeOf(session), namespace: namespaceOfNodes(nodes) };
  const fit = await remedyFitter([...usual, ...causes.flatMap(({ remedies }) => remedies)], where);
  return { causes: causes.map((one) => ({ ...one, remedies: one.remedies.map(fit) })), usual: usual.map(fit) };
}

function whileDownLines(
  gate: InstalledGate,
  causes: readonly Problem[],
  ofUngoverned = 'are not recorded',
): readonly Text[] {
  const mode = gate.last?.mode ?? gate.mode;
  if (mode === 'none') return [];
  const known = {
    governed: `Governed changes are refused, and ungoverned ones ${ofUngoverned}.`,
    all: 'All changes are refused.',
    unknown: 'Governed changes are refused.',
  }[mode];
  const effect =
    gate.mode === 'unknown' && causes.every(({ kind }) => MAYBE_UNINSTALLED.includes(kind))
      ? `You cannot see whether the gate is installed. If it was uninstalled, nothing is governed. Otherwise ${known.toLowerCase()}`
      : known;
  return [`Pods keep running. ${effect}`, ...meanwhileLines(gate, true)];
}

function effectLine({ mode }: InstalledGate): string {
  if (mode === 'none') return `note: nothing is governed: ${NO_GATE}.`;
  if (mode === 'unknown') return 'note: start the missing nodes:';
  return mode === 'governed'
    ? 'note: the gate refuses only changes that a policy may govern (failClosed: governed). Start the missing nodes:'
    : 'note: the gate refuses every change that it covers (failClosed: all). Start the missing nodes:';
}

function meanwhileLines(gate: InstalledGate, isOneCompany: boolean): readonly Text[] {
  const { mode, recoveryUsers } = gate.last ?? gate;
  if (mode === 'none') return [];
  const more = isOneCompany
    ? 'For more, see docs/operate/emergencies.md.'
    : 'For tickets, and for a cluster in the store, see docs/operate/between-companies.md.';
  if (mode === 'unknown')
    return [
      'You cannot read the gate, so this command cannot tell who was given --may-repair. If you were, kubectl works as usual: try your change with --dry-run=server.',
      more,
    ];
  const source = gate.last
    ? [
        say`You cannot read the gate, so this information dates from your last contact with the node, ${moment(gate.last.seen)}.`,
      ]
    : [];
  if (mode === 'all')
    return [
      say`If the gate refuses that fix too (failClosed: all), ${REMOVAL}`,
      more,
      say`To avoid this next time, a member must run this once the chain is back: ${command('kubectl chain propose cluster --fail-closed governed')}`,
      ...source,
    ];
  if (recoveryUsers.length === 0)
    return [`Nobody was given --may-repair, so governed changes must wait. ${more}`, ...source];
  return [
    `${recoveryUsers.join(', ')} can change governed objects now, with kubectl as usual; the node reports these changes later, and colleagues vote on them.`,
    ...source,
  ];
}

/** Empty if nothing is known beyond the usual repairs. */
async function causesOf(session: Session, gate: InstalledGate, nodes: KnownNodes): Promise<readonly Problem[]> {
  const [kube, namespace] = [kubeOf(session), namespaceOfNodes(nodes)];
  const [sole, ...others] = nodes.validators;
  if (sole === undefined) return [];
  const isInCluster = /\.svc[.:]/.test(sole.apiUrl);
  const orgs = others.length === 0 ? [sole.org] : [];
  try {
    const found = kube && (await nodeCauses(kube, namespace, orgs, session.terminal.nowMs()));
    if (others.length > 0 || found?.length) return found ?? [];
    if (found !== undefined) return [runningCause(namespace, sole.org)];
    if (isInCluster) return kube === undefined ? [] : [missingCause(namespace, gate)];
  } catch (error) {
    if (!isChainError(error, 'CLI_KUBECTL')) throw error;
    if (isInCluster) return [unreadCause(namespace, error.payload.reason)];
  }
  return others.length === 0 ? [hostCause(sole.apiUrl)] : [];
}

const runningCause = (namespace: string, org: string): Problem =>
  fault(
    'pod-unreachable',
    `Kubernetes reports the pod in ${namespace} as ready, so either its machine has only just failed, or the problem is your connection to it`,
    say`run this again in a minute, and ${offered('read-logs', `kubectl logs ${org}-0 -n ${namespace}`, 'read')}`,
  );

const missingCause = (namespace: string, { mode }: InstalledGate): Problem =>
  fault(
    'no-node',
    `the namespace ${namespace} of this kube context has no node`,
    mode === 'none'
      ? 'nothing to do if kubectl-chain was uninstalled on purpose. Otherwise check --context, or see docs/operate/emergencies.md'
      : say`check --context. If the node was deleted by accident: ${RESTORE}`,
  );

const unreadCause = (namespace: string, reason: string): Problem =>
  fault(
    'pods-unread',
    `unknown, because you cannot list the pods in ${namespace}: ${reason.split('\n').at(-1)}`,
    'the node may be running: restore your access to the API server, or ask a cluster-admin to run this command',
  );

const hostCause = (apiUrl: string): Problem =>
  fault(
    'host-down',
    `the node runs on a host, and does not answer at ${apiUrl}`,
    'check that host and its firewall, then its disk and the log of the node, and start it: chain-node start --config FILE, or its systemd unit',
  );
