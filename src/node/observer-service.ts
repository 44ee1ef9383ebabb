import type { Logger } from 'pino';
import { deriveClusterKeys, type AttestContext, type ControllerPrecondition } from '../change/index.ts';
import { readKubeconfig, readServiceAccount, type ClusterConfig } from '../kube/kubeconfig.ts';
import { DetectorHealth } from '../observer/health.ts';
import { ONLY_DRAINS } from '../governance/free-writes.ts';
import { nativeBackend } from '../crypto/index.ts';
import { isServed } from '../types/rules.ts';
import type { AdmissionLedger } from '../ports/admission-ledger.ts';
import type { ClusterId } from '../types/brand.ts';
import type { Validator } from '../types/chain.ts';
import { FINDING_KINDS, type Finding } from '../modules/findings/types.ts';
import type { CheckName, ObserverStatus } from '../types/observing.ts';
import type { ObservationPayload, ObservedResult } from '../modules/admission/types.ts';
import type { NodeDatabase } from '../db/index.ts';
import { ObservedApprovals } from '../observer/drift/observed-approvals.ts';
import { nodesOfCluster, type Bodies } from '../replica/bodies.ts';
import { entitled, type ClusterKeys } from '../../webhook/ledger/cluster-keys.ts';
import type { ClusterSettings, NodeConfig } from '../config/config.ts';
import type { ConsensusHost } from '../replica/host.ts';
import type { NodeMetrics } from '../replica/metrics.ts';
import type { ObserverDeps, RunningObserver } from '../observer/observer.ts';
import type { OwnTransactions } from '../replica/signing/own-transactions.ts';
import type { SubmitOutcome } from '../replica/pool/submitter.ts';
import type { Duty } from './replicas/duty.ts';
import { ObserverPeers, type ObserverView } from './replicas/observer-peers.ts';
import { SightReporter } from './observer-sight.ts';
import type { NodePorts } from './ports.ts';

const { sha256, hmacSha256 } = nativeBackend;
const checkIntervalMs = 10_000;
/** Until the comparison after a gap is on the log, reports are amber. */
const comparisonIntervalMs = 1_000;
/** While these are late, the observer does not know what is in the cluster. */
const NEEDED_CHECKS: readonly CheckName[] = ['observer', 'api-server', 'approvals', 'objects'];
/** With an error as the reason, no look is awaited for as long as without one. */
const blindAfterSeconds = 20;

/** An API server that does not answer the observer must not keep the webhook out of service for longer. */
const startingMsMax = 15_000;

interface Deps {
  readonly config: NodeConfig;
  /** The cluster to observe. */
  readonly cluster: ClusterSettings | undefined;
  readonly self: Validator;
  readonly host: ConsensusHost;
  readonly own: OwnTransactions;
  readonly duty: Duty;
  readonly bodies: Bodies;
  readonly clusterKeys: ClusterKeys;
  /** Ledger access of the webhook that this node answers in this cluster. */
  readonly admission: () => AdmissionLedger | undefined;
  readonly metrics: NodeMetrics;
  readonly log: Logger;
  readonly ports: Pick<NodePorts, 'loadObserver'>;
}

/** Node-local value: the cluster whose values have no prefix, because this node observed it first. */
const firstName = 'observed-first';

export function isObserving(cluster: ClusterSettings | undefined): boolean {
  return cluster?.kubeconfig !== undefined || cluster?.serviceAccount === true;
}

/** Throws CLUSTER_KUBECONFIG. */
export function accessTo({ kubeconfig, context }: ClusterSettings): ClusterConfig {
  return kubeconfig === undefined ? readServiceAccount(process.env) : readKubeconfig(kubeconfig, context);
}

/** Observes one cluster, and publishes the results on the log. Does nothing if its settings name neither a kubeconfig nor a ServiceAccount. */
export class ObserverService {
  readonly #deps: Deps;
  readonly #health: DetectorHealth;
  readonly #local: NodeDatabase['local'];
  readonly #peers: ObserverPeers;
  readonly #sight: SightReporter;
  #observer: RunningObserver | undefined;
  #timer: NodeJS.Timeout | undefined;
  #comparisonTimer: NodeJS.Timeout | undefined;
  #startedMs: number | undefined;
  #isStopped = false;
  /** The last report, whatever its outcome. */
  #published: Promise<unknown> = Promise.resolve();
  /** Rises with each report, also over restarts. */
  #guardSequence = 0;
  /** Compared objects that are counted in the metrics. */
  #compared = 0;

