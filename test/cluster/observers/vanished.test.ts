/** Fields and objects that vanish without a record. Each test continues where the one before ended. */
import { expect, test } from 'vitest';
import { openDatabase } from '../../../src/db/index.ts';
import type { Hash } from '../../../src/types/brand.ts';
import { compactEtcdAndCaches, deleteFromEtcd } from '../harness/etcd.ts';
import { allFindings, openFindings } from '../harness/findings.ts';
import { asAdmin, call, proposalOf, type KubeObject } from '../harness/objects.ts';
import { gapsSince, untilHealthy } from '../harness/replicas.ts';
import { withCompany } from '../harness/with-playground.ts';

const WAIT = { timeout: 90_000, interval: 500 };
const LONG = { timeout: 400_000 };
const MAPS = '/api/v1/namespaces/shop/configmaps';
const DEFINITIONS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const databases = (version: string): string => `/apis/example.com/${version}/namespaces/shop/databases`;

// A gap begins at the last canary before its outage. With rare canaries, two outages in a row would form one gap.
const world = withCompany({ canary: { everyMs: 500 } }, async ({ playground }) => {
  await untilHealthy(playground);
  const version = (name: string, properties: object) => ({
    name,
    served: true,
    storage: name === 'v2',
    subresources: { status: {} },
    schema: {
      openAPIV3Schema: {
        type: 'object',
        properties: {
          spec: { type: 'object', properties: { size: { type: 'string' }, ...properties } },
          status: { type: 'object', properties: { phase: { type: 'string' } } },
        },
      },
    },
  });
  await asAdmin(playground, 'POST', DEFINITIONS, {
    metadata: { name: 'databases.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: { plural: 'databases', kind: 'Database' },
      versions: [version('v1', {}), version('v2', { requireTls: { type: 'boolean' } })],
    },
  });
});

const chain = async (line: string): Promise<string> =>
  (
    await world.playground.chain(/^(propose|verify)/.test(line) ? 'alice' : null, [
      ...line.split(' '),
      '--context=alice',
    ])
  ).shown;

async function decide(line: string): Promise<string> {
  const review = await chain(`propose ${line} --yes`);
  const id = /proposal\/(\d+) proposed/.exec(review)?.[1];
  expect(id, review).toBeDefined();
  await world.committee.approve(Number(id), ['alice', 'carol'], 'EXECUTED');
  return review;
}

function send(method: 'POST' | 'PATCH' | 'DELETE', path: string, body?: object) {
  const contentType = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
  return call(world.playground, 'alice', path, { method, ...(body && { body, contentType }) });
}

/** Returns once observers have seen the change stored. */
async function approved(...request: Parameters<typeof send>): Promise<KubeObject> {
  const id = proposalOf(await send(...request));
  await world.committee.approve(id, ['alice', 'carol']);
  const { message, object } = await send(...request);
  expect(message).toBe('');
  await world.committee.until(id, ({ changes }) => changes[0]?.state === 'EXECUTED', WAIT.timeout);
  return object;
}

const found = async (): Promise<string[]> =>
  (await openFindings(world.committee.reader))
    .flatMap(({ objects }) => objects.map(({ resource, name, reason }) => `${resource}/${name} ${reason}`))
    .toSorted();

/** Waits until the observer has compared everything, so that nothing more can follow. */
async function expectFound(...objects: readonly string[]): Promise<void> {
  await expect.poll(found, WAIT).toEqual(objects.toSorted());
  const isComplete = async () =>
    (await openFindings(world.committee.reader)).every(({ reports }) => reports[0]?.throughVersion !== '');
  await expect.poll(isComplete, WAIT).toBe(true);
  expect(await found()).toEqual(objects.toSorted());
}

const ratifyAll = async (): Promise<string> =>
  decide(`ratify ${(await openFindings(world.committee.reader)).map(({ id }) => id).join(' ')}`);

/** Afterwards no watch can resume, as after more than five minutes. */
async function longOutage(meanwhile: () => Promise<unknown>): Promise<void> {
  const { playground } = world;
  await playground.stopNode(0);
  await meanwhile();
  const { metadata } = await asAdmin(playground, 'POST', '/api/v1/namespaces/default/configmaps', {
    metadata: { generateName: 'a' },
  });
  await compactEtcdAndCaches(playground.cluster, metadata?.resourceVersion ?? '');
  const older = `${MAPS}?resourceVersionMatch=Exact&resourceVersion=${Number(metadata?.resourceVersion) - 1}`;
  await expect.poll(async () => (await call(playground, 'admin', older)).message, WAIT).toContain('too old');
  await playground.startNode(0);
}

