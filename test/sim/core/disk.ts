import { heightOfRecord, type Effect } from '../../../src/consensus/index.ts';
import type { WalRecord } from '../../../src/types/consensus.ts';
import type { Prng } from '../world/prng.ts';

type Write = Extract<Effect, { readonly type: 'persist' }>;

/**
 * The data that survives a process: the log, which is one append-only file, and the height up to which the store has the blocks. `test/sim/disk`
 * simulates the bytes of both.
 */
export class Disk {
  /** In the order of writing. Records below `storedHeight` are dropped from the front, as in src/db/wal. */
  #writes: Write[] = [];
  #synced = 0;
  storedHeight = 0;

  get records(): readonly WalRecord[] {
    return this.#writes.flatMap(({ records }) => records);
  }

  get position(): Write['position'] | null {
    return this.#writes.at(-1)?.position ?? null;
  }

  append(write: Write): void {
    this.#writes.push(write);
  }

  /** This write and all before it are durable. */
  sync(write: Write): void {
    this.#synced = this.#writes.indexOf(write) + 1;
    while (this.#synced > 1 && this.#isDropped()) {
      this.#writes.shift();
      this.#synced -= 1;
    }
  }

  /** Some of the first unsynced writes may survive anyway. */
  crash(prng: Prng): void {
    this.#writes.length = prng.between(this.#synced, this.#writes.length);
    this.#synced = this.#writes.length;
  }

  /** Somebody restores an older store, but not the log. */
  rollBack(heights: number): void {
    this.storedHeight = Math.max(0, this.storedHeight - heights);
  }

  #isDropped(): boolean {
    return this.#writes[0]?.records.every((record) => heightOfRecord(record) <= this.storedHeight) === true;
  }
}
