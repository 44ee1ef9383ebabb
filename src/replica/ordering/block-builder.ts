import { certificateHashOf } from '../../ledger/certificate.ts';
import { transactionHash } from '../../ledger/transaction.ts';
import { finish, type Steps } from '../../math/steps.ts';
import type { Application, ExecutedBlock, ProposeInput } from '../../ports/application.ts';
import type { Height } from '../../types/brand.ts';
import type { Block, Certificate } from '../../types/chain.ts';
import { BlockSizeLimit } from '../pool/block-size-limit.ts';
import type { OrderingContext } from './ordering.ts';

type Deps = Pick<OrderingContext, 'app' | 'self' | 'mempool' | 'sha256' | 'now' | 'log'>;

/** The header's fields of this node's next block, other than those that follow from its transactions. */
export function nextBlockTerms(
  { app, self, sha256 }: Pick<Deps, 'app' | 'self' | 'sha256'>,
  lastCertificate: Certificate | null,
  timeMs: number,
): Omit<ProposeInput, 'txs'> {
  const { height, blockId } = app.info();
  return {
    height: (height + 1) as Height,
    proposer: self,
    timeMs,
    previous: blockId,
    lastCertificate,
    lastCertificateHash: certificateHashOf(lastCertificate, sha256),
  };
}

/** Builds and executes proposals for the next height, for any engine. Their duration limits the size of the next ones. */
export class BlockBuilder {
  readonly #deps: Deps;
  readonly #sizeLimit = new BlockSizeLimit();

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Transactions of the next block, at most. */
  get txsMax(): number {
    const { blockTxsMax, timeoutProposeMs } = this.#deps.app.info().params;
    return this.#sizeLimit.txsMax(blockTxsMax, timeoutProposeMs);
  }

  /** A block from the mempool; it may be empty. */
  build(lastCertificate: Certificate | null): ExecutedBlock {
    return finish(this.buildInSteps(lastCertificate));
  }

  /** The same in steps. The caller must not continue after another block was applied. */
  *buildInSteps(lastCertificate: Certificate | null): Steps<ExecutedBlock> {
    const { app, mempool, now } = this.#deps;
    const info = app.info();
    const startedMs = now();
    const timeMs = Math.max(startedMs, info.timeMs + 1);
    const txs = mempool.batch(info.params.blockBytesMax, this.txsMax, timeMs);
    const input = { ...nextBlockTerms(this.#deps, lastCertificate, timeMs), txs };
    const { executed, pausedMs } = yield* this.#prepare(input);
    this.#sizeLimit.note(txs.length, now() - startedMs - pausedMs);
    this.#dropRefused(txs, executed);
    return executed;
  }

  /** The pauses say nothing about how long the other nodes need for the block. */
  *#prepare(input: ProposeInput): Steps<{ readonly executed: ExecutedBlock; readonly pausedMs: number }> {
    const { app, now } = this.#deps;
    const steps = app.prepareInSteps?.(input);
    if (steps === undefined) return { executed: app.prepareProposal(input), pausedMs: 0 };
    for (let pausedMs = 0; ;) {
      const next = steps.next();
      if (next.done === true) return { executed: next.value, pausedMs };
      const fromMs = now();
      yield;
      pausedMs += now() - fromMs;
    }
  }

  /** Executes the proposal of a peer. */
  execute(block: Block): ReturnType<Application['processProposal']> {
    const { app, now, log } = this.#deps;
    const startedMs = now();
    const result = app.processProposal(block);
    this.#sizeLimit.note(block.txs.length, now() - startedMs);
    const { height, proposer } = block.header;
    if (!result.ok)
      log.warn({ height, proposer, code: result.code, reason: result.message }, 'refused an invalid block');
    return result;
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
      mempool.drop(hash);
    }
  }
}
