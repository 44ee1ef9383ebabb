import { bindAddress } from '../../config/listen.ts';
import { RememberedSignatures } from '../../crypto/remembered.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { decodeCertificate } from '../../ledger/index.ts';
import type { Mesh } from '../../net/index.ts';
import type { VerifyEd25519 } from '../../ports/crypto.ts';
import type { Channel, PeerAddress } from '../../ports/network.ts';
import { isOwnFault, isPeersFault } from '../../replica/blocks/blame.ts';
import { requireBody } from '../../replica/blocks/block-body.ts';
import { CommitPipeline } from '../../replica/blocks/commit-pipeline.ts';
import { serveRange, Syncer } from '../../replica/blocks/sync.ts';
import { HaltState } from '../../replica/halt-state.ts';
import { BlockApplier } from '../../replica/ordering/block-applier.ts';
import type { CreateOrdering, Ordering } from '../../replica/ordering/ordering.ts';
import { Mempool } from '../../replica/pool/mempool.ts';
import { TransactionGossip } from '../../replica/pool/transaction-gossip.ts';
import { decodeFence, encodeProgress, fenceKey, SigningFence } from '../../replica/signing/signing-fence.ts';
import type { Height, ValidatorId } from '../../types/brand.ts';
import { verifyCertificate } from '../../vote-formats.ts';
import { StoreApplication, type StoreWrites } from '../state/application.ts';
import type { Execution } from '../state/execution.ts';
import type { Head, StoreDatabase } from './database.ts';
import { realWorld, type ReplicaOptions } from './options.ts';
import { fetchSnapshot, SnapshotServer } from './snapshots.ts';

const { sha256 } = nativeBackend;
const now = (): number => Date.now();
const signaturesRemembered = 256;
const expiryGraceMs = 1_000;
/** A node that is behind and gets no block for this many ticks asks for blocks, and then for a snapshot. */
const [syncTicks, snapshotTicks] = [2, 6];

export interface ConsensusListener {
  /** Null: the state is that of a snapshot now. */
  onApplied(execution: Execution | null): void;
  onPeerUp(): void;
  onControl(from: ValidatorId, frame: Uint8Array): void;
  onSign(from: ValidatorId, request: Uint8Array): Promise<Uint8Array>;
}

/** The second Tendermint: the parts of `src/replica`, around the store's application and database. */
export class StoreConsensus {
  readonly app: StoreApplication;
  readonly mesh: Mesh;
  readonly gossip: TransactionGossip;
  readonly engine: Ordering;
  readonly snapshots: SnapshotServer;
  readonly sign: (message: Uint8Array) => Uint8Array;
  readonly verify: VerifyEd25519;
  readonly #options: ReplicaOptions;
  readonly #database: StoreDatabase;
  readonly #listener: ConsensusListener;
  readonly #mempool = new Mempool(undefined, (hash) => this.gossip.forget(hash));
  readonly #pipeline: CommitPipeline;
  readonly #applier: BlockApplier;
  readonly #halt: HaltState;
  readonly #syncer: Syncer;
  readonly #fence: SigningFence;
  #peers = '';
  #stuckTicks = 0;
  #fetching: Promise<void> | undefined;
  #fetches = 0;
  #isStopped = false;

  constructor(
    options: ReplicaOptions,
    database: StoreDatabase,
    createOrdering: CreateOrdering,
    listener: ConsensusListener,
  ) {
    const { genesis, vote, log, fatal, world = realWorld } = options;
    const signatures = new RememberedSignatures(world.verify, signaturesRemembered);
    this.#options = options;
    this.#database = database;
    this.#listener = listener;
    this.sign = (message) => signatures.sign(vote, message);
    this.verify = signatures.verify;
    const { halted = { set: () => undefined } } = options.alarms ?? {};
    const loaded = database.load();
    this.app = new StoreApplication({ ...genesis, verify: this.verify }, loaded, loaded.last?.header ?? null);
    this.snapshots = new SnapshotServer(this.app, database);
    this.#pipeline = new CommitPipeline(database, (height) => this.engine.blockStored(height), fatal);
    this.#halt = new HaltState({ store: database, metrics: { halted }, log, fatal });
    this.mesh = this.#createMesh();
    this.gossip = this.#createGossip();
    this.#applier = this.#createApplier();
    this.engine = this.#createEngine(createOrdering);
    this.#syncer = this.#createSyncer();
    this.#fence = this.#createFence();
  }

  get isHalted(): boolean {
    return this.engine.halted !== null || this.#halt.divergence !== null || this.#halt.duplicateSigner !== '';
  }

  /** This node may vote again after a few more blocks. */
  get waitsForBlocks(): boolean {
    return this.#fence.reason !== '' && !this.#fence.isFencedAt(Number.MAX_SAFE_INTEGER as Height);
  }

  /** See `ReadBarrier`. */
  reached(): number | null {
    const { engine, app } = this;
    return engine.isFenced || this.isHalted ? null : Math.max(app.height, engine.precommittedHeight);
  }

