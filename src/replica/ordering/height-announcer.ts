import { ByteReader, ByteWriter } from '../../codec/index.ts';
import type { Height, ValidatorId } from '../../types/brand.ts';
import type { OrderingContext } from './ordering.ts';

/** First byte of such a frame on the consensus channel. The embedded engine counts its own kinds from 1. */
export const heightKind = 16;
const announceAfterMs = 200;
/** An engine that is at most this many blocks behind gets `engineWaitMs` to deliver them. */
const nearBlocks = 2;
const engineWaitMs = 1_000;

type Deps = Pick<OrderingContext, 'app' | 'network' | 'onSyncWanted'>;

/**
 * Tells peers the height of this node, so that those who lack blocks fetch them. Only the embedded engine does that by itself, and only with peers
 * that run it too. So this is how a node learns of a move that it has missed, and follows the chain while its CometBFT does not run.
 */
export class HeightAnnouncer {
  readonly #deps: Deps;
  #announcing: NodeJS.Timeout | undefined;
  readonly #waiting = new Map<ValidatorId, { readonly timer: NodeJS.Timeout; newest: number }>();

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Announces the height a little later, when peers that take part have it too. */
  blockApplied(): void {
    const { app, network } = this.#deps;
    const { height } = app.info();
    this.#announcing ??= setTimeout(() => {
      this.#announcing = undefined;
      network.broadcast('consensus', frameOf(height));
      if (app.info().height > height) this.blockApplied();
    }, announceAfterMs);
  }

  onPeerUp(peer: ValidatorId): void {
    const { app, network } = this.#deps;
    network.send(peer, 'consensus', frameOf(app.info().height));
  }

  /** `hasEngine`: an engine delivers blocks here. Throws CODEC_BINARY_*. */
  onFrame(from: ValidatorId, frame: Uint8Array, hasEngine: boolean): void {
    const reader = new ByteReader(frame.subarray(1));
    const height = reader.u64();
    reader.end();
    if (hasEngine && height <= this.#deps.app.info().height + nearBlocks) this.#fetchLater(from, height);
    else this.#fetch(from, height);
  }

  stop(): void {
    clearTimeout(this.#announcing);
    for (const { timer } of this.#waiting.values()) clearTimeout(timer);
  }

  #fetch(from: ValidatorId, height: number): void {
    if (height > this.#deps.app.info().height) this.#deps.onSyncWanted((height + 1) as Height, from);
  }

  #fetchLater(from: ValidatorId, height: number): void {
    if (height <= this.#deps.app.info().height) return;
    const waiting = this.#waiting.get(from);
    if (waiting !== undefined) return void (waiting.newest = height);
    const timer = setTimeout(() => {
      const newest = this.#waiting.get(from)?.newest ?? height;
      this.#waiting.delete(from);
      this.#fetch(from, height);
      if (newest > height) this.#fetchLater(from, newest);
    }, engineWaitMs);
    this.#waiting.set(from, { timer, newest: height });
  }
}

function frameOf(height: number): Uint8Array {
  return new ByteWriter().u8(heightKind).u64(height).finish();
}
