import { ChainError } from '../../errors/chain-error.ts';
import type { CheckResult, Lane, PairHint } from '../../ports/application.ts';
import type { Hash } from '../../types/brand.ts';
import { BatchDelay } from './batch-delay.ts';
import { roundRobin } from './round-robin.ts';

/** Waiting transactions of one organisation: limits the memory that one organisation can use on every node. */
export const orgTransactionsMax = 5_000;
export const orgBytesMax = 32 * 1024 * 1024;
/**
 * How long after its receipt a mutation may still take effect: a request that the API server has given up must not be
 * admitted later.
 */
export const mutationLifeMs = 8_000;
/** A transaction with less time left would probably time out before its decision: others go first. */
export const lateMs = 2_000;
/** A user with fewer waiting changes is never refused by an estimate, which may be wrong. */
export const fewWaiting = 8;
/** How long the count of transactions that are not late stays valid. */
const countedMs = 250;
/**
 * Late transactions get at most this share of a block, after all others. So an overload does not fill the blocks with
 * changes that nobody waits for.
 */
const lateShare = 0.25;
/**
 * How long a witness of a change waits here for the other one. It usually arrives a few milliseconds later, and a change that is decided in one block
 * needs half the messages and syncs of one decided in two.
 */
const witnessDelayMs = 100;
/** How long one of the nodes' transactions about the same thing waits for the others, which would need a block each. */
const duplicateDelayMs = 50;
/** Nobody waits for a receipted change, so many share a block. */
export const batchDelayMs = 500;

export interface PooledTx {
  readonly hash: Hash;
  readonly bytes: Uint8Array;
  readonly org: string;
  readonly user: string;
  readonly lane: Lane;
  readonly notAfterMs: number;
  readonly pair: PairHint | null;
  readonly isOneOfMany: boolean;
  readonly epoch: number | undefined;
}

interface Pair {
  readonly txs: readonly PooledTx[];
  /** Witnesses that a decision needs. */
  readonly needed: number;
}

interface UserQueue {
  readonly txs: Map<Hash, PooledTx>;
  bytes: number;
}

interface OrgQueue {
  /** The user that was served last is at the end. */
  readonly users: Map<string, UserQueue>;
  transactions: number;
  bytes: number;
}

/**
 * Transactions that were checked and wait for a block. Each organisation has a limit, and no user may have more than is
 * still free for the others of that organisation. A batch takes from the organisations in turn, and from the users of
 * each in turn, so that nobody can shut out others. The transactions of one user stay in order.
 */
export class Mempool {
  readonly #lanes: Readonly<Record<Lane, Map<string, OrgQueue>>> = { reserved: new Map(), normal: new Map() };
  readonly #byHash = new Map<Hash, PooledTx>();
  /** Witnesses that wait here for a change. */
  readonly #pairs = new Map<Hash, Pair>();
  /** Witnesses without the other one. */
  readonly #witnessDelay = new BatchDelay(witnessDelayMs);
  readonly #duplicateDelay = new BatchDelay(duplicateDelayMs);
  /** Changes that this node has receipted, oldest first. They are pinned: no limit applies to them, and they never expire. */
  readonly #pinned = new Map<Hash, PooledTx>();
  readonly #pinnedDelay = new BatchDelay(batchDelayMs);
  /** Milliseconds of a clock that never jumps. */
  readonly #clock: () => number;
  readonly #onDropped: (hash: Hash) => void;
  /** Index of the organisation that the next batch starts with. */
  #turn = 0;
  /**
   * Number of changes that wait and are not late, for each organisation and user. Computed again after a block took some, and when some may have
   * become late.
   */
  #inTime: { readonly atMs: number; readonly users: Map<string, Map<string, number>> } | undefined;

  constructor(clock: () => number = () => performance.now(), onDropped: (hash: Hash) => void = () => undefined) {
    this.#onDropped = onDropped;
    this.#clock = clock;
  }

  get size(): number {
    return this.#byHash.size;
  }

