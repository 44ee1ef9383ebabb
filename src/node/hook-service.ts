import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Logger } from 'pino';
import type { Webhook, WebhookMetrics, WebhookOptions } from '../../webhook/index.ts';
import { nativeBackend } from '../crypto/index.ts';
import { ChainError } from '../errors/chain-error.ts';
import { isServed } from '../types/rules.ts';
import type { AdmissionLedger } from '../ports/admission-ledger.ts';
import type { NodeStatus } from '../ports/api-backend.ts';
import { Spool } from '../db/index.ts';
import type { ClusterId, Hash, ValidatorId } from '../types/brand.ts';
import type { OperatorWrites, Validator } from '../types/chain.ts';
import type { DiskReserve } from './disk/reserve.ts';
import { hookLedgers } from './hook-ledgers.ts';
import type { Bodies } from '../replica/bodies.ts';
import type { UnapprovedBodies } from './unapproved/unapproved-bodies.ts';
import type { BodyReaders } from './readers/body-readers.ts';
import type { ClusterKeys } from '../../webhook/ledger/cluster-keys.ts';
import type { CommandLines } from '../../webhook/ledger/command-lines.ts';
import { nodeAgentsOf, type ClusterSettings, type NodeConfig } from '../config/config.ts';
import type { ConsensusHost } from '../replica/host.ts';
import type { NodeIdentity } from '../config/identity.ts';
import { bindAddress, listening } from '../config/listen.ts';
import type { NodeMetrics } from '../replica/metrics.ts';
import { operatorsOf } from '../views/voted-operators.ts';
import type { OwnTransactions } from '../replica/signing/own-transactions.ts';
import { KubeHttp } from '../kube/kube-http.ts';
import { expectedHooksKey } from '../modules/findings/state-keys.ts';
import { hasReplicas, replicaNumber } from '../governance/replicas.ts';
import { accessTo, isObserving } from './observer-service.ts';
import { InstalledPathKeys } from './path-keys.ts';
import type { NodePorts } from './ports.ts';
import type { Readiness, Ready } from './readiness.ts';
import { RecordService, SPOOL_BOUNDS_DEFAULT, type SpoolBounds } from '../../webhook/ledger/record-service.ts';
import { Confirmations } from '../../webhook/confirm/confirmations.ts';
import type { SpooledObjects } from '../../webhook/ledger/spooled-objects.ts';
import { TicketService } from '../../webhook/ledger/tickets.ts';
import { RefusalCount, summaryCheckMs } from '../../webhook/ledger/refusals.ts';
import { ReviewThread } from '../../webhook/review/review-thread.ts';
import type { Hook } from '../../webhook/review/read-review.ts';
import type { RefusedControllers } from '../../webhook/ledger/refused-controllers.ts';
import type { RefusedController } from '../types/refused-controller.ts';

const { sha256, hmacSha256 } = nativeBackend;
/** Failovers probe each 500 ms and wait 400 ms for the answer. */
const unreadySeenMs = 1_200;
/** An API server keeps an idle connection for 90 s, whatever probes say about its node. */
const leavingMs = 90_000;
const emptySpoolMs = 5_000;
const spoolCheckMs = 50;

type WebhookTls = NodeIdentity['webhook'];

interface Deps {
  readonly config: NodeConfig;
  readonly chain: Hash;
  readonly self: Validator;
  readonly tls: WebhookTls;
  readonly host: ConsensusHost;
  readonly own: OwnTransactions;
  readonly bodies: Bodies;
  readonly readers: BodyReaders;
  readonly unapproved: UnapprovedBodies;
  readonly commandLines: CommandLines;
  readonly clusterKeys: ClusterKeys;
  readonly readiness: Readiness;
  readonly reserve: DiskReserve;
  readonly evictionObstacle: NonNullable<WebhookOptions['evictionObstacle']>;
  readonly isForged: NonNullable<WebhookOptions['isForged']>;
  readonly metrics: NodeMetrics;
  readonly log: Logger;
  readonly ports: NodePorts;
}

/**
 * Answers the webhook of this node's organisation: runs its server and the parts that it needs. Does nothing if the
 * configuration names no webhook.
 */
