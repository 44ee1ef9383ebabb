/** What to do while the chain is down. The installed gate and the pods decide that, so they are read from the API server: no node may answer. */
import { fault, offered, onNode, type Problem } from '../../../../src/client/problems/problem.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import { command, joined, moment, plainText, say, type Text } from '../../../../src/text/sentence.ts';
import { labelled, screen } from '../../../../src/text/terminal.ts';
import { hookEntryName, openEntryName, textAt } from '../../../../src/change/index.ts';
import { allOf, anyOf } from '../../../../src/codec/english.ts';
import { orUndefined } from '../../../../src/errors/or-undefined.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import type { FailClosed } from '../../../../src/types/chain.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { lastVerifiedIn } from '../../core/chain/last-verified.ts';
import { clusterOf, type Session } from '../../core/chain/session.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { entriesOf, isGate, webhookConfigurations } from '../../../../src/review/cluster/configurations.ts';
import { installedZone } from '../../core/installed-gate/planned-zone.ts';
import { ifReadable } from '../../../../src/review/cluster/api-status.ts';
import { lastVerifiedFile } from '../../core/terminal/home.ts';
import type { EmergenciesJson } from '../../emergency/emergencies.ts';
import { namespaceOfNode, namespaceOfNodes, nodeCauses, type KnownNodes } from './node-pods.ts';
import { RESTORE } from './outage-cause.ts';
import { remedyFitter } from './remedies.ts';

export interface InstalledGate {
  /** `none`: it is not installed. Unknown to a member who may not read the gate. */
  readonly mode: FailClosed | 'none' | 'unknown';
  readonly recoveryUsers: readonly string[];
  /** In place of a gate that is unknown: what the chain said about it when this machine last reached a node. */
  readonly last?: { readonly mode: FailClosed; readonly recoveryUsers: readonly string[]; readonly seen: string };
}

/** What the remaining nodes show while there is no quorum. */
interface Outage extends Pick<EmergenciesJson, 'tickets' | 'brakes' | 'plannedBrakes'> {
  readonly missing: readonly string[];
}

const POD_REPAIRS = [
  say`  find stopped pods:          ${offered('list-pods', "kubectl get pods -A -l 'app.kubernetes.io/name in (kubectl-chain,kubectl-chain-failover)'")}`,
  say`  after a drain:              ${offered('change-machine', 'kubectl uncordon NODE')}`,
  say`  after a wrong image:        ${onNode('upgrade --image IMAGE')}, or helm rollback`,
];

const START_ON_HOST =
  'check that host and its firewall, then its disk and the log of the node, and start it: chain-node start --config FILE, or its systemd unit';

const REPAIRS_ELSEWHERE = [
  `  on a host:                  ${START_ON_HOST}`,
  '  in another cluster:         its operator runs this command there',
];

const USE_TICKET = command('kubectl chain breakglass use');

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

