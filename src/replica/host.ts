import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { faultyMax, quorumOf } from '../math/quorum.ts';
import { ChainError } from '../errors/chain-error.ts';
import { replicaNumber } from '../governance/replicas.ts';
import type { Mesh } from '../net/index.ts';
import type { Application, ExecutedBlock } from '../ports/application.ts';
import type { LedgerReader } from '../ports/ledger-reader.ts';
import type { PeerAddress } from '../ports/network.ts';
import type { Spool, NodeDatabase } from '../db/index.ts';
import type { ValidatorId } from '../types/brand.ts';
import type { Certificate } from '../types/chain.ts';
import { ClockCheck } from './clock-check.ts';
import { realWorld, type HostOptions } from './host-options.ts';
import { missingChanges } from './missing-changes.ts';
import { ReplicaComponents, type Opened } from './components.ts';
import type { Mempool } from './pool/mempool.ts';
import { QueueTime } from './pool/queue-time.ts';
import type { Submitter } from './pool/submitter.ts';
import { ReceiptCompleteness } from './receipts/completeness.ts';
import { fenceKey, unboundedFence } from './signing/signing-fence.ts';
import type { SnapshotProgress } from './snapshot/snapshot-fetch.ts';
import { openTendermint } from './tendermint/open.ts';

const housekeepingMs = 1_000;
const readyCheckMs = 20;
const openBlockWaitMs = 2_000;
/** A node that is at most this many blocks behind catches up before a change must be answered. */
const fewBlocks = 50;
/** An expired transaction stays this long, so that a block of about the same time can still record it as expired. */
const expiryGraceMs = 10_000;

/**
 * Orders transactions with the other nodes and keeps the blocks: consensus, ledger, store and mesh of a node. `ReplicaComponents`
 * shows how they are connected; this class starts, stops and watches them.
 */
export class ConsensusHost {
  readonly app: Application & LedgerReader;
  readonly store: NodeDatabase;
  readonly mesh: Mesh;
  readonly submitter: Submitter;
  readonly mempool: Mempool;
  readonly #options: HostOptions;
  readonly #receiptSpool: Spool;
  readonly #components: ReplicaComponents;
  readonly #clock = new ClockCheck();
  readonly #queueTime = new QueueTime();
  #housekeeping: NodeJS.Timeout | undefined;
  #peers = '';

  /** Opens the database and the log and applies all decided blocks. Connects to nobody yet. */
  static async open(options: HostOptions): Promise<ConsensusHost> {
    const { config, genesis, world = realWorld } = options;
    const store = await world.openDatabase(config.dataDir, {
      chain: genesis.hash,
      local: [[fenceKey, unboundedFence('empty')]],
    });
    try {
      const { openWal, trace } = world;
      const createOrdering = await openTendermint({ store, dir: join(config.dataDir, 'wal'), openWal, trace });
      // Also on a chain without receipts: a list that is missing in the first epoch would look like a lost one.
      const receiptSpool = await world.openReceiptSpool(join(config.dataDir, 'owed'));
      const completeness = await ReceiptCompleteness.open(store.local, receiptSpool.id);
      const createCometBft = await openCometBft(options, store);
      const host = new ConsensusHost(options, { store, createOrdering, createCometBft, receiptSpool, completeness });
      await host.#components.engine.recover();
      store.opened();
      return host;
    } catch (error) {
      await store.close();
      throw error;
    }
  }

  private constructor(options: HostOptions, opened: Opened) {
    this.#options = options;
    this.#receiptSpool = opened.receiptSpool;
    this.#components = new ReplicaComponents(options, opened, (...committed) => this.#committed(...committed));
    this.store = opened.store;
    this.app = this.#components.app;
    this.mesh = this.#components.mesh;
    this.submitter = this.#components.submitter;
    this.mempool = this.#components.mempool;
  }

