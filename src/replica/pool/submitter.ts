import type { ErrorCode } from '../../errors/registry.ts';
import { isChainError } from '../../errors/chain-error.ts';
import type { ExecutedBlock, ExecutedTx } from '../../ports/application.ts';
import type { Hash } from '../../types/brand.ts';
import type { TxResult } from '../../types/transaction.ts';
import type { TransactionGossip } from './transaction-gossip.ts';

export type SubmitOutcome =
  | {
      readonly kind: 'committed';
      readonly tx: Hash;
      readonly height: number;
      readonly leaf: number;
      readonly result: TxResult;
    }
  /** A quorum has receipted it: it will be admitted by one of the next blocks. */
  | { readonly kind: 'receipted'; readonly tx: Hash }
  /** Refused before it was sent to any node: certainly not recorded. */
  | { readonly kind: 'rejected'; readonly code: ErrorCode; readonly message: string }
  | { readonly kind: 'overloaded'; readonly code: ErrorCode }
  /** Sent to the validators, but there was no answer in time, or this node has dropped it. Another node may still propose it. */
  | { readonly kind: 'unknown'; readonly tx: Hash };

/**
 * `duty`: the inclusion of a transaction of this node itself, for as long as the state accepts it. `decision`: a first witness (WAITING) is in the log,
 * but its decision is not: keep waiting. `receipts`: the same, or a quorum of receipts.
 */
type WaitFor = 'inclusion' | 'duty' | 'decision' | 'receipts';

interface Waiter {
  readonly waitFor: WaitFor;
  readonly onIncluded: () => void;
  readonly resolve: (outcome: SubmitOutcome) => void;
  readonly timer: NodeJS.Timeout;
}

/** Executes a change in the open block of a sole validator, and returns its hash; undefined if it must go through the mempool. */
type TakeEarly = (tx: Uint8Array, onAdmitted: (height: number, executed: ExecutedTx) => void) => Hash | undefined;

/** Maximum number of waiting requests in one node; more are refused and must try again later. */
const waitersMax = 20_000;

/** Submits transactions and reports the decision of the quorum. It reports an outcome only when it is final and durable here. */
export class Submitter {
  readonly #gossip: Pick<TransactionGossip, 'submit'>;
  readonly #now: () => number;
  readonly #takeEarly: TakeEarly | undefined;
  readonly #waiters = new Map<Hash, Set<Waiter>>();
  readonly #duties = new Set<Hash>();
  #count = 0;

  constructor(gossip: Pick<TransactionGossip, 'submit'>, now: () => number, takeEarly?: TakeEarly) {
    this.#takeEarly = takeEarly;
    this.#gossip = gossip;
    this.#now = now;
  }

  get waiting(): number {
    return this.#count;
  }

  /** The transactions of this node itself that somebody waits for. */
  get duties(): ReadonlySet<Hash> {
    return this.#duties;
  }

  /**
   * Resolves at `deadlineMs` (epoch) at the latest. Never rejects because of the transaction or the load. Calls `onIncluded` when the transaction is
   * in a durable block, even if the change is not decided yet.
   */
  async submit(
    bytes: Uint8Array,
    deadlineMs: number,
    waitFor: WaitFor,
    onIncluded: () => void = () => undefined,
  ): Promise<SubmitOutcome> {
    if (this.#count >= waitersMax) return { kind: 'overloaded', code: 'MEMPOOL_FULL' };
    const taken = waitFor === 'decision' ? this.#takeEarly?.(bytes, this.#executed.bind(this)) : undefined;
    if (taken !== undefined) return this.#wait(taken, deadlineMs, waitFor, onIncluded);
    try {
      const check = this.#gossip.submit(bytes);
      if (!check.ok) return { kind: 'rejected', code: check.code, message: check.message };
      return await this.#wait(check.hash, deadlineMs, waitFor, onIncluded);
    } catch (error) {
      if (isChainError(error, 'MEMPOOL_FULL')) return { kind: 'overloaded', code: 'MEMPOOL_FULL' };
      throw error;
    }
  }

  /** A block is decided and durable: reports the results of its transactions and the decisions of completed pairs. */
  onCommitted(executed: ExecutedBlock): void {
    const height = executed.block.header.height;
    for (const tx of executed.txs) this.#executed(height, tx);
    for (const { tx, leaf, result } of executed.decisions)
      this.#notify(tx, { kind: 'committed', tx, height, leaf, result }, true);
  }

  #executed(height: number, { hash, leaf, result }: ExecutedTx): void {
    this.#notify(hash, { kind: 'committed', tx: hash, height, leaf, result }, result.decision !== 'WAITING');
  }

  /** Whether somebody would take receipts as the answer. */
  awaitsReceipts(tx: Hash): boolean {
    return [...(this.#waiters.get(tx) ?? [])].some(({ waitFor }) => waitFor === 'receipts');
  }

  /** A quorum has receipted it. */
  receipted(tx: Hash): void {
    for (const waiter of this.#waiters.get(tx) ?? [])
      if (waiter.waitFor === 'receipts') this.#settle(tx, waiter, { kind: 'receipted', tx });
  }

  /** This node has given it up, so nobody should wait for it until the deadline. */
  dropped(tx: Hash): void {
    // A proposer may build its block, and drop the transaction, before `submit` has begun to wait.
    queueMicrotask(() => this.#giveUp(tx));
  }

  /** Tells every waiting request that its outcome is unknown. */
  stop(): void {
    for (const tx of this.#waiters.keys()) this.#giveUp(tx);
  }

  #giveUp(tx: Hash): void {
    for (const waiter of this.#waiters.get(tx) ?? []) this.#settle(tx, waiter, { kind: 'unknown', tx });
  }

  #wait(tx: Hash, deadlineMs: number, waitFor: WaitFor, onIncluded: () => void): Promise<SubmitOutcome> {
    return new Promise((resolve) => {
      const timer = setTimeout(
        () => this.#settle(tx, waiter, { kind: 'unknown', tx }),
        Math.max(0, deadlineMs - this.#now()),
      );
      const waiter: Waiter = { waitFor, onIncluded, resolve, timer };
      const waiters = this.#waiters.get(tx) ?? new Set<Waiter>();
      waiters.add(waiter);
      this.#waiters.set(tx, waiters);
      if (waitFor === 'duty') this.#duties.add(tx);
      this.#count += 1;
    });
  }

  #notify(tx: Hash, outcome: SubmitOutcome, final: boolean): void {
    for (const waiter of this.#waiters.get(tx) ?? []) {
      waiter.onIncluded();
      if (final || waiter.waitFor === 'inclusion' || waiter.waitFor === 'duty') this.#settle(tx, waiter, outcome);
    }
  }

  #settle(tx: Hash, waiter: Waiter, outcome: SubmitOutcome): void {
    clearTimeout(waiter.timer);
    const waiters = this.#waiters.get(tx);
    if (!waiters?.delete(waiter)) return;
    if (waiters.size === 0) {
      this.#waiters.delete(tx);
      this.#duties.delete(tx);
    }
    this.#count -= 1;
    waiter.resolve(outcome);
  }
}