  async start(): Promise<void> {
    this.#followPeers();
    await this.mesh.start();
    if (this.app.hasState) this.#startEngine();
  }

  /** `peersHeight`: one that an honest validator has reached. */
  tick(peersHeight: number): void {
    this.#followPeers();
    this.snapshots.tick();
    this.gossip.repush();
    this.#mempool.expire(now(), expiryGraceMs);
    const isBehind = peersHeight > this.app.height || !this.app.hasState;
    this.#stuckTicks = isBehind && !this.isHalted ? this.#stuckTicks + 1 : 0;
    if (this.#stuckTicks >= syncTicks) this.#wantBlocks((peersHeight + 1) as Height, null);
    if (this.#stuckTicks < snapshotTicks) return;
    this.#fetching ??= this.#fetchSnapshot()
      .catch(this.#options.fatal)
      .finally(() => (this.#fetching = undefined));
  }

  /** Everything decided is durable when it resolves. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#fence.stop();
    this.gossip.stop();
    this.engine.stop();
    await Promise.all([this.#syncer.stop(), this.mesh.stop()]);
    await this.#fetching;
    await Promise.all([this.#database.flush(), this.#pipeline.drained()]);
    await this.engine.close();
  }

  #startEngine(): void {
    if (this.app.height > 0) this.engine.start();
    this.#fence.resolve().then((through) => through === null || this.engine.start(), this.#options.fatal);
  }

  #wantBlocks(target: Height, from: ValidatorId | null): void {
    if (this.app.hasState) this.#syncer.want(target, from);
  }

  /** The validators of the main chain may connect before the store has followed it, and with their newest keys. */
  #followPeers(): void {
    const { main, self, peer } = this.#options;
    const peers = new Map<ValidatorId, PeerAddress>();
    for (const validator of [...this.app.validators, ...main.validators()]) {
      const { id, tlsKey } = validator;
      if (id !== self) peers.set(id, { id, tlsKey, address: peer.addressOf(validator) });
    }
    const text = JSON.stringify([...peers.values()]);
    if (text !== this.#peers) this.mesh.setPeers([...peers.values()]);
    this.#peers = text;
  }

  async #fetchSnapshot(): Promise<void> {
    const { genesis, main, log } = this.#options;
    const { app, mesh: network, verify } = this;
    const peers = network.connected();
    const peer = peers[this.#fetches++ % peers.length];
    if (peer === undefined) return;
    let head: Head | undefined;
    try {
      head = await fetchSnapshot({ chain: genesis.chain, app, database: this.#database, network, main, verify }, peer);
    } catch (error) {
      if (isOwnFault(error)) throw error;
      log.warn({ peer, reason: (error as Error).message }, 'a peer did not send a valid snapshot of the store');
    }
    this.#stuckTicks = syncTicks;
    if (!head?.last || head.last.header.height <= app.height || this.#isStopped) return this.#database.endStaging();
    const certificate = decodeCertificate(head.last.certificate);
    const isFirst = !app.hasState;
    const durable = this.#database.adopt(head, head.counters.revision);
    app.reset(this.#database.load(), head.last.header);
    this.#applier.skipTo(certificate);
    this.snapshots.clear();
    this.#listener.onApplied(null);
    await durable;
    this.#applier.confirmSynced(certificate);
    if (isFirst && !this.#isStopped) this.#startEngine();
    log.info({ height: certificate.height, peer }, 'switched to a snapshot of the store');
  }

  #createMesh(): Mesh {
    const { self, peer, genesis, log, world = realWorld } = this.#options;
    const { host, port } = bindAddress(peer.listen);
    return world.createMesh({
      self,
      privateKeyPem: peer.key,
      certificatePem: peer.cert,
      listenHost: host,
      listenPort: port,
      chain: genesis.chain,
      logger: log,
      handlers: {
        onPeerUp: (id) => {
          this.engine.onPeerUp(id);
          this.#listener.onPeerUp();
        },
        onPeerDown: (id) => this.engine.onPeerDown(id),
        onMessage: (from, channel, bytes) => this.#onMessage(from, channel, bytes),
        onRequest: (from, method, bytes) => this.#onRequest(from, method, bytes),
      },
    });
  }

  #onMessage(from: ValidatorId, channel: Channel, bytes: Uint8Array): void {
    try {
      if (channel === 'consensus') this.engine.onFrame(from, bytes);
      else if (channel === 'control') this.#listener.onControl(from, bytes);
      else if (!this.gossip.onFrame(from, bytes)) this.mesh.drop(from, 'a transaction frame of an unknown kind');
    } catch (error) {
      if (isPeersFault(error)) return this.mesh.drop(from, error.message);
      if (!isOwnFault(error)) throw error;
      this.#options.fatal(error);
    }
  }

  async #onRequest(from: ValidatorId, method: string, bytes: Uint8Array): Promise<Uint8Array> {
    switch (method) {
      case 'sign':
        if (this.isHalted || !this.app.hasState)
          throw new ChainError('NODE_NOT_READY', { reason: 'its store has halted, or is waiting for a snapshot' });
        return this.#listener.onSign(from, bytes);
      case 'blocks':
        return serveRange(this.#database, bytes);
      case 'progress':
        return encodeProgress(this.#database.certificate(this.app.height));
      case 'snapshot':
        return this.snapshots.serveHead(from, bytes);
      case 'snapshot-page':
        return this.snapshots.servePage(from, bytes);
      default: {
        const answer = this.engine.onRequest(method, bytes);
        if (answer === undefined) throw new ChainError('API_NOT_FOUND', { what: `method ${method}` });
        return answer;
      }
    }
  }

  #createGossip(): TransactionGossip {
    const { self, fatal } = this.#options;
    return new TransactionGossip({
      app: this.app,
      mempool: this.#mempool,
      network: this.mesh,
      peers: () => this.app.validators.flatMap(({ id }) => (id === self ? [] : [id])),
      now,
      onAvailable: () => {
        this.engine.transactionAdded();
        this.engine.transactionsAvailable();
      },
      onDefect: fatal,
      metrics: { received: () => undefined },
    });
  }

  /** Clients hear of a block when it is applied: a decision counts only precommits that are durable, so no crash can undo it. */
  #createApplier(): BlockApplier {
    return new BlockApplier({
      app: this.app,
      pipeline: this.#pipeline,
      mempool: this.#mempool,
      lastCertificate: this.#database.decided(this.app.height) ?? null,
      onApplied: (executed) => {
        this.#stuckTicks = 0;
        this.engine.blockApplied(executed);
        for (const { hash } of executed.txs) this.gossip.forget(hash);
        this.#listener.onApplied((executed.writes as StoreWrites).execution);
      },
      onSynced: (certificate) => this.engine.syncedBlock(certificate),
      onCommitted: () => undefined,
    });
  }

  #createEngine(createOrdering: CreateOrdering): Ordering {
    const { genesis, self, vote, log, fatal, alarms, world = realWorld } = this.#options;
    const halt = this.#halt;
    return createOrdering({
      chain: genesis.chain,
      self,
      voteKey: vote.publicKey,
      // No block contains a certificate, so a vote is seen once and not worth remembering.
      sign: (message) => vote.sign(message),
      verify: world.verify,
      defersSurplusPrevotes: true,
      sha256,
      app: this.app,
      applier: this.#applier,
      mempool: this.#mempool,
      network: this.mesh,
      decided: (height) => this.#database.decided(height),
      isFencedAt: (height) => halt.duplicateSigner !== '' || this.#fence.isFencedAt(height),
      ordersHeight: () => true,
      storedFork: halt.storedFork(),
      now,
      log,
      metrics: { decided: () => undefined, refusedMessage: () => undefined },
      onEvidence: (equivocation) => {
        const { height, round, validator: index } = equivocation.first;
        const validator = this.app.validatorsAt(height)[index]?.id;
        log.error({ validator, height, round }, 'a validator signed two conflicting consensus messages for the store');
        if (validator !== undefined) alarms?.onEquivocation(validator, equivocation);
      },
      onDuplicateSigner: (height) => {
        if (halt.duplicateSigner !== '') return;
        this.engine.stopSigning();
        halt.foundDuplicateSigner(height);
      },
      onSyncWanted: (target, from) => this.#wantBlocks(target, from),
      onHalt: (reason) => halt.halted(reason),
      fatal,
    });
  }

  #createSyncer(): Syncer {
    const { genesis, log, fatal } = this.#options;
    return new Syncer({
      app: this.app,
      chain: genesis.chain,
      network: this.mesh,
      sha256,
      verify: this.verify,
      requireBody: (block) => requireBody(block, sha256),
      apply: (executed, certificate, moreFollow) => this.#applier.applySynced(executed, certificate, moreFollow),
      onSynced: (certificate) => this.#applier.confirmSynced(certificate),
      onDivergence: (block, detail) => {
        this.#halt.diverged(block.header.height, detail);
        this.engine.stop();
      },
      fatal,
      fetchesSnapshot: () => false,
      info: (message, details) => log.debug(details, message),
    });
  }

  #createFence(): SigningFence {
    const { local } = this.#database;
    return new SigningFence({
      stored: decodeFence(local.get(fenceKey)) ?? { reason: 'empty', through: null },
      network: this.mesh,
      validators: () => this.app.validators.length,
      height: () => this.app.height,
      isBehind: () => this.#syncer.isBehind || this.#fetching !== undefined,
      verify: (certificate) => {
        const voteKeys = this.app.validators.map(({ voteKey }) => voteKey);
        verifyCertificate({ chain: this.#options.genesis.chain, voteKeys, verify: this.verify }, certificate);
      },
      onPeerAhead: (height, peer) => this.#syncer.want((height + 1) as Height, peer),
      onChainStarted: () => this.engine.start(),
      save: (bytes) => local.put(fenceKey, bytes),
      nowMs: now,
    });
  }
}