/** What the gate does meanwhile, why the nodes are down, and how to change production before they are back. `found` is absent if no node answers. */
export async function wayOut(session: Session, gate: InstalledGate, found?: Outage): Promise<string> {
  const nodes = await knownNodes(session);
  const isOneCompany = nodes?.validators.length === 1;
  const tickets = isOneCompany ? [] : await ticketWays(session, found);
  const { causes, usual } = await repairsOf(session, gate, nodes ?? { validators: [], clusters: [] });
  return screen([
    effectLine(gate),
    ...causes.flatMap(({ text, remedies }) => [say`  cause:  ${text}`, say`  remedy: ${joined(remedies, '. ')}`]),
    ...usual,
    // A program may read these lines, so their times stay in UTC.
    ...meanwhileLines(gate, { isOneCompany, tickets, found }).map((line) => `  ${plainText(line)}`),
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
export function whileNoQuorum(gate: InstalledGate, found: Outage): string {
  return screen(['', ...labelled([['While down', ...whileDownLines(gate, [], found)]])]);
}

/** The causes with repairs that fit this user's rights, or else the usual repairs. */
async function repairsOf(
  session: Session,
  gate: InstalledGate,
  nodes: KnownNodes,
): Promise<{ readonly causes: readonly Problem[]; readonly usual: readonly Text[] }> {
  const found = await causesOf(session, gate, nodes);
  const causes = found ?? [];
  const usual = causes.length === 0 ? usualRepairs(nodes, found !== undefined) : [];
  const where = { kube: kubeOf(session), namespace: namespaceOfNodes(nodes) };
  const fit = await remedyFitter([...usual, ...causes.flatMap(({ remedies }) => remedies)], where);
  return { causes: causes.map((one) => ({ ...one, remedies: one.remedies.map(fit) })), usual: usual.map(fit) };
}

/** A node whose address is not that of a Service may still be a pod, behind a load balancer. */
function usualRepairs({ validators }: KnownNodes, hasPods: boolean): readonly Text[] {
  const pods = validators.filter((one) => namespaceOfNode(one) !== undefined).length;
  const isUnknown = validators.length === 0;
  return [
    ...(hasPods || pods > 0 || isUnknown ? POD_REPAIRS : []),
    ...(pods < validators.length || isUnknown ? REPAIRS_ELSEWHERE : []),
  ];
}

function whileDownLines(gate: InstalledGate, causes: readonly Problem[], found?: Outage): readonly Text[] {
  // Unlike a node that is down, the remaining replicas keep what they admit until it can reach the log.
  const ofUngoverned = found === undefined ? 'are not recorded' : 'are recorded later';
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
  return [`Pods keep running. ${effect}`, ...meanwhileLines(gate, { isOneCompany: true, tickets: [], found })];
}

function effectLine({ mode }: InstalledGate): string {
  if (mode === 'none') return `note: nothing is governed: ${NO_GATE}.`;
  if (mode === 'unknown') return 'note: start the missing nodes:';
  return mode === 'governed'
    ? 'note: the gate refuses only changes that a policy may govern (failClosed: governed). Start the missing nodes:'
    : 'note: the gate refuses every change that it covers (failClosed: all). Start the missing nodes:';
}

/** Who can use a ticket in this cluster. It says no number, because a ticket that was used in this outage is not on the log yet. */
async function ticketWays(session: Session, found: Outage | undefined): Promise<readonly Text[]> {
  const unused = found?.tickets.filter(
    ({ ended, count, used }) => !ended && new Set(used.map(({ ticket }) => ticket)).size < count,
  );
  if (unused?.length === 0) return [];
  const record = unused && (await clusterOf(session).catch(orUndefined));
  if (found === undefined || unused === undefined || record === undefined)
    return [say`If you hold a ticket, and a node of each webhook runs, you can make a change after: ${USE_TICKET}`];
  const holders = new Set(
    unused.filter(({ cluster }) => cluster === record.name).map(({ org, member }) => `${org}/${member}`),
  );
  if (holders.size === 0) return [];
  const down = record.hooks.filter(({ orgs }) => orgs.every((org) => found.missing.includes(org)));
  const needed = down.map(({ name, orgs }) => `webhook ${name} (${anyOf(orgs)})`).join(' and of ');
  const time = down.length === 0 ? 'now' : `only once a node of ${needed} runs`;
  return [say`${allOf(holders)} can make one change for each unused ticket ${time}. Before each, run: ${USE_TICKET}`];
}

interface Meanwhile {
  readonly isOneCompany: boolean;
  readonly tickets: readonly Text[];
  /** Undefined if no node answers. */
  readonly found: Outage | undefined;
}

function meanwhileLines(gate: InstalledGate, { isOneCompany, tickets, found }: Meanwhile): readonly Text[] {
  const { mode, recoveryUsers } = gate.last ?? gate;
  if (mode === 'none') return [];
  const more = isOneCompany
    ? 'For more, see docs/operate/emergencies.md.'
    : 'For tickets, and for a cluster in the store, see docs/operate/between-companies.md.';
  if (mode === 'unknown')
    return [
      ...tickets,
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
      ...tickets,
      say`As a last resort, if the gate refuses a change that cannot wait (failClosed: all), ${REMOVAL}`,
      more,
      say`To avoid this next time, a member must run this once the chain is back: ${command('kubectl chain propose cluster --fail-closed governed')}`,
      ...source,
    ];
  const waiting = tickets.length === 0 ? 'governed changes' : 'other governed changes';
  if (recoveryUsers.length === 0)
    return [...tickets, `Nobody was given --may-repair, so ${waiting} must wait. ${more}`, ...source];
  const isBraked =
    found !== undefined && (found.brakes.length > 0 || found.plannedBrakes.some(({ running }) => running));
  return [
    ...tickets,
    `${recoveryUsers.join(', ')} can change governed objects now, with kubectl as usual; the node reports these changes later, and colleagues vote on them.`,
    ...when(isBraked, 'A brake that names a namespace still stops these changes there, as long as a node answers.'),
    ...source,
  ];
}

/** Empty if the namespace has nodes, but nothing is known beyond the usual repairs. Undefined if this user sees none there either. */
async function causesOf(
  session: Session,
  gate: InstalledGate,
  nodes: KnownNodes,
): Promise<readonly Problem[] | undefined> {
  const [kube, namespace] = [kubeOf(session), namespaceOfNodes(nodes)];
  const [sole, ...others] = nodes.validators;
  if (sole === undefined) return undefined;
  const isInCluster = /\.svc[.:]/.test(sole.apiUrl);
  const orgs = others.length === 0 ? [sole.org] : [];
  try {
    const found = kube && (await nodeCauses(kube, namespace, orgs, session.terminal.nowMs()));
    if (others.length > 0 || found?.length) return found;
    if (found !== undefined) return [runningCause(namespace, sole.org)];
    if (isInCluster) return kube === undefined ? undefined : [missingCause(namespace, gate)];
  } catch (error) {
    if (!isChainError(error, 'CLI_KUBECTL')) throw error;
    if (isInCluster) return [unreadCause(namespace, error.payload.reason)];
  }
  return others.length === 0 ? [hostCause(sole.apiUrl)] : undefined;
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
  fault('host-down', `the node runs on a host, and does not answer at ${apiUrl}`, START_ON_HOST);
