import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Logger } from 'pino';
import type { Equivocation } from '../vote-formats.ts';
import { ChainError } from '../errors/chain-error.ts';
import type { StoreService } from '../etcd/service.ts';
import type { LoadedGenesis } from '../ledger/index.ts';
import type { ExecutedBlock } from '../ports/application.ts';
import type { ClusterId, ValidatorId } from '../types/brand.ts';
import type { Validator } from '../types/chain.ts';
import { SINCE_VERSION } from '../types/rules.ts';
import type { EpochPayload } from '../modules/receipts/types.ts';
import { NodeApiBackend } from './api-backend.ts';
import { ApiService } from './api-service.ts';
import { StartupSyncCheck } from '../replica/signing/startup-sync-check.ts';
import type { NodeConfig } from '../config/config.ts';
import { evidenceOf } from '../replica/signing/evidence.ts';
import { clockGuardOf, type ClockGuard } from './clock-guard.ts';
import type { BackgroundTask, NodeCore } from './core.ts';
import { DiskReserve } from './disk/reserve.ts';
import { registerFreeSpace } from './disk/free-space.ts';
import { HookService } from './hook-service.ts';
import type { ConsensusHost } from '../replica/host.ts';
import type { DoubleSigning } from '../replica/ordering/engine-switch.ts';
import { checkIdentity, loadIdentity, type NodeIdentity } from '../config/identity.ts';
import { unregisteredValidator } from '../replica/signing/joining.ts';
import { listening } from '../config/listen.ts';
import { addressOf } from '../config/receiver.ts';
import { createMetrics, type NodeMetrics } from '../replica/metrics.ts';
import { serveMetrics } from './metrics-server.ts';
import { Conditions, type ConditionCheck } from '../notify/conditions.ts';
import { expiringTickets } from '../notify/expiry.ts';
import { Heartbeat } from '../notify/heartbeat.ts';
import { Notifier } from '../notify/notifier.ts';
import { registerMetering } from './metering-metrics.ts';
import { registerObserverGauges } from './observer-gauges.ts';
import { ObserverService } from './observer-service.ts';
import { OwnTransactions } from '../replica/signing/own-transactions.ts';
import { offChainParts, type OffChain } from './off-chain.ts';
import type { NodePorts } from './ports.ts';
import { Readiness } from './readiness.ts';
import { ScheduledBackups } from './scheduled-backups.ts';
import { nodeStatus } from './status.ts';
import { CertificateExpiry } from './certificate-expiry.ts';
import { TlsReload } from './tls-reload.ts';
import { validatorDuties, type ValidatorDuties } from './validator-duties.ts';
import { VolumeWatch } from './volume-watch.ts';
import { decodeSetsRequest, encodeSets } from '../replica/blocks/validator-sets.ts';

/** Maximum number of validator sets in one answer to a peer. */
const setsMax = 100;

export interface NodeOptions {
  readonly config: NodeConfig;
  readonly genesis: LoadedGenesis;
  readonly log: Logger;
  readonly ports: NodePorts;
  readonly fatal: (error: unknown) => void;
  /** A state was fetched: stop this node and open it again. */
  readonly onSnapshot?: () => void;
  /** This node must not go on with its clock: stop it, and open it again after `clock.untilCorrected`. */
  readonly onClockJump?: (jump: ChainError) => void;
  /** Awaited after all other servers have started, and before the webhook starts. */
  readonly beforeWebhook?: () => Promise<void>;
}

/** The node of one organisation: creates all its services and connects them. */
export class ChainNode {
  readonly clock: ClockGuard;
  readonly #options: NodeOptions;
  readonly #self: Validator;
  readonly #metrics: NodeMetrics;
  readonly #host: ConsensusHost;
  readonly #startupSync: StartupSyncCheck;
  readonly #readiness: Readiness;
  readonly #own: OwnTransactions;
  readonly #offChain: OffChain;
  readonly #validator: ValidatorDuties;
  readonly #backend: NodeApiBackend;
  readonly #api: ApiService;
  readonly #hook: HookService;
  /** The first one observes the cluster of this node. */
  readonly #observers: readonly [ObserverService, ...ObserverService[]];
  readonly #tls: TlsReload;
  readonly #expiry: CertificateExpiry;
  readonly #tasks: readonly BackgroundTask[];
  readonly #core: NodeCore;
  #store: StoreService | undefined;
  #stopMetrics: (() => Promise<void>) | undefined;

