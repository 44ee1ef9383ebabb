/** What to do while the chain is down. The installed gate and the pods decide that, so they are read from the API server: no node may answer. */
import { hookEntryName, openEntryName, textAt } from '../../../../src/change/index.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import type { FailClosed, Genesis } from '../../../../src/types/chain.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { Session } from '../../core/chain/session.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { entriesOf, isGate, webhookConfigurations } from '../../core/installed-gate/configurations.ts';
import { installedZone } from '../../core/installed-gate/planned-zone.ts';
import { labelled } from '../../core/output/prose.ts';
import { ifReadable } from '../../core/terminal/api-status.ts';
import { printable } from '../../core/terminal/printable.ts';
import { namespaceOfNodes, nodeCauses } from './node-pods.ts';
import type { OutageCause } from './outage-cause.ts';

export interface InstalledGate {
  /** `none`: it is not installed. Unknown to a member who may not read the gate. */
  readonly mode: FailClosed | 'none' | 'unknown';
  readonly recoveryUsers: readonly string[];
}

const USUAL_REPAIRS = `  find pods that do not run:  kubectl get pods -A -l 'app.kubernetes.io/name in (kubectl-chain,kubectl-chain-failover)'
  after a drain:              kubectl uncordon NODE
  after a wrong image:        kubectl chain node upgrade --image IMAGE, or helm rollback
`;

const REMOVAL =
  'a cluster-admin runs `kubectl chain uninstall`, repairs, and runs `kubectl chain install` as the first time; observers report this.';

const NO_GATE = 'no gate is installed in the cluster of this kube context';

export const STORE_WAY_OUT = `note: without a quorum, a cluster in the store can be neither read nor changed; its Pods keep running. Start the missing nodes.
  The way out if they do not come back: chain-node store export (docs/optional/store.md). For other clusters, see docs/operate/emergencies.md.
`;

/** Undefined without a kube context. */
const kubeOf = ({ terminal, options, context }: Session): KubeApi | undefined =>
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

/** Undefined if this machine has not stored it, and no node answers. */
export const storedGenesis = async ({ reader }: Session): Promise<Genesis | undefined> =>
  (await reader.genesis().catch(() => undefined))?.genesis;

/** What the gate does meanwhile, why the nodes are down, and how to change production before they are back. */
export async function wayOut(session: Session, gate: InstalledGate): Promise<string> {
  const genesis = await storedGenesis(session);
  const causes = genesis === undefined ? [] : await causesOf(session, gate, genesis);
  const repairs = causes.map(({ cause, repair }) => `  cause:  ${printable(cause)}\n  repair: ${printable(repair)}\n`);
  return [
    effectLine(gate),
    ...(repairs.length === 0 ? [USUAL_REPAIRS] : repairs),
    ...meanwhileLines(gate, genesis).map((line) => `  ${printable(line)}\n`),
  ].join('');
}

/** The same for a person whose company has one node, and cannot reach it. */
export async function soleNodeDown(session: Session, gate: InstalledGate, genesis: Genesis): Promise<string> {
  const causes = await causesOf(session, gate, genesis);
  const verdict = gate.mode === 'none' ? `Nothing is protected: ${NO_GATE}.\n` : '';
  const rows = labelled([
    ['Cause', ...causes.map(({ cause }) => cause)],
    ['Remedy', ...causes.map(({ repair }) => repair)],
    ['While down', ...whileDownLines(gate, genesis, causes)],
  ]);
  return `${verdict}The server that approves changes for ${printable(session.chain.name)} (its node) does not answer.\n${causes.length === 0 ? USUAL_REPAIRS : ''}${rows}\n`;
}

/** The same if too few replicas are up. The status has already said why each one is down. */
export async function whileNoQuorum(session: Session, gate: InstalledGate): Promise<string> {
  const { genesis } = await session.reader.genesis();
  // Unlike a node that is down, the remaining replicas keep what they admit until it can reach the log.
  return `\n${labelled([['While down', ...whileDownLines(gate, genesis, [], 'reach the log later')]])}`;
}

function whileDownLines(
  gate: InstalledGate,
  genesis: Genesis,
  causes: readonly OutageCause[],
  ofUnprotected = 'are not recorded',
): readonly string[] {
  if (gate.mode === 'none') return [];
  const isGoverned = (gate.mode === 'unknown' ? genesis.clusters[0]?.failClosed : gate.mode) === 'governed';
  const known = isGoverned
    ? `Protected changes are refused, and unprotected ones ${ofUnprotected}.`
    : 'All changes are refused.';
  const effect =
    gate.mode === 'unknown' && causes.every(({ mayBeUninstalled }) => mayBeUninstalled)
      ? `You cannot see whether the gate is installed. If it was uninstalled, nothing is protected. Otherwise ${known.toLowerCase()}`
      : known;
  return [`Pods keep running. ${effect}`, ...meanwhileLines(gate, genesis)];
}

