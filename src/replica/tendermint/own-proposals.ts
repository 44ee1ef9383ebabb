import type { Effect, EventWithoutClock } from '../../consensus/index.ts';
import { finish } from '../../math/steps.ts';
import { inBackground } from '../../time-slicer.ts';
import type { OrderingContext } from '../ordering/ordering.ts';
import { DelayedBuild } from '../pool/delayed-build.ts';
import type { CandidateBlocks } from './candidate-blocks.ts';
import type { OpenBlock } from './open-block.ts';

/** A smaller block is built in less time than an admission takes. */
const backgroundTxsMin = 8;
/** After this share of the proposal timeout, the rest of a block is built at once. */
const backgroundShare = 0.2;

type Request = Extract<Effect, { type: 'build-block' }>;

interface Deps extends Pick<OrderingContext, 'app' | 'applier' | 'mempool' | 'now' | 'fatal'> {
  readonly candidates: CandidateBlocks;
  readonly openBlock: OpenBlock;
  readonly feed: (event: EventWithoutClock) => void;
  /** Tells the core again that the mempool needs a block. */
  readonly announce: () => void;
}

/** Builds a block when the core asks for one: at once, after a short wait for more transactions, or in the background. */
export class OwnProposals {
  readonly #deps: Deps;
  readonly #delayedBuild: DelayedBuild;
  /** Calls of `transactionsAvailable`. */
  #announcements = 0;
  #isStopped = false;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#delayedBuild = new DelayedBuild(deps.mempool, () => deps.candidates.txsMax);
  }

  request(request: Request): void {
    const { app, openBlock, candidates, feed } = this.#deps;
    const { height, round } = request;
    const sealed = app.info().height + 1 === height ? openBlock.seal() : undefined;
    if (sealed !== undefined) return feed({ type: 'block-built', height, round, built: candidates.offer(sealed) });
    // The changes that a sole validator would wait for share its next open block.
    if (openBlock.isInDemand) return this.#build(request);
    this.#delayedBuild.hold(() => this.#build(request));
  }

  transactionsAvailable(): void {
    this.#announcements += 1;
    this.#delayedBuild.transactionsAvailable();
  }

  /** A block with this many transactions was decided. */
  decided(transactions: number): void {
    this.#delayedBuild.decided(transactions, this.#deps.now());
  }

  stop(): void {
    this.#isStopped = true;
    this.#delayedBuild.stop();
  }

  /** While nobody waits for the block, the webhook answers between its transactions. The core ignores a block whose round is over. */
  #build({ height, round, allowEmpty }: Request): void {
    const { app, applier, mempool, candidates, feed, announce, now, fatal } = this.#deps;
    const steps = candidates.build(height, applier.lastCertificate, allowEmpty, () => !this.#isStopped);
    if (mempool.isAwaited || mempool.size < backgroundTxsMin)
      return feed({ type: 'block-built', height, round, built: finish(steps) });
    // The block has its time already, and must still be timely when it arrives.
    const { timeoutProposeMs, messageDelayMs } = app.info().params;
    const untilMs = now() + Math.min(timeoutProposeMs, messageDelayMs) * backgroundShare;
    const announcements = this.#announcements;
    inBackground(steps, () => !mempool.isAwaited && now() < untilMs)
      .then((built) => {
        feed({ type: 'block-built', height, round, built });
        // Without a block, the core takes the mempool to be empty, and so forgets what came during the pauses.
        if (built === null && !this.#isStopped && this.#announcements > announcements) announce();
      })
      .catch(fatal);
  }
}
