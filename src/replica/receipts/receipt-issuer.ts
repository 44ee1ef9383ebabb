import type { LedgerReader, Receiptable } from '../../ports/ledger-reader.ts';
import type { Hash, ValidatorId } from '../../types/brand.ts';
import type { Mempool, PooledTx } from '../pool/mempool.ts';
import { receiptedBytesMax, type ReceiptedChange, type UncommittedReceipts } from './uncommitted-receipts.ts';

/** Receipted attestations that may be uncommitted: as many as two blocks hold. */
const uncommittedMax = 512;
/** Receipted changes with the same content, such as retries of a client. */
const equalMax = 8;
/** A change gets a receipt only if so many blocks of its inclusion window are left. */
const inclusionBlocksLeftMin = 900;

interface Deps {
  readonly self: ValidatorId;
  readonly app: Pick<LedgerReader, 'epoch' | 'receiptable'>;
  readonly height: () => number;
  readonly mempool: Mempool;
  readonly list: UncommittedReceipts;
  /** Whether this node may sign, is not behind, and knows all its receipts of this epoch. */
  readonly mayIssue: (epoch: number) => boolean;
  /** Gives one receipt for these transactions to the nodes that submitted them. */
  readonly send: (epoch: number, txs: readonly Hash[], to: ReadonlySet<ValidatorId>) => void;
  readonly fatal: (error: unknown) => void;
}

interface Attestation {
  readonly tx: PooledTx;
  readonly terms: Receiptable;
}

interface PendingReceipt {
  readonly change: ReceiptedChange;
  readonly nodes: readonly ValidatorId[];
}

/**
 * Gives receipts for changes that nothing holds back. A quorum of them is final: each names a change that its validator must get into the log, and no
 * validator closes the epoch before all its receipts are committed.
 */
export class ReceiptIssuer {
  readonly #deps: Deps;
  /** Attestations that name a block which this node has not executed yet. */
  readonly #early = new Set<Hash>();
  #ready: PendingReceipt[] = [];
  #isWriting = false;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** A transaction came into the mempool. If it completes a change, the change is pinned from here on. */
  consider(hash: Hash): void {
    const { app, mempool, list, height, mayIssue, self } = this.#deps;
    const tx = mempool.get(hash);
    // The attestation of the other webhook is not here yet.
    if (tx?.pair && mempool.equalTo(tx).length === 0) return;
    const terms = tx === undefined ? null : this.#termsOf(tx);
    if (tx === undefined || terms === null || !mayIssue(terms.epoch)) return;
    // After it has closed the epoch, it gives no more receipts in this epoch, also after a crash that lost newer blocks.
    if (list.closedEpoch === terms.epoch || app.epoch()?.validators.includes(self) !== true) return;
    const all = this.#attestations(tx, terms);
    if (all === undefined) return;
    const change: ReceiptedChange = {
      epoch: terms.epoch,
      untilHeight: Math.min(...all.map(({ terms: { untilHeight } }) => untilHeight)),
      txs: all.map(({ tx: { hash: one, bytes } }) => ({ hash: one, bytes })),
      shares: [
        ...all.map(({ tx: { org } }) => `org/${org}`),
        `cluster/${terms.cluster}`,
        `user/${terms.cluster}/${terms.user}`,
        terms.pair,
      ],
    };
    const bytes = all.reduce((sum, one) => sum + one.tx.bytes.length, 0);
    if (change.untilHeight - height() < inclusionBlocksLeftMin || bytes > receiptedBytesMax || !this.#hasRoom(change))
      return;
    for (const { tx: one } of all) mempool.pin(one.hash);
    this.#ready.push({ change, nodes: all.map(({ terms: { node } }) => node) });
    if (!this.#isWriting) void this.#issue();
  }

  /** A block was executed here. A node that is a moment behind the node of a webhook gives its receipt now. */
  onCommitted(): void {
    const early = [...this.#early];
    this.#early.clear();
    for (const hash of early) this.consider(hash);
  }

  /** Null also while the rules are about to change: a validator that has not closed the epoch yet must not add receipts. Each attestation serves one receipt only. */
  #termsOf({ hash, bytes }: PooledTx): Receiptable | null {
    const { app, mempool, height } = this.#deps;
    const terms = mempool.isPinned(hash) ? null : app.receiptable(bytes);
    if (terms === null || terms.height <= height()) return terms;
    // Its node could replace its key before that block, and no block could then contain the allowed change.
    if (this.#early.size < uncommittedMax) this.#early.add(hash);
    return null;
  }

  /** One for each webhook. */
  #attestations(tx: PooledTx, terms: Receiptable): readonly Attestation[] | undefined {
    const found = new Map([[terms.hook, { tx, terms }]]);
    const orgs = new Set([tx.org]);
    for (const other of this.#deps.mempool.equalTo(tx)) {
      // A faulty node may have sent thousands of one change.
      const of = orgs.has(other.org) ? null : this.#termsOf(other);
      if (of === null) continue;
      orgs.add(other.org);
      if (!found.has(of.hook)) found.set(of.hook, { tx: other, terms: of });
    }
    return found.size === terms.hooks ? [...found.values()] : undefined;
  }

  /** Nobody may take more than is still free for the others: no organisation, no cluster, no user. */
  #hasRoom({ txs, shares }: ReceiptedChange): boolean {
    const { list } = this.#deps;
    const waiting = this.#ready.map(({ change }) => change);
    const free = uncommittedMax - waiting.reduce((sum, one) => sum + one.txs.length, list.attestations + txs.length);
    const pair = shares.at(-1);
    const taken = (share: string): number =>
      (list.sharing(share) + waiting.filter((one) => one.shares.includes(share)).length) * txs.length;
    return shares.every(
      (share) => taken(share) <= (share === pair ? Math.min(free, (equalMax - 1) * txs.length) : free),
    );
  }

  async #issue(): Promise<void> {
    const { list, send, fatal } = this.#deps;
    this.#isWriting = true;
    try {
      while (this.#ready.length > 0) {
        // Changes of the same turn of the event loop, and those that arrive during a sync, share one write and one signature.
        await new Promise((resolve) => setImmediate(resolve));
        const issued = this.#ready;
        this.#ready = [];
        // Durable before it is sent: a validator that crashes still knows its receipts.
        await list.add(issued.map(({ change }) => change));
        for (const epoch of new Set(issued.map(({ change }) => change.epoch))) {
          const ofEpoch = issued.filter(({ change }) => change.epoch === epoch);
          const txs = ofEpoch.flatMap(({ change }) => change.txs.map(({ hash }) => hash));
          send(epoch, txs, new Set(ofEpoch.flatMap(({ nodes }) => nodes)));
        }
      }
    } catch (error) {
      fatal(error);
    } finally {
      this.#isWriting = false;
    }
  }

  /** Changes that are about to be written. */
  get pending(): number {
    return this.#ready.length;
  }
}
