import { ByteReader, ByteWriter, concatBytes, fromHex, toHex } from '../../codec/index.ts';
import { isChainError } from '../../errors/chain-error.ts';
import { TokenBucket, type Rate } from '../../math/token-bucket.ts';
import type { Application, CheckResult } from '../../ports/application.ts';
import type { PeerNetwork } from '../../ports/network.ts';
import { EMBEDDED_VALIDATORS_MAX } from '../../schema/limits.ts';
import type { Hash, ValidatorId } from '../../types/brand.ts';
import type { Mempool, PooledTx } from './mempool.ts';
import { FairQueue } from './fair-queue.ts';
import { roundRobin } from './round-robin.ts';

/** A transaction is sent again to a peer that has not acknowledged it after this time. */
export const repushIntervalMs = 1_000;
/**
 * With more than 23 validators, a transaction of a peer is first passed on after this time. A block may take over a second there, and then all nodes
 * would send it to all others: 4,000 copies at 64. Until then only the node that had it first sends it again.
 */
export const relayDelayMs = 5_000;
/** Acknowledgements wait this long. By then most transactions are in a block and need no acknowledgement. */
export const ackDelayMs = 250;
/** Hashes in one acknowledgement; more go into the next. */
const ackHashesMax = 1_000;
/** Transactions sent again at once to one peer, so that a peer that was away is not flooded. */
const repushBatchMax = 200;
/** The same for those of one organisation. Otherwise honest nodes pass a flood on, and their new pushes expire behind it in each other's queues. */
export const repushPerOrgMax = 16;

/**
 * How many useless pushes of one peer are checked (refused: forged, expired, or decided already). Honest peers send some
 * around each decision. After that, this node drops the peer's pushes unread; the peer repeats those that matter.
 */
const uselessPushes: Rate = { atOnce: 5_000, perSecond: 500 };

/**
 * Pushes that are checked in one turn of the event loop, and that may wait for one peer. Each check verifies a signature. Between the turns,
 * consensus messages are read, and the pushes of the other peers are checked. Dropped pushes are sent again if they matter.
 */
const checkedPerTurn = 8;
const waitingMax = 1_000;

const kindPush = 1;
const kindAck = 2;

export interface GossipMetrics {
  /** `ignored`: not read, because the peer has pushed too many transactions, or too many useless ones. */
  received(outcome: 'new' | 'known' | 'refused' | 'ignored'): void;
}

interface Deps {
  readonly app: Pick<Application, 'checkTx'>;
  readonly mempool: Mempool;
  readonly network: PeerNetwork;
  readonly peers: () => readonly ValidatorId[];
  readonly now: () => number;
  /** Called when the mempool has another transaction. */
  readonly onAvailable: (hash: Hash) => void;
  /** A push could not be checked because of an error of this node. */
  readonly onDefect: (error: unknown) => void;
  readonly metrics: GossipMetrics;
}

/**
 * Sends every transaction to all validators as soon as one has it, so that a proposal can name transactions by hash. Peers acknowledge the
 * transactions that still wait after a quarter of a second. The others are sent again each second until they are in a block.
 */
