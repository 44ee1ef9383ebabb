import type { Hash } from '../types/brand.ts';

/** Longer than a write of the store waits for its record. */
const LIFE_MS = 15_000;
const BYTES_MAX = 32 * 1024 * 1024;

interface PassingBody {
  readonly bytes: Uint8Array;
  /** The organisations whose nodes may fetch it. */
  readonly orgs: readonly string[];
}

/** Holds bodies that must not reach the disk in memory, for the seconds in which the store compares a write with its record. */
export class PassingBodies {
  /** Oldest first. */
  readonly #held = new Map<Hash, PassingBody & { readonly timer: NodeJS.Timeout }>();
  #bytes = 0;

  add(hash: Hash, body: PassingBody): void {
    this.#drop(hash);
    this.#held.set(hash, { ...body, timer: setTimeout(() => this.#drop(hash), LIFE_MS).unref() });
    this.#bytes += body.bytes.length;
    for (const oldest of this.#held.keys()) {
      if (this.#bytes <= BYTES_MAX) break;
      this.#drop(oldest);
    }
  }

  get(hash: Hash): PassingBody | undefined {
    return this.#held.get(hash);
  }

  #drop(hash: Hash): void {
    const held = this.#held.get(hash);
    clearTimeout(held?.timer);
    this.#bytes -= held?.bytes.length ?? 0;
    this.#held.delete(hash);
  }
}