function effectLine({ mode }: InstalledGate): string {
  if (mode === 'none') return `note: nothing is protected: ${NO_GATE}.\n`;
  if (mode === 'unknown') return 'note: start the missing nodes:\n';
  return mode === 'governed'
    ? 'note: the gate refuses only what a policy can reach (failClosed: governed). The way out is to start the missing nodes:\n'
    : 'note: the gate refuses every change that it covers (failClosed: all). Start the missing nodes:\n';
}

function meanwhileLines({ mode, recoveryUsers }: InstalledGate, genesis: Genesis | undefined): readonly string[] {
  if (mode === 'none') return [];
  const ratified = 'can change governed objects now, with kubectl as usual; colleagues ratify the finding afterwards.';
  const removal = `The way out if the gate refuses that (failClosed: all): ${REMOVAL}`;
  const more = `For ${genesis?.validators.length === 1 ? 'more' : 'tickets, and for a cluster in the store'}, see docs/operate/emergencies.md.`;
  if (mode === 'all')
    return [removal, more, 'To prevent it next time: kubectl chain propose cluster --fail-closed governed'];
  if (recoveryUsers.length > 0) return [`${recoveryUsers.join(', ')} ${ratified}`];
  if (mode === 'governed') return [`Nobody was given --may-repair, so governed changes wait. ${more}`];
  const isGoverned = genesis?.clusters.some(({ failClosed }) => failClosed === 'governed') === true;
  const first = genesis?.clusters.flatMap((cluster) => cluster.recoveryUsers ?? []).join(', ') || 'nobody';
  return isGoverned
    ? [`Members who were given --may-repair (at installation: ${first}) ${ratified}`, more]
    : [removal, more];
}

/** Empty if nothing is known beyond the usual repairs. */
async function causesOf(session: Session, gate: InstalledGate, genesis: Genesis): Promise<readonly OutageCause[]> {
  const [kube, namespace] = [kubeOf(session), namespaceOfNodes(genesis)];
  const [sole, ...others] = genesis.validators;
  if (sole === undefined) return [];
  const isInCluster = /\.svc[.:]/.test(sole.apiUrl);
  const orgs = others.length === 0 ? [sole.org] : [];
  try {
    const found = kube === undefined ? [] : await nodeCauses(kube, namespace, orgs, session.terminal.nowMs());
    if (others.length > 0 || found.some((one) => one !== undefined)) return found.flatMap((one) => one ?? []);
    if (found.length > 0) return [runningCause(namespace, sole.org)];
    if (isInCluster) return kube === undefined ? [] : [missingCause(namespace, gate)];
  } catch (error) {
    if (!isChainError(error, 'CLI_KUBECTL')) throw error;
    if (isInCluster) return [unreadCause(namespace, error.payload.reason)];
  }
  return others.length === 0 ? [hostCause(sole.apiUrl)] : [];
}

const runningCause = (namespace: string, org: string): OutageCause => ({
  cause: `Kubernetes calls the pod in ${namespace} ready: its machine may just have failed, or only you cannot reach it`,
  repair: `run this again in a minute, and read kubectl logs ${org}-0 -n ${namespace}`,
});

const missingCause = (namespace: string, { mode }: InstalledGate): OutageCause => ({
  cause: `the namespace ${namespace} of this kube context has no node`,
  repair:
    mode === 'none'
      ? 'none, if kubectl-chain was uninstalled on purpose. Otherwise check --context, or see docs/operate/emergencies.md'
      : 'check --context. If the node was deleted by accident: kubectl chain node restore BACKUP --accept-data-loss REASON',
  mayBeUninstalled: true,
});

const unreadCause = (namespace: string, reason: string): OutageCause => ({
  cause: `unknown, because you cannot list the pods in ${namespace}: ${reason.split('\n').at(-1)}`,
  repair: 'the node may be running: restore your access to the API server, or ask a cluster-admin to run this command',
  mayBeUninstalled: true,
});

const hostCause = (apiUrl: string): OutageCause => ({
  cause: `the node runs on a host, and does not serve at ${apiUrl}`,
  repair:
    'check that host and its firewall, then its disk and the log of the node, and start it: chain-node start --config FILE, or its systemd unit',
  mayBeUninstalled: true,
});
