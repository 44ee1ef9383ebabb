import { expect, test } from 'vitest';
import { ClockGuard } from '../../../src/node/clock-guard.ts';

const MINUTE_MS = 60_000;
const MONTH_MS = 30 * 1_440 * MINUTE_MS;
const LAST_BLOCK_MS = Date.UTC(2030, 0, 1);

/** A machine on which `elapsedMs` have passed since the last block. An API server that is away has the offset undefined. */
function machine(elapsedMs: number, isNeeded = true) {
  const stored = new Map<string, string>();
  const world = {
    elapsedMs,
    ownOffsetMs: 0,
    apiOffsetMs: 0 as number | undefined,
    asked: 0,
    trueMs: () => LAST_BLOCK_MS + world.elapsedMs,
    start: () =>
      new ClockGuard({
        nowMs: () => world.trueMs() + world.ownOffsetMs,
        elapsedMs: () => world.elapsedMs,
        chainTimeMs: () => LAST_BLOCK_MS,
        isNeeded: () => isNeeded,
        apiServerTimeMs: async () => {
          world.asked += 1;
          return world.apiOffsetMs === undefined ? undefined : world.trueMs() + world.apiOffsetMs;
        },
        local: {
          json: (name) => JSON.parse(stored.get(name) ?? 'null'),
          save: (name, value) => void stored.set(name, String(value)),
        },
        onJump: () => undefined,
      }),
  };
  return world;
}

const REFUSED = { code: 'NODE_CLOCK_AHEAD' };

test.each([0, undefined])('a long downtime is no jump, with an API server whose offset is %s', async (offsetMs) => {
  const world = machine(MONTH_MS);
  world.apiOffsetMs = offsetMs;
  const guard = world.start();
  await guard.check();
  world.elapsedMs += MONTH_MS;
  await guard.check();
  expect([guard.blockTimeMs(), world.asked]).toEqual([world.trueMs(), 1]);
});

test('no block has the time of a jump, also before the API server has answered', async () => {
  const world = machine(0);
  const guard = world.start();
  world.elapsedMs += MINUTE_MS;
  world.ownOffsetMs = MONTH_MS;
  expect(guard.blockTimeMs()).toBe(world.trueMs());
  await expect(guard.check()).rejects.toMatchObject(REFUSED);
  expect(guard.blockTimeMs()).toBe(world.trueMs());
  world.apiOffsetMs = MONTH_MS - 14 * MINUTE_MS;
  await guard.check();
  expect(guard.blockTimeMs()).toBe(world.trueMs() + MONTH_MS);
});

test('a refuted clock is not believed at a restart while the API server is away, until it is set back', async () => {
  const world = machine(60 * MINUTE_MS);
  world.ownOffsetMs = MONTH_MS;
  await expect(world.start().check()).rejects.toMatchObject(REFUSED);
  world.apiOffsetMs = undefined;
  await expect(world.start().check()).rejects.toMatchObject(REFUSED);
  world.ownOffsetMs = 0;
  await world.start().check();
  world.elapsedMs += 2 * MONTH_MS;
  await world.start().check();
});

test("a clock that was behind is reported and may come back, and the API server's own jump stops nothing", async () => {
  const world = machine(0);
  const guard = world.start();
  world.ownOffsetMs = world.apiOffsetMs = -MONTH_MS;
  await guard.check();
  expect(guard.problems()).toMatchObject([{ subject: 'clock/chain', state: 'ahead' }]);
  world.ownOffsetMs = 0;
  await guard.check();
  expect([guard.blockTimeMs(), guard.problems(), world.asked]).toEqual([world.trueMs(), [], 0]);
});

test('one of several validators asks nobody', async () => {
  const world = machine(0, false);
  world.ownOffsetMs = MONTH_MS;
  await world.start().check();
  expect(world.asked).toBe(0);
});