  /** Checks keys and data, and applies all blocks on disk. Does not listen yet. Throws coded errors. */
  static async open(options: NodeOptions): Promise<ChainNode> {
    const { config, genesis, log, fatal, onSnapshot } = options;
    const { identity, self } = initialIdentity(config, genesis);
    // A wrong file is an error at the start. Each notification reads the files again, because addresses change.
    for (const receiver of config.notify) addressOf(receiver);
    await mkdir(config.dataDir, { recursive: true, mode: 0o700 }).catch(() => undefined);
    const metrics = createMetrics();
    // The host may report blocks while it opens, before the node exists.
    const opened: { node?: ChainNode } = {};
    const host = await options.ports.openHost({
      config,
      genesis,
      self,
      identity,
      metrics,
      log,
      onApplied: () => opened.node?.onApplied(),
      onCommitted: (executed) => opened.node?.onCommitted(executed),
      onEvidence: (equivocation) => opened.node?.onEvidence(equivocation),
      onDoubleSigning: (found) => opened.node?.onDoubleSigning(found),
      onEpoch: async (content) => opened.node?.onEpoch(content),
      onDuplicateSigner: (height) => host.stopSigning(height),
      serve: async (from, method, request) => {
        const { node } = opened;
        if (node === undefined) throw new ChainError('NODE_NOT_READY', { reason: 'it is starting' });
        return node.serve(from, method, request);
      },
      fatal,
      ...(onSnapshot === undefined ? {} : { onSnapshot }),
      blockTimeMs: () => opened.node?.clock.blockTimeMs() ?? Date.now(),
      onHistoryComplete: () => opened.node?.onHistoryComplete(),
    });
    try {
      if (!config.joining) checkIdentity(identity, registeredIn(host, config.org));
    } catch (error) {
      await host.stop();
      throw error;
    }
    opened.node = new ChainNode(options, self, identity, metrics, host);
    return opened.node;
  }

