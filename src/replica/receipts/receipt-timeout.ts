import type { Hash } from '../../types/brand.ts';

const timeoutMinMs = 100;
/** After this time the block comes anyway: see `batchDelayMs` in src/replica/pool/mempool.ts. */
const timeoutMaxMs = 400;

/**
 * How long a webhook waits for receipts before it tells the validators that it needs a block. Receipts take longer between distant validators and on a busy
 * machine, which a block for each change would make busier. So the time doubles when receipts still came first, and halves when the block did.
 */
export class ReceiptTimeout {
  #ms = timeoutMinMs;
  #expedited: ReadonlySet<Hash> = new Set();

  get ms(): number {
    return this.#ms;
  }

  /** The validators were told that these wait. */
  ended(waiting: readonly Hash[]): void {
    this.#expedited = new Set(waiting);
  }

  /** A quorum of receipts has answered. */
  receipted(tx: Hash): void {
    if (this.#expedited.has(tx)) this.#adjust(this.#ms * 2);
  }

  recorded(txs: readonly Hash[]): void {
    if (txs.some((tx) => this.#expedited.has(tx))) this.#adjust(this.#ms / 2);
  }

  /** Once for all that waited. */
  #adjust(ms: number): void {
    this.#expedited = new Set();
    this.#ms = Math.min(timeoutMaxMs, Math.max(timeoutMinMs, ms));
  }
}