  get clusterName(): string {
    return this.#deps.cluster?.name ?? '';
  }

  constructor(deps: Deps) {
    this.#deps = deps;
    const warn = (message: string, details: object): void => deps.log.warn(details, message);
    this.#health = new DetectorHealth(['observer'], { now: () => performance.now(), warn });
    this.#peers = new ObserverPeers(deps.self, deps.host, deps.duty);
    this.#local = localOf(deps.host.store, deps.cluster);
    const cluster = this.clusterName as ClusterId;
    this.#sight = new SightReporter({
      cluster,
      org: deps.self.org,
      app: deps.host.app,
      peers: this.#peers,
      sees: () => this.#sees(),
      comparison: () => this.#observer?.comparison(),
      publish: (sees) => this.#publish(cluster, [], { sees }),
    });
  }

  /** Also called when the history is complete. If the kubeconfig cannot be used, the node runs without an observer, and its status says so. */
  async start(): Promise<void> {
    const { cluster } = this.#deps;
    if (cluster === undefined || !isObserving(cluster) || this.#isStopped) return;
    const follow = (): Promise<void> => this.#health.run('observer', () => this.#follow(cluster));
    const reportSight = (): Promise<void> =>
      this.#sight
        .report()
        .catch((error: Error) =>
          this.#deps.log.warn({ reason: error.message }, 'could not report whether the cluster is visible'),
        );
    this.#startedMs ??= performance.now();
    this.#timer ??= setInterval(() => void follow().then(reportSight), checkIntervalMs);
    this.#comparisonTimer ??= setInterval(() => {
      if (this.#sight.hasUntoldComparison() && this.#sees() === true) void reportSight();
    }, comparisonIntervalMs);
    await follow();
  }

  stop(): void {
    this.#isStopped = true;
    clearInterval(this.#timer);
    clearInterval(this.#comparisonTimer);
    this.#observer?.stop();
  }

  /** Starts the observer. Throws CLUSTER_KUBECONFIG, also if a kubeconfig that worked before is gone. */
  async #follow(cluster: ClusterSettings): Promise<void> {
    const { store, app, catchingUpTo } = this.#deps.host;
    const isOld = !isServed(app.info().appVersion);
    // Without its record, which is not here yet, an object would look like one that avoided the log.
    if (store.gap !== null || (isOld && catchingUpTo !== null))
      throw new Error('it is waiting until this node has all blocks of the chain');
    // Older rules would refuse its reports. Until the vote, the node says that it is blind, as after any other failure.
    if (isOld) throw new Error('it is waiting for newer rules of the chain; run: kubectl chain propose upgrade');
    const access = (): ClusterConfig => accessTo(cluster);
    access();
    const { startObserver } = await this.#deps.ports.loadObserver();
    if (!this.#isStopped) this.#observer ??= startObserver(this.#observerDeps(cluster.name as ClusterId, access));
  }

  /** Undefined if this node does not observe, or has just started. */
  #sees(): boolean | undefined {
    const looks = this.status()?.looks.filter(({ name }) => NEEDED_CHECKS.includes(name));
    const isBlind = looks?.some(
      ({ late, reason, secondsAgo }) => late || (reason !== '' && (secondsAgo ?? 0) >= blindAfterSeconds),
    );
    if (isBlind === true) return false;
    return looks?.every(({ secondsAgo }) => secondsAgo !== null) === true ? true : undefined;
  }

  /** For the other replicas; null until the observer runs. */
  view(): ObserverView | null {
    return this.#observer === undefined ? null : { sees: this.#sees() === true, timeline: this.#observer.timeline() };
  }

  /** A rolling restart stops the next replica as soon as this one is ready, so this one must have taken up the watch by then. */
  get notReadyReason(): string | undefined {
    if (!this.#peers.turns.isShared || performance.now() - (this.#startedMs ?? -Infinity) > startingMsMax)
      return undefined;
    return this.#observer?.isStarting() === false ? undefined : 'its observer is starting';
  }

  /** A block was committed: there may be something new to look for. */
  poke(): void {
    this.#observer?.poke();
  }

  /** Whether the cluster shows that a write is not the work of the controller whose name it has; false while the observer does not run. */
  async isForged(
    precondition: ControllerPrecondition,
    of: { readonly group: string; readonly resource: string },
  ): Promise<boolean> {
    return (await this.#observer?.isForged(precondition, of)) ?? false;
  }

  /** A node without an observer knows only the route, so that its attestation pairs with those of the others. Observers check the eviction afterwards. */
  readonly evictionObstacle: RunningObserver['evictionObstacle'] = async (eviction, facts) => {
    if (this.#observer !== undefined) return this.#observer.evictionObstacle(eviction, facts);
    const hasZones = this.#deps.host.app.cluster(eviction.cluster)?.failClosed === 'governed';
    return facts.mustShowDrain && hasZones ? ONLY_DRAINS : undefined;
  };

  /** Null if this node does not observe: without a kubeconfig, or because the chain does not name it as an observer or as a replica. */
  status(): ObserverStatus | null {
    const { cluster, host, self } = this.#deps;
    if (cluster === undefined || !isObserving(cluster) || this.#peers.isOutside) return null;
    if (host.app.cluster(cluster.name)?.observers.includes(self.org) !== true) return null;
    const status = this.#observer?.status() ?? {
      looks: [],
      coverage: null,
      hooks: [],
      operatorsInstalled: true,
      templatesCompared: true,
    };
    return { ...status, looks: [...this.#health.status(), ...status.looks] };
  }

  /** Why the cluster is not guarded, or this observer cannot tell; empty if it is guarded, or if this node does not observe. */
  problems(): readonly string[] {
    const { looks = [], hooks = [] } = this.status() ?? {};
    const late = looks.filter(({ name, late: isLate }) => isLate && NEEDED_CHECKS.includes(name));
    const isUnproven = hooks.length > 0 && !hooks.some(({ proven }) => proven);
    return [
      ...late.map(({ name }) => `it cannot watch the cluster: the check ${name} is overdue`),
      ...(isUnproven
        ? ["no webhook has refused the node's test request: the gate is not installed, or does not answer"]
        : []),
    ];
  }

  /** Undefined without a tariff. */
  get meteredObjects(): number | undefined {
    return this.#observer?.meteredObjects();
  }

  /** The cluster of this node needs no name in its metrics. */
  get metricLabels(): { readonly cluster?: string } {
    const { config, cluster } = this.#deps;
    return cluster === undefined || cluster === config.cluster ? {} : { cluster: cluster.name };
  }

  #observerDeps(cluster: ClusterId, access: () => ClusterConfig): ObserverDeps {
    const { config, cluster: settings, self, host, own, bodies, admission, metrics, log } = this.#deps;
    const warn = (message: string, details: object): void => log.warn(details, message);
    const isCurrent = (): boolean => host.notReadyReason() === null && host.catchingUpTo === null;
    const { turns } = this.#peers;
    return {
      config: { ...config, cluster: settings },
      cluster,
      access,
      org: self.org,
      turns,
      probePeers: () => this.#peers.probe(),
      otherReplicas: {
        haveQuorum: () => host.quorum.connected >= host.quorum.needed,
        timelines: async () => (await this.#peers.views(cluster)).map((view) => view?.timeline),
      },
      reader: host.app,
      store: host.store,
      local: this.#local,
      findBody: (hash, likely) => bodies.find(hash, likely),
      attestContext: () => this.#attestContext(cluster),
      approvals: new ObservedApprovals({
        cluster,
        org: self.org,
        turns,
        app: host.app,
        mempool: host.mempool,
        findBody: (hash) => bodies.find(hash),
        localDetails: (proposal) => bodies.localDetails(proposal),
        ledger: admission,
        now: () => performance.now(),
        warn,
      }),
      connected: () => host.mesh.connected(),
      caughtUp: () => this.#catchUp(cluster),
      isCurrent,
      publish: async (results) => {
        const outcome = await this.#publish(cluster, results);
        if (outcome.kind === 'rejected' && outcome.code === 'NODE_NOT_READY') throw new Error(outcome.message);
        for (const { persisted } of results)
          metrics.observations.inc({ result: persisted ? 'persisted' : 'not-persisted' });
        return outcome.kind === 'committed' && outcome.result.decision === 'DONE';
      },
      missed: (count) => metrics.observationsMissed.inc(count),
      keepBody: (hash, bytes, orgs) => bodies.keep(hash, bytes, [...orgs, nodesOfCluster(cluster)]),
      bodyOrgs: () => [...entitled(host.app.cluster(cluster))],
      publishFinding: async (report) => {
        const outcome = await own.submit({ kind: 'finding', cluster, ...report });
        const isOnLog = outcome.kind === 'committed' && outcome.result.decision === 'DONE';
        if (isOnLog) metrics.findingsReported.inc({ kind: report.finding });
        return isOnLog;
      },
      publishReading: async (reading) =>
        checkLogged(await own.submit({ kind: 'meter-reading', cluster, ...reading }), 'a reading'),
      publishBaseline: async (report) =>
        checkLogged(await own.submit({ kind: 'baseline-report', cluster, ...report }), 'its report on a baseline'),
      publishCanaries: async (report) => {
        // Each attempt is a new transaction, and would wait in the mempool.
        if (!isCurrent()) throw new Error('the results of its canaries are waiting for a quorum');
        checkLogged(await own.submit({ kind: 'canary-report', cluster, ...report }), 'the results of its canaries');
      },
      publishResult: async (proposal, result, secret) => {
        await own.submit({ kind: 'task-result', proposal, result, secret });
      },
      publishHooks: async (hooks, throughVersion) => {
        this.#guardSequence = Math.max(this.#guardSequence + 1, Date.now());
        await own.submit({ kind: 'guard-seen', cluster, sequence: this.#guardSequence, hooks, throughVersion });
      },
      publishScope: async (report) => {
        this.#guardSequence = Math.max(this.#guardSequence + 1, Date.now());
        await own.submit({ kind: 'scope-seen', cluster, sequence: this.#guardSequence, ...report });
      },
      recordPassed: () => metrics.recordPassed.inc(),
      eventWritten: () => metrics.findingEvents.inc(),
      measured: (open, compared) => this.#measured(open, compared),
      delayed: (object, delay) => {
        for (const [step, ms] of Object.entries(delay))
          metrics.findingSeconds.observe({ step: step.slice(0, -2) }, ms / 1_000);
        log.info({ object, ...delay }, 'reported a finding');
      },
      info: (message, details) => log.info(details, message),
      warn,
    };
  }

  /** Everything that was allowed or decided before the call is executed here then. False if the rules changed on the way: it is asked again. */
  async #catchUp(cluster: ClusterId): Promise<boolean> {
    const { host } = this.#deps;
    const epoch = host.app.epoch()?.from;
    if (this.#peers.isOutside || !(await host.allowedAreRecorded())) return false;
    return (await this.#publish(cluster, [])).kind === 'committed' && host.app.epoch()?.from === epoch;
  }

  /**
   * Publishes in the order of the sequence, one at a time. A call without results only finds the current end of the log: everything that was decided
   * before it is executed here.
   */
  #publish(
    cluster: ClusterId,
    results: readonly ObservedResult[],
    sight: Pick<ObservationPayload, 'sees'> = {},
  ): Promise<SubmitOutcome> {
    const { host, own, self } = this.#deps;
    const published = this.#published.then(() => {
      const sequence = host.app.observationSequence(cluster, self.id) + 1;
      return own.submit({ kind: 'observation', cluster, sequence, results, ...sight });
    });
    this.#published = published.catch(() => undefined);
    return published;
  }

  #measured(open: readonly Finding[], compared: number): void {
    const { findingsOpen, objectsCompared } = this.#deps.metrics;
    const labels = this.metricLabels;
    objectsCompared.inc(compared - this.#compared);
    this.#compared = compared;
    // Kinds without findings are 0, not absent, so that queries and alerts can distinguish them from a node without data.
    for (const kind of FINDING_KINDS)
      for (const state of ['SEEN', 'CONFIRMED'] as const) findingsOpen.set({ kind, state, ...labels }, 0);
    for (const { kind, state } of open) findingsOpen.inc({ kind, state, ...labels });
  }

  #attestContext(cluster: ClusterId): AttestContext | undefined {
    const held = this.#deps.clusterKeys.get(cluster);
    const rules = { policies: this.#deps.host.app.policies(), appVersion: this.#deps.host.app.info().appVersion };
    return held && { cluster, keys: deriveClusterKeys(held.key, sha256, hmacSha256), sha256, hmacSha256, ...rules };
  }
}

function checkLogged(outcome: SubmitOutcome, what: string): void {
  if (outcome.kind === 'rejected') throw new Error(outcome.message);
  if (outcome.kind !== 'committed' || outcome.result.decision !== 'DONE')
    throw new Error(`${what} did not reach the log`);
}

/** Where this node stores what it knows about a cluster. */
function localOf({ local }: Pick<NodeDatabase, 'local'>, cluster: ClusterSettings | undefined): NodeDatabase['local'] {
  if (cluster === undefined || !isObserving(cluster)) return local;
  const first = local.text(firstName);
  if (first === undefined) local.save(firstName, cluster.name);
  return (first ?? cluster.name) === cluster.name ? local : local.within(`cluster/${cluster.name}/`);
}
