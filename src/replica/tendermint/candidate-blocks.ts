import { encodeWalRecord } from '../../codec/consensus-wal.ts';
import type { BlockVerdict, ConsensusEvent } from '../../consensus/index.ts';
import { encodeBlock } from '../../ledger/block.ts';
import type { Steps } from '../../math/steps.ts';
import { BLOCK_BYTES_CAP } from '../../schema/limits.ts';
import type { ExecutedBlock } from '../../ports/application.ts';
import type { Hash, Height } from '../../types/brand.ts';
import type { Block, Certificate } from '../../types/chain.ts';
import type { WalRecord } from '../../types/consensus.ts';
import type { BlockExchange } from './block-exchange.ts';
import { BlockBuilder } from '../ordering/block-builder.ts';
import type { OrderingContext } from '../ordering/ordering.ts';

interface Deps extends Pick<OrderingContext, 'app' | 'self' | 'mempool' | 'sha256' | 'now' | 'log'> {
  readonly exchange: Pick<BlockExchange, 'get' | 'put'>;
}

type Built = Extract<ConsensusEvent, { type: 'block-built' }>['built'];

/** Blocks of the height in progress that this node has executed: its own and those of peers. */
export class CandidateBlocks {
  readonly #deps: Deps;
  readonly #executed = new Map<Hash, ExecutedBlock>();
  readonly #builder: BlockBuilder;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#builder = new BlockBuilder(deps);
  }

  get(blockId: Hash): ExecutedBlock | undefined {
    return this.#executed.get(blockId);
  }

  /** Transactions of the next block, at most. */
  get txsMax(): number {
    return this.#builder.txsMax;
  }

  /** The height is decided. */
  clear(): void {
    this.#executed.clear();
  }

  /**
   * Builds a block from the mempool, and offers it to peers. Null if it would be empty and must not be, or if the height is over or `isWanted` returns
   * false before one of the steps.
   */
  *build(
    height: Height,
    lastCertificate: Certificate | null,
    allowEmpty: boolean,
    isWanted: () => boolean,
  ): Steps<Built> {
    const steps = this.#builder.buildInSteps(lastCertificate);
    while (isWanted() && this.#deps.app.info().height + 1 === height) {
      const next = steps.next();
      if (next.done === true) return next.value.txs.length > 0 || allowEmpty ? this.offer(next.value) : null;
      yield;
    }
    return null;
  }

  /** Offers a block of this node to peers. */
  offer(executed: ExecutedBlock): Built {
    const { blockId, block } = executed;
    this.#executed.set(blockId, executed);
    this.#deps.exchange.put(blockId, block);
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
      throw new Error(
        `the body of block ${record.blockId} must be written to the write-ahead log, but this node does not have it`,
      );
    return encodeBlock(block, this.#deps.app.txBytesMax);
  }

  /** Executes a received block and tells whether it is valid; null if its height is over. */
  verdict(height: Height, blockId: Hash, block: Block): BlockVerdict | null {
    if (this.#deps.app.info().height + 1 !== height) return null;
    const result = this.#builder.execute(block);
    if (!result.ok) return { ok: false, detail: `${result.code}: ${result.message}` };
    this.#executed.set(blockId, result.executed);
    return this.verdictOf(result.executed);
  }

  verdictOf(executed: ExecutedBlock): BlockVerdict {
    const { proposer, timeMs, appHash } = executed.block.header;
    const index = this.#deps.app.info().validators.findIndex(({ id }) => id === proposer);
    return { ok: true, proposer: index, timeMs, appHash };
  }
}
