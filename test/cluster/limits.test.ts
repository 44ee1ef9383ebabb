/** Tests that need the machine for themselves: they check a time limit of the product, or use all processors. They run in this order. */
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { deleteConfigMapFromEtcd, putConfigMapIntoEtcd } from './etcd.ts';
import { writeHonestly } from './honest-writers.ts';
import { call, createConfigMap, createNamespace, deleteConfigMap, getConfigMap } from './objects.ts';
import { twoApprovals } from './policies.ts';
import { COMPARED_MS, EVERYTHING, foundBy } from './watched.ts';
import { withPlayground } from './with-playground.ts';

const WRITE_MS = 16_000;
const HANGING = 3;
const HANGS_AFTER_MS = 2_000;
const HANGS_MS = 10_000;
const PROMISED_MS = 5_000;
/** f + 1 of four organisations. */
const OBSERVERS_NEEDED = 2;
/** The promise does not count commits, which may take long. */
const PATIENTLY = { timeout: 90_000, interval: 250 };
/** For the objects whose findings are timed. */
const NS = 'timed';
const CONFIGURATIONS = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations';

const world = withPlayground({ controlPlane: 'full' }, async ({ playground, committee }) => {
  const resources = [{ group: 'admissionregistration.k8s.io', resource: 'validatingwebhookconfigurations' }];
  const policies = {
    everything: EVERYTHING,
    hooks: { ...twoApprovals('*'), match: [{ resources }] },
  };
  await committee.decide(
    Object.entries(policies).map(([name, spec]) => ({ type: 'policy-put', name, spec, replaces: null })),
  );
  await createNamespace(playground, NS);
  for (const name of ['changed', 'lost']) {
    const { status, message } = await createConfigMap(playground, 'alice', NS, name);
    if (status !== 201) throw new Error(message);
  }
});

const everythingFound = (): Promise<readonly string[]> => foundBy(world.committee);

/** Processes that only compete for the processors. */
async function underLoad<T>(processes: number, work: () => Promise<T>): Promise<T> {
  const loads = Array.from({ length: processes }, () => spawn(process.execPath, ['-e', 'for (;;);'], { stdio: 'ignore' }));
  try {
    return await work();
  } finally {
    for (const load of loads) load.kill('SIGKILL');
  }
} // prettier-ignore

test('P4 twelve people at once cause no finding on an overloaded machine with a hanging observer; one forged object among theirs is found', { timeout: 200_000 }, async () => {
  const { playground } = world;
  await createNamespace(playground, 'busy');
  const written = await underLoad(6, async () => {
    const writing = writeHonestly({ playground, user: 'alice', namespace: 'busy', writers: 12, durationMs: WRITE_MS });
    // One observer hangs for a while: others wait for the data that it attested, and it continues with a backlog.
    await sleep(HANGS_AFTER_MS);
    playground.pause(HANGING);
    await sleep(HANGS_MS);
    playground.resume(HANGING);
    const before = await writing;
    await sleep(COMPARED_MS);
    return before;
  });
  expect(written['2xx']).toBeGreaterThan(20);
  expect(await everythingFound()).toEqual([]);
  await putConfigMapIntoEtcd(playground.cluster, { metadata: { name: 'forged', namespace: 'default', uid: randomUUID() } });
  // Everything that was seen earlier is judged earlier.
  await expect.poll(everythingFound, { timeout: 30_000, interval: 500 }).toEqual(['unattributed /configmaps forged no-record']);
  await sleep(COMPARED_MS);
  expect(await everythingFound()).toEqual(['unattributed /configmaps forged no-record']);
}); // prettier-ignore

interface Delay {
  readonly object: string;
  readonly judgeMs: number;
  readonly reportMs: number;
}

/** For each `namespace/name`, the time that the observer needed whose report confirmed it; Infinity while too few have reported it. */
function confirmedMs(objects: readonly string[]): readonly number[] {
  const { layout, state } = world.playground;
  const ofObservers = state.nodes.map(({ org }) =>
    readFileSync(layout.org(org).log, 'utf8')
      .split('\n')
      .filter((line) => line.includes('"found and reported"') && line.endsWith('}'))
      .map((line) => JSON.parse(line) as Delay),
  );
  return objects.map((name) => {
    const delays = ofObservers.flatMap((all) => all.find(({ object }) => object === name) ?? []);
    return (
      delays.map(({ judgeMs, reportMs }) => judgeMs + reportMs).sort((a, b) => a - b)[OBSERVERS_NEEDED - 1] ?? Infinity
    );
  });
}

async function expectFoundInTime(objects: readonly string[]): Promise<void> {
  await expect.poll(() => confirmedMs(objects), { ...PATIENTLY, message: objects.join() }).not.toContain(Infinity);
  expect(Math.max(...confirmedMs(objects)), objects.join()).toBeLessThan(PROMISED_MS);
}

test('P4 each object is found within five seconds after it was visible, not counting the commits of this machine', async () => {
  const { playground } = world;
  const { cluster } = playground;
  await putConfigMapIntoEtcd(cluster, { metadata: { name: 'forged', namespace: NS, uid: randomUUID() } });
  const stored = (await getConfigMap(playground, NS, 'changed')).object;
  await putConfigMapIntoEtcd(cluster, { ...stored, data: { key: 'other' } } as never);
  await deleteConfigMapFromEtcd(cluster, NS, 'lost');
  const body = { metadata: { name: 'unapproved' }, webhooks: [] };
  expect((await call(playground, 'alice', CONFIGURATIONS, { method: 'POST', body })).status).toBe(201);
  await expectFoundInTime([`${NS}/forged`, `${NS}/changed`, `${NS}/lost`, '/unapproved']);

  expect((await call(playground, 'admin', `${CONFIGURATIONS}/kubectl-chain`, { method: 'DELETE' })).status).toBe(200);
  // The API server calls the hooks for another moment. Until then, they refuse this change for lack of votes.
  await expect
    .poll(async () => (await createConfigMap(playground, 'mallory', NS, 'p-smuggled')).status, PATIENTLY)
    .toBe(201);
  await expectFoundInTime([`${NS}/p-smuggled`]);

  const nodes = [...playground.state.nodes.keys()];
  await Promise.all(nodes.map((i) => playground.stopNode(i)));
  const names = ['outage-0', 'outage-1', 'outage-2', 'outage-3', 'ghost'];
  for (const name of names) expect((await createConfigMap(playground, 'mallory', NS, name)).status).toBe(201);
  expect((await deleteConfigMap(playground, 'mallory', NS, 'ghost')).status).toBe(200);
  for (const i of nodes) await playground.startNode(i, { isReady: false });
  await expectFoundInTime(names.map((name) => `${NS}/${name}`));
});
