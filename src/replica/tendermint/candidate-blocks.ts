import { encodeWalRecord } from '../../codec/consensus-wal.ts';
import type { BlockVerdict, ConsensusEvent } from '../../consensus/index.ts';
import { encodeBlock } from '../../ledger/block.ts';
import { certificateHashOf } from '../../ledger/certificate.ts';
import { BLOCK_BYTES_CAP } from '../../schema/limits.ts';
import { transactionHash } from '../../ledger/transaction.ts';
import type { ExecutedBlock } from '../../ports/application.ts';
import type { Hash, Height } from '../../types/brand.ts';
import type { Block, Certificate } from '../../types/chain.ts';
import type { WalRecord } from '../../types/consensus.ts';
import type { BlockExchange } from './block-exchange.ts';
import { BlockSizeLimit } from '../pool/block-size-limit.ts';
import type { OrderingContext } from '../ordering/ordering.ts';

interface Deps extends Pick<OrderingContext, 'app' | 'self' | 'mempool' | 'sha256' | 'now' | 'log'> {
  readonly exchange: Pick<BlockExchange, 'get' | 'put'>;
}

type Built = Extract<ConsensusEvent, { type: 'block-built' }>['built'];

/** Blocks of the height in progress that this node has executed: its own and those of peers. */
export class CandidateBlocks {
  readonly #deps: Deps;
  readonly #executed = new Map<Hash, ExecutedBlock>();
  readonly #sizeLimit = new BlockSizeLimit();

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  get(blockId: Hash): ExecutedBlock | undefined {
    return this.#executed.get(blockId);
  }

  /** Transactions of the next block, at most. */
  get txsMax(): number {
    const { blockTxsMax, timeoutProposeMs } = this.#deps.app.info().params;
    return this.#sizeLimit.txsMax(blockTxsMax, timeoutProposeMs);
  }

  /** The height is decided. */
  clear(): void {
    this.#executed.clear();
  }

  /** Builds a block from the mempool, and offers it to peers. Null if it would be empty and must not be, or if the height is over. */
  build(height: Height, lastCertificate: Certificate | null, allowEmpty: boolean): Built {
    const { app, mempool, exchange, self, sha256, now } = this.#deps;
    const info = app.info();
    if (info.height + 1 !== height) return null;
    const { blockBytesMax } = info.params;
    const startedMs = now();
    const timeMs = Math.max(startedMs, info.timeMs + 1);
    const txs = mempool.batch(blockBytesMax, this.txsMax, timeMs);
    const executed = app.prepareProposal({
      height,
      proposer: self,
      timeMs,
      previous: info.blockId,
      lastCertificate,
      lastCertificateHash: certificateHashOf(lastCertificate, sha256),
      txs,
    });
    this.#sizeLimit.note(txs.length, now() - startedMs);
    this.#dropRefused(txs, executed);
    if (executed.txs.length === 0 && !allowEmpty) return null;
    const { blockId, block } = executed;
    this.#executed.set(blockId, executed);
    exchange.put(blockId, block);
    return { blockId, timeMs: block.header.timeMs, appHash: block.header.appHash };
  }

  /** Records as the log stores them, with the bodies of their blocks. A block that came from a peer in the meantime needs no record. */
  encodeRecords(records: readonly WalRecord[]): Uint8Array[] {
    const { height } = this.#deps.app.info();
    return records
      .filter((record) => record.kind !== 'block' || record.height > height)
      .map((record) => encodeWalRecord({ record, body: this.#bodyOf(record) }, BLOCK_BYTES_CAP));
  }

  #bodyOf(record: WalRecord): Uint8Array | null {
    if (record.kind !== 'block') return null;
    const block = this.get(record.blockId)?.block ?? this.#deps.exchange.get(record.blockId);
    if (block === undefined)
      throw new Error(`the body of block ${record.blockId} must be logged, but this node does not have it`);
    return encodeBlock(block, this.#deps.app.txBytesMax);
  }

  /** Executes a received block and tells whether it is valid; null if its height is over. */
  verdict(height: Height, blockId: Hash, block: Block): BlockVerdict | null {
    const { app, now, log } = this.#deps;
    if (app.info().height + 1 !== height) return null;
    const startedMs = now();
    const result = app.processProposal(block);
    this.#sizeLimit.note(block.txs.length, now() - startedMs);
    if (!result.ok) {
      log.warn({ height, blockId, code: result.code, reason: result.message }, 'refused an invalid block');
      return { ok: false, detail: `${result.code}: ${result.message}` };
    }
    this.#executed.set(blockId, result.executed);
    return this.verdictOf(result.executed);
  }

  verdictOf(executed: ExecutedBlock): BlockVerdict {
    const { proposer, timeMs, appHash } = executed.block.header;
    const index = this.#deps.app.info().validators.findIndex(({ id }) => id === proposer);
    return { ok: true, proposer: index, timeMs, appHash };
  }

  /**
   * Drops transactions that the state machine refused: it would refuse them again, and each block would try them.
   */
  #dropRefused(offered: readonly Uint8Array[], executed: ExecutedBlock): void {
    if (offered.length === executed.txs.length) return;
    const { app, mempool, now, sha256 } = this.#deps;
    const taken = new Set(executed.txs.map(({ hash }) => hash));
    for (const bytes of offered) {
      const hash = transactionHash(bytes, sha256);
      if (taken.has(hash)) continue;
      // One that still passes the check met a limit of the block: it waits for the next.
      if (executed.txs.length > 0 && app.checkTx(bytes, now()).ok) continue;
      mempool.remove(hash);
    }
  }
}
