import { describe, expect, test } from 'vitest';
import { SyncPace } from '../../../../src/db/wal/sync-pace.ts';

/** A pace with a simulated clock, on which a sync takes the given time. */
function paced(): {
  readonly pace: SyncPace;
  readonly take: (ms: number) => void;
  readonly pass: (ms: number) => void;
} {
  let nowMs = 1_000;
  const pass = (ms: number): void => void (nowMs += ms);
  const pace = new SyncPace(() => nowMs);
  return { pace, pass, take: (ms) => pace.timed(() => pass(ms)) };
}

describe('the way to sync', () => {
  test('on a fast disk is in the event loop, also if most syncs end late', () => {
    const { pace, take } = paced();
    for (let i = 0; i < 200; i++) {
      take(i % 10 === 9 ? 0.2 : 8);
      expect(pace.isQuick).toBe(true);
    }
  });

  test('on a slow disk is in the thread pool after a few syncs, and is tried again only later', () => {
    const { pace, take, pass } = paced();
    let taken = 0;
    for (; pace.isQuick; taken++) take(4);
    expect(taken).toBe(16);
    pass(999);
    expect(pace.isQuick).toBe(false);
    pass(1);
    expect(pace.isQuick).toBe(true);
  });

  test('is tried again ever later while the disk hangs, and soon after a rare hiccup', () => {
    const { pace, take, pass } = paced();
    const restAfterStall = (): number => {
      take(60);
      let seconds = 0;
      for (; !pace.isQuick; seconds++) pass(1_000);
      return seconds;
    };
    expect(Array.from({ length: 7 }, restAfterStall)).toEqual([1, 2, 4, 8, 16, 30, 30]);
    pass(30_000);
    expect(restAfterStall()).toBe(1);
  });

  test('on a slow disk stops the event loop for less than a hundredth of the time', () => {
    const { pace, take, pass } = paced();
    let waitedMs = 0;
    for (let ms = 0; ms < 600_000; ms += 10) {
      pass(10);
      if (!pace.isQuick) continue;
      take(10);
      waitedMs += 10;
    }
    expect(waitedMs).toBeLessThan(6_000);
  });

  test('changes after a single sync that hangs, also if it fails', () => {
    const { pace, pass } = paced();
    const hanging = (): void => {
      pass(60);
      throw new Error('EIO');
    };
    expect(() => pace.timed(hanging)).toThrow('EIO');
    expect(pace.isQuick).toBe(false);
  });
});
