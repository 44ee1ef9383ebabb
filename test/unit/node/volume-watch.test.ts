import { existsSync } from 'node:fs';
import { expect, test } from 'vitest';
import { noteBackup } from '../../../src/files/last-backup.ts';
import { newScratchIn } from '../../../src/files/scratch-dir.ts';
import { topWriters } from '../../../src/node/top-writers.ts';
import { forecast, withSample, type Sample } from '../../../src/node/volume-forecast.ts';
import { VolumeWatch } from '../../../src/node/volume-watch.ts';
import { DecidedChain, Node } from '../replica/snapshot/snapshot-fixture.ts';
import { changeOf, TestChain } from '../state-machine/test-chain.ts';

const [HOUR_MS, DAY_MS, MIB, GIB] = [3_600_000, 86_400_000, 2 ** 20, 2 ** 30];
const at = (timeMs: number, bytes: number): Sample => ({ timeMs, bytes, logSize: 0 });
const withFree = (freeBytes: number) => ({ totalBytes: 10 * GIB, freeBytes });

test('a volume that fills steadily is announced four weeks ahead, from one week of samples', () => {
  let samples: readonly Sample[] = [];
  for (let hour = 0; ; hour += 1) {
    const now = at(hour * HOUR_MS, hour * 10 * MIB);
    samples = withSample(samples, now);
    const found = forecast(samples, now, withFree(10 * GIB - now.bytes));
    if (!found.isFilling) continue;
    expect(found).toEqual({ bytesPerDay: 240 * MIB, fullInMs: 28 * DAY_MS, isFilling: true });
    return expect(samples).toHaveLength(7 * 24 + 1);
  }
});

test.each([
  ['the burst of an installation', [at(0, 0)], at(600_000, 20 * MIB), 10 * GIB, false],
  ['a flood in the first hour', [at(0, 0)], at(HOUR_MS, GIB), 9 * GIB, true],
  ['growth before a compaction', [at(0, 2 * GIB), at(DAY_MS, 3 * GIB)], at(2 * DAY_MS, GIB), 9 * GIB, true],
  ['an idle node', [at(0, GIB)], at(DAY_MS, GIB), 9 * GIB, false],
  ['an idle node on a nearly full volume', [at(0, GIB)], at(DAY_MS, GIB), 500 * MIB, true],
])('%s', (_, samples, now, freeBytes, isFilling) => {
  expect(forecast(samples, now, withFree(freeBytes)).isFilling).toBe(isFilling);
});

test('the samples of a clock that was ahead are forgotten', () => {
  expect(withSample([at(0, 1), at(400 * DAY_MS, 2)], at(HOUR_MS, 3))).toEqual([at(0, 1), at(HOUR_MS, 3)]);
});

async function nodeWithWrites(users: readonly string[]): Promise<Node> {
  const decided = new DecidedChain(new TestChain({}, false).ready());
  for (const [i, user] of users.entries())
    decided.chain.review(changeOf(`content ${i}`, { namespace: 'dev', name: `web-${i}`, user }));
  decided.note();
  return Node.of(decided);
}

test('the users with the most writes come first', async () => {
  const { store, app } = await nodeWithWrites(['ann', 'bot', 'bot', 'bot']);
  expect(topWriters(store, 0, app.info().state.logSize)).toEqual([
    { user: 'bot', percent: 75 },
    { user: 'ann', percent: 25 },
  ]);
});

test('the only node says at once that it has no backup, and notifies after a day, also across a restart', async () => {
  const { store, dir } = await nodeWithWrites([]);
  let nowMs = Date.UTC(2030, 0, 1);
  const watchOf = (validators: number, everyMs?: number) =>
    new VolumeWatch({
      config: { org: 'acme', dataDir: dir, backup: everyMs ? { dir, everyMs, keep: 1, include: [] } : undefined },
      store,
      chain: () => ({ logSize: 0, validators }),
      now: () => nowMs,
      warn: (message) => expect.fail(message),
    });
  const notified = (watch: VolumeWatch) => watch.conditions().filter(({ subject }) => subject === 'backup/acme');
  const first = watchOf(1);
  await first.sample();
  expect(first.status()?.warnings.join()).toMatch(/acme has no backup.*kubectl chain node backup/);
  expect(notified(first)).toEqual([]);

  nowMs += DAY_MS;
  expect(notified(watchOf(1))).toMatchObject([{ state: 'overdue' }]);
  expect(notified(watchOf(4))).toEqual([]);
  noteBackup(dir, nowMs);
  nowMs += 7 * DAY_MS;
  expect(notified(watchOf(1))).toEqual([]);
  expect(notified(watchOf(4, HOUR_MS))).toMatchObject([{ remedy: expect.stringContaining('scheduled') as string }]);
  nowMs += HOUR_MS;
  expect(notified(watchOf(1))[0]?.text).toContain('no recent backup: the last is from 2030-01-02');
});

test('each sample removes the copy that a killed backup has left', async () => {
  const { store, dir } = await nodeWithWrites([]);
  const watch = new VolumeWatch({
    config: { org: 'acme', dataDir: dir, backup: undefined },
    store,
    chain: () => ({ logSize: 0, validators: 1 }),
    now: () => 0,
    warn: (message) => expect.fail(message),
  });
  const copy = newScratchIn(dir);
  await watch.sample();
  expect(existsSync(copy)).toBe(false);
});