export class HookService {
  readonly #deps: Deps;
  /** Exists before the webhook starts, because the other nodes of the webhook already offer their decisions. */
  readonly confirmations: Confirmations;
  readonly #refusals = new RefusalCount();
  #refusedControllers: RefusedControllers | undefined;
  #webhook: Webhook | undefined;
  #pathKeys: InstalledPathKeys | undefined;
  #admission: AdmissionLedger | undefined;
  #reviews: ReviewThread | undefined;
  #records: RecordService | undefined;
  #tickets: TicketService | undefined;
  #summary: NodeJS.Timeout | undefined;
  #askedSinceMs: number | null = null;
  #leftHookMs: number | undefined;
  #awaitsHook = false;
  #lateStart: Promise<void> | undefined;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.confirmations = new Confirmations({ nodes: () => this.#hookPeers(), network: deps.host.mesh });
  }

  /** Throws NODE_NO_HOOK, NODE_PORT_IN_USE. */
  async start(): Promise<void> {
    const { config, self, tls, clusterKeys, ports } = this.#deps;
    const { webhook, cluster } = config;
    if (webhook === undefined || cluster === undefined || tls === null) return;
    const name = cluster.name as ClusterId;
    const hookName = this.#hookOf(name);
    // The block that gives a joining node its webhook may be one that it has yet to fetch.
    this.#awaitsHook = hookName === null && config.joining;
    if (this.#awaitsHook) return;
    if (hookName === null) throw new ChainError('NODE_NO_HOOK', { org: self.org, cluster: name });
    this.#pathKeys = tls.pathSecret === undefined ? undefined : this.#followKeys(tls.pathSecret, cluster);
    await this.#pathKeys?.start();
    const exclusions = { nodeAgents: nodeAgentsOf(config) };
    const left = operatorsOf(this.#deps.host.app, name);
    const operators = (hook: Hook): readonly OperatorWrites[] => left()[hook === 'gate' ? 'voted' : 'known'];
    const policies = () => this.#deps.host.app.policies();
    this.#reviews = new ReviewThread({
      cluster: name,
      exclusions,
      operators,
      policies,
      clusterKey: () => clusterKeys.get(name)?.key,
      appVersion: () => this.#deps.host.app.info().appVersion,
      now: () => Date.now(),
    });
    this.#records = await this.#openRecords(name, webhook.spool);
    this.#tickets = this.#openTickets(name);
    const refusedAgain = (proposal: number): void => {
      this.#deps.metrics.refusedAgain.inc();
      this.#refusals.add(proposal, Date.now());
    };
    const { refusedControllers, ...ledgers } = hookLedgers({
      ...this.#deps,
      cluster: name,
      tickets: this.#tickets,
      spooled: this.#records.spooled,
      refusedAgain,
    });
    this.#refusedControllers = refusedControllers;
    this.#admission = ledgers.ledger;
    this.#webhook = ports.createWebhook({
      ...ledgers,
      reader: this.#reviews,
      confirmations: this.confirmations,
      records: this.#records,
      cluster: name,
      hookName,
      sha256,
      hmacSha256,
      tls: { key: tls.key, cert: tls.cert, ...(tls.clientCa === undefined ? {} : { clientCa: tls.clientCa }) },
      ...(tls.pathSecret === undefined
        ? {}
        : { pathSecret: tls.pathSecret, refusesLoopback: cluster.serviceAccount === true }),
      ...(this.#pathKeys && { pathKeys: this.#pathKeys }),
      exclusions,
      operators,
      policies,
      evictionObstacle: this.#deps.evictionObstacle,
      isForged: this.#deps.isForged,
      ready: () => this.ready(),
      dropsIdleCallers: () => this.#deps.readiness.isLeaving,
      isLeaving: () => this.#isLeaving(name),
      logger: this.#deps.log.child({ part: 'webhook' }),
      metrics: webhookMetrics(this.#deps.metrics, () => (this.#askedSinceMs ??= Date.now())),
    });
    this.#summary = setInterval(() => void this.#writeSummary(name), summaryCheckMs);
    await listening('the webhook', webhook.listen, this.#webhook.listen(bindAddress(webhook.listen)));
  }

  /** Starts the webhook of a joining node once the chain names it. Throws NODE_PORT_IN_USE. */
  async onCommitted(): Promise<void> {
    if (this.#awaitsHook) await (this.#lateStart = this.start());
  }

  /** Submits changes for a decision; undefined while this node answers no webhook. */
  get admission(): AdmissionLedger | undefined {
    return this.#admission;
  }

  /** Whether it has answered writes whose records are not in the log yet, or an API server can still bring it one. */
  get holdsRecords(): boolean {
    return (this.#records?.status().pending ?? 0) > 0 || this.#webhook?.hasCallers === true;
  }

  /** Only the replicas of this node learn what its spool has. */
  spooledFor(org: string): SpooledObjects | undefined {
    return org === this.#deps.self.org ? this.#records?.spooled : undefined;
  }

  /** Requests in progress are still answered. */
  async stop(): Promise<void> {
    this.#awaitsHook = false;
    await this.#lateStart;
    clearInterval(this.#summary);
    // Failovers must see that this node is not ready before it stops accepting requests.
    if (this.#webhook !== undefined) await sleep(unreadySeenMs);
    await this.#webhook?.close();
    this.#pathKeys?.stop();
    await this.#reviews?.close();
    this.#tickets?.stop();
    await this.#emptySpool();
    await this.#records?.stop();
  }

  /** The other replicas go on observing, and would miss these records until this one is back. */
  async #emptySpool(): Promise<void> {
    const { host } = this.#deps;
    if (!hasReplicas(host.app.validators())) return;
    const untilMs = performance.now() + emptySpoolMs;
    while (this.holdsRecords && host.notReadyReason() === null && performance.now() < untilMs)
      await sleep(spoolCheckMs);
  }

  setTls(tls: NonNullable<WebhookTls>): void {
    this.#webhook?.setTls(tls);
  }

  /** Whether this node is ready. If it answers a webhook, this includes the parts that the webhook needs. */
  ready(): Ready {
    const { readiness, config, clusterKeys } = this.#deps;
    const name = config.cluster?.name as ClusterId | undefined;
    if (this.#webhook === undefined || name === undefined) return readiness.of();
    if (this.#hookOf(name) === null)
      return readiness.of(
        `it no longer serves a webhook of cluster ${name}: remove \`webhook\` from its configuration, and restart it`,
      );
    const lacksSecret = this.#pathKeys?.notReadyReason;
    if (lacksSecret !== undefined) return readiness.of(lacksSecret);
    if (clusterKeys.get(name) !== undefined) return readiness.of();
    return readiness.of(`this node does not have the key of cluster ${name} yet`);
  }

  refusedControllers(): readonly RefusedController[] {
    return this.#refusedControllers?.current() ?? [];
  }

  status(): Pick<
    NonNullable<NodeStatus['cluster']>,
    'hook' | 'askedSinceMs' | 'callers' | 'pathSecret' | 'spool' | 'refusedControllers'
  > {
    const name = this.#deps.config.cluster?.name as ClusterId | undefined;
    return {
      hook: this.#webhook === undefined || name === undefined ? null : this.#hookOf(name),
      refusedControllers: this.refusedControllers(),
      askedSinceMs: this.#askedSinceMs,
      ...(this.#deps.config.cluster?.serviceAccount === true && { callers: this.#webhook?.callers() ?? [] }),
      ...(this.#webhook && this.#pathKeys && { pathSecret: this.#pathKeys.status() }),
      spool: this.#records?.status() ?? null,
    };
  }

  #isLeaving(cluster: ClusterId): boolean {
    this.#leftHookMs = this.#hookOf(cluster) === null ? (this.#leftHookMs ?? performance.now()) : undefined;
    return this.#leftHookMs !== undefined && performance.now() - this.#leftHookMs < leavingMs;
  }

  /** The webhook of this organisation in the chain's record of the cluster. */
  #hookOf(cluster: ClusterId): string | null {
    const { host, self } = this.#deps;
    return host.app.cluster(cluster)?.hooks.find(({ orgs }) => orgs.includes(self.org))?.name ?? null;
  }

  /** The other nodes of this node's webhook: its replicas, and the nodes of other organisations that share it. */
  #hookPeers(): readonly ValidatorId[] {
    const { config, host, self } = this.#deps;
    const hooks = config.cluster && host.app.cluster(config.cluster.name as ClusterId)?.hooks;
    const orgs = hooks?.find((hook) => hook.orgs.includes(self.org))?.orgs ?? [];
    return host.app.validators().flatMap(({ id, org }) => (id !== self.id && orgs.includes(org) ? [id] : []));
  }

  #followKeys(fileSecret: string, cluster: ClusterSettings): InstalledPathKeys {
    const { host, self, log } = this.#deps;
    return new InstalledPathKeys({
      fileSecret,
      connect: isObserving(cluster) ? () => new KubeHttp(() => accessTo(cluster)) : undefined,
      local: host.store.local,
      mayHaveKey: () => {
        const hasGate = host.app.stateGet(expectedHooksKey(cluster.name as ClusterId)) !== undefined;
        if (hasGate && isServed(host.app.info().appVersion)) return 'yes';
        if (host.notReadyReason() === null && host.catchingUpTo === null) return 'no';
        // A new replica begins at the genesis, however old the gate is.
        return replicaNumber(self) > 0 ? 'yes' : 'unlikely';
      },
      info: (details, message) => log.info(details, message),
    });
  }

  #openTickets(cluster: ClusterId): TicketService {
    const { self, host, own, log } = this.#deps;
    return new TicketService({
      cluster,
      org: self.org,
      reader: host.app,
      local: host.store.local,
      notReadyReason: () => host.notReadyReason(),
      submit: (content) => own.submit(content),
      now: () => Date.now(),
      warn: (message, details) => log.warn(details, message),
    });
  }

  async #openRecords(cluster: ClusterId, bounds: SpoolBounds = SPOOL_BOUNDS_DEFAULT): Promise<RecordService> {
    const { config, chain, self, host, own, reserve, metrics, log, ports } = this.#deps;
    const newId = (): string => randomBytes(16).toString('hex');
    const records = new RecordService({
      chain,
      node: self.id,
      cluster,
      sign: (payload) => own.sign(payload),
      spool: await Spool.open(join(config.dataDir, 'spool'), { newId, disk: ports.spoolDisk }),
      bounds,
      reader: host.app,
      submitter: host.submitter,
      notReadyReason: () => host.notReadyReason() ?? reserve.reason(),
      mayGrow: () => reserve.hasRoomForSpool(),
      now: () => Date.now(),
      metrics: {
        recorded: (outcome) => metrics.records.inc({ outcome }),
        spool: (pending, bytes) => {
          metrics.spoolRecords.set(pending);
          metrics.spoolBytes.set(bytes);
        },
      },
      warn: (message, details) => log.warn(details, message),
    });
    records.start();
    return records;
  }

  /** Writes one record an hour with the number of repeated refusals of changes that have an open proposal. */
  async #writeSummary(cluster: ClusterId): Promise<void> {
    const { own, host } = this.#deps;
    const summary = this.#refusals.due(Date.now());
    if (summary === undefined || host.notReadyReason() !== null) return;
    const outcome = await own.submit({ kind: 'refusals', cluster, ...summary });
    if (outcome.kind === 'committed') this.#refusals.written(summary);
  }
}

function webhookMetrics(metrics: NodeMetrics, onAsked: () => void): WebhookMetrics {
  // Start at 0, so that Prometheus can compute a rate from the first event on.
  for (const outcome of ['admitted', 'refused', 'unknown', 'unavailable', 'overloaded'] as const)
    metrics.admissions.inc({ outcome }, 0);
  return {
    answered: (outcome, durationMs) => {
      // The probe of a failed installation gets these answers too, and leaves no gate.
      if (outcome !== 'canary' && outcome !== 'excluded') onAsked();
      metrics.admissions.inc({ outcome });
      metrics.admissionSeconds.observe(durationMs / 1_000);
    },
    rejected: (reason) => metrics.webhookRefused.inc({ reason }),
    unknownFields: () => metrics.webhookUnknownFields.inc(),
    load: (reviews, bodyBytes) => {
      metrics.webhookReviews.set(reviews);
      metrics.webhookBodyBytes.set(bodyBytes);
    },
  };
}
