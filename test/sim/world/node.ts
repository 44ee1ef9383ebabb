import { decodeConsensusMessage } from '../../../src/codec/consensus-wire.ts';
import { isChainError } from '../../../src/errors/chain-error.ts';
import { evidenceOf } from '../../../src/replica/signing/evidence.ts';
import { ConsensusHost } from '../../../src/replica/host.ts';
import type { HostOptions, HostWorld } from '../../../src/replica/host-options.ts';
import { messageKind } from '../../../src/replica/tendermint/inbox.ts';
import { openReceiptSpool } from '../../../src/replica/receipts/open-spool.ts';
import type { Channel } from '../../../src/ports/network.ts';
import type { Signer } from '../../../src/ports/crypto.ts';
import type { SignedTriple, WriteAheadLog } from '../../../src/ports/log-file.ts';
import { openDatabaseOver } from '../../../src/db/open-database.ts';
import { openWal } from '../../../src/db/index.ts';
import { Table } from '../../../src/db/lmdb/table.ts';
import type { ValidatorId } from '../../../src/types/brand.ts';
import type { ConsensusMessage } from '../../../src/types/consensus.ts';
import type { Payload } from '../../../src/types/transaction.ts';
import { signTransaction } from '../../../src/ledger/index.ts';
import { isMutation } from '../scenarios/closing-race.ts';
import { epochMs, orgOf, validatorOf } from './genesis.ts';
import type { Life } from './life.ts';
import { DiskHealth } from '../disk/health.ts';
import { LogDisk } from '../disk/log-disk.ts';
import { DatabaseFile, ModelDatabase } from '../disk/model-database.ts';
import { Folder } from '../disk/platter.ts';
import type { Endpoint, Frame, Topic } from '../net/network.ts';
import { SimMesh } from '../net/sim-mesh.ts';
import type { SimWebhook } from '../planned/webhook.ts';
import { quietLogger, quietMetrics } from './quiet.ts';
import type { Prng } from './prng.ts';
import { SetDuties } from './set-duties.ts';
import { inside } from '../virtual/globals.ts';
import type { World } from './world.ts';

/** The possible faults of a node that runs the real sources. Correct: 'none'. */
export type Fault =
  'none' | 'adversary' | 'twin' | 'amnesia' | 'restored' | 'withhold' | 'selective' | 'reconnecting' | 'censor';

/** Small, so that a run fills, recycles and loses segments. */
const segmentBytes = 24 * 1024;
const restartAfterFailureMs = 400;
/** How often an operator looks whether the node has stopped. */
const OPERATOR_INTERVAL_MS = 2_000;
/** As in src/replica/signing/own-transactions.ts. */
const ownTxLifeMs = 5 * 60_000;
export const ownTxWaitMs = 10_000;
/** Time for one signature on a usual machine; the process does nothing else meanwhile. */
const verifyMs = 0.15;
const signMs = 0.05;
/** Low, so that a node that was down for a part of the storm fetches a state. */
const snapshotFromBlocks = 6;

/** Replaces a frame before it is sent: this is how a faulty node behaves. */
export type Corruption = (
  to: number,
  channel: Channel,
  bytes: Uint8Array,
  message: ConsensusMessage | null,
) => readonly { readonly bytes: Uint8Array; readonly topic: Topic }[];

/** One process, from its start to its end. */
class NodeLife implements Life {
  isOver = false;
  readonly prng: Prng;
  /** Work that arrived while it computes, oldest first. */
  #waiting: (() => void)[] = [];
  #busyUntilMs = 0;
  #isRunning = false;
  readonly #node: SimNode;
  readonly #world: World;

  constructor(node: SimNode, world: World) {
    this.#node = node;
    this.#world = world;
    this.prng = world.prng.fork();
  }

  nowMs(): number {
    return this.#node.nowMs();
  }

