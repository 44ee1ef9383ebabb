import { join } from 'node:path';
import type { CreateOrdering } from '../../replica/ordering/ordering.ts';
import { openTendermint } from '../../replica/tendermint/open.ts';
import type { OrgId } from '../../types/brand.ts';
import {
  StoreRefusal,
  type KeyRange,
  type KeyValue,
  type KeyValueStore,
  type Write,
  type WriteResult,
} from '../ports.ts';
import { WRITE_BYTES_MAX, type Operation } from '../state/batch.ts';
import { ValueCipher } from '../state/cipher.ts';
import type { Applied, Execution } from '../state/execution.ts';
import { StoreConsensus, type ConsensusListener } from './consensus.ts';
import { StoreDatabase } from './database.ts';
import { prepareDatabase } from './first-state.ts';
import { realWorld, tickMs, type ReplicaOptions } from './options.ts';
import { ReadBarrier } from './read-barrier.ts';
import { BatchSender } from './sender.ts';
import { BatchSigner, grows } from './signer.ts';
import { Upkeep } from './upkeep.ts';
import { View } from './view.ts';

const attemptsMax = 5;
const recentBlocksMs = 60_000;
const mainChainWaitMs = 2_000;

/** One node of the store. */
export class StoreReplica extends View implements KeyValueStore {
  readonly consensus: StoreConsensus;
  readonly #options: ReplicaOptions;
  readonly #database: StoreDatabase;
  readonly #cipher: ValueCipher;
  readonly #barrier: ReadBarrier;
  readonly #signer: BatchSigner;
  readonly #sender: BatchSender;
  readonly #upkeep: Upkeep;
  readonly #listeners = new Set<() => void>();
  /** Requests of peers that wait until this node has caught up with their sender. */
  readonly #waiting = new Set<() => void>();
  /** The first revision of each block of the last minute, oldest first. */
  readonly #recentBlocks: { readonly timeMs: number; readonly revision: number }[] = [];
  #isNotifying = false;
  #ticker: NodeJS.Timeout | undefined;

  /** Opens its files and applies all decided blocks. Connects to nobody yet. */
  static async open(options: ReplicaOptions): Promise<StoreReplica> {
    const { dir, clusterKey, world = realWorld } = options;
    const database = new StoreDatabase(world.openTable(dir));
    try {
      const cipher = new ValueCipher(clusterKey);
      await prepareDatabase(database, cipher, options);
      const { openWal } = world;
      const createOrdering = await openTendermint({
        store: database,
        dir: join(dir, 'wal'),
        openWal,
        trace: undefined,
      });
      const replica = new StoreReplica(options, database, cipher, createOrdering);
      await replica.consensus.engine.recover();
      return replica;
    } catch (error) {
      await database.close();
      throw error;
    }
  }

