import { setTimeout as sleep } from 'node:timers/promises';
import { quorumOf } from '../../math/quorum.ts';
import type { Application } from '../../ports/application.ts';
import type { PeerNetwork } from '../../ports/network.ts';
import type { ValidatorId } from '../../types/brand.ts';
import { heightOfProgress } from './signing-fence.ts';

const askIntervalMs = 100;
const askTimeoutMs = 1_000;
/** Tolerated distance in heights: a working chain decides some blocks before its answer arrives. */
const lagBlocksMax = 2;
/**
 * After this many attempts in a row with too few answers, it is an outage that waiting does not end: 3 s if nobody is connected, and longer if
 * connected peers do not answer. Attempts are counted, not timed: while a busy machine starts this node, seconds can pass without a chance to receive
 * an answer.
 */
const failedAttemptsMax = 30;

interface Deps {
  readonly network: Pick<PeerNetwork, 'connected' | 'request'>;
  readonly app: Pick<Application, 'info'>;
  /** Having the blocks is not enough while the engine is a process that still looks for its peers. */
  readonly isEngineStarting?: () => boolean;
}

/**
 * A node that has just started does not know how much it has missed. An operator who restarts nodes one after the other stops the next one when this
 * one says that it is ready. If two nodes do not take part, the chain stops. So this node asks the others for their height, and is not ready before
 * it has reached it.
 */
export class StartupSyncCheck {
  readonly #deps: Deps;
  #isDone = false;
  /** Height of the others; null until enough have answered. */
  #peerHeight: number | null = null;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** In readable form; empty when this node has caught up. */
  get reason(): string {
    if (this.#isDone) return '';
    if (this.#deps.isEngineStarting?.() === true) return 'its engine is starting';
    return this.#peerHeight === null
      ? 'it does not know the height of the other nodes yet'
      : `it is catching up to height ${this.#peerHeight}`;
  }

  /** Resolves when this node has caught up, was stopped, or is alone. */
  async resolve(): Promise<void> {
    let failedAttempts = 0;
    while (!this.#isDone) {
      this.#peerHeight = await this.#ask();
      failedAttempts = this.#peerHeight === null ? failedAttempts + 1 : 0;
      const isCaughtUp = this.#peerHeight !== null && this.#deps.app.info().height + lagBlocksMax >= this.#peerHeight;
      const isTakingPart = isCaughtUp && this.#deps.isEngineStarting?.() !== true;
      if (isTakingPart || failedAttempts >= failedAttemptsMax) this.#isDone = true;
      else await sleep(askIntervalMs);
    }
  }

  stop(): void {
    this.#isDone = true;
  }

  /** A height that some honest validator has reached, even if others lie about theirs; null if too few answer. */
  async #ask(): Promise<number | null> {
    const { network, app } = this.#deps;
    const answers = await Promise.all(network.connected().map((peer) => this.#heightOf(peer)));
    const heights = answers.filter((height) => height !== null).sort((a, b) => b - a);
    const { length } = app.info().validators;
    const quorum = quorumOf(length);
    if (heights.length < quorum - 1) return null;
    return heights[Math.min(length - quorum, heights.length - 1)] ?? 0;
  }

  async #heightOf(peer: ValidatorId): Promise<number | null> {
    const answer = this.#deps.network.request(peer, 'progress', new Uint8Array(), askTimeoutMs);
    // A peer that is gone, or sends an unreadable answer, has not answered.
    return answer.then(heightOfProgress).catch(() => null);
  }
}
