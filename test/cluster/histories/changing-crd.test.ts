import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { putIntoEtcd } from '../harness/etcd.ts';
import { allFindings } from '../harness/findings.ts';
import { asAdmin, call, createNamespace } from '../harness/objects.ts';
import { withPlayground } from '../harness/with-playground.ts';

const DEFINITIONS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const ORDERS = '/apis/example.org/v1/namespaces/shop/orders';
const TIERS = ['bronze', 'silver', 'gold'];
/** An observer has compared a write of this age. */
const COMPARED_MS = 5_000;
const WAIT = { timeout: 60_000, interval: 50 };

const world = withPlayground({ orgs: 1 }, async ({ playground, committee }) => {
  await createNamespace(playground, 'shop');
  const names = { plural: 'orders', kind: 'Order' };
  await asAdmin(playground, 'POST', DEFINITIONS, {
    metadata: { name: 'orders.example.org' },
    spec: { group: 'example.org', scope: 'Namespaced', names, versions: versionsWith('bronze') },
  });
  await committee.enforce('shop', {
    clusters: ['*'],
    match: [{ namespaces: ['shop'] }],
    exclude: [{ users: ['admin'] }],
    require: { approvals: 1 },
    binding: 'diff',
  });
  // What is stored before the observer first sees the gate needs no record.
  const { code } = await playground.chain(null, ['status', '--wait-for=healthy', '--timeout=120s']);
  expect(code).toBe(0);
});

/** Each of these fields has a default. */
function versionsWith(...fields: readonly string[]): readonly object[] {
  const tiers = TIERS.map((tier) => [tier, { type: 'boolean', ...(fields.includes(tier) && { default: true }) }]);
  const spec = { type: 'object', properties: { size: { type: 'integer' }, ...Object.fromEntries(tiers) } };
  const openAPIV3Schema = { type: 'object', properties: { spec } };
  return [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema } }];
}

async function upgradeTo(...fields: readonly string[]): Promise<void> {
  const { playground } = world;
  const spec = { versions: versionsWith(...fields) };
  await asAdmin(playground, 'PATCH', `${DEFINITIONS}/orders.example.org`, { spec });
  const served = async () => Object.keys((await asAdmin(playground, 'GET', `${ORDERS}/probe`))['spec'] as object);
  await expect.poll(served, WAIT).toEqual(expect.arrayContaining([...fields]));
}

function create(name: string) {
  const metadata = { name, finalizers: ['example.org/hold'] };
  const order = { apiVersion: 'example.org/v1', kind: 'Order', metadata, spec: { size: 1 } };
  return asAdmin(world.playground, 'POST', ORDERS, order);
}

async function removeFinalizers(name: string): Promise<void> {
  const patch = {
    method: 'PATCH',
    contentType: 'application/merge-patch+json',
    body: { metadata: { finalizers: null } },
  };
  expect((await call(world.playground, 'admin', `${ORDERS}/${name}`, patch)).message).toBe('');
}

async function resizeInEtcd(name: string): Promise<void> {
  const { playground } = world;
  const order = await asAdmin(playground, 'GET', `${ORDERS}/${name}`);
  const metadata = { ...order.metadata, name, namespace: 'shop', resourceVersion: undefined };
  const resized = { ...order, metadata, spec: { ...(order['spec'] as object), size: 2 } };
  await putIntoEtcd(playground.cluster, 'example.org/orders', resized);
}

async function found(): Promise<readonly string[]> {
  const findings = await allFindings(world.committee.reader);
  return findings.flatMap(({ objects }) => objects.map(({ name }) => name)).toSorted();
}

test(
  'P4 between two upgrades of a CRD, a deletion is no finding and a bypass is one',
  { timeout: 200_000 },
  async () => {
    for (const name of ['deleted', 'forged', 'probe']) await create(name);
    // Its finding shows that the observer watches the kind.
    await resizeInEtcd('probe');
    await expect.poll(found, WAIT).toEqual(['probe']);

    await upgradeTo('bronze', 'silver');
    await resizeInEtcd('forged');
    await asAdmin(world.playground, 'DELETE', `${ORDERS}/deleted`);
    // Otherwise a new list would show these versions again, with the newest defaults.
    for (const name of ['deleted', 'forged']) await removeFinalizers(name);
    await upgradeTo('bronze', 'silver', 'gold');

    await expect.poll(found, WAIT).toContain('forged');
    await sleep(COMPARED_MS);
    expect(await found()).toEqual(['forged', 'probe']);
  },
);
