/** A sync of a fast disk takes less. */
const quickMs = 1;
/**
 * If this many syncs in a row are slow, the disk is slow. With fewer, the machine may be busy, and a fast sync ends late because the thread gets no
 * CPU.
 */
const slowInARow = 16;
/** A single sync that takes this long means that the disk hangs. */
const stallMs = 50;
/**
 * How long the thread pool then does the syncs before this thread tries again. The time doubles while the trouble recurs, so that one hiccup costs
 * little, and even a hanging disk rarely blocks the event loop.
 */
const [restMinMs, restMaxMs] = [1_000, 30_000];

/**
 * Decides whether to sync in the thread of the event loop. A fast disk syncs in 0.1 ms. That is less than the two switches to and from the thread
 * pool, each of which waits for a CPU on a busy machine. Consensus has no other work for this height before the sync is complete. A slow disk
 * must not block the event loop: then the thread pool does the syncs.
 */
export class SyncPace {
  readonly #now: () => number;
  #slow = 0;
  #restMs = restMinMs;
  #restsUntilMs = Number.NEGATIVE_INFINITY;

  /** Milliseconds, monotonic. */
  constructor(now: () => number) {
    this.#now = now;
  }

  get isQuick(): boolean {
    return this.#now() >= this.#restsUntilMs;
  }

  /** Runs a blocking sync. One that fails counts like any other, and throws. */
  timed(sync: () => void): void {
    const fromMs = this.#now();
    try {
      sync();
    } finally {
      const nowMs = this.#now();
      this.#note(nowMs - fromMs, nowMs);
    }
  }

  #note(tookMs: number, nowMs: number): void {
    this.#slow = tookMs > quickMs ? this.#slow + 1 : 0;
    if (tookMs < stallMs && this.#slow < slowInARow) return;
    this.#slow = 0;
    const recurs = nowMs - tookMs - this.#restsUntilMs < restMaxMs;
    this.#restMs = recurs ? Math.min(restMaxMs, 2 * this.#restMs) : restMinMs;
    this.#restsUntilMs = nowMs + this.#restMs;
  }
}
