import { encodeBlock } from '../../ledger/block.ts';
import { encodeCertificate } from '../../ledger/certificate.ts';
import type { ExecutedBlock } from '../../ports/application.ts';
import type { Certificate } from '../../types/chain.ts';
import type { NodeDatabase, CommittedBlock } from '../../db/index.ts';

/** Decided blocks that are not synced in the database yet. With more of them, consensus waits for the disk. */
const pendingBlocksMax = 64;

/** The stored form of a decided block. */
export function committedBlock(executed: ExecutedBlock, certificate: Certificate, txBytesMax?: number): CommittedBlock {
  return {
    height: executed.block.header.height,
    blockId: executed.blockId,
    blockBytes: encodeBlock(executed.block, txBytesMax),
    certificateBytes: encodeCertificate(certificate),
    state: executed.state,
    writes: executed.writes,
  };
}

/**
 * Decided blocks that are being written to the database. A decided block is already durable in the write-ahead log, so the next height does not wait for
 * LMDB (the database's reads see a commit immediately). The log of a height may be dropped only after `onDurable` was called for it.
 */
export class CommitPipeline {
  readonly #store: Pick<NodeDatabase, 'commitBlock'>;
  readonly #onDurable: (height: number) => void;
  readonly #onFailure: (error: unknown) => void;
  #tail: Promise<void> = Promise.resolve();
  #pending = 0;
  #waiting: (() => void)[] = [];

  constructor(
    store: Pick<NodeDatabase, 'commitBlock'>,
    onDurable: (height: number) => void,
    onFailure: (error: unknown) => void,
  ) {
    this.#store = store;
    this.#onDurable = onDurable;
    this.#onFailure = onFailure;
  }

  get pending(): number {
    return this.#pending;
  }

  get isFull(): boolean {
    return this.#pending >= pendingBlocksMax;
  }

  /** Makes the block readable immediately. Resolves when it is durable in the database, which may start writing up to `lingerMs` later. */
  push(block: CommittedBlock, lingerMs = 0): Promise<void> {
    this.#pending += 1;
    const done = this.#store.commitBlock(block, lingerMs).then(
      () => {
        this.#pending -= 1;
        for (const wake of this.#waiting.splice(0)) wake();
        this.#onDurable(block.height);
      },
      (error: unknown) => {
        this.#onFailure(error);
        throw error;
      },
    );
    done.catch(() => undefined);
    this.#tail = done;
    return done;
  }

  /** Resolves when fewer than `pendingBlocksMax` blocks wait. */
  async room(): Promise<void> {
    while (this.isFull) await new Promise<void>((resolve) => this.#waiting.push(resolve));
  }

  /** Resolves when everything pushed so far is durable. */
  drained(): Promise<void> {
    return this.#tail;
  }
}
