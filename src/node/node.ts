import { mkdir } from 'node:fs/promises';
import type { Logger } from 'pino';
import type { Equivocation } from '../vote-formats.ts';
import { ChainError } from '../errors/chain-error.ts';
import type { StoreService } from '../etcd/service.ts';
import type { LoadedGenesis } from '../ledger/index.ts';
import type { ExecutedBlock } from '../ports/application.ts';
import { checkRules } from '../state-machine/application.ts';
import type { ClusterId } from '../types/brand.ts';
import type { Validator } from '../types/chain.ts';
import type { EpochPayload } from '../modules/receipts/types.ts';
import { StartupSyncCheck } from '../replica/signing/startup-sync-check.ts';
import type { NodeConfig } from '../config/config.ts';
import { evidenceOf } from '../replica/signing/evidence.ts';
import { clockGuardOf, type ClockGuard } from './clock-guard.ts';
import type { BackgroundTask, NodeCore } from './core.ts';
import { Duty } from './replicas/duty.ts';
import type { ConsensusHost } from '../replica/host.ts';
import type { DoubleSigning } from '../replica/ordering/engine-switch.ts';
import type { NodeIdentity } from '../config/identity.ts';
import { listening } from '../config/listen.ts';
import { createMetrics, type NodeMetrics } from '../replica/metrics.ts';
import { serveMetrics } from './metrics/server.ts';
import { OwnTransactions } from '../replica/signing/own-transactions.ts';
import { notificationsOf, type Notifications } from './notifications.ts';
import { offChainParts, type OffChain } from './off-chain.ts';
import { checkOpened, initialIdentity, markReplicated } from './own-validator.ts';
import { servePeer } from './peer-requests.ts';
import type { NodePorts } from './ports.ts';
import { Readiness } from './readiness.ts';
import { readyOtherReplicas } from './replicas/ready-pods.ts';
import { ReplicaReadiness } from './replicas/readiness.ts';
import { ScheduledBackups } from './scheduled-backups.ts';
import { nodeServices, type NodeParts, type Services } from './services.ts';
import { validatorDuties, type ValidatorDuties } from './validator-duties.ts';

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

/** The node of one organisation: opens its parts, starts and stops them in order, and passes the replica's events on. */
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
  readonly #services: Services;
  readonly #notifications: Notifications;
  readonly #tasks: readonly BackgroundTask[];
  readonly #core: NodeCore;
  #store: StoreService | undefined;
  #stopMetrics: (() => Promise<void>) | undefined;

  /** Checks keys and data, and applies all blocks on disk. Does not listen yet. Throws coded errors. */
  static async open(options: NodeOptions): Promise<ChainNode> {
    const { config, genesis, log, fatal, onSnapshot } = options;
    const { identity, self } = await initialIdentity(config, genesis);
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
        const responders = {
          offChain: node.#offChain,
          validator: node.#validator,
          backend: node.#services.backend,
          observers: node.#services.observers,
          hook: node.#services.hook,
          duty: node.#core.duty,
          replicas: node.#services.replicas,
          notified: node.#notifications.progress,
        };
        return servePeer(responders, from, method, request);
      },
      fatal,
      ...(onSnapshot === undefined ? {} : { onSnapshot }),
      blockTimeMs: () => opened.node?.clock.blockTimeMs() ?? Date.now(),
      onHistoryComplete: () => opened.node?.onHistoryComplete(),
    });
    try {
      await checkOpened(config, identity, host);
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
    const { app, mesh, submitter } = host;
    const chain = genesis.hash;
    const now = (): number => Date.now();
    const info = (message: string, details: object): void => log.info(details, message);
    const warn = (message: string, details: object): void => log.warn(details, message);
    this.#options = options;
    this.#self = self;
    this.#metrics = metrics;
    this.#host = host;
    this.#startupSync = new StartupSyncCheck({ network: mesh, app, isEngineStarting: () => host.isEngineStarting });
    const replica = new ReplicaReadiness({
      self,
      app,
      peers: () => mesh.connected(),
      fenceReason: () => host.fenceReason || host.receiptsReason,
      readyOthers: () => readyOtherReplicas(this.#core),
      now: () => performance.now(),
    });
    this.#readiness = new Readiness(host, this.#startupSync, replica);

    const own = new OwnTransactions({ chain, self: self.id, key: identity.tx, app, submitter, checkRules, log });
    this.#own = own;

    const duty = new Duty({
      self,
      validators: () => app.info().validators,
      network: mesh,
      isReady: () => this.#readiness.of().ready,
      nowMs: () => performance.now(),
      info,
    });

    const core: NodeCore = { config, genesis, self, identity, host, own, duty, log, info, warn, now };
    this.#core = core;
    this.clock = clockGuardOf(core, options.onClockJump ?? options.fatal);
    this.#offChain = offChainParts(core);
    this.#validator = validatorDuties(core, () => this.#services.hook.holdsRecords || this.#offChain.copies.isAhead);

    const parts: NodeParts = {
      metrics,
      ports,
      readiness: this.#readiness,
      clock: this.clock,
      offChain: this.#offChain,
      validator: this.#validator,
      storeStatus: () => this.#store?.status() ?? null,
      receiversStatus: () => this.#notifications.receivers.status(),
    };
    this.#services = nodeServices(core, parts);
    this.#notifications = notificationsOf(core, parts, this.#services);
    const { tls, expiry, volume } = this.#services;
    const { retention, unapproved, clusterKeys } = this.#offChain;
    const { backup } = config;
    const backups =
      backup === undefined || backup.job !== undefined ? [] : [new ScheduledBackups(core, backup, metrics)];
    this.#tasks = [
      ...this.#validator.all,
      replica,
      tls,
      expiry,
      retention,
      unapproved,
      clusterKeys,
      volume,
      this.clock,
      ...this.#notifications.tasks,
      this.#offChain.lastBackups,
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
    // The only validator records its loss before any other block, so no reader gets the new history without it.
    await this.#validator.losses.check();
    this.#offChain.copies.start();
    await this.#services.api.start();
    if (config.metrics !== undefined)
      this.#stopMetrics = await serveMetrics(this.#metrics.registry, config.metrics.listen);
    await this.#startStore();
    await beforeWebhook?.();
    await this.#services.hook.start();
    this.#readiness.markStarted();
    this.#core.duty.start();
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
    const handedOver = this.#core.duty.stop();
    for (const task of this.#tasks) task.stop();
    for (const observer of this.#services.observers) observer.stop();
    await this.#services.hook.stop();
    await this.#store?.stop();
    await this.#services.api.stop();
    this.#offChain.bodies.stop();
    await this.#offChain.copies.stop();
    await handedOver;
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

  async #observe(): Promise<void> {
    await Promise.all(this.#services.observers.map((observer) => observer.start()));
  }

  /** Checks now for new certificates. */
  reload(): void {
    this.#services.tls.check();
  }

  onApplied(): void {
    this.#validator.handovers.sign();
  }

  onCommitted(executed: ExecutedBlock): void {
    if (executed.proposals.length > 0) this.#offChain.bodies.consider(executed.proposals);
    this.#offChain.retention.onCommitted(executed);
    const { validatorsHash, nextValidatorsHash } = executed.block.header;
    if (validatorsHash !== nextValidatorsHash) void markReplicated(this.#options.config, this.#host.app.validators());
    for (const observer of this.#services.observers) observer.poke();
    this.#services.hook.onCommitted().catch(this.#options.fatal);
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
}