  async start(): Promise<void> {
    this.#followPeers();
    this.#components.haltState.checkVersion(this.app);
    await this.mesh.start();
    this.#join();
    this.#components.catchingUp.start();
    this.#housekeeping = setInterval(() => {
      this.#maintainPool();
      this.#measure();
    }, housekeepingMs);
  }

  /** A height that began fenced stays fenced. So the engine waits for the fence if the chain may be new, or cannot decide without this node. */
  #join(): void {
    const { engine, fence } = this.#components;
    const { height, validators } = this.app.info();
    if (fence === null || (height > 0 && faultyMax(validators.length) > 0)) engine.start();
    fence?.resolve().then((through) => {
      if (through === null) return;
      if (fence.reason !== '') this.#options.log.warn({ through }, fence.reason);
      engine.start();
    }, this.#options.fatal);
  }

  #maintainPool(): void {
    const { gossip, receipts } = this.#components;
    gossip.repush();
    receipts.check();
    this.mempool.expire(Date.now(), expiryGraceMs);
    this.mempool.expireEpochsBefore(this.app.epoch()?.from ?? 0);
  }

  /**
   * Nodes often race with their duties: one handover is enough, and a quorum of reports ends an epoch. A proposer drops the losers only from its own
   * pool, and a node that joins never proposes. So each node checks after every block whether its own can still get into one.
   */
  #dropOvertakenDuties(): void {
    for (const hash of this.submitter.duties) {
      const tx = this.mempool.get(hash);
      if (tx !== undefined && !this.app.checkTx(tx.bytes, Date.now()).ok) this.mempool.drop(hash);
    }
  }

  #measure(): void {
    const { mempool, mesh, snapshot, store } = this;
    const { metrics } = this.#options;
    for (const [kind, count] of Object.entries(this.app.emergencies())) metrics.emergencies.set({ kind }, count);
    const nowMs = Date.now();
    for (const [org, sinceMs] of this.app.askedSince())
      metrics.voteWait.set({ org }, Math.max(0, nowMs - (sinceMs ?? nowMs)) / 1_000);
    metrics.releaseChanges.reset();
    for (const { cluster, state, count } of missingChanges(this.app))
      metrics.releaseChanges.inc({ cluster, state }, count);
    metrics.cometBftDown.set(this.#components.engine.isExternalDown ? 1 : 0);
    metrics.mempool.set(mempool.size);
    for (const [buffer, entries] of Object.entries(this.buffers())) metrics.buffers.set({ buffer }, entries);
    metrics.peersConnected.set(mesh.connected().length);
    metrics.stateMissing.set(snapshot === null ? 0 : snapshot.of - snapshot.buckets);
    metrics.historyMissing.set(store.gap === null ? 0 : store.gap.from - store.gap.through - 1);
  }

  #followPeers(): void {
    const peers = peersOf(this.app, this.#options.self.id);
    const text = JSON.stringify(peers);
    if (text === this.#peers) return;
    this.#peers = text;
    this.mesh.setPeers(peers);
  }

  #committed(executed: ExecutedBlock, { round }: Certificate, isSynced: boolean): void {
    const { gossip, haltState } = this.#components;
    const { header } = executed.block;
    if (!isSynced) this.#queueTime.decided(executed.txs.length, this.mempool.size, Date.now());
    if (!isSynced && round === 0) this.#clock.note(header, this.#options.self.id, Date.now());
    this.#followPeers();
    haltState.checkVersion(this.app);
    for (const { hash } of executed.txs) gossip.forget(hash);
    this.submitter.onCommitted(executed);
    this.#dropOvertakenDuties();
    this.#components.receipts.onCommitted(executed);
    this.#components.readIndex.onCommitted();
    this.#options.metrics.height.set(header.height);
    this.#options.metrics.logSize.set(executed.state.logSize);
    this.#options.onCommitted(executed);
  }

  /** Stops taking part. Everything decided is durable when it resolves. */
  async stop(): Promise<void> {
    const { fence, gossip, engine, catchingUp, signatures, pipeline } = this.#components;
    // A backup has only the database.
    if (this.hasOpenBlock) await this.readBarrier(openBlockWaitMs);
    clearInterval(this.#housekeeping);
    fence?.stop();
    gossip.stop();
    this.#components.receipts.stop();
    this.#components.readIndex.stop();
    engine.stop();
    await catchingUp.stop();
    await signatures.close();
    this.submitter.stop();
    await this.mesh.stop();
    await pipeline.drained();
    await catchingUp.adopt();
    await engine.close();
    await this.#receiptSpool.close();
    await this.store.close();
  }

  /**
   * Another process signs with this node's key. Neither can know which of them is the right one, so each that hears of
   * the other stops signing.
   */
  stopSigning(height: number): void {
    const { engine, haltState } = this.#components;
    if (haltState.duplicateSigner !== '') return;
    engine.stopSigning();
    haltState.foundDuplicateSigner(height);
  }

  /** Why this node signs nothing, in readable form; empty if it may sign. */
  get fenceReason(): string {
    if (this.#options.identity.voteSeed === null && this.app.info().comet === undefined)
      return 'it does not vote: the chain runs on the embedded engine, and only its remote signer has the vote key';
    return this.#components.engine.fenceReason || this.lostHistoryReason;
  }

  /** Whether only further blocks can end its fence. */
  get isFencedForBlocks(): boolean {
    return (this.#components.fence?.through ?? 0) > this.app.info().height;
  }

  /** Whether its engine is a process that has not joined the others yet. */
  get isEngineStarting(): boolean {
    return this.#components.engine.isStarting;
  }

  /** Why this node may have signed more than it knows of; empty if it knows. */
  get lostHistoryReason(): string {
    return this.#components.lostHistoryReason;
  }

  /** Why the others cannot count on this node for receipts; empty if they can. */
  get receiptsReason(): string {
    return this.#components.receipts.hasForgotten
      ? 'it has lost its list of the receipts that it signed, and counts as faulty until a new receipt epoch begins: keep the other nodes running'
      : '';
  }

  /** Why this node signs nothing more until an operator acts; null if nothing is wrong. */
  get halted(): string | null {
    return this.#components.halted;
  }

  /** The problem of this node's clock, judged by the blocks of the others; empty if none is known. */
  get clockReason(): string {
    return this.#clock.reason(this.app.info().params, this.app.info().validators.length);
  }

  get certificate(): Certificate | null {
    return this.#components.applier.lastCertificate;
  }

  get round(): number {
    return this.#components.engine.round;
  }

  /** Resolves to true when every block that was decided before the call is applied here; to false after `limitMs`, or at once if this node is not ready. */
  async readBarrier(limitMs: number): Promise<boolean> {
    this.#components.engine.openBlock.close();
    return this.notReadyReason() === null && this.#components.readIndex.wait(limitMs);
  }

  /** The same for a change that this node submits next. It comes after those of an open block, and need not wait for them. */
  async writeBarrier(limitMs: number): Promise<boolean> {
    return this.#components.engine.openBlock.isOpen || this.readBarrier(limitMs);
  }

  /**
   * Resolves to true when every change that any webhook allowed before the call is in a decided block, and to false if nobody knows after `limitMs`, by default 2 s.
   * What this node submits afterwards comes after all of them.
   */
  async allowedAreRecorded(limitMs?: number): Promise<boolean> {
    if (this.hasOpenBlock && !(await this.readBarrier(limitMs ?? openBlockWaitMs))) return false;
    return this.receiptedAreRecorded(limitMs);
  }

  /** The same, except for the changes of an open block. What this node submits afterwards comes after those too. */
  receiptedAreRecorded(limitMs?: number): Promise<boolean> {
    return this.#components.receipts.settled(limitMs);
  }

  /** Whether this node may have allowed changes whose block it has not applied yet. */
  get hasOpenBlock(): boolean {
    return this.#components.engine.openBlock.height > this.app.info().height;
  }

  /** Resolves when a transaction could be submitted, and after `limitMs` at the latest. */
  async waitUntilReady(limitMs: number): Promise<void> {
    const untilMs = performance.now() + limitMs;
    while (this.notReadyReason() !== null && this.halted === null && performance.now() < untilMs)
      await sleep(readyCheckMs);
  }

  /**
   * How long a change of this user would wait for its decision, behind other changes of the same user here, in milliseconds; null if few of
   * them wait.
   */
  queuedMs(user: string): number | null {
    const ahead = this.mempool.ahead(this.#options.self.org, user, Date.now());
    return ahead === null ? null : this.#queueTime.waitMs(ahead);
  }

  /** Entries of each buffer in memory. The names are labels of a metric. None may grow without limit through messages of peers or over time. */
  buffers(): Readonly<Record<string, number>> {
    const { engine, applier, mempool, gossip, submitter } = this.#components;
    return {
      ...engine.footprint,
      untold: applier.unreported,
      mempool: mempool.size,
      gossip: gossip.size,
      pushes: gossip.waiting,
      waiters: submitter.waiting,
      receipts: this.#components.receipts.size,
    };
  }

  get proposer(): ValidatorId | null {
    return this.#components.engine.proposer;
  }

  /** Height that peers are at while this node catches up; null otherwise. */
  get catchingUpTo(): number | null {
    return this.#components.catchingUp.target;
  }

  /** Progress of fetching a state. */
  get snapshot(): SnapshotProgress | null {
    return this.#components.catchingUp.snapshot;
  }

  get quorum(): { readonly needed: number; readonly connected: number } {
    return { needed: quorumOf(this.app.info().validators.length), connected: this.mesh.connected().length + 1 };
  }

  /** Why a transaction that is submitted now cannot be decided; null if it can. */
  notReadyReason(): ChainError | null {
    if (this.halted !== null) return new ChainError('NODE_NOT_READY', { reason: this.halted });
    const { needed, connected } = this.quorum;
    if (connected < needed) return new ChainError('NO_QUORUM', { connected, needed });
    // A change needs the attestation of a node of each webhook. If this node refused it for a short delay, the node of the
    // other webhook would wait until its timeout.
    if (this.catchingUpTo !== null && this.catchingUpTo > this.app.info().height + fewBlocks)
      return new ChainError('NODE_NOT_READY', { reason: `it is catching up to height ${this.catchingUpTo}` });
    return null;
  }
}

/** A node without `engine` loads none of its code. */
async function openCometBft(
  { config, identity, log }: HostOptions,
  store: NodeDatabase,
): Promise<Opened['createCometBft']> {
  if (config.engine === undefined) return undefined;
  const cometbft = await import('./cometbft/open.ts');
  return cometbft.openCometBft({ settings: config.engine, dataDir: config.dataDir, identity, store, log });
}

/** The nodes that may connect: validators, joining nodes, and leaving nodes until the handover. */
function peersOf(
  chain: Pick<LedgerReader, 'validatorSet' | 'validatorSetNumber' | 'joiners' | 'replicas'>,
  self: ValidatorId,
): readonly PeerAddress[] {
  const set = chain.validatorSet();
  const leaving = set.n > 0 && set.handover === null ? (chain.validatorSetNumber(set.n - 1)?.validators ?? []) : [];
  const joining = chain.joiners().map(({ validator }) => validator);
  const peers = new Map<ValidatorId, PeerAddress>();
  // The address with which replica 0 began now leads to any replica.
  const addresses = chain.replicas()?.addresses ?? [];
  for (const validator of [...leaving, ...joining, ...set.validators]) {
    const { id, tlsKey, peerAddress } = validator;
    if (id !== self) peers.set(id, { id, tlsKey, address: addresses[replicaNumber(validator)] ?? peerAddress });
  }
  return [...peers.values()];
}