async function erase(...paths: readonly string[]): Promise<void> {
  for (const path of paths) await deleteFromEtcd(world.playground.cluster, path);
}

/** Leaves the observer like one that has just been upgraded from 0.6. */
async function forgetKnownObjects(): Promise<void> {
  const { layout, state } = world.playground;
  const store = await openDatabase(layout.org(state.nodes[0]?.org ?? '').dataDir, { chain: state.genesisHash as Hash });
  store.opened();
  for (const name of store.local.names('known')) await store.local.delete(name);
  await store.close();
}

test('P4: a field that vanishes through an old version is a finding, unless the write had votes', LONG, async () => {
  await expect.poll(async () => (await call(world.playground, 'alice', databases('v2'))).status, WAIT).toBe(200);
  for (const name of ['voted', 'patched', 'reported'])
    await approved('POST', databases('v2'), {
      apiVersion: 'example.com/v2',
      kind: 'Database',
      metadata: { name },
      spec: { size: 'small', requireTls: true },
    });
  await approved('PATCH', `${databases('v1')}/voted`, { spec: { size: 'large' } });
  expect(await send('PATCH', `${databases('v1')}/voted/status`, { status: { phase: 'ready' } })).toMatchObject({
    status: 200,
  });
  expect(await send('PATCH', `${databases('v1')}/patched`, {})).toMatchObject({ status: 200 });
  expect(await send('PATCH', `${databases('v1')}/reported/status`, { status: { phase: 'ready' } })).toMatchObject({
    status: 200,
  });
  const lost = ['databases/patched other-content', 'databases/reported other-content'];
  await expectFound(...lost);
  expect(await chain('verify databases.example.com/patched -n shop')).toMatch(/DRIFT.*requireTls/s);

  const since = new Date().toISOString();
  await longOutage(async () => undefined);
  await expect.poll(() => chain(`report --since ${since} -n shop`), WAIT).not.toMatch(/had not (ended|yet compared)/);
  await expectFound(...lost);
  expect(await ratifyAll()).toContain('requireTls');
});

test('P4: each object that was deleted during a long outage is a finding, and no dependent is', LONG, async () => {
  const { metadata: owner } = await approved('POST', MAPS, { metadata: { name: 'owner' }, data: { colour: 'teal' } });
  const ownerReferences = [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'owner', uid: owner?.uid }];
  await approved('POST', MAPS, { metadata: { name: 'dependent', ownerReferences } });
  await approved('POST', MAPS, { metadata: { name: 'retired' } });
  await approved('DELETE', `${MAPS}/retired`);
  await approved('POST', MAPS, { metadata: { name: 'kept' } });
  const since = new Date().toISOString();
  await longOutage(() =>
    erase(
      'configmaps/shop/owner',
      'configmaps/shop/dependent',
      ...['voted', 'patched', 'reported'].map((name) => `example.com/databases/shop/${name}`),
      'apiextensions.k8s.io/customresourcedefinitions/databases.example.com',
    ),
  );
  await expectFound(
    'configmaps/owner deleted',
    'databases/voted deleted',
    'databases/patched deleted',
    'databases/reported deleted',
  );
  expect(await chain(`report --since ${since} -n shop`)).not.toMatch(/\(green\)|no difference/);
  expect(await ratifyAll()).toContain('configmap shop/owner');
  expect(await chain('verify configmap/owner -n shop')).toContain('deleted, as ratified');
});

test(
  'P4: an observer that remembers no objects takes them from the log, and reports no deletion twice',
  LONG,
  async () => {
    const { playground, committee } = world;
    await asAdmin(playground, 'POST', '/api/v1/namespaces', { metadata: { name: 'depot' } });
    for (const name of ['adopted', 'stays'])
      await asAdmin(playground, 'POST', '/api/v1/namespaces/depot/configmaps', { metadata: { name } });
    await decide('govern depot');
    await expect.poll(() => chain('verify configmap/adopted -n depot'), WAIT).toContain('as adopted when policy');
    await longOutage(async () => {
      await erase('configmaps/shop/kept', 'configmaps/depot/adopted');
      await forgetKnownObjects();
    });
    await expectFound('configmaps/kept deleted', 'configmaps/adopted deleted');
    await expect.poll(() => gapsSince(playground, Date.now()), WAIT).toEqual([]);
    await ratifyAll();

    const [since, { length }] = [new Date().toISOString(), await allFindings(committee.reader)];
    await longOutage(forgetKnownObjects);
    await expect.poll(() => chain(`report --since ${since} -n shop`), WAIT).toContain('(harmless)');
    expect(await allFindings(committee.reader)).toHaveLength(length);
  },
);
