import type { ChangeAttributes } from '../../src/types/change.ts';
import { withTimeout } from '../with-timeout.ts';

/** Without the subresource, because an autoscaler writes `scale`. */
export const objectKey = ({ group, resource, namespace, name }: ChangeAttributes): string =>
  `${group}/${resource}/${namespace}/${name}`;

/** The objects that have a write in this node's spool which is not in the log yet. It does not know the writes from before a restart. */
export class SpooledObjects {
  /** The position of each object's newest write, oldest first. */
  readonly #positions = new Map<string, number>();
  readonly #waiters = new Map<() => void, number>();

  added(object: ChangeAttributes, position: number): void {
    this.#positions.delete(objectKey(object));
    this.#positions.set(objectKey(object), position);
  }

  /** The log has all entries before this position. */
  recordedBefore(next: number): void {
    for (const [key, position] of this.#positions) {
      if (position >= next) break;
      this.#positions.delete(key);
    }
    for (const [resolve, position] of this.#waiters) if (position < next) resolve();
  }

  has(key: string): boolean {
    return this.#positions.has(key);
  }

  /** Resolves when the writes of the object that are in the spool now are in the log, and after `limitMs` at the latest. */
  async untilRecorded(key: string, limitMs: number): Promise<void> {
    const position = this.#positions.get(key);
    if (position === undefined) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#waiters.set(resolve, position);
    await withTimeout(limitMs, promise);
    this.#waiters.delete(resolve);
  }
}