  /** In how many milliseconds something here needs a block: 0 if it does now, Infinity if nothing waits. */
  get neededInMs(): number {
    const waiting = [this.#witnessDelay, this.#duplicateDelay, this.#pinnedDelay];
    if (this.#byHash.size > waiting.reduce((sum, { size }) => sum + size, 0)) return 0;
    return Math.min(...waiting.map((each) => each.endsInMs(this.#clock())));
  }

  /** Whether somebody waits for the block of a transaction here. Nobody waits for a pinned one, until it is expedited. */
  get isAwaited(): boolean {
    return this.#byHash.size > this.#pinnedDelay.size;
  }

  /** Organisations whose attestation of this change waits here. */
  witnessesOf(pair: Hash): readonly string[] {
    return this.#pairs.get(pair)?.txs.map(({ org }) => org) ?? [];
  }

  /** Other attestations of the same change. */
  equalTo(tx: PooledTx): readonly PooledTx[] {
    const { txs } = (tx.pair && this.#pairs.get(tx.pair.key)) ?? { txs: [] };
    return txs.filter((other) => other !== tx);
  }

  isPinned(hash: Hash): boolean {
    return this.#pinned.has(hash);
  }

  /** This node has receipted it: it stays until a block contains it. */
  pin(hash: Hash): void {
    const tx = this.#byHash.get(hash);
    if (tx === undefined || this.#pinned.has(hash)) return;
    this.#dequeue(tx);
    this.#pinned.set(hash, tx);
    this.#pinnedDelay.begin(hash, this.#clock());
  }

  /** The same for one that is not here any more. */
  addPinned(check: Extract<CheckResult, { ok: true }>, bytes: Uint8Array): void {
    const { hash } = check;
    if (!this.#byHash.has(hash)) this.#insert(pooled(check, bytes));
    this.pin(hash);
  }

  /** It is treated like all others again. */
  unpin(hash: Hash): void {
    const tx = this.#pinned.get(hash);
    if (tx === undefined) return;
    this.remove(hash);
    this.#insert(tx);
  }

  /** Somebody waits for the pinned transactions after all: they need a block now. */
  expedite(): void {
    for (const hash of this.#pinned.keys()) this.#pinnedDelay.end(hash);
  }

  has(hash: Hash): boolean {
    return this.#byHash.has(hash);
  }

  get(hash: Hash): PooledTx | undefined {
    return this.#byHash.get(hash);
  }

  /** Adds a checked transaction; false if it was there already. Throws MEMPOOL_FULL if its organisation, or its user there, has no room left. */
  add(check: Extract<CheckResult, { ok: true }>, bytes: Uint8Array): boolean {
    if (this.#byHash.has(check.hash)) return false;
    const { org, user, lane } = check;
    const { queue, ofUser } = this.#queueOf(check);
    const slots = orgTransactionsMax - queue.transactions;
    const room = orgBytesMax - queue.bytes - bytes.length;
    const isOver = user !== '' && (ofUser.txs.size >= slots || ofUser.bytes > room);
    if (slots <= 0 || room < 0 || isOver)
      throw new ChainError('MEMPOOL_FULL', { org, transactions: isOver ? ofUser.txs.size : queue.transactions });
    this.#insert(pooled(check, bytes));
    if (lane === 'normal' && this.#inTime !== undefined) countIn(this.#inTime.users, org, user);
    return true;
  }

  #insert(tx: PooledTx): void {
    const { hash, org, user, lane } = tx;
    const { queue, ofUser } = this.#queueOf(tx);
    this.#lanes[lane].set(org, queue);
    queue.users.set(user, ofUser);
    ofUser.txs.set(hash, tx);
    this.#count(queue, ofUser, tx, 1);
    this.#byHash.set(hash, tx);
    this.#countPair(tx, 1);
    if (tx.isOneOfMany) this.#duplicateDelay.begin(hash, this.#clock());
  }

  #queueOf({ org, user, lane }: Pick<PooledTx, 'org' | 'user' | 'lane'>): {
    readonly queue: OrgQueue;
    readonly ofUser: UserQueue;
  } {
    const queue = this.#lanes[lane].get(org) ?? { users: new Map<string, UserQueue>(), transactions: 0, bytes: 0 };
    return { queue, ofUser: queue.users.get(user) ?? { txs: new Map<Hash, PooledTx>(), bytes: 0 } };
  }

  remove(hash: Hash): void {
    const tx = this.#byHash.get(hash);
    if (tx === undefined) return;
    this.#byHash.delete(hash);
    this.#countPair(tx, -1);
    this.#duplicateDelay.end(hash);
    this.#pinnedDelay.end(hash);
    if (!this.#pinned.delete(hash)) this.#dequeue(tx);
  }

  /** Gives up a transaction that is in no block. Use this instead of `remove`, or whoever waits for it is not told. */
  drop(hash: Hash): void {
    if (!this.#byHash.has(hash)) return;
    this.remove(hash);
    this.#onDropped(hash);
  }

  /** It leaves the queue of its user. */
  #dequeue(tx: PooledTx): void {
    const { hash } = tx;
    this.#inTime = undefined;
    const queue = this.#lanes[tx.lane].get(tx.org);
    const ofUser = queue?.users.get(tx.user);
    if (queue === undefined || ofUser === undefined) return;
    ofUser.txs.delete(hash);
    this.#count(queue, ofUser, tx, -1);
    queue.users.delete(tx.user);
    if (ofUser.txs.size > 0) queue.users.set(tx.user, ofUser);
    if (queue.transactions === 0) this.#lanes[tx.lane].delete(tx.org);
  }

  #count(queue: OrgQueue, ofUser: UserQueue, { bytes }: PooledTx, change: 1 | -1): void {
    queue.transactions += change;
    queue.bytes += change * bytes.length;
    ofUser.bytes += change * bytes.length;
  }

  /**
   * How many changes the blocks take before a new one of this user, in the order of `batch`; null if few changes of this user wait. Late transactions
   * do not count, because they are taken last.
   */
  ahead(org: string, user: string, nowMs: number): number | null {
    const known = this.#inTime;
    const isOld = known === undefined || nowMs < known.atMs || nowMs > known.atMs + countedMs;
    const { users: waiting } = isOld ? this.#countInTime(nowMs) : known;
    const users = waiting.get(org);
    const own = users?.get(user) ?? 0;
    if (users === undefined || own < fewWaiting) return null;
    const within = (counts: Iterable<number>, turns: number): number =>
      [...counts].reduce((sum, count) => sum + Math.min(count, turns), 0);
    const ofUsers = [...users].filter(([other]) => other !== user && other !== '').map(([, count]) => count);
    const before = own + within(ofUsers, own + 1);
    const ofOrganisation = before + within([users.get('') ?? 0], before + 1);
    const totals = [...waiting]
      .filter(([other]) => other !== org)
      .map(([, counts]) => within(counts.values(), Infinity));
    return ofOrganisation + within(totals, ofOrganisation + 1);
  }

  #countInTime(nowMs: number): { readonly atMs: number; readonly users: Map<string, Map<string, number>> } {
    const users = new Map<string, Map<string, number>>();
    for (const [org, queue] of this.#lanes.normal)
      for (const [user, { txs }] of queue.users)
        for (const tx of txs.values()) if (!isLate(tx, nowMs)) countIn(users, org, user);
    this.#inTime = { atMs: nowMs, users };
    return this.#inTime;
  }

  /**
   * Next batch, for a block at about `nowMs`. First the reserved lane, up to half of the room while others wait, so that many ballots of one
   * organisation cannot block all changes; then one transaction of each organisation in turn; then the rest of the reserved lane, and some late
   * transactions. If a late one has expired by the time of its block, the block records it as EXPIRED, which is a correct answer.
   */
  batch(bytesMax: number, txsMax: number, nowMs: number): Uint8Array[] {
    this.#turn += 1;
    const batch: Uint8Array[] = [];
    let bytes = 0;
    const fill = (offered: PeekableQueue, bytesLimit: number, txsLimit: number): void => {
      for (let next = offered.peek(); next !== undefined; next = offered.peek()) {
        if (batch.length >= txsLimit || bytes + next.bytes.length > bytesLimit) return;
        batch.push(next.bytes);
        bytes += next.bytes.length;
        offered.take();
      }
    };
    const clockMs = this.#clock();
    const awaitsWitness = ({ hash }: PooledTx): boolean => this.#witnessDelay.isWaiting(hash, clockMs);
    const reserved = this.#offer('reserved', (tx) => !isLate(tx, nowMs));
    const normal = this.#offer('normal', (tx) => !isLate(tx, nowMs) && !awaitsWitness(tx));
    // Pinned transactions come first, up to half of the room while others wait, and then get the rest.
    const pinned = new PeekableQueue([this.#pinned.values()]);
    fill(pinned, Math.floor(bytesMax / 2), Math.ceil(txsMax / 2));
    // The first one of the reserved lane is always taken, whatever its size.
    const first = reserved.peek();
    if (first !== undefined)
      fill(reserved, Math.min(bytesMax, bytes + first.bytes.length), Math.min(txsMax, batch.length + 1));
    fill(reserved, Math.max(bytes, Math.floor(bytesMax / 2)), Math.max(batch.length, Math.floor(txsMax / 2)));
    fill(normal, bytesMax, txsMax);
    fill(reserved, bytesMax, txsMax);
    fill(pinned, bytesMax, txsMax);
    const lateMax = Math.max(1, Math.floor(txsMax * lateShare));
    for (const lane of ['reserved', 'normal'] as const)
      fill(
        this.#offer(lane, (tx) => isLate(tx, nowMs)),
        bytesMax,
        Math.min(txsMax, batch.length + lateMax),
      );
    return batch;
  }

  /** One lane, one transaction of each organisation in turn. */
  #offer(lane: Lane, isWanted: (tx: PooledTx) => boolean): PeekableQueue {
    const queues = [...this.#lanes[lane].values()].map((queue) => ofOrganisation(queue, isWanted));
    return new PeekableQueue(queues.flatMap((_, index) => queues[(index + this.#turn) % queues.length] ?? []));
  }

  /** Drops transactions that are older than `nowMs - graceMs` and in no block. */
  expire(nowMs: number, graceMs: number): void {
    for (const { hash, notAfterMs } of this.#byHash.values())
      if (notAfterMs + graceMs < nowMs && !this.#pinned.has(hash)) this.drop(hash);
  }

  /**
   * Drops the reports about earlier epochs. A quorum of reports ends an epoch, and a proposer drops the others only from its own pool: they would cause
   * an empty block for each validator.
   */
  expireEpochsBefore(current: number): void {
    for (const { hash, epoch = current } of this.#byHash.values()) if (epoch < current) this.drop(hash);
  }

  #countPair(tx: PooledTx, change: 1 | -1): void {
    const { pair } = tx;
    if (pair === null) return;
    const before = this.#pairs.get(pair.key);
    const others = (before?.txs ?? []).filter((other) => other !== tx);
    const txs = change === 1 ? [...others, tx] : others;
    const needed = Math.min(pair.witnesses, before?.needed ?? Infinity);
    if (txs.length === 0) this.#pairs.delete(pair.key);
    else this.#pairs.set(pair.key, { txs, needed });
    if (change === 1 && txs.length % needed !== 0) this.#witnessDelay.begin(tx.hash, this.#clock());
    else for (const { hash } of [tx, ...txs]) this.#witnessDelay.end(hash);
  }
}

/** Every second slot is for transactions of the node itself. The others are for its users in turn; the user that has waited longest comes first. */
function* ofOrganisation({ users }: OrgQueue, isWanted: (tx: PooledTx) => boolean): IterableIterator<PooledTx> {
  const wanted = ([, { txs }]: readonly [string, UserQueue]) => txs.values().filter(isWanted);
  const entries = [...users];
  const sources = [
    roundRobin(entries.filter(([user]) => user === '').map(wanted)),
    roundRobin(entries.filter(([user]) => user !== '').map(wanted)),
  ];
  yield* roundRobin(sources);
}

/** The transactions of a lane, in order. `peek` returns the next one without taking it. */
class PeekableQueue {
  readonly #rest: Iterator<PooledTx>;
  #next: PooledTx | undefined;

  constructor(queues: readonly Iterator<PooledTx>[]) {
    this.#rest = roundRobin(queues);
  }

  peek(): PooledTx | undefined {
    if (this.#next === undefined) {
      const found = this.#rest.next();
      if (found.done !== true) this.#next = found.value;
    }
    return this.#next;
  }

  take(): void {
    this.#next = undefined;
  }
}

function pooled(
  { hash, org, user, lane, notAfterMs, pair, isOneOfMany = false, epoch }: Extract<CheckResult, { ok: true }>,
  bytes: Uint8Array,
): PooledTx {
  return { hash, bytes, org, user, lane, notAfterMs, pair, isOneOfMany, epoch };
}

function isLate({ notAfterMs }: PooledTx, nowMs: number): boolean {
  return notAfterMs < nowMs + lateMs;
}

function countIn(users: Map<string, Map<string, number>>, org: string, user: string): void {
  let counts = users.get(org);
  if (counts === undefined) users.set(org, (counts = new Map()));
  counts.set(user, (counts.get(user) ?? 0) + 1);
}
