import { ByteReader, ByteWriter } from '../../codec/index.ts';
import type { Spool } from '../../db/index.ts';
import type { Hash } from '../../types/brand.ts';

/** A change with larger attestations gets no receipt: a block decides it. */
export const receiptedBytesMax = 60_000;
const kindChange = 1;
const kindClosed = 2;

/** A change that this node has receipted, with one attestation of each webhook. */
export interface ReceiptedChange {
  readonly epoch: number;
  /** The last block that may contain all of them. */
  readonly untilHeight: number;
  readonly txs: readonly { readonly hash: Hash; readonly bytes: Uint8Array }[];
  /** Who shares the room in the list: empty after a restart. */
  readonly shares: readonly string[];
}

interface Entry {
  readonly change: ReceiptedChange;
  /** Attestations that are not in the log yet. */
  readonly left: Set<Hash>;
  /** In the file. While it is being written, the earliest one that it may get. */
  position: number;
}

/**
 * Changes that this node has receipted and the log lacks: it has signed that they will be in the log before the rules change. Each change is on disk before its receipt
 * is sent, and stays until all its attestations are in a durable block, whatever their result, or until its epoch is over.
 */
export class UncommittedReceipts {
  readonly #spool: Spool;
  readonly #open = new Set<Entry>();
  readonly #byTx = new Map<Hash, Entry>();
  /** Number of changes with each share. */
  readonly #shared = new Map<string, number>();
  #closed: { readonly epoch: number; position: number } | null = null;

  /** Reads what an earlier process left. */
  constructor(spool: Spool, hashOf: (tx: Uint8Array) => Hash) {
    this.#spool = spool;
    for (const [i, bytes] of spool.oldest(spool.count, Number.MAX_SAFE_INTEGER).entries()) {
      const position = spool.first + i;
      const reader = new ByteReader(bytes);
      const kind = reader.u8();
      const epoch = reader.u64();
      if (kind === kindClosed) {
        this.#closed = { epoch, position };
        continue;
      }
      const untilHeight = reader.u64();
      const txs = Array.from({ length: reader.u8() }, () => reader.lengthPrefixed(receiptedBytesMax));
      this.#index(
        { epoch, untilHeight, txs: txs.map((tx) => ({ hash: hashOf(tx), bytes: tx })), shares: [] },
        position,
      );
    }
  }

  /** Those that are being written count. */
  get changes(): readonly ReceiptedChange[] {
    return [...this.#open].map(({ change }) => change);
  }

  /** Number of their attestations. */
  get attestations(): number {
    return this.#byTx.size;
  }

  /** Number of changes with this share. */
  sharing(share: string): number {
    return this.#shared.get(share) ?? 0;
  }

  /** The epoch that this node has closed; it gives no more receipts in it. */
  get closedEpoch(): number | null {
    return this.#closed?.epoch ?? null;
  }

  contains(change: ReceiptedChange): boolean {
    return change.txs.some(({ hash }) => this.#byTx.get(hash)?.change === change);
  }

  /** Resolves when they are durable. */
  async add(changes: readonly ReceiptedChange[]): Promise<void> {
    const entry = changes.map((change) => this.#index(change, this.#spool.next));
    const first = await this.#spool.append(changes.map(encodeChange));
    entry.forEach((one, i) => (one.position = first + i));
  }

  /** Resolves when it is durable. Call it only when the list is empty. */
  async close(epoch: number): Promise<void> {
    const closed = { epoch, position: this.#spool.next };
    this.#closed = closed;
    closed.position = await this.#spool.append([encodeClosed(epoch)]);
  }

  /** These transactions are in the log, durably here. */
  recorded(hashes: Iterable<Hash>): void {
    for (const hash of hashes) {
      const entry = this.#byTx.get(hash);
      entry?.left.delete(hash);
      if (entry?.left.size === 0) this.#remove(entry);
    }
    this.#drop();
  }

  /** Removes and returns the changes for which this is true. */
  take(isOver: (change: ReceiptedChange) => boolean): readonly ReceiptedChange[] {
    const over = [...this.#open].filter(({ change }) => isOver(change));
    for (const entry of over) this.#remove(entry);
    this.#drop();
    return over.map(({ change }) => change);
  }

  /** Another epoch has begun. */
  begun(epoch: number): void {
    if (this.#closed !== null && this.#closed.epoch < epoch) this.#closed = null;
    this.#drop();
  }

  #index(change: ReceiptedChange, position: number): Entry {
    const entry = { change, left: new Set(change.txs.map(({ hash }) => hash)), position };
    this.#open.add(entry);
    for (const { hash } of change.txs) this.#byTx.set(hash, entry);
    for (const share of change.shares) this.#shared.set(share, this.sharing(share) + 1);
    return entry;
  }

  #remove(entry: Entry): void {
    this.#open.delete(entry);
    for (const { hash } of entry.change.txs) this.#byTx.delete(hash);
    for (const share of entry.change.shares) {
      const left = this.sharing(share) - 1;
      if (left > 0) this.#shared.set(share, left);
      else this.#shared.delete(share);
    }
  }

  /** The file is a queue: only its oldest entries can go. */
  #drop(): void {
    const positions = [...this.#open].map(({ position }) => position);
    const oldest = Math.min(...positions, this.#closed?.position ?? Infinity, this.#spool.next);
    if (oldest > this.#spool.first) this.#spool.drop(oldest);
  }
}

function encodeClosed(epoch: number): Uint8Array {
  return new ByteWriter().u8(kindClosed).u64(epoch).finish();
}

/** Of a new list. No epoch has this number. */
export const firstEntry = encodeClosed(0);

function encodeChange({ epoch, untilHeight, txs }: ReceiptedChange): Uint8Array {
  const writer = new ByteWriter().u8(kindChange).u64(epoch).u64(untilHeight).u8(txs.length);
  for (const { bytes } of txs) writer.lengthPrefixed(bytes, receiptedBytesMax);
  return writer.finish();
}
