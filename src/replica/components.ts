import { bindAddress } from '../config/listen.ts';
import { VerifiedAhead } from '../crypto/ahead.ts';
import { RememberedSignatures } from '../crypto/remembered.ts';
import { createApplication } from '../state-machine/application.ts';
import { decodeBlock, decodeCertificate, transactionHash } from '../ledger/index.ts';
import { replicaNumber } from '../governance/replicas.ts';
import type { Mesh } from '../net/index.ts';
import type { Application } from '../ports/application.ts';
import type { BatchVerifier, CryptoBackend } from '../ports/crypto.ts';
import type { LedgerReader } from '../ports/ledger-reader.ts';
import type { Spool, NodeDatabase } from '../db/index.ts';
import type { Height } from '../types/brand.ts';
import type { Certificate, Validator } from '../types/chain.ts';
import { signBytes, verifyCertificate } from '../vote-formats.ts';
import { CommitPipeline } from './blocks/commit-pipeline.ts';
import { realWorld, type HostOptions, type HostWorld } from './host-options.ts';
import { BlockApplier, type CommitListener } from './ordering/block-applier.ts';
import { EngineSwitch, type CreateExternalEngine, type SwitchContext } from './ordering/engine-switch.ts';
import type { CreateOrdering } from './ordering/ordering.ts';
import { PeerRouter } from './peer-router.ts';
import { Mempool } from './pool/mempool.ts';
import { Submitter } from './pool/submitter.ts';
import { TransactionGossip } from './pool/transaction-gossip.ts';
import type { ReceiptCompleteness } from './receipts/completeness.ts';
import { UncommittedReceipts } from './receipts/uncommitted-receipts.ts';
import { ReadIndex } from './read-index.ts';
import { Receipts } from './receipts/receipts.ts';
import { fenceKey, SigningFence, decodeFence } from './signing/signing-fence.ts';
import { CatchingUp } from './snapshot/catching-up.ts';
import { SnapshotServer } from './snapshot/snapshot-server.ts';
import { HaltState } from './halt-state.ts';

const now = (): number => Date.now();

/** Enough for the votes of some heights of the largest validator set. */
const votesRemembered = 512;

/** What a host has opened in its data directory. */
export interface Opened {
  readonly store: NodeDatabase;
  readonly createOrdering: CreateOrdering;
  /** Undefined: this node is not configured for CometBFT. */
  readonly createCometBft: CreateExternalEngine | undefined;
  readonly receiptSpool: Spool;
  readonly completeness: ReceiptCompleteness;
}

/**
 * The parts of a host and their connections. The constructor lists the parts in the order of their creation; each
 * `#create` method shows what one part needs and whom it calls. Callbacks may use parts that are created later.
 */
export class ReplicaComponents {
  readonly app: Application & LedgerReader;
  readonly mempool = new Mempool(undefined, (hash) => {
    this.gossip.forget(hash);
    this.submitter.dropped(hash);
  });
  readonly mesh: Mesh;
  readonly gossip: TransactionGossip;
  readonly submitter: Submitter;
  readonly snapshots: SnapshotServer;
  readonly pipeline: CommitPipeline;
  readonly haltState: HaltState;
  readonly applier: BlockApplier;
  readonly engine: EngineSwitch;
  readonly catchingUp: CatchingUp;
  /** Null: this node knows what it signed. */
  readonly fence: SigningFence | null;
  readonly signatures: Signatures;
  readonly store: NodeDatabase;
  readonly receipts: Receipts;
  readonly readIndex: ReadIndex;
  readonly #options: HostOptions;
  readonly #world: HostWorld;

  constructor(options: HostOptions, opened: Opened, onCommitted: CommitListener) {
    const { store } = opened;
    const { world = realWorld, log, metrics, fatal } = options;
    this.#options = options;
    this.#world = world;
    this.store = store;
    this.signatures = new Signatures(world);
    this.app = this.#createApp();
    this.snapshots = new SnapshotServer({ app: this.app, store, nowMs: now });
    this.pipeline = this.#createPipeline();
    this.mesh = this.#createMesh();
    this.gossip = this.#createGossip();
    this.submitter = new Submitter(this.gossip, now, (...change) => this.engine.openBlock.take(...change));
    this.haltState = new HaltState({ store, metrics, log, fatal });
    this.applier = this.#createApplier(onCommitted);
    this.engine = this.#createEngine(opened);
    this.catchingUp = this.#createCatchingUp();
    this.fence = this.#createFence();
    this.receipts = this.#createReceipts(opened);
    this.readIndex = this.#createReadIndex();
  }

  /** Why this node may have signed more than it knows of; empty if it knows. */
  get lostHistoryReason(): string {
    return this.haltState.duplicateSigner || (this.fence?.reason ?? '');
  }

  /** Why this node signs nothing more, in readable form; null while it may sign. */
  get halted(): string | null {
    const { halted } = this.engine;
    const { divergence, outdated } = this.haltState;
    return divergence ?? outdated ?? (halted === null ? null : `${halted.code} at height ${halted.height}`);
  }

