import { expect, test } from 'vitest';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import type { Finding } from '../../../../src/modules/findings/types.ts';
import { ReinstallDetector } from '../../../../src/observer/detectors/reinstall-detector.ts';

/** An observer that has seen the gate `first`. What it stores outlives `restart`. */
function observer() {
  const stored = new Map<string, string>();
  const world = {
    uids: ['first'],
    webhook: [] as Finding[],
    own: undefined as Finding | undefined,
    nowMs: 0,
    isCurrent: true,
  };
  const start = () =>
    new ReinstallDetector({
      uids: () => world.uids,
      isReady: () => true,
      progress: () => ({ throughMs: 0, obstacle: '' }),
      isCurrent: () => world.isCurrent,
      webhookFindings: () => world.webhook,
      latest: () => world.own,
      local: {
        json: <T>(name: string) => (stored.has(name) ? (JSON.parse(stored.get(name)!) as T) : undefined),
        save: (name, value) => void stored.set(name, value as string),
      },
      sha256: nativeBackend.sha256,
      now: () => world.nowMs,
      wallClock: () => world.nowMs,
    });
  let detector = start();
  const sees = (...uids: string[]): boolean => {
    world.uids = uids;
    detector.problems();
    world.nowMs += 10_000;
    return detector.problems().length > 0;
  };
  expect(sees('first')).toBe(false);
  const unseenSinceMs = () => detector.unseenSinceMs;
  return {
    world,
    stored,
    sees,
    unseenSinceMs,
    restart: () => void (detector = start()),
    reported: () => detector.reported(),
  };
}
const finding = (id: number, state = 'CONFIRMED', openedMs = 0) => ({ id, state, openedMs }) as Finding;

test('P4: a gate with another uid is reported, across restarts, until that is on the log', () => {
  const { sees, restart, reported } = observer();
  restart();
  expect(sees('first')).toBe(false);
  restart();
  expect(sees('second')).toBe(true);
  restart();
  expect(sees('second')).toBe(true);
  reported();
  restart();
  expect(sees('second')).toBe(false);
  expect(sees('third')).toBe(true);
});

test('an upgrade is none: an earlier release stored no uid, and its gate may be outdated until `install` updates it', () => {
  const { stored, sees, restart } = observer();
  stored.clear();
  restart();
  expect([sees(), sees('second')]).toEqual([false, false]);
  restart();
  expect([sees(), sees('second'), sees('third')]).toEqual([false, false, true]);
});

test('a gate is unseen since its last sighting only if it was missing at a restart', () => {
  const { sees, restart, unseenSinceMs } = observer();
  restart();
  sees();
  expect(unseenSinceMs()).toBe(0);
  sees('first');
  sees();
  expect(unseenSinceMs()).toBeUndefined();
});

test('a gate that moves to another configuration without a break is none', () => {
  const { sees } = observer();
  expect([sees('first', 'second'), sees('second')]).toEqual([false, false]);
});

test.each([false, true])('a removal that observers saw has its finding already (restart: %s)', (isRestarted) => {
  const { world, sees, restart } = observer();
  sees();
  world.webhook = [finding(1)];
  if (isRestarted) restart();
  expect(sees('second')).toBe(false);
  expect(sees('third')).toBe(true);
});

test('an observer whose watch lags behind the finding of the others reports no second removal', () => {
  const { world, sees } = observer();
  world.webhook = [finding(1)];
  expect([sees('first'), sees()]).toEqual([false, false]);
  world.webhook = [finding(1, 'REPAIRED')];
  expect([sees('second'), sees('third')]).toEqual([false, true]);
});

test('P4: an earlier finding that nobody has confirmed covers no removal', () => {
  const { world, sees } = observer();
  world.webhook = [finding(1, 'SEEN')];
  expect([sees('first'), sees(), sees('second')]).toEqual([false, false, true]);
});

test('P4: a finding that began after the restart does not cover the time before it', () => {
  const { world, sees, restart } = observer();
  restart();
  sees();
  world.webhook = [finding(1, 'CONFIRMED', world.nowMs)];
  expect(sees('second')).toBe(true);
});

test('a node that was down or restored waits for the log, where the others have reported the removal', () => {
  const { world, sees, restart } = observer();
  world.isCurrent = false;
  restart();
  expect(sees('second')).toBe(false);
  [world.webhook, world.isCurrent] = [[finding(1)], true];
  expect([sees('second'), sees('third')]).toEqual([false, true]);
});

test.each([
  ['SEEN', true],
  ['RATIFIED', false],
])("an observer that returns to another one's finding in the state %s confirms it: %s", (state, confirms) => {
  const { world, sees, restart } = observer();
  world.own = finding(1, state);
  restart();
  expect(sees('second')).toBe(confirms);
});
