import { expect, it, onTestFinished, vi } from 'vitest';
import { Poller } from '../../../../src/replica/signing/poller.ts';

it('a duty that waits for its transaction is not checked again, and delays no other', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const transaction = Promise.withResolvers<void>();
  const duties = [{ check: vi.fn(() => transaction.promise) }, { check: vi.fn(async () => undefined) }];
  const checksAfter = async (ms: number): Promise<number[]> => {
    await vi.advanceTimersByTimeAsync(ms);
    return duties.map(({ check }) => check.mock.calls.length);
  };
  const poller = new Poller(duties);
  poller.start();
  expect(await checksAfter(1_500)).toEqual([1, 3]);
  transaction.resolve();
  expect(await checksAfter(500)).toEqual([2, 4]);
  poller.stop();
  expect(await checksAfter(500)).toEqual([2, 4]);
});
