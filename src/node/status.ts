import { plainLine } from '../client/problems/problem.ts';
import { OPERATORS_NOT_INSTALLED } from '../change/index.ts';
import { replicaNumber } from '../governance/replicas.ts';
import { APP_VERSION_NEWEST, type LoadedGenesis } from '../ledger/index.ts';
import type { NodeStatus } from '../ports/api-backend.ts';
import { lackedHeights, type HistoryGap } from '../db/index.ts';
import type { ClusterId } from '../types/brand.ts';
import type { CheckName, ObserverStatus } from '../types/observing.ts';
import type { ReceiversStatus } from '../types/receiver-status.ts';
import type { Validator } from '../types/chain.ts';
import type { ClusterKeys } from '../../webhook/ledger/cluster-keys.ts';
import type { NodeConfig } from '../config/config.ts';
import type { CertificateExpiry } from './tls/certificate-expiry.ts';
import type { ClockGuard } from './clock-guard.ts';
import type { DiskReserve } from './disk/reserve.ts';
import type { HookService } from './hook-service.ts';
import type { ConsensusHost } from '../replica/host.ts';
import type { ObserverService } from './observer-service.ts';
import { version } from '../version.ts';

interface StatusSources {
  readonly config: NodeConfig;
  readonly self: Validator;
  readonly genesis: LoadedGenesis;
  readonly host: ConsensusHost;
  readonly hook: HookService;
  /** The first one observes the cluster of this node. */
  readonly observers: readonly [ObserverService, ...ObserverService[]];
  readonly clusterKeys: ClusterKeys;
  readonly clock: ClockGuard;
  readonly ends: CertificateExpiry;
  readonly reserve: DiskReserve;
  readonly store: NodeStatus['store'];
  readonly volume: NodeStatus['volume'];
  readonly receivers: ReceiversStatus;
}

/** The status that a node reports about itself. */
export function nodeStatus(sources: StatusSources): NodeStatus {
  const { host, hook, ends } = sources;
  const { ready, reasons } = hook.ready();
  const problems = [...ends.problems(), ...sources.clock.problems()];
  const warnings = [
    host.fenceReason,
    host.receiptsReason,
    host.clockReason,
    missingHistory(host.store.gap),
    sources.reserve.warning(),
    ...problems.map(plainLine),
  ];
  return {
    ...hostStatus(sources),
    ...(isReplica(sources) && { replica: { number: replicaNumber(sources.self), fence: host.fenceReason } }),
    ready,
    notReady: [...reasons, ...warnings.filter((reason) => reason !== '')],
    problems,
    cluster: clusterStatus(sources),
    store: sources.store,
    volume: sources.volume,
    receivers: sources.receivers,
    observes: sources.config.observe.map(({ name }, i) => ({
      name,
      observing: sources.observers[i + 1]?.status() ?? null,
    })),
  };
}

/** From the vote for replicas until the last one has left. */
function isReplica({ host: { app }, self }: StatusSources): boolean {
  const isWanted = (app.replicas()?.addresses.length ?? 0) > 0;
  return isWanted || [self, ...app.validators()].some((one) => replicaNumber(one) > 0);
}

function clusterStatus({ config, hook, observers, clusterKeys }: StatusSources): NodeStatus['cluster'] {
  const { cluster } = config;
  if (cluster === undefined) return null;
  const observing = observers[0].status();
  return {
    name: cluster.name,
    ...hook.status(),
    hasKey: clusterKeys.get(cluster.name as ClusterId) !== undefined,
    observer: observerSummary(observing),
    observing,
  };
}

/**
 * The released plugin reads the observer's state only from this sentence: it looks for "off", "operators not installed as voted", "templates not
 * compared", "canaries: all hooks proven N s ago" and "audit stream read".
 */
export function observerSummary(status: ObserverStatus | null): string {
  if (status === null || status.coverage === null) return 'off';
  const { looks, hooks, operatorsInstalled, templatesCompared } = status;
  const { resources, synced, sinceMs, compared, comparedByRecord } = status.coverage;
  const seenSecondsAgo = (wanted: CheckName): number | null =>
    looks.find(({ name, late }) => name === wanted && !late)?.secondsAgo ?? null;
  const proven = hooks.filter((hook) => hook.proven).length;
  const canaries = seenSecondsAgo('canaries');
  const parts = [
    `${hooks.length} hooks expected`,
    ...(operatorsInstalled ? [] : [OPERATORS_NOT_INSTALLED]),
    `${compared} objects compared${comparedByRecord === 0 ? '' : ` (${comparedByRecord} by their record alone)`}`,
    ...(templatesCompared ? [] : ['templates not compared (podsRewritten)']),
    hooks.length > 0 && proven === hooks.length && canaries !== null
      ? `canaries: all hooks proven ${canaries} s ago`
      : `canaries: ${proven} of ${hooks.length} hooks proven`,
    `audit stream ${seenSecondsAgo('audit-log') === null ? 'not read' : 'read'}`,
  ];
  const watched = `${synced} of ${resources} resources watched since ${new Date(sinceMs).toISOString()}`;
  return `${resources === 0 ? 'nothing is governed' : watched}; ${parts.join(', ')}`;
}

/** The missing history of a node that began with a snapshot; empty if it has all blocks. */
function missingHistory(gap: HistoryGap | null): string {
  if (gap === null) return '';
  const { from, to } = lackedHeights(gap);
  return `the blocks ${from} to ${to} are still missing`;
}

/** The status of consensus, ledger and mesh. */
function hostStatus({
  host,
  self,
  genesis: { genesis, hash },
}: StatusSources): Omit<NodeStatus, 'ready' | 'notReady' | 'cluster' | 'observes' | 'store' | 'volume'> {
  const { quorum } = host;
  const { gap } = host.store;
  const info = host.app.info();
  const connected = new Set<string>(host.mesh.connected());
  return {
    org: self.org,
    version,
    appVersion: info.appVersion,
    appVersionNewest: APP_VERSION_NEWEST,
    engine: info.comet === undefined ? 'embedded' : 'cometbft',
    chain: hash,
    chainName: genesis.chainName,
    height: info.height,
    logSize: info.state.logSize,
    timeMs: info.timeMs,
    round: host.round,
    proposer: host.proposer,
    validators: info.validators.length,
    quorum: quorum.needed,
    quorumReachable: quorum.connected >= quorum.needed,
    catchingUpTo: host.catchingUpTo,
    snapshot: host.snapshot,
    historyGap: gap === null ? null : lackedHeights(gap),
    mempool: host.mempool.size,
    halted: host.halted,
    peers: info.validators.flatMap(({ id, peerAddress }) =>
      id === self.id ? [] : [{ id, address: peerAddress, connected: connected.has(id) }],
    ),
  };
}
