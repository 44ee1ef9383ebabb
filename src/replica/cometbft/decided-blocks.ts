import { isChainError } from '../../errors/chain-error.ts';
import { certificateOfCommit } from '../../ledger/cometbft/rpc-json.ts';
import { decodeCometTransactions } from '../../ledger/cometbft/transactions.ts';
import type { Block, Certificate } from '../../types/chain.ts';
import { verifyCertificate } from '../../vote-formats.ts';
import { isPeersFault } from '../blocks/blame.ts';
import { requireBody } from '../blocks/block-body.ts';
import { executeCertified } from '../blocks/sync.ts';
import type { Halt, OrderingContext } from '../ordering/ordering.ts';
import type { CometChild } from './child.ts';

type Deps = Pick<OrderingContext, 'app' | 'applier' | 'chain' | 'sha256' | 'verify' | 'decided' | 'metrics' | 'fatal'>;

/** Brings the blocks that CometBFT has stored into the ledger, each with its commit as the certificate. Peers may deliver the same blocks first. */
export class DecidedBlocks {
  readonly #deps: Deps;
  readonly #fromHeight: number;
  readonly #halt: (reason: Halt) => void;
  #queue: Promise<void> = Promise.resolve();
  #compared: CometChild['finalized'] = null;

  constructor(deps: Deps, fromHeight: number, halt: (reason: Halt) => void) {
    this.#deps = deps;
    this.#fromHeight = fromHeight;
    this.#halt = halt;
  }

  /** Resolves when the node's store has them durably. Rejects if CometBFT does not answer, or shows a commit that proves nothing. */
  apply(child: CometChild): Promise<void> {
    const applied = this.#queue.then(() => this.#applyAll(child));
    this.#queue = applied.catch(() => undefined);
    return applied;
  }

  get settled(): Promise<void> {
    return this.#queue;
  }

  /** Halts if the certificate proves another block than the one that the ledger has at its height. */
  showsFork(other: Certificate): boolean {
    const { app, chain, verify, decided } = this.#deps;
    const { height } = other;
    const own = height > app.info().height ? undefined : decided(height);
    if (own === undefined || own.blockId === other.blockId) return false;
    try {
      const voteKeys = app.validatorsAt(height).map(({ voteKey }) => voteKey);
      verifyCertificate({ chain, voteKeys, verify, comet: own.comet }, other);
    } catch (error) {
      if (isPeersFault(error)) return false;
      throw error;
    }
    this.#halt({ code: 'CONSENSUS_FORK', height, decided: own, other });
    return true;
  }

  async #applyAll(child: CometChild): Promise<void> {
    const { app, applier, sha256 } = this.#deps;
    await this.#compare(child);
    for (let height = this.#next(child); height !== null; height = this.#next(child)) {
      const { finalized, rpc } = child;
      const txs = finalized?.height === height ? finalized.txs : await rpc.transactionsAt(height);
      const signedHeader = await rpc.signedHeaderAt(height);
      if (this.#next(child) !== height) continue;
      // Not earlier: if a peer's block came first, the next call must compare the two.
      if (finalized?.height === height) this.#compared = finalized;
      const certificate = certificateOfCommit(signedHeader, txs, app.info().validators, sha256);
      await this.#applyOne(decodeCometTransactions(txs, sha256).block, certificate, child.proposedHeight === height);
    }
    // The last one may have come from a peer, and wait for the database.
    if (app.info().lastComet?.height === child.height || applier.isSyncing) await applier.stored();
  }

  /** CometBFT's height of the ledger's next block, if CometBFT has it. */
  #next(child: CometChild): number | null {
    const { app } = this.#deps;
    const { comet } = app.info();
    const isStored = comet?.fromHeight === this.#fromHeight && comet.height <= child.height;
    return isStored && child.isUp && app.outdated() === null ? comet.height : null;
  }

  /** `isFresh`: this node saw its proposal, so its time and round say something about the present. */
  async #applyOne(block: Block, certificate: Certificate, isFresh: boolean): Promise<void> {
    const { applier, sha256, metrics, fatal } = this.#deps;
    try {
      const deps = { ...this.#deps, requireBody: (each: Block) => requireBody(each, sha256) };
      const executed = executeCertified(deps, block, certificate);
      if (isFresh) {
        metrics.decided(certificate.round, executed.txs.length);
        await applier.applyDecided(executed, certificate, 0);
        applier.reportThrough(certificate.height);
      } else {
        await applier.applySynced(executed, certificate, false);
        applier.confirmSynced(certificate);
      }
    } catch (error) {
      if (isChainError(error, 'STATE_DIVERGENCE')) {
        if (block.lastCertificate === null || !this.showsFork(block.lastCertificate))
          this.#halt({ code: 'STATE_DIVERGENCE', height: certificate.height });
      } else if (!isPeersFault(error)) fatal(error);
      throw error;
    }
  }

  /** A block that the ledger has already must be the same one. */
  async #compare({ finalized, rpc }: CometChild): Promise<void> {
    const { app, decided, sha256 } = this.#deps;
    if (finalized === null || finalized === this.#compared || finalized.txs.length === 0) return;
    if (finalized.height >= (app.info().comet?.height ?? 0)) return;
    this.#compared = finalized;
    const { block, blockId } = decodeCometTransactions(finalized.txs, sha256);
    const { height } = block.header;
    if ((decided(height)?.blockId ?? blockId) === blockId) return;
    const signedHeader = await rpc.signedHeaderAt(finalized.height);
    this.showsFork(certificateOfCommit(signedHeader, finalized.txs, app.validatorsAt(height), sha256));
  }
}