  #createApp(): Application & LedgerReader {
    const { store, signatures } = this;
    const { appVersionNewest, createApp = createApplication } = this.#world;
    const height = store.lastHeight();
    const block = height > 0 ? store.block(height) : undefined;
    const state = height > 0 ? store.state(height) : undefined;
    return createApp({
      genesis: this.#options.genesis.genesis,
      backend: signatures.backend,
      source: store,
      precommitBytes: signBytes,
      verifyVote: signatures.votes.verify,
      nowMs: this.#options.blockTimeMs ?? now,
      onDefect: (err) => this.#options.log.error({ err }, 'a bug in chain-node: report it'),
      ...(appVersionNewest === undefined ? {} : { appVersionNewest }),
      ...(block === undefined || state === undefined ? {} : { last: { header: decodeBlock(block).header, state } }),
    });
  }

  #createPipeline(): CommitPipeline {
    const { store, snapshots } = this;
    const { fatal } = this.#options;
    return new CommitPipeline(
      {
        commitBlock: (block, lingerMs) => {
          snapshots.beforeCommit(block.writes.buckets);
          return store.commitBlock(block, lingerMs);
        },
      },
      (height) => this.engine.blockStored(height),
      fatal,
    );
  }

  #createMesh(): Mesh {
    const { self, identity, config, genesis, log, metrics } = this.#options;
    const { host, port } = bindAddress(config.peer.listen);
    return this.#world.createMesh({
      self: self.id,
      privateKeyPem: identity.peer.key,
      certificatePem: identity.peer.cert,
      listenHost: host,
      listenPort: port,
      chain: genesis.hash,
      handlers: new PeerRouter(this, this.#options),
      logger: log.child({ part: 'net' }),
      metrics: (event) => metrics.network.inc({ event: event.kind }),
    });
  }

  #createGossip(): TransactionGossip {
    const { app, mempool, mesh } = this;
    const { self, fatal, metrics } = this.#options;
    return new TransactionGossip({
      app,
      mempool,
      network: mesh,
      peers: () => app.info().validators.flatMap(({ id }) => (id === self.id ? [] : [id])),
      now,
      onAvailable: (hash) => {
        this.engine.transactionAdded();
        this.receipts.onTransaction(hash);
        this.engine.transactionsAvailable();
      },
      onDefect: fatal,
      metrics: { received: (outcome) => metrics.gossip.inc({ outcome }) },
    });
  }

  #createApplier(onCommitted: CommitListener): BlockApplier {
    const { app, store, pipeline, mempool } = this;
    return new BlockApplier({
      app,
      pipeline,
      mempool,
      lastCertificate: this.#certificateAt(store.lastHeight()) ?? null,
      onApplied: (executed) => {
        this.#options.onApplied?.();
        this.engine.blockApplied(executed);
      },
      onSynced: (certificate) => this.engine.syncedBlock(certificate),
      onCommitted,
    });
  }

  #createEngine({ createOrdering, createCometBft }: Opened): EngineSwitch {
    const { app, applier, mesh, mempool, signatures, haltState } = this;
    const { genesis, self, identity, metrics, log, onDuplicateSigner, onEvidence, fatal } = this.#options;
    const context: SwitchContext = {
      chain: genesis.hash,
      self: self.id,
      voteKey: identity.vote.publicKey,
      sign: (message) => signatures.votes.sign(identity.vote, message),
      verify: signatures.votes.verify,
      sha256: signatures.backend.sha256,
      app,
      applier,
      mempool,
      network: mesh,
      decided: (height) => this.#certificateAt(height),
      isFencedAt: (height) => haltState.duplicateSigner !== '' || (this.fence?.isFencedAt(height) ?? false),
      storedFork: haltState.storedFork(),
      now: this.#options.blockTimeMs ?? now,
      log,
      metrics: {
        decided: (round, txs) => {
          metrics.rounds.observe(round);
          metrics.transactions.inc(txs);
        },
        refusedMessage: () => metrics.consensusRefused.inc(),
      },
      onEvidence,
      onDoubleSigning: (found) => this.#options.onDoubleSigning?.(found),
      onDuplicateSigner: (height) => onDuplicateSigner?.(height),
      onSyncWanted: (target, from) => this.catchingUp.want(target, from),
      onHalt: (reason) => haltState.halted(reason),
      fatal,
    };
    const embedded = createOrdering({
      ...context,
      ordersHeight: (height) => app.cometAt(height) === undefined,
      // A remote signer signs only for CometBFT.
      isFencedAt: (height) => identity.voteSeed === null || context.isFencedAt(height),
    });
    return new EngineSwitch(context, embedded, createCometBft);
  }

  #createCatchingUp(): CatchingUp {
    const { app, mesh, store, signatures, applier, engine, haltState } = this;
    const { genesis, log, config, onSnapshot, onHistoryComplete, fatal } = this.#options;
    return new CatchingUp({
      app,
      genesis,
      backend: signatures.backend,
      verify: signatures.votes.verify,
      ahead: signatures.ahead,
      network: mesh,
      store,
      log,
      snapshotFromBlocks: config.catchUp.snapshotFromBlocks,
      isHalted: () => this.halted !== null,
      apply: (executed, certificate, moreFollow) => applier.applySynced(executed, certificate, moreFollow),
      onSynced: (certificate) => applier.confirmSynced(certificate),
      onDivergence: (height, detail, block) => {
        if (block !== undefined && engine.showsFork(block)) return;
        haltState.diverged(height, detail);
        engine.stop();
      },
      onSnapshot,
      onHistoryComplete,
      fatal,
    });
  }

  #createFence(): SigningFence | null {
    const { app, store, mesh, engine, catchingUp, signatures } = this;
    const { verify } = signatures.votes;
    const stored = decodeFence(store.local.get(fenceKey));
    if (stored === null) return null;
    return new SigningFence({
      stored,
      network: mesh,
      // A further replica may begin with a copy from the time of a single node. It must still ask a peer, whose certificate leads to the present set.
      validators: () => Math.max(app.info().validators.length, replicaNumber(this.#options.self) > 0 ? 2 : 1),
      height: () => app.info().height,
      isBehind: () => catchingUp.isBehind,
      verify: (certificate) => {
        const voteKeys = app.info().validators.map(({ voteKey }) => voteKey);
        verifyCertificate(
          { chain: this.#options.genesis.hash, voteKeys, verify, comet: app.info().comet },
          certificate,
        );
      },
      onPeerAhead: (height, peer) => catchingUp.want((height + 1) as Height, peer),
      onChainStarted: () => engine.start(),
      save: (bytes) => store.local.put(fenceKey, bytes),
      nowMs: now,
    });
  }

  #createReceipts({ receiptSpool, completeness }: Opened): Receipts {
    const { app, mempool, gossip, mesh, submitter, signatures, engine, catchingUp } = this;
    const { genesis, self, identity, metrics, log, fatal, onEpoch } = this.#options;
    const { verifyEd25519, sha256 } = signatures.backend;
    const isSelf = ({ id, voteKey }: Validator): boolean => id === self.id && voteKey === identity.vote.publicKey;
    // It begins with a copy. If it learned only as a validator that its past is over, its first epoch would count it as faulty.
    const isJoiningReplica = (): boolean =>
      replicaNumber(self) > 0 && app.joiners().some(({ validator }) => isSelf(validator));
    return new Receipts({
      chain: genesis.hash,
      self: self.id,
      signer: (key) =>
        key === identity.vote.publicKey && identity.voteSeed !== null ? identity.vote : identity.checkpoint.of(key),
      verify: verifyEd25519,
      app,
      mempool,
      gossip,
      network: mesh,
      submitter,
      list: new UncommittedReceipts(receiptSpool, (tx) => transactionHash(tx, sha256)),
      completeness,
      // Not with an old vote key either, whose signature nobody accepts.
      isParticipating: () =>
        this.halted === null &&
        !engine.isFenced &&
        !catchingUp.isBehind &&
        (app.validators().some(isSelf) || isJoiningReplica()),
      onBlockNeeded: () => engine.transactionsAvailable(),
      publish: onEpoch,
      onLost: (txs) => {
        metrics.receiptedLost.inc(txs.length);
        log.error({ txs }, 'changes that were allowed with receipts from a quorum of nodes are missing from the log');
      },
      fatal,
      now: () => performance.now(),
    });
  }

  #createReadIndex(): ReadIndex {
    const { app, mesh, engine } = this;
    return new ReadIndex({
      self: this.#options.self.id,
      app,
      network: mesh,
      reached: () => (this.lostHistoryReason === '' ? Math.max(app.info().height, engine.precommittedHeight) : null),
    });
  }

  #certificateAt(height: number): Certificate | undefined {
    const bytes = height > 0 ? this.store.certificate(height) : undefined;
    return bytes === undefined ? undefined : decodeCertificate(bytes);
  }
}

/** The cryptography of a host. It does not verify a valid signature twice. */
class Signatures {
  readonly backend: CryptoBackend;
  /** Verifies signatures on another thread before they are needed. */
  readonly ahead: VerifiedAhead | undefined;
  readonly votes: RememberedSignatures;
  readonly #thread: BatchVerifier | undefined;

  constructor({ backend, verifyAhead }: Pick<HostWorld, 'backend' | 'verifyAhead'>) {
    this.#thread = verifyAhead?.();
    this.ahead = this.#thread && new VerifiedAhead(backend.verifyEd25519, this.#thread);
    this.backend = this.ahead === undefined ? backend : { ...backend, verifyEd25519: this.ahead.verify };
    this.votes = new RememberedSignatures(this.backend.verifyEd25519, votesRemembered);
  }

  async close(): Promise<void> {
    await this.#thread?.close();
  }
}
