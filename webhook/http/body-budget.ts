import { ChainError } from '../../src/errors/chain-error.ts';
import type { Readable } from 'node:stream';
import { largeBytesMax, type WebhookLimits } from '../options.ts';

/** Who sent a body: a socket. */
interface Caller {
  readonly destroyed: boolean;
}

/** Limits the memory of all request bodies. Large bodies leave a quarter to small ones, so that a few very large AdmissionReviews cannot block the others. */
export class BodyBudget {
  readonly #bytesMax: number;
  readonly #smallBytesMax: number;
  readonly #shares = new Map<Reservation, Caller>();
  #used = 0;

  /** `smallBytesMax`: a body up to this size is small. */
  constructor(bytesMax: number, smallBytesMax: number) {
    this.#bytesMax = bytesMax;
    this.#smallBytesMax = smallBytesMax;
  }

  get used(): number {
    return this.#used;
  }

  /** Runs `work` with a share of the memory, and releases it when the work ends, also after an error. It does not depend on an event of the connection. */
  async hold<T>(caller: Caller, work: (share: Reservation) => Promise<T>): Promise<T> {
    const share = this.reserve();
    this.#shares.set(share, caller);
    try {
      return await work(share);
    } finally {
      this.#shares.delete(share);
      share.release();
    }
  }

  reserve(): Reservation {
    return new Reservation((bytes, total) => {
      const bytesMax = total > this.#smallBytesMax ? largeBytesMax(this.#bytesMax) : this.#bytesMax;
      const excess = this.#used + bytes - bytesMax;
      if (bytes > 0 && excess > 0 && excess > this.#abandoned())
        throw new ChainError('WEBHOOK_BODIES_FULL', { bytesMax });
      this.#used += bytes;
    });
  }

  /**
   * If a caller hangs up, the ledger still decides, and needs the body until then. Such bodies do not block other callers, unless they use as much
   * memory as all other bodies may: a slow chain makes many callers give up.
   */
  #abandoned(): number {
    let bytes = 0;
    for (const [share, caller] of this.#shares) if (caller.destroyed) bytes += share.bytes;
    return Math.min(bytes, this.#bytesMax);
  }
}

/** The memory of one body; `release` returns it, once. */
export class Reservation {
  readonly #take: (bytes: number, total: number) => void;
  #bytes = 0;

  /** `take` reserves more bytes for a body that then has `total` bytes. */
  constructor(take: (bytes: number, total: number) => void) {
    this.#take = take;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Makes the share at least `bytes`; throws WEBHOOK_BODIES_FULL. */
  growTo(bytes: number): void {
    if (bytes <= this.#bytes) return;
    this.#take(bytes - this.#bytes, bytes);
    this.#bytes = bytes;
  }

  release(): void {
    this.#take(-this.#bytes, 0);
    this.#bytes = 0;
  }
}

/**
 * Reads a body within its limits. The size in the headers is reserved before the first byte arrives, so that a body that is too large is refused
 * immediately. With `onHead`, that happens after the first chunk, which is passed to it. `onChunk` gets every chunk.
 */
export async function readBody(
  stream: Readable,
  announcedBytes: number | undefined,
  reservation: Reservation,
  limits: WebhookLimits,
  onHead?: (head: Buffer) => void,
  onChunk?: (chunk: Buffer) => void,
): Promise<Buffer<ArrayBuffer>> {
  const { bodyBytesMax, bodyTimeoutMs } = limits;
  const reserve = (received: number): void => {
    const size = Math.max(received, announcedBytes ?? 0);
    if (size > bodyBytesMax) throw new ChainError('WEBHOOK_BODY_TOO_LARGE', { bytesMax: bodyBytesMax });
    reservation.growTo(size);
  };
  if (onHead === undefined) reserve(0);
  const chunks: Buffer[] = [];
  let bytes = 0;
  const { promise: ended, resolve, reject } = Promise.withResolvers<void>();
  const onData = (chunk: Buffer): void => {
    try {
      if (bytes === 0) onHead?.(chunk);
      bytes += chunk.length;
      reserve(bytes);
      chunks.push(chunk);
      onChunk?.(chunk);
    } catch (error) {
      // The stream stays open, so that the caller gets an answer.
      stream.pause();
      reject(error);
    }
  };
  // The caller hung up, or its stream was reset.
  const onBroken = (cause?: unknown): void => {
    if (!stream.readableEnded) reject(new ChainError('WEBHOOK_BODY_BROKEN', {}, { cause }));
  };
  const timer = setTimeout(() => {
    reject(new ChainError('WEBHOOK_BODY_SLOW', { timeoutMs: bodyTimeoutMs }));
    stream.destroy();
  }, bodyTimeoutMs);
  // Events, because an iterator of the stream costs more than all the rest for a body of one chunk.
  stream.on('data', onData).on('end', resolve).on('error', onBroken).on('close', onBroken);
  if (stream.destroyed) onBroken();
  try {
    await ended;
  } finally {
    clearTimeout(timer);
    stream.off('data', onData);
  }
  if (announcedBytes !== undefined && bytes !== announcedBytes) throw new ChainError('WEBHOOK_BODY_BROKEN', {});
  return Buffer.concat(chunks.splice(0), bytes);
}
