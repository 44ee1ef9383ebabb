import type { Expiring, ExpiringByHeight } from './documents.ts';
import type { Execution } from './execution.ts';
import { expiryEntryKey, expiryQueueKey, heightExpiryKey, type Entry } from './state-keys.ts';
import type { StateKey } from '../types/brand.ts';

/**
 * Keys that are deleted after some time, such as natural keys and waiting witnesses. There is a queue for each range of
 * lifetimes, with one entry for each block. So a block writes two documents for each queue, however many keys it adds,
 * and a key that lives for a day does not delay those that live for seconds.
 */
const LONGEST_MS = 400 * 86_400_000;
const HORIZONS_MS: readonly number[] = [15_000, 120_000, 900_000, 7_200_000, 90_000_000, LONGEST_MS];
/** About this many keys are deleted in one block at most; the next blocks delete the rest. */
const DROPPED_MAX = 20_000;

/** Writes a document that is deleted in the first block after `untilMs` with room for it. */
export function putExpiring<T extends Partial<Expiring>>(
  x: Execution,
  key: StateKey<T>,
  value: NoInfer<T> & Expiring,
): void {
  x.docs.put(key, value);
  x.expiring.push({ untilMs: value.untilMs, key });
}

/** Writes a document that is deleted after the block `untilHeight`. */
export function putUntilHeight<T extends Partial<ExpiringByHeight>>(
  x: Execution,
  key: StateKey<T>,
  value: NoInfer<T> & ExpiringByHeight,
): void {
  x.docs.put(key, value);
  x.expiring.push({ untilHeight: value.untilHeight, key });
}

/** At the end of a block: adds its new keys to the ends of the queues. */
export function storeExpiring(x: Execution): void {
  const byHorizon = new Map<number, Entry>();
  const byHeight = new Map<number, StateKey<Partial<ExpiringByHeight>>[]>();
  for (const one of x.expiring) {
    if ('untilHeight' in one) {
      byHeight.set(one.untilHeight, [...(byHeight.get(one.untilHeight) ?? []), one.key]);
      continue;
    }
    const { key, untilMs } = one;
    const horizon = HORIZONS_MS.find((ms) => untilMs - x.timeMs <= ms) ?? LONGEST_MS;
    const entry = byHorizon.get(horizon);
    if (entry === undefined) byHorizon.set(horizon, { untilMs, keys: [key] });
    else {
      entry.keys.push(key);
      entry.untilMs = Math.max(entry.untilMs, untilMs);
    }
  }
  for (const [height, keys] of byHeight) {
    const at = heightExpiryKey(height + 1);
    x.docs.put(at, [...(x.docs.get(at) ?? []), ...keys]);
  }
  for (const [horizon, entry] of byHorizon) {
    const queue = x.docs.get(expiryQueueKey(horizon)) ?? { head: 0, tail: 0 };
    x.docs.put(expiryEntryKey(horizon, queue.tail), entry);
    x.docs.put(expiryQueueKey(horizon), { head: queue.head, tail: queue.tail + 1 });
  }
}

/** At the start of a block: deletes whole expired entries, oldest first. */
export function dropExpired(x: Execution): void {
  const passed = x.docs.get(heightExpiryKey(x.height));
  // It may have been written again, with a later end.
  for (const key of passed ?? []) if ((x.docs.get(key)?.untilHeight ?? Infinity) < x.height) x.docs.delete(key);
  if (passed !== undefined) x.docs.delete(heightExpiryKey(x.height));
  let room = DROPPED_MAX;
  for (const horizon of HORIZONS_MS) {
    const queue = x.docs.get(expiryQueueKey(horizon));
    if (queue === undefined) continue;
    let head = queue.head;
    while (head < queue.tail && room > 0) {
      const entry = x.docs.get(expiryEntryKey(horizon, head));
      if (entry !== undefined && entry.untilMs >= x.timeMs) break;
      for (const key of entry?.keys ?? []) {
        const document = x.docs.get(key);
        if (document?.untilMs !== undefined && document.untilMs < x.timeMs) x.docs.delete(key);
      }
      room -= entry?.keys.length ?? 0;
      x.docs.delete(expiryEntryKey(horizon, head));
      head += 1;
    }
    if (head === queue.tail) x.docs.delete(expiryQueueKey(horizon));
    else if (head !== queue.head) x.docs.put(expiryQueueKey(horizon), { head, tail: queue.tail });
  }
}