  private constructor(
    options: NodeOptions,
    self: Validator,
    identity: NodeIdentity,
    metrics: NodeMetrics,
    host: ConsensusHost,
  ) {
    const { config, genesis, log, ports } = options;
    const { app, mesh, store, submitter } = host;
    const chain = genesis.hash;
    const now = (): number => Date.now();
    const info = (message: string, details: object): void => log.info(details, message);
    const warn = (message: string, details: object): void => log.warn(details, message);
    this.#options = options;
    this.#self = self;
    this.#metrics = metrics;
    this.#host = host;
    this.#startupSync = new StartupSyncCheck({ network: mesh, app, isEngineStarting: () => host.isEngineStarting });
    this.#readiness = new Readiness(host, this.#startupSync);

    const own = new OwnTransactions({ chain, self: self.id, key: identity.tx, app, submitter, log });
    this.#own = own;

    const core: NodeCore = { config, genesis, self, identity, host, own, log, info, warn, now };
    this.#core = core;
    this.clock = clockGuardOf(core, options.onClockJump ?? options.fatal);
    this.#offChain = offChainParts(core);
    this.#validator = validatorDuties(core);
    const { bodies, clusterKeys, commandLines, retention } = this.#offChain;

    // The servers, and the observer.
    const cluster = { config, self, host, own, bodies, clusterKeys, metrics, log, ports };
    this.#observers = [
      new ObserverService({ ...cluster, cluster: config.cluster, admission: () => this.#hook.admission }),
      ...config.observe.map((also) => new ObserverService({ ...cluster, cluster: also, admission: () => undefined })),
    ];
    registerObserverGauges(metrics, this.#observers);
    registerMetering(metrics, app);
    registerFreeSpace(metrics, config.dataDir);
    const volume = new VolumeWatch({
      config,
      store,
      chain: () => ({ logSize: app.info().state.logSize, validators: app.info().validators.length }),
      now,
      warn,
    });
    const reserve = new DiskReserve({ dataDir: config.dataDir, validators: () => app.validators().length, info, warn });
    this.#hook = new HookService({
      ...cluster,
      reserve,
      commandLines,
      chain,
      tls: identity.webhook,
      readiness: this.#readiness,
      evictionObstacle: (eviction, facts) => this.#observers[0].evictionObstacle(eviction, facts),
      isForged: (precondition, of) => this.#observers[0].isForged(precondition, of),
    });
    this.#backend = new NodeApiBackend({
      genesis,
      org: self.org,
      store,
      reader: app,
      lastCertificate: () => host.certificate,
      submitter,
      bodies,
      commandLines,
      clusterKeys,
      checkpoints: this.#validator.checkpoints,
      status: () =>
        nodeStatus({
          config,
          self,
          genesis,
          host,
          hook: this.#hook,
          observers: this.#observers,
          clusterKeys,
          clock: this.clock,
          ends: this.#expiry,
          reserve,
          store: this.#store?.status() ?? null,
          volume: volume.status(),
        }),
      notReadyReason: () => host.notReadyReason(),
      readBarrier: (limitMs) => host.readBarrier(limitMs),
      allowedAreRecorded: (limitMs) => host.allowedAreRecorded(limitMs),
      apiCertificates: () => this.#api.certificates,
      now,
    });
    this.#api = new ApiService({
      config,
      tls: identity.api,
      backend: this.#backend,
      readiness: () => this.#readiness.of(),
      metrics,
      log,
    });
    this.#tls = new TlsReload({
      config,
      current: { api: identity.api, webhook: identity.webhook },
      apply: (files) => {
        this.#api.setTls(files.api);
        if (files.webhook !== null) this.#hook.setTls(files.webhook);
      },
      info,
      warn,
    });
    this.#expiry = new CertificateExpiry({
      served: () => this.#tls.served,
      authoritiesEndMs: () => this.#observers[0].status()?.authoritiesEndMs,
      metrics,
      now,
      warn,
    });
    const checks: readonly ConditionCheck[] = [
      () => this.#expiry.conditions(self.org),
      () => this.clock.conditions(),
      () => expiringTickets(app, self.org, now()),
      () => volume.conditions(),
    ];
    const conditions = new Conditions(checks, warn);
    const notifiers = config.notify.map((receiver) => {
      const posted = (outcome: 'accepted' | 'failed'): void => metrics.notifications.inc({ outcome });
      const common = { receiver, chain, org: self.org, nowMs: now, posted, info, warn };
      return receiver.format === 'heartbeat'
        ? new Heartbeat({
            ...common,
            problems: () => this.#problems(reserve),
            progress: () => ({ height: app.info().height, isPending: host.mempool.size > 0 }),
            checkpoint: () => this.#validator.checkpoints.note(true),
          })
        : new Notifier({
            ...common,
            reader: app,
            detailsOf: (proposal) => bodies.localDetails(proposal),
            local: store.local,
            isCurrent: () => this.#readiness.of().ready,
            quorum: () => host.quorum,
            conditions: () => conditions.current,
          });
    });
    const backups = config.backup === undefined ? [] : [new ScheduledBackups(core, config.backup, metrics)];
    this.#tasks = [
      ...this.#validator.all,
      this.#tls,
      this.#expiry,
      retention,
      clusterKeys,
      volume,
      this.clock,
      conditions,
      ...notifiers,
      ...backups,
    ];
  }

  /**
   * Opens every port that the configuration names. The webhook comes last, because its callers need all others.
   * Throws NODE_CLOCK_AHEAD, NODE_PORT_IN_USE, NODE_NO_HOOK.
   */
  async start(): Promise<void> {
    const { config, log, beforeWebhook } = this.#options;
    await this.clock.check();
    await listening('the mesh', config.peer.listen, this.#host.start());
    void this.#startupSync.resolve();
    await this.#followSchema();
    // The only validator records its loss before any other block, so no reader gets the new history without it.
    await this.#validator.losses.check();
    await this.#api.start();
    if (config.metrics !== undefined)
      this.#stopMetrics = await serveMetrics(this.#metrics.registry, config.metrics.listen);
    await this.#startStore();
    await beforeWebhook?.();
    await this.#hook.start();
    this.#readiness.markStarted();
    await this.#observe();
    for (const task of this.#tasks) task.start();
    this.#offChain.bodies.consider(this.#host.app.liveProposals().map(({ id }) => id));
    const { height } = this.#host.app.info();
    log.info({ org: this.#self.org, height, observing: this.#host.fenceReason }, 'node started');
  }

  /**
   * Reports "not ready" first, then answers the requests in progress. The mesh closes after everything that needs a
   * quorum.
   */
  async stop(): Promise<void> {
    this.#readiness.drain();
    this.#startupSync.stop();
    for (const task of this.#tasks) task.stop();
    for (const observer of this.#observers) observer.stop();
    await this.#hook.stop();
    await this.#store?.stop();
    await this.#api.stop();
    this.#offChain.bodies.stop();
    await this.#host.stop();
    await this.#stopMetrics?.();
  }

  /** A node without a store loads none of its code. */
  async #startStore(): Promise<void> {
    const { config, ports, fatal } = this.#options;
    if (config.store === undefined || config.cluster === undefined) return;
    const cluster = config.cluster.name as ClusterId;
    const { StoreService } = await import('../etcd/service.ts');
    this.#store = new StoreService({
      ...this.#core,
      settings: config.store,
      cluster,
      clusterKey: () => this.#offChain.clusterKeys.get(cluster)?.key,
      metrics: this.#metrics,
      fatal,
      findBody: (hash, likely) => this.#offChain.bodies.find(hash, likely),
      wrap: ports.wrapStore,
    });
    this.#store.start();
  }

  /** Until the chain has rules that no earlier release knows, a rollback to such a release must find data that it can read. */
  async #followSchema(): Promise<void> {
    const { app, store } = this.#host;
    if (app.info().appVersion >= SINCE_VERSION.compactSchema) await store.useCompactSchema();
  }

  async #observe(): Promise<void> {
    await Promise.all(this.#observers.map((observer) => observer.start()));
  }

  /** Why this node cannot do its job now. */
  #problems(reserve: DiskReserve): readonly string[] {
    const ofHost = [this.#host.notReadyReason()?.message ?? '', this.#host.fenceReason, reserve.warning()].filter(
      Boolean,
    );
    return [...this.#hook.ready().reasons, ...ofHost, ...this.#observers.flatMap((observer) => observer.problems())];
  }

  /** Checks now for new certificates. */
  reload(): void {
    this.#tls.check();
  }

  onApplied(): void {
    this.#validator.handovers.sign();
  }

  onCommitted(executed: ExecutedBlock): void {
    if (executed.proposals.length > 0) this.#offChain.bodies.consider(executed.proposals);
    this.#offChain.retention.onCommitted(executed);
    this.#followSchema().catch(this.#options.fatal);
    for (const observer of this.#observers) observer.poke();
    this.#hook.onCommitted().catch(this.#options.fatal);
  }

  onHistoryComplete(): void {
    this.#observe().catch(this.#options.fatal);
  }

  onEvidence(equivocation: Equivocation): void {
    const { height, round, validator: index } = equivocation.first;
    const validator = this.#host.app.validatorsAt(height)[index]?.id;
    if (validator === undefined) return;
    this.onDoubleSigning({ ...evidenceOf(this.#options.genesis.hash, validator, equivocation), height, round });
  }

  onDoubleSigning({ validator, height, round, first, second }: DoubleSigning): void {
    this.#metrics.evidence.inc();
    this.#options.log.error({ validator, height, round }, 'a validator signed two conflicting messages');
    void this.#own.submit({ kind: 'evidence', validator, first, second });
  }

  /** It is repeated if it is still needed, for example after a change of this node's key. */
  async onEpoch(content: Pick<EpochPayload, 'kind' | 'epoch' | 'act'>): Promise<void> {
    await this.#own.submit(content);
  }

  /** Answers requests of peers that are not about blocks. Throws API_NOT_FOUND, and errors of each part. */
  async serve(from: ValidatorId, method: string, request: Uint8Array): Promise<Uint8Array> {
    switch (method) {
      case 'body':
        return this.#offChain.bodies.serve(from, request);
      case 'command-line':
        return this.#offChain.commandLines.serve(from, request);
      case 'cluster-key':
        return this.#offChain.clusterKeys.serve(from, request);
      case 'handover':
        return this.#validator.handovers.serve(request);
      case 'validator-sets':
        return encodeSets(this.#backend.handovers(decodeSetsRequest(request), setsMax));
      case 'cosign':
        return this.#validator.checkpoints.serve(request);
      default:
        throw new ChainError('API_NOT_FOUND', { what: `method ${method}` });
    }
  }
}

/**
 * This node's entry before the chain is open: the state on disk may name newer keys than the genesis; without data, the genesis is used. Throws
 * NODE_NOT_A_VALIDATOR, and the errors of `loadIdentity` and `checkIdentity`.
 */
function initialIdentity(
  config: NodeConfig,
  { genesis }: LoadedGenesis,
): { readonly identity: NodeIdentity; readonly self: Validator } {
  const first = genesis.validators.find(({ org }) => org === config.org);
  const isNew = !existsSync(join(config.dataDir, 'db'));
  if (first === undefined && isNew && !config.joining)
    throw new ChainError('NODE_NOT_A_VALIDATOR', { org: config.org });
  const identity = loadIdentity(config);
  if (first !== undefined && isNew && !config.joining) checkIdentity(identity, first);
  return { identity, self: first ?? unregisteredValidator(config, identity) };
}

/** Throws NODE_NOT_A_VALIDATOR. */
function registeredIn({ app }: ConsensusHost, org: string): Validator {
  const found = app.info().validators.find((validator) => validator.org === org);
  if (found === undefined) throw new ChainError('NODE_NOT_A_VALIDATOR', { org });
  return found;
}