  private constructor(
    options: ReplicaOptions,
    database: StoreDatabase,
    cipher: ValueCipher,
    createOrdering: CreateOrdering,
  ) {
    const listener: ConsensusListener = {
      onApplied: (execution) => {
        if (execution === null) this.#sender.abandon();
        else this.#sender.onApplied(execution.outcomes);
        this.#noteBlock(execution);
        this.#barrier.check();
        this.#wake();
        this.#notify();
      },
      onPeerUp: () => this.#barrier.repeat(),
      onControl: (from, frame) => this.#barrier.onFrame(from, frame),
      onSign: (from, request) => this.#signer.serve(from, request),
    };
    const consensus = new StoreConsensus(options, database, createOrdering, listener);
    const { app, mesh: network, gossip, sign, verify } = consensus;
    super(app, database, cipher);
    const { genesis, self, main, limits, fatal } = options;
    const common = { chain: genesis.chain, self, app, network, main, sign, verify };
    this.consensus = consensus;
    this.#options = options;
    this.#database = database;
    this.#cipher = cipher;
    this.#barrier = new ReadBarrier({
      ...common,
      reached: () => consensus.reached(),
      onLeaderChange: () => this.#notify(),
    });
    this.#sender = new BatchSender({ ...common, gossip, hasLeader: () => this.hasLeader, fatal });
    this.#upkeep = new Upkeep({ ...options, consensus, database, view: this, sender: this.#sender });
    this.#signer = new BatchSigner({
      ...common,
      view: this,
      cipher,
      check: main.createCheck(this),
      quotaBytes: limits.quotaBytes,
      mayCompact: (revision) => this.#upkeep.mayCompact(revision),
      until: (holds, limitMs) => this.#until(holds, limitMs),
    });
  }

  async start(): Promise<void> {
    await this.consensus.start();
    this.#ticker = setInterval(() => {
      this.#barrier.tick();
      this.consensus.tick(this.#barrier.peersHeight);
      this.#sender.tick();
      if (this.consensus.app.hasState) this.#upkeep.tick();
      this.#wake();
    }, tickMs);
  }

  async stop(): Promise<void> {
    clearInterval(this.#ticker);
    this.#sender.stop();
    this.#barrier.stop();
    this.#waiting.clear();
    this.#listeners.clear();
    await this.consensus.stop();
    await this.#database.close();
  }

  get hasLeader(): boolean {
    return this.#barrier.hasLeader;
  }

  get alarms(): KeyValueStore['alarms'] {
    return [
      ...(this.consensus.isHalted ? (['CORRUPT'] as const) : []),
      ...(this.sizeBytes > this.#options.limits.quotaBytes ? (['NOSPACE'] as const) : []),
    ];
  }

  get blockBytes(): number {
    return this.#database.blockBytes;
  }

  barrier(): Promise<void> {
    return this.#barrier.wait();
  }

  replaced(range: KeyRange, ageMs: number): KeyValue[] {
    const sinceMs = Date.now() - ageMs;
    const first = this.#recentBlocks.find(({ timeMs }) => timeMs >= sinceMs);
    if (first === undefined) return [];
    const { events } = this.events(range, Math.max(first.revision, this.compactedRevision + 1), Infinity);
    return events.flatMap(({ previous }) => previous ?? []).reverse();
  }

  async write(write: Write): Promise<WriteResult> {
    const { key, compare, value, lease } = write;
    if (key.length + (value?.length ?? 0) > WRITE_BYTES_MAX) throw new StoreRefusal('too-large');
    if (!isCount(lease)) throw new StoreRefusal('lease-not-found');
    if (
      compare !== null &&
      (!isCount(compare.equals) || (compare.target === 'mod' && compare.equals > this.revision))
    ) {
      await this.barrier();
      // No key has that number, so the write is only a read.
      if (!isCount(compare.equals) || compare.equals > this.revision)
        return { succeeded: false, revision: this.revision, previous: this.get(key) };
    }
    const { succeeded, revision, previous } = await this.#submit(async () => {
      const verdict = await this.#signer.judge(write, this.#org(), undefined);
      if (!verdict.ok) throw new StoreRefusal('denied', verdict.reason);
      const encrypted = value && this.#cipher.encrypt(key, value);
      return { type: 'write', key, compare, value: encrypted, lease, record: verdict.record };
    }).catch(async (error: unknown) => {
      if (!(error instanceof StoreRefusal) || error.reason === 'timed-out') throw error;
      const refunded = this.#options.main.refund(key, this);
      // The client's next attempt must find the use. Without a quorum, waiting would only delay the refusal.
      if (error.reason !== 'no-leader') await refunded;
      throw error;
    });
    return { succeeded, revision, previous: previous && this.keyValue(previous) };
  }

  async grant(ttlSeconds: number): ReturnType<KeyValueStore['grant']> {
    const seconds = Math.min(Math.max(0, Math.ceil(ttlSeconds)), Number.MAX_SAFE_INTEGER);
    // API servers repeat a refused request. Without these two tests, an outage would use up the share of this organisation.
    if (!this.hasLeader) throw new StoreRefusal('no-leader');
    if (this.sizeBytes > this.#options.limits.quotaBytes) throw new StoreRefusal('no-space');
    const refusal = this.#signer.leases.take(this.#org(), seconds, Date.now());
    if (refusal !== undefined) throw new StoreRefusal('no-space', refusal);
    const { lease = 0, revision } = await this.#submit(() => ({ type: 'grant', ttlSeconds: seconds }));
    return { id: lease, revision };
  }

  async compact(revision: number): ReturnType<KeyValueStore['compact']> {
    if (revision > this.revision) await this.barrier();
    if (revision > this.revision) throw new StoreRefusal('future-revision');
    if (revision <= this.consensus.app.state.counters.compacted) throw new StoreRefusal('compacted');
    if (!this.#upkeep.mayCompact(revision))
      throw new StoreRefusal('denied', 'that history is too young to be compacted');
    return this.#submit(() => ({ type: 'compact', revision }));
  }

  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** `checked` is called again if the rules change before a block has its operation. */
  async #submit(checked: () => Operation | Promise<Operation>): Promise<Applied> {
    const { main, limits } = this.#options;
    const hasRules = (): boolean => main.height() >= this.consensus.app.state.counters.mainHeight;
    for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
      if (!hasRules() && !(await this.#until(hasRules, mainChainWaitMs))) break;
      const checkedAt = main.height();
      const operation = await checked();
      if (grows(operation) && this.sizeBytes > limits.quotaBytes) throw new StoreRefusal('no-space');
      const result = await this.#sender.submit(operation, checkedAt);
      if (result !== 'outdated') return result;
    }
    throw new StoreRefusal('no-leader', 'this node is behind on the main chain');
  }

  #noteBlock(execution: Execution | null): void {
    const timeMs = this.consensus.app.header?.timeMs ?? 0;
    const revision = execution?.entries[0]?.[0].modRevision;
    if (revision !== undefined) this.#recentBlocks.push({ timeMs, revision });
    while ((this.#recentBlocks[0]?.timeMs ?? timeMs) < timeMs - recentBlocksMs) this.#recentBlocks.shift();
  }

  #org(): OrgId {
    const org = this.consensus.app.validators.find(({ id }) => id === this.#options.self)?.org;
    if (org === undefined) throw new StoreRefusal('no-leader', 'this node is not a validator of the store');
    return org;
  }

  /** Not inside a step of consensus, which a listener must neither delay nor break. */
  #notify(): void {
    if (this.#listeners.size === 0 || this.#isNotifying) return;
    this.#isNotifying = true;
    setImmediate(() => {
      this.#isNotifying = false;
      for (const listener of [...this.#listeners]) listener();
    });
  }

  #wake(): void {
    for (const check of this.#waiting) check();
  }

  #until(holds: () => boolean, limitMs: number): Promise<boolean> {
    return new Promise((resolve) => {
      const finish = (result: boolean): void => {
        clearTimeout(timer);
        this.#waiting.delete(check);
        resolve(result);
      };
      const check = (): void => (holds() ? finish(true) : undefined);
      const timer = setTimeout(finish, limitMs, false);
      this.#waiting.add(check);
    });
  }
}

function isCount(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 0;
}
