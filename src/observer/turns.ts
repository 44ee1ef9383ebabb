/** Long enough for the report of the replica before to reach the log. */
export const TURN_MS = 3_000;
/** Whoever has something to report asks much more often than this. */
const FORGET_AFTER_MS = 10_000;

interface Deps {
  /** Whether this node is one of several replicas. */
  readonly isShared: () => boolean;
  /** 0 for the replica on duty and for a node without replicas; Infinity while it is no validator. */
  readonly place: () => number;
  /** Milliseconds of a clock that never jumps. */
  readonly now: () => number;
}

/**
 * All replicas watch, and the chain counts them as one observer. The one on duty reports at once. Each of the others reports only what the log still
 * lacks when its turn comes, so nothing is lost if the one on duty dies, or does not see it.
 */
export class Turns {
  readonly #deps: Deps;
  readonly #waiting = new Map<string, { readonly sinceMs: number; readonly askedMs: number }>();

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  get isShared(): boolean {
    return this.#deps.isShared();
  }

  get isFirst(): boolean {
    return this.#deps.place() === 0;
  }

  get waitMs(): number {
    return this.#deps.place() * TURN_MS;
  }

  /** Whether this node may send the report that `key` names. Ask again for as long as the log lacks it. */
  isDue(key: string): boolean {
    if (this.isFirst) return true;
    const nowMs = this.#deps.now();
    // The map is in the order of the last question.
    for (const [other, { askedMs }] of this.#waiting) {
      if (nowMs - askedMs < FORGET_AFTER_MS) break;
      this.#waiting.delete(other);
    }
    const sinceMs = this.#waiting.get(key)?.sinceMs ?? nowMs;
    this.#waiting.delete(key);
    this.#waiting.set(key, { sinceMs, askedMs: nowMs });
    return nowMs - sinceMs >= this.waitMs;
  }
}