export class TransactionGossip {
  readonly #deps: Deps;
  readonly #acked = new Map<Hash, Set<ValidatorId>>();
  readonly #acksDue = new Map<ValidatorId, Hash[]>();
  /** When each transaction was sent or received last, and how long after that it is sent again. */
  readonly #pushed = new Map<Hash, { readonly atMs: number; readonly waitMs: number }>();
  /** How many useless pushes each peer may still send. */
  readonly #useless = new Map<ValidatorId, TokenBucket>();
  readonly #pushes: FairQueue<ValidatorId, Uint8Array>;
  #flushTimer: NodeJS.Timeout | undefined;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#pushes = new FairQueue(checkedPerTurn, waitingMax, (from, bytes) => this.#check(from, bytes), deps.onDefect);
  }

  /** Number of transactions for which this node remembers which peers have them. */
  get size(): number {
    return Math.max(this.#acked.size, this.#pushed.size);
  }

  /** Number of pushes that wait for their check. */
  get waiting(): number {
    return this.#pushes.size;
  }

  stop(): void {
    this.#pushes.stop();
  }

  /** Checks a transaction of this node or of a client, keeps it, and sends it to all validators. Throws MEMPOOL_FULL. */
  submit(bytes: Uint8Array): CheckResult {
    const { app, mempool, network, now, onAvailable } = this.#deps;
    const check = app.checkTx(bytes, now());
    if (!check.ok) return check;
    if (mempool.add(check, bytes)) {
      this.#pushed.set(check.hash, { atMs: now(), waitMs: repushIntervalMs });
      network.broadcast('transaction', pushFrame(bytes));
      onAvailable(check.hash);
    }
    return check;
  }

  /** A frame of the `transaction` channel. Returns false if it breaks the protocol. */
  onFrame(from: ValidatorId, frame: Uint8Array): boolean {
    const reader = new ByteReader(frame);
    const kind = reader.u8();
    if (kind === kindPush) {
      this.#onPush(from, frame.subarray(1));
      return true;
    }
    if (kind !== kindAck) return false;
    const count = reader.u16();
    for (let i = 0; i < count; i += 1) this.#ackedBy(toHex(reader.bytes(32)) as Hash, from);
    reader.end();
    return true;
  }

  /** A transaction came into the mempool from this node's disk: peers may have lost it. */
  pushSoon(hash: Hash): void {
    this.#pushed.set(hash, { atMs: -Infinity, waitMs: 0 });
  }

  /** A transaction left the mempool. */
  forget(hash: Hash): void {
    this.#acked.delete(hash);
    this.#pushed.delete(hash);
  }

  /** Sends transactions again that peers have not acknowledged. The limits hold for one call. */
  repush(): void {
    const { mempool, network, peers, now } = this.#deps;
    const nowMs = now();
    const due: PooledTx[] = [];
    for (const [hash, { atMs, waitMs }] of this.#pushed) {
      // A time in the future was stored before the clock was set back: do not wait until then.
      if (atMs > nowMs - waitMs && atMs <= nowMs) continue;
      const tx = mempool.get(hash);
      if (tx === undefined) {
        this.forget(hash);
        continue;
      }
      due.push(tx);
      this.#pushed.set(hash, { atMs: nowMs, waitMs: repushIntervalMs });
    }
    // A user's expired transactions go last: a peer that refuses them sends no acknowledgement, so they would fill every batch.
    const isExpired = ({ hash, notAfterMs }: PooledTx): boolean => notAfterMs < nowMs && !mempool.isPinned(hash);
    due.sort((a, b) => Number(isExpired(a)) - Number(isExpired(b)));
    const connected = new Set(network.connected());
    for (const peer of peers()) if (connected.has(peer)) this.#repushTo(peer, due);
  }

  #repushTo(peer: ValidatorId, due: readonly PooledTx[]): void {
    const missing = due.filter(({ hash }) => !this.#acked.get(hash)?.has(peer));
    for (const { bytes } of repushBatch(missing)) this.#deps.network.send(peer, 'transaction', pushFrame(bytes));
  }

  #onPush(from: ValidatorId, bytes: Uint8Array): void {
    // A copy, because a part of a frame would keep the whole frame in memory.
    const isTaken =
      this.#uselessOf(from).left(this.#deps.now()) >= 1 && this.#pushes.offer(from, new Uint8Array(bytes));
    if (!isTaken) this.#deps.metrics.received('ignored');
  }

  #check(from: ValidatorId, bytes: Uint8Array): void {
    const { app, mempool, peers, now, onAvailable, metrics } = this.#deps;
    const useless = this.#uselessOf(from);
    if (useless.left(now()) < 1) return metrics.received('ignored');
    const check = app.checkTx(bytes, now());
    if (!check.ok) {
      useless.take(1, now());
      // It may be decided already, or valid only in a later block; the sender sends it again if it matters.
      metrics.received('refused');
      return;
    }
    let added: boolean;
    try {
      added = mempool.add(check, bytes);
    } catch (error) {
      if (!isChainError(error, 'MEMPOOL_FULL')) throw error;
      useless.take(1, now());
      metrics.received('refused');
      return;
    }
    metrics.received(added ? 'new' : 'known');
    this.#ackedBy(check.hash, from);
    this.#acknowledge(from, check.hash);
    if (added) {
      const isLarge = peers().length + 1 > EMBEDDED_VALIDATORS_MAX;
      this.#pushed.set(check.hash, { atMs: now(), waitMs: isLarge ? relayDelayMs : repushIntervalMs });
      onAvailable(check.hash);
    }
  }

  #uselessOf(from: ValidatorId): TokenBucket {
    const bucket = this.#useless.get(from) ?? new TokenBucket(uselessPushes, this.#deps.now());
    this.#useless.set(from, bucket);
    return bucket;
  }

  #ackedBy(hash: Hash, peer: ValidatorId): void {
    if (!this.#deps.mempool.has(hash)) return;
    const set = this.#acked.get(hash) ?? new Set<ValidatorId>();
    set.add(peer);
    this.#acked.set(hash, set);
  }

  /** Collects acknowledgements and sends them in one frame. */
  #acknowledge(to: ValidatorId, hash: Hash): void {
    const due = this.#acksDue.get(to) ?? [];
    due.push(hash);
    this.#acksDue.set(to, due);
    if (this.#flushTimer !== undefined) return;
    this.#flushTimer = setTimeout(() => this.#flushAcks(), ackDelayMs).unref();
  }

  #flushAcks(): void {
    this.#flushTimer = undefined;
    for (const [peer, due] of this.#acksDue) {
      const hashes = due.filter((hash) => this.#deps.mempool.has(hash));
      for (let at = 0; at < hashes.length; at += ackHashesMax) {
        const part = hashes.slice(at, at + ackHashesMax);
        const writer = new ByteWriter();
        writer.u8(kindAck);
        writer.u16(part.length);
        for (const hash of part) writer.bytes(fromHex(hash));
        this.#deps.network.send(peer, 'transaction', writer.finish());
      }
    }
    this.#acksDue.clear();
  }
}

/** Takes from the organisations in turn, and from the lanes and users of each in turn, so that one user's backlog does not fill the batch. */
function repushBatch(missing: readonly PooledTx[]): Iterable<PooledTx> {
  const shares = [...Map.groupBy(missing, ({ org }) => org).values()].map((ofOrg) => {
    const queues = [...Map.groupBy(ofOrg, ({ lane, user }) => `${lane} ${user}`).values()];
    return roundRobin(queues.map((txs) => txs.values())).take(repushPerOrgMax);
  });
  return roundRobin(shares).take(repushBatchMax);
}

function pushFrame(bytes: Uint8Array): Uint8Array {
  return concatBytes(Uint8Array.of(kindPush), bytes);
}