  computedMs(): number {
    return Math.max(0, this.#idleInMs) * this.#node.clockRate;
  }

  after(delayMs: number, run: () => void): () => void {
    let isCancelled = false;
    this.#world.timeline.after(delayMs / this.#node.clockRate, () => {
      // It may be cancelled while it waits for its turn.
      const unlessCancelled = (): void => (isCancelled ? undefined : run());
      if (!isCancelled && !this.isOver) this.#node.enter(this, unlessCancelled);
    });
    return () => (isCancelled = true);
  }

  random(): number {
    return this.prng.u32() / 2 ** 32;
  }

  /** Its only thread computes for this long: later work starts later. */
  computes(ms: number): void {
    this.#busyUntilMs = Math.max(this.#busyUntilMs, this.#world.timeline.nowMs) + ms * this.#node.cpuFactor;
  }

  /** Runs immediately, unless the process is computing: then in order. */
  run(what: () => void): void {
    if (this.#isRunning || (this.#waiting.length === 0 && this.#idleInMs <= 0)) return this.#run(what);
    if (this.#waiting.push(what) === 1) this.#goOn();
  }

  /** For a paused process: it gets this work when it continues. */
  takeWaiting(): readonly (() => void)[] {
    return this.#waiting.splice(0);
  }

  /** In the whole microseconds of the timeline. */
  get #idleInMs(): number {
    return Math.round((this.#busyUntilMs - this.#world.timeline.nowMs) * 1_000) / 1_000;
  }

  #goOn(): void {
    this.#world.timeline.after(this.#idleInMs, () => {
      if (this.isOver || this.#waiting.length === 0) return;
      if (this.#idleInMs <= 0) this.#run(this.#waiting.shift() as () => void);
      if (this.#waiting.length > 0) this.#goOn();
    });
  }

  #run(what: () => void): void {
    const wasRunning = this.#isRunning;
    this.#isRunning = true;
    try {
      inside(this, what);
    } catch (error) {
      if (!this.isOver) this.#world.checker.threw(this.#node, error);
    } finally {
      this.#isRunning = wasRunning;
    }
  }

  acts(effect: string): boolean {
    if (this.isOver) return false;
    this.#world.trace(`${this.#node.endpoint} ${effect}`);
    if (!this.#world.crashesNow(this.#node)) return true;
    this.#world.crashAndRestart(this.#node);
    return false;
  }
}

/** A machine with a validator's key: a disk that survives processes, a clock, and the real host of src/replica on top. */
export class SimNode implements Endpoint {
  /** Number of its organisation. For those in the genesis it is the index there; a later set may have another index. */
  readonly validator: number;
  readonly fault: Fault;
  readonly endpoint: number;
  readonly id: ValidatorId;
  readonly health = new DiskHealth();
  folder = new Folder();
  /** Its uncommitted receipts: the folder `owed`. */
  owed = new Folder();
  database = new DatabaseFile();
  /** Error of the clock in milliseconds. */
  clockSkewMs = 0;
  clockSets = 0;
  /** Virtual milliseconds of this node per millisecond of the world. */
  clockRate = 1;
  /** How many times slower signatures are than on a usual machine. */
  cpuFactor = 1;
  /** Its disk lost synced data: from then on it must observe, and does not count for a quorum. */
  isDamaged = false;
  mayBeDamaged = false;
  /** Its data folder may be replaced by an old backup or an empty one, and the node is told so. */
  mayBeRecovered = false;
  /** Dead for most of the storm. */
  mayBeAway = false;
  /** Its program knows no later rules than those of the genesis. */
  isOutdated = false;
  backup: { readonly folder: Folder; readonly database: DatabaseFile } | null = null;
  /** A disk fault was injected, so the process may end because of it. */
  hadDiskFault = false;
  corruption: Corruption | null = null;
  /** False answers of a faulty node. */
  lie: ((method: string, request: Uint8Array, answer: Uint8Array) => Uint8Array) | null = null;
  /** Receives every incoming frame; for a faulty node. */
  onFrame: ((from: number, frame: Frame) => void) | null = null;
  /** Only in runs whose nodes answer a webhook. */
  createWebhook: ((host: ConsensusHost) => SimWebhook) | null = null;
  webhook: SimWebhook | null = null;
  /** Never starts again. */
  isRetired = false;
  /** The process drains, and takes part no more. */
  isStopping = false;
  /** Not invited yet, or dead for a long time. */
  isAway = false;
  /** Name of its current vote key. */
  voteKeyName: string;
  /** Height of the database file, as the checker found it; it only rises unless a backup is restored. */
  storedHeight = 0;
  life: NodeLife | null = null;
  host: ConsensusHost | null = null;
  lives = 0;
  readonly #world: World;
  #mesh: SimMesh | null = null;
  #duties: SetDuties | null = null;
  #lastDecoded: { readonly bytes: Uint8Array; readonly message: ConsensusMessage } | null = null;
  #held: { readonly life: NodeLife; readonly run: () => void }[] | null = null;

  constructor(world: World, validator: number, fault: Fault) {
    this.#world = world;
    this.validator = validator;
    this.fault = fault;
    this.id = world.idOf(validator);
    this.voteKeyName = `${this.id} vote`;
    this.endpoint = world.network.join(this);
  }

  get correct(): boolean {
    return this.fault === 'none';
  }

  get isRecovered(): boolean {
    return this.mayBeRecovered && this.isDamaged;
  }

  get isRunning(): boolean {
    return this.life !== null;
  }

  get isPaused(): boolean {
    return this.#held !== null;
  }

  get isListening(): boolean {
    return this.#mesh?.isListening === true;
  }

  get mesh(): SimMesh | null {
    return this.#mesh;
  }

  /** Last committed height; -1 while it is down. */
  get height(): number {
    return this.host?.app.info().height ?? -1;
  }

  nowMs(): number {
    return epochMs + Math.round(this.#world.timeline.nowMs * this.clockRate + this.clockSkewMs);
  }

  /** Runs code of this process. A paused process runs it when it continues. */
  enter(life: NodeLife, run: () => void): void {
    if (life.isOver) return;
    if (this.#held !== null) return void this.#held.push({ life, run });
    life.run(run);
  }

  start(): void {
    if (this.life !== null || this.isRetired || this.isAway) return;
    this.lives += 1;
    if (this.#world.fetchesStates) this.storedHeight = this.database.highest('state');
    const life = new NodeLife(this, this.#world);
    this.life = life;
    this.isStopping = false;
    this.enter(life, () => {
      this.#boot(life).catch((error: unknown) => {
        if (!life.isOver) this.#ended(life, error);
      });
    });
  }

  /** The process ends. With the power, all unsynced data is lost; otherwise the page cache stays. */
  crash(how: 'kill' | 'power'): void {
    const { life } = this;
    if (life === null) return;
    life.isOver = true;
    this.life = null;
    this.host = null;
    this.#held = null;
    this.#mesh = null;
    this.#duties = null;
    this.webhook = null;
    this.#world.network.refresh(this.endpoint);
    this.database.crash(this.#world.prng);
    const { prng } = this.#world;
    if (how === 'power' && this.folder.losePower(prng) + this.owed.losePower(prng) > 0)
      this.#world.count('unsynced-lost');
    this.#world.checker.crashed(this);
  }

  /** Like SIGTERM: drains, closes and ends. Then it may start again, like a node that has fetched a state. */
  stop(startsAgain = false): void {
    const { life, host } = this;
    if (life === null || host === null) return;
    this.isStopping = true;
    this.enter(life, () => {
      const done = (): void => {
        if (life.isOver) return;
        this.crash('kill');
        if (startsAgain) this.start();
      };
      this.#duties?.stop();
      host.stop().then(done, (error: unknown) => (life.isOver ? undefined : this.#ended(life, error)));
    });
  }

  retire(): void {
    this.crash('kill');
    this.isRetired = true;
  }

  pause(): void {
    const { life } = this;
    if (life !== null) this.#held ??= life.takeWaiting().map((run) => ({ life, run }));
  }

  resume(): void {
    const held = this.#held ?? [];
    this.#held = null;
    for (const { life, run } of held) this.enter(life, run);
  }

  /** Its operator installs a release that knows all rules, but only once it has stopped: so it stops in every run, however late the vote ends. */
  takeNewProgram(): void {
    if (!this.isOutdated) return;
    if (!this.host?.halted) return this.#world.timeline.after(OPERATOR_INTERVAL_MS, () => this.takeNewProgram());
    this.isOutdated = false;
    this.crash('kill');
    this.start();
  }

  /** A copy of the disk, as for a backup. */
  copyDisk(): NonNullable<SimNode['backup']> {
    return { folder: this.folder.copy(), database: this.database.copy() };
  }

  /** While the process is down: another disk, or an empty one. */
  replaceDisk(backup: SimNode['backup']): void {
    this.folder = backup?.folder.copy() ?? new Folder();
    this.owed = new Folder();
    this.database = backup?.database.copy() ?? new DatabaseFile();
    this.storedHeight = 0;
  }

  setClock(skewMs: number, rate: number): void {
    this.clockSkewMs = skewMs;
    this.clockRate = rate;
    this.clockSets += 1;
  }

  /** Signs a transaction of this node. */
  sign(content: object): Uint8Array {
    const { keys, genesis } = this.#world;
    const payload = { v: 1, alg: 'ed25519', chain: genesis.hash, node: this.id, ...content } as Payload;
    return signTransaction(payload, keys.signer(`${this.id} tx`), keys.backend.sha256);
  }

  wants(validator: number): boolean {
    return this.#mesh?.wants(validator) === true;
  }

  linkUp(endpoint: number): void {
    this.#mesh?.linkUp(endpoint);
  }

  linkDown(endpoint: number): void {
    this.#mesh?.linkDown(endpoint);
  }

  receive(from: number, frame: Frame): void {
    const { life } = this;
    if (life === null) return;
    this.onFrame?.(from, frame);
    this.enter(life, () => {
      this.#world.checker.received(this, frame);
      this.#mesh?.receive(from, frame);
    });
  }

  async #boot(life: NodeLife): Promise<void> {
    const host = await ConsensusHost.open(this.#options(life));
    if (life.isOver) return;
    if (this.fault === 'censor') {
      const batch = host.mempool.batch.bind(host.mempool);
      host.mempool.batch = (...room) => batch(...room).filter((tx) => !isMutation(tx));
    }
    this.host = host;
    this.#world.checker.started(this, host);
    const { keys, genesis } = this.#world;
    const nowMs = (): number => this.nowMs();
    const publish = async (content: object): Promise<unknown> =>
      life.isOver ? undefined : this.#publish(host, content);
    const isRead = (): boolean => this.#world.isHurried && this.validator > 0;
    const replica = this.#world.scaling === null ? 0 : this.validator;
    this.webhook = this.createWebhook?.(host) ?? null;
    const holdsRecords = (): boolean => this.webhook?.holdsRecords === true;
    this.#duties = new SetDuties({ id: this.id, replica, keys, genesis, host, nowMs, isRead, holdsRecords, publish });
    await host.start();
    if (life.isOver) return;
    this.#world.checker.resumed(this);
    this.#duties.start();
    this.webhook?.start();
  }

  #options(life: NodeLife): HostOptions {
    const { keys, genesis, checker } = this.#world;
    const files = { key: '', cert: '' };
    return {
      config: {
        dataDir: `/sim/${this.endpoint}`,
        peer: { listen: 'sim:26600' },
        catchUp: { snapshotFromBlocks },
      } as HostOptions['config'],
      genesis,
      self: { ...validatorOf(keys, this.id, this.voteKeyName), org: orgOf(this.#world.scaling ? 0 : this.validator) },
      identity: {
        vote: this.#voteSigner(life),
        voteSeed: new Uint8Array(32),
        checkpoint: { of: () => undefined },
        peer: files,
      },
      metrics: quietMetrics,
      log: quietLogger,
      onApplied: () => {
        if (life.isOver || this.host === null) return;
        checker.applied(this);
        this.#duties?.onApplied();
      },
      onCommitted: (executed) => {
        if (life.isOver) return;
        checker.committed(this, executed);
        this.webhook?.onCommitted(executed);
      },
      onDuplicateSigner: (height) => {
        if (!life.isOver && this.correct)
          checker.fail(
            `node ${this.validator} takes its own signature at height ${height} for that of another process`,
          );
      },
      onEvidence: (equivocation) => {
        if (life.isOver || this.host === null) return;
        checker.evidence(this, equivocation);
        const { first } = equivocation;
        const accused = this.host.app.validatorsAt(first.height)[first.validator]?.id;
        if (accused === undefined) return;
        void this.#publish(this.host, evidenceOf(genesis.hash, accused, equivocation));
      },
      onEpoch: async (content) => (life.isOver || this.host === null ? undefined : this.#publish(this.host, content)),
      serve: async (from, method, request) =>
        this.webhook?.serve(from, method, request) ?? this.#duties?.serve(method, request) ?? new Uint8Array(),
      fatal: (error) => {
        if (!life.isOver) this.#ended(life, error);
      },
      ...(this.#world.fetchesStates ? { onSnapshot: () => this.#adopt(life) } : {}),
      world: this.#hostWorld(life),
    };
  }

  #voteSigner(life: NodeLife): Signer {
    const signer = this.#world.keys.signer(this.voteKeyName);
    return {
      publicKey: signer.publicKey,
      sign: (message) => {
        life.computes(signMs);
        return signer.sign(message);
      },
    };
  }

  #adopt(life: NodeLife): void {
    if (life.isOver) return;
    this.#world.count('state-fetched');
    this.stop(true);
  }

  /** Submits a transaction of the node itself. */
  async #publish({ app, submitter }: ConsensusHost, content: object): Promise<void> {
    const nowMs = this.nowMs();
    const notAfterMs = Math.max(nowMs, app.info().timeMs) + ownTxLifeMs;
    await submitter.submit(this.sign({ notAfterMs, ...content }), nowMs + ownTxWaitMs, 'duty');
    if (this.nowMs() >= nowMs + ownTxWaitMs && this.#world.scaling?.mustServe(this) === true)
      this.#world.checker.fail(
        `planned: node ${this.validator} waits in vain for ${JSON.stringify(content).slice(0, 60)}`,
      );
  }

  #hostWorld(life: NodeLife): HostWorld {
    const world = this.#world;
    return {
      backend: {
        ...world.keys.backend,
        verifyEd25519: (...signed) => {
          life.computes(verifyMs);
          return world.keys.backend.verifyEd25519(...signed);
        },
      },
      ...(this.isOutdated ? { appVersionNewest: world.rules.first } : {}),
      trace: (rule) => world.cover(rule),
      // During faults, a node that does not know its past could prevent a quorum from signing. So such nodes exist only in a founding without faults.
      openDatabase: (dir, { chain, local = [] }) =>
        openDatabaseOver(new Table(dir, new ModelDatabase(this.database, life, this.health)), {
          dir,
          chain,
          local: world.isFoundedSlowly || this.isRecovered ? local : [],
          onClose: () => undefined,
        }),
      openWal: async (dir, options) => {
        const disk = new LogDisk(life, this.folder, this.health, (bytes) => world.checker.writtenDurably(this, bytes));
        const { wal, replay } = await openWal(dir, { ...options, disk, segmentBytes });
        if (!life.isOver) world.checker.replayed(this, replay);
        // Nothing is written to a damaged or missing log.
        const isWritten = replay.condition === 'clean' || replay.condition === 'torn';
        return { wal: isWritten ? this.#watched(wal, life) : wal, replay };
      },
      openReceiptSpool: (dir) => {
        const disk = new LogDisk(life, this.owed, this.health, () => undefined);
        const newId = (): string => Array.from({ length: 32 }, () => life.prng.below(16).toString(16)).join('');
        return openReceiptSpool(dir, disk, newId);
      },
      createMesh: ({ handlers }) => {
        this.#mesh = new SimMesh({
          life,
          network: world.network,
          endpoint: this.endpoint,
          handlers,
          idOf: (validator) => world.idOf(validator),
          indexOf: (id) => world.indexOf(id),
          tap: (to, channel, bytes) => this.#tap(to, channel, bytes),
          tapAnswer: (method, request, answer) => this.lie?.(method, request, answer) ?? answer,
          enter: (run) => this.enter(life, run),
          onDrop: (peer, reason) => {
            if (!life.isOver) world.checker.dropped(this, peer, reason);
          },
        });
        return this.#mesh;
      },
    };
  }

  #watched(wal: WriteAheadLog, life: NodeLife): WriteAheadLog {
    return {
      append: (records: readonly Uint8Array[], triple: SignedTriple, height?: number) => {
        if (!life.isOver) this.#world.checker.appended(this, records, triple);
        return wal.append(records, triple, height);
      },
      truncateBefore: (height) => wal.truncateBefore(height),
      close: () => wal.close(),
    };
  }

  #tap(to: number, channel: Channel, bytes: Uint8Array): ReturnType<Corruption> {
    const message = this.#decoded(channel, bytes);
    if (message !== null) this.#world.checker.sent(this, to, message);
    if (this.corruption !== null) return this.corruption(to, channel, bytes, message);
    return [{ bytes, topic: message === null ? 'other' : topicOf(message) }];
  }

  /** A broadcast is one array for all peers: decoded once. */
  #decoded(channel: Channel, bytes: Uint8Array): ConsensusMessage | null {
    if (channel !== 'consensus' || bytes[0] !== messageKind) return null;
    if (this.#lastDecoded?.bytes !== bytes)
      this.#lastDecoded = { bytes, message: decodeConsensusMessage(bytes.subarray(1)) };
    return this.#lastDecoded.message;
  }

  /** The process ended by itself, which is correct only after a fault of its disk. */
  #ended(life: NodeLife, error: unknown): void {
    if (isChainError(error) && /^(WAL|STORE)_/.test(error.code) && this.hadDiskFault)
      this.#world.count('process-ended');
    else this.#world.checker.threw(this, error);
    if (life.isOver) return;
    this.crash('kill');
    this.#world.timeline.after(restartAfterFailureMs, () => this.start());
  }
}

export function topicOf(message: ConsensusMessage): Topic {
  if (message.kind === 'vote') return message.type;
  return message.kind === 'proposal' ? 'proposal' : 'other';
}
