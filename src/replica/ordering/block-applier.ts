import type { Application, ExecutedBlock } from '../../ports/application.ts';
import type { Certificate } from '../../types/chain.ts';
import { committedBlock, type CommitPipeline } from '../blocks/commit-pipeline.ts';
import type { Mempool } from '../pool/mempool.ts';

/** While catching up, nobody waits for a single block, and every transaction of the database writes the same pages again. */
const syncedLingerMs = 300;

/** A block is decided and durable. `isSynced`: it came from a peer with its certificate. */
export type CommitListener = (executed: ExecutedBlock, certificate: Certificate, isSynced: boolean) => void;

interface Deps {
  readonly app: Pick<Application, 'info' | 'commit' | 'txBytesMax'>;
  readonly pipeline: CommitPipeline;
  readonly mempool: Pick<Mempool, 'remove'>;
  /** Certificate of the last committed block; null at genesis. */
  readonly lastCertificate: Certificate | null;
  /** Reads now see the state after the block, and its transactions have left the mempool. The next height has not begun yet. */
  readonly onApplied: (executed: ExecutedBlock) => void;
  /** A block of `applySynced` is durable, and is about to be reported. */
  readonly onSynced: (certificate: Certificate) => void;
  /** Called once for each block, in the order of the heights. */
  readonly onCommitted: CommitListener;
}

/**
 * Applies blocks to the state machine and the database, whether an engine decided them or a peer sent them. A block is applied at once, but reported
 * only when it is durable, and after all blocks below it: waiting clients get their answers from these reports.
 */
export class BlockApplier {
  readonly #deps: Deps;
  #lastCertificate: Certificate | null;
  /** Lowest height first. */
  readonly #unreported: Parameters<CommitListener>[] = [];
  #syncing = 0;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#lastCertificate = deps.lastCertificate;
  }

  get lastCertificate(): Certificate | null {
    return this.#lastCertificate;
  }

  /** Number of blocks that are applied but not reported yet. */
  get unreported(): number {
    return this.#unreported.length;
  }

  /** True while blocks of peers are applied but not durable. No log of an engine has them, so it must sign nothing above them yet. */
  get isSyncing(): boolean {
    return this.#syncing > 0;
  }

  /** Resolves when the database has all applied blocks durably. */
  stored(): Promise<void> {
    return this.#deps.pipeline.drained();
  }

  /** Calls `next` when the database can take another block; immediately if it can already. */
  whenStoreHasRoom(next: () => void): void {
    const { pipeline } = this.#deps;
    if (pipeline.isFull) void pipeline.room().then(next);
    else next();
  }

  /**
   * Applies a block without a report, as in a recovery. The database may wait `lingerMs` for further blocks, and write them together. Idempotent for one
   * height. Resolves when the block is durable in the database.
   */
  apply(executed: ExecutedBlock, certificate: Certificate, lingerMs = 0): Promise<void> {
    const { app, pipeline, mempool, onApplied } = this.#deps;
    if (app.info().height >= executed.block.header.height) return pipeline.drained();
    // The state machine reads from the database, which shows a commit from the moment of the call.
    const durable = pipeline.push(committedBlock(executed, certificate, app.txBytesMax), lingerMs);
    app.commit(executed);
    this.#lastCertificate = certificate;
    for (const { hash } of executed.txs) mempool.remove(hash);
    onApplied(executed);
    return durable;
  }

  /** Applies a block that the engine decided. The engine must call `reportThrough` when it is durable, in its own log or in the database. */
  applyDecided(executed: ExecutedBlock, certificate: Certificate, lingerMs: number): Promise<void> {
    const durable = this.apply(executed, certificate, lingerMs);
    this.#unreported.push([executed, certificate, false]);
    return durable;
  }

  /**
   * Applies a block that arrived with its verified certificate. When it is durable, the caller must call `confirmSynced`. With `moreFollow`, the
   * store waits for the next ones.
   */
  applySynced(executed: ExecutedBlock, certificate: Certificate, moreFollow: boolean): Promise<void> {
    const durable = this.apply(executed, certificate, moreFollow ? syncedLingerMs : 0);
    this.#syncing += 1;
    this.#unreported.push([executed, certificate, true]);
    return durable;
  }

  /** The application has switched to a fetched state, that after this block. When it is durable, the caller must call `confirmSynced`. */
  skipTo(certificate: Certificate): void {
    this.#lastCertificate = certificate;
    this.#syncing += 1;
  }

  confirmSynced(certificate: Certificate): void {
    this.#syncing -= 1;
    this.#deps.onSynced(certificate);
    this.reportThrough(certificate.height);
  }

  /** Reports all blocks up to `height`. Log and store are written in order, so if one block is durable, all before it are too. */
  reportThrough(height: number): void {
    for (let next = this.#unreported[0]; next !== undefined && next[1].height <= height; next = this.#unreported[0]) {
      this.#unreported.shift();
      this.#deps.onCommitted(...next);
    }
  }
}
