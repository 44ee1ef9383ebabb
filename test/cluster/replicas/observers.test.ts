/** The observers of a company's four replicas act as one. Each test continues where the one before ended. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { TURN_MS } from '../../../src/observer/turns.ts';
import { compactEtcdAndCaches, putIntoEtcd } from '../harness/etcd.ts';
import { allFindings } from '../harness/findings.ts';
import { gapsSince, scale, untilHealthy } from '../harness/replicas.ts';
import { withCompany } from '../harness/with-playground.ts';

const WAIT = { timeout: 90_000, interval: 250 };
const LONG = { timeout: 300_000 };
const world = withCompany({ replicas: 4 }, ({ playground }) => untilHealthy(playground));

const findings = async () =>
  (await allFindings(world.committee.reader)).map(({ state, objects }) => [state, ...objects.map(({ name }) => name)]);

/** Long enough for the last replica to report what it has found. */
const allTurns = () => sleep(5 * TURN_MS);

/** Writes a Deployment straight into etcd. */
function put(name: string, status = {}): Promise<void> {
  const labels = { app: name };
  const template = { metadata: { labels }, spec: { containers: [{ name, image: 'nginx' }] } };
  // In its first list, an observer accepts an object whose timestamp is older than the gate.
  const metadata = { name, namespace: 'shop', uid: `uid-of-${name}`, creationTimestamp: '2100-01-01T00:00:00Z' };
  const spec = { selector: { matchLabels: labels }, template };
  const deployment = { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec, status };
  return putIntoEtcd(world.playground.cluster, 'deployments', deployment);
}

const kubectl = (line: string) => world.playground.kubectl('alice', line.split(' '));

/** Its status gives the object a newer version than the finding lists, and a replica that was away cannot read the older one any more. */
async function outdate(name: string): Promise<void> {
  await put(name, { replicas: 1 });
  const { stdout: version } = await kubectl(`get deployment ${name} -n shop -o jsonpath={.metadata.resourceVersion}`);
  await compactEtcdAndCaches(world.playground.cluster, version);
  const older = `/apis/apps/v1/namespaces/shop/deployments?resourceVersionMatch=Exact&resourceVersion=${Number(version) - 1}`;
  await expect
    .poll(async () => (await kubectl(`get --raw ${older}`)).shown, { ...WAIT, interval: 2_000 })
    .toContain('too old');
}

async function ratify(finding: number): Promise<void> {
  const { shown } = await world.playground.chain('alice', ['propose', 'ratify', String(finding), '--yes']);
  const id = /proposal\/(\d+) proposed/.exec(shown)?.[1];
  expect(id, shown).toBeDefined();
  await world.committee.approve(Number(id), ['alice', 'carol'], 'EXECUTED');
}

test('P4: a bypass is reported once, although the replica on duty is killed and sees it only later', LONG, async () => {
  // The first replica has had the duty since it was alone.
  await world.playground.kill(0);
  await put('web');
  await expect.poll(findings, WAIT).toEqual([['CONFIRMED', 'web']]);
  const status = 'patch deployment web -n shop --subresource=status --type=merge -p {"status":{"replicas":1}}';
  expect(await kubectl(status)).toMatchObject({ code: 0 });
  await world.playground.startNode(0);
  await world.playground.stopNode(1);
  await world.playground.startNode(1);
  await allTurns();
  expect(await findings()).toEqual([['CONFIRMED', 'web']]);
  await ratify(1);
});

test('P4: a replica that missed a bypass and its ratification does not report it again', LONG, async () => {
  await world.playground.stopNode(2);
  await put('api');
  await expect.poll(findings, WAIT).toContainEqual(['CONFIRMED', 'api']);
  await ratify(2);
  await outdate('api');
  await world.playground.startNode(2);
  await allTurns();
  expect(await findings()).toEqual([
    ['RATIFIED', 'web'],
    ['RATIFIED', 'api'],
  ]);
});

test('P4: a rolling restart, a rebuilt volume and scaling reopen nothing, and leave no gap', LONG, async () => {
  const { playground } = world;
  await untilHealthy(playground);
  const sinceMs = Date.now();
  for (const replica of [3, 2, 1, 0]) {
    await playground.stopNode(replica);
    if (replica === 1) await playground.fill(1, 2);
    await playground.startNode(replica);
  }
  await untilHealthy(playground);
  for (const count of [1, 4]) await scale(world, count);
  await allTurns();
  await untilHealthy(playground);
  expect(await findings()).toEqual([
    ['RATIFIED', 'web'],
    ['RATIFIED', 'api'],
  ]);
  expect(await gapsSince(playground, sinceMs)).toEqual([]);
});

test('P4: the time in which two replicas were down is a gap', LONG, async () => {
  const { playground } = world;
  await Promise.all([playground.kill(2), playground.kill(3)]);
  const downMs = Date.now();
  await expect.poll(() => gapsSince(playground, downMs), WAIT).toMatchObject([{ until: null }]);
  const shownMs = Date.now();
  await Promise.all([playground.startNode(2), playground.startNode(3)]);
  await expect.poll(() => gapsSince(playground, downMs), WAIT).toMatchObject([{ until: expect.any(String) }]);
  const [gap] = await gapsSince(playground, downMs);
  expect(Date.parse(gap?.since ?? '')).toBeLessThanOrEqual(downMs);
  expect(Date.parse(gap?.until ?? '')).toBeGreaterThan(shownMs);
});
