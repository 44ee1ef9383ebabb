import { expect, test } from 'vitest';
import { poll, pollUntil } from '../../../../cmd/kubectl-chain/core/terminal/poll.ts';

function newClock() {
  let nowMs = 5_000;
  return { nowMs: () => nowMs, sleep: async (ms: number) => void (nowMs += ms) };
}

test.each([0, '', false])('poll sleeps only between attempts, and takes %j for a result', async (result) => {
  const clock = newClock();
  const seen: number[] = [];
  const found = await poll(clock, 250, async ({ attempt, elapsedMs }) => {
    seen.push(elapsedMs());
    return attempt === 3 ? result : undefined;
  });
  expect([found, seen, clock.nowMs()]).toEqual([result, [0, 250, 500], 5_500]);
});

test.each([
  [8_000, true],
  [8_001, false],
])('pollUntil checks once after its timeout: a condition that holds from %i ms gives %s', async (fromMs, holds) => {
  const clock = newClock();
  expect(await pollUntil(clock, 2_000, async () => clock.nowMs() >= fromMs)).toBe(holds);
});
