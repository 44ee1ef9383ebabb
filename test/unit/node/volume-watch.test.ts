import { createHash, hash } from 'node:crypto';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { plainText } from '../../../src/text/sentence.ts';
import { noteBackup, noteJobUpload } from '../../../src/files/last-backup.ts';
import { newScratchIn } from '../../../src/files/scratch-dir.ts';
import { forecast, withSample, type Sample } from '../../../src/node/volume-forecast.ts';
import { VolumeWatch } from '../../../src/node/volume-watch.ts';
import type { Hash } from '../../../src/types/brand.ts';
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

/** It cannot be compressed. */
const LARGE_BODY = createHash('shake256', { outputLength: MIB }).digest();
const LARGE_BODY_HASH = hash('sha256', LARGE_BODY) as Hash;

const depsOf = ({ store, dir }: Pick<Node, 'store' | 'dir'>) => ({
  config: { file: join(dir, 'node.yaml'), org: 'acme', dataDir: dir, backup: undefined },
  store,
  chain: () => ({ logSize: 0, validators: 1 }),
  now: () => 0,
  warn: (message: string) => expect.fail(message),
});

/** Ann's writes have the large body. */
async function nodeWithWrites(users: readonly string[]): Promise<Node> {
  const decided = new DecidedChain(new TestChain({}, false).ready());
  for (const [i, user] of users.entries())
    decided.chain.review({
      ...changeOf(`content ${i}`, { namespace: 'dev', name: `web-${i}`, user }),
      ...(user === 'ann' && { bodyHash: LARGE_BODY_HASH }),
    });
  decided.note();
  return Node.of(decided);
}

test('one large write among hundreds of small ones names its user, also after a restart', async () => {
  const { store, app, dir } = await nodeWithWrites([...Array.from({ length: 300 }, () => 'bot'), 'ann']);
  await store.putBody(LARGE_BODY_HASH, LARGE_BODY);
  let [logSize, nowMs] = [0, 0];
  const deps = { ...depsOf({ store, dir }), chain: () => ({ logSize, validators: 1 }), now: () => nowMs };
  const watch = new VolumeWatch(deps);
  await watch.sample();
  while (logSize < app.info().state.logSize) {
    logSize = Math.min(logSize + 100, app.info().state.logSize);
    nowMs += HOUR_MS / 2;
    await watch.sample();
  }
  expect(watch.status()?.writersByBytes?.map(({ user }) => user)).toEqual(['ann', 'bot']);
  expect(new VolumeWatch(deps).status()?.writersByBytes).toEqual(watch.status()?.writersByBytes);
});

test('P9: writers are ranked by the number of their writes, also with the samples of an earlier release', async () => {
  const node = await nodeWithWrites(['ann', 'bot', 'bot', 'bot']);
  await node.store.putBody(LARGE_BODY_HASH, LARGE_BODY);
  const { logSize } = node.app.info().state;
  await node.store.local.put(
    'volume-samples',
    Buffer.from(JSON.stringify([at(0, 0), { ...at(HOUR_MS, 2 ** 50), logSize }])),
  );
  const status = new VolumeWatch({
    ...depsOf(node),
    chain: () => ({ logSize, validators: 1 }),
    now: () => HOUR_MS,
  }).status();
  expect(status?.writers).toEqual([
    { user: 'bot', percent: 75 },
    { user: 'ann', percent: 25 },
  ]);
  expect(status?.warnings.join()).toMatch(/ann wrote \d+ % of the bytes/);
});

test('the warning proposes a size above that of the claim, even if the file system is smaller', async () => {
  const node = await nodeWithWrites([]);
  writeFileSync(join(node.dir, 'values.json'), JSON.stringify({ storage: { size: '1Pi' } }));
  await node.store.local.put('volume-samples', Buffer.from(JSON.stringify([at(0, 0), at(HOUR_MS, 2 ** 50)])));
  const watch = new VolumeWatch({ ...depsOf(node), now: () => HOUR_MS });
  expect(watch.status()?.warnings.join()).toContain(`--volume-size ${2 * 2 ** 20}Gi`);
});

test('with replicas, an upload counts when the Job has reported it', async () => {
  const node = await nodeWithWrites([]);
  let nowMs = 0;
  const deps = depsOf(node);
  const job = { serviceAccount: 'default', destination: 'offsite:bucket' };
  const backup = { dir: '/backup', everyMs: HOUR_MS, keep: 2, include: [], expectUpload: true, job };
  const watch = new VolumeWatch({ ...deps, config: { ...deps.config, backup }, now: () => nowMs });
  nowMs += 4 * HOUR_MS;
  expect(watch.status()?.warnings.join()).toContain('never been uploaded');
  noteJobUpload(deps.config.dataDir, { timeMs: nowMs, settings: '' });
  expect(watch.status()?.warnings.join()).not.toContain('uploaded');
});

test('backups that stay in the cluster are reported, until an upload succeeds', async () => {
  const node = await nodeWithWrites([]);
  let nowMs = Date.now() - 4 * HOUR_MS;
  const deps = depsOf(node);
  const backup = { dir: node.dir, everyMs: HOUR_MS, keep: 2, include: [], expectUpload: true };
  const watch = new VolumeWatch({ ...deps, config: { ...deps.config, backup }, now: () => nowMs });
  const notified = () =>
    watch
      .problems()
      .map(({ text }) => plainText(text))
      .join();
  expect(notified()).not.toContain('uploaded');
  nowMs += 4 * HOUR_MS;
  expect(notified()).toContain('never been uploaded');
  writeFileSync(join(node.dir, 'uploaded'), '');
  expect(notified()).not.toContain('uploaded');
  nowMs += 4 * HOUR_MS;
  expect(watch.status()?.warnings.join()).toContain('not been uploaded since');
});

test('the only node says at once that it has no backup, and notifies after a day, also across a restart', async () => {
  const { store, dir } = await nodeWithWrites([]);
  let nowMs = Date.UTC(2030, 0, 1);
  const watchOf = (validators: number, everyMs?: number) =>
    new VolumeWatch({
      config: {
        file: '',
        org: 'acme',
        dataDir: dir,
        backup: everyMs ? { dir, everyMs, keep: 1, include: [] } : undefined,
      },
      store,
      chain: () => ({ logSize: 0, validators }),
      now: () => nowMs,
      warn: (message) => expect.fail(message),
    });
  const notified = (watch: VolumeWatch) => watch.problems().filter(({ subject }) => subject === 'backup/acme');
  const first = watchOf(1);
  await first.sample();
  expect(first.status()?.warnings.join()).toMatch(/the node has no backup.*kubectl chain node backup/);
  expect(notified(first)).toEqual([]);

  nowMs += DAY_MS;
  expect(notified(watchOf(1))).toMatchObject([{ state: 'overdue' }]);
  expect(notified(watchOf(4))).toEqual([]);
  noteBackup(dir, nowMs);
  nowMs += 7 * DAY_MS;
  expect(notified(watchOf(1))).toEqual([]);
  expect(notified(watchOf(4, HOUR_MS))).toMatchObject([{ kind: 'backup-overdue', remindMs: DAY_MS }]);
  nowMs += HOUR_MS;
  expect(notified(watchOf(1))).toMatchObject([{ data: { lastBackup: '2030-01-02T00:00:00.000Z' } }]);
});

test('each sample removes the copy that a killed backup has left', async () => {
  const { store, dir } = await nodeWithWrites([]);
  const watch = new VolumeWatch(depsOf({ store, dir }));
  const copy = newScratchIn(dir);
  await watch.sample();
  expect(existsSync(copy)).toBe(false);
});
