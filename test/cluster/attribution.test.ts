import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { putConfigMapIntoEtcd } from './etcd.ts';
import { EVERY_APP, EVERY_WORKLOAD } from './every-workload.ts';
import { call, createNamespace } from './objects.ts';
import { COMPARED_MS, EVERYTHING, foundBy } from './watched.ts';
import { withPlayground } from './with-playground.ts';

const world = withPlayground({ controlPlane: 'full', steady: true }, ({ committee }) =>
  committee.enforce('everything', EVERYTHING),
);

const everythingFound = (): Promise<readonly string[]> => foundBy(world.committee);

interface Listed {
  readonly metadata: { readonly name: string; readonly uid: string; readonly labels?: { readonly app?: string } };
  readonly spec: { readonly containers?: readonly { readonly image: string }[] };
  readonly status: { readonly availableReplicas?: number };
}

const statusOf = async (path: string): Promise<number> => (await call(world.playground, 'admin', path)).status;
const listed = async (path: string): Promise<readonly Listed[]> =>
  (await call(world.playground, 'admin', path)).object['items'] as readonly Listed[];

const work: readonly (readonly string[])[] = [
  ['create', 'deployment', 'web', '--image=x', '--replicas=3'],
  ['expose', 'deployment', 'web', '--port=80', '--type=NodePort'],
  ['create', 'secret', 'generic', 'key', '--from-literal=a=bbbbbb'],
  ['create', 'job', 'sum', '--image=x'],
  ['run', 'alone', '--image=x'],
  ['create', 'cronjob', 'often', '--image=x', '--schedule=* * * * *'],
  ['autoscale', 'deployment', 'web', '--max=5'],
  ['set', 'image', 'deployment/web', '*=y'],
  ['scale', 'deployment/web', '--replicas=2'],
  ['label', 'secret', 'key', 'x=y'],
  ['delete', 'job', 'sum', '--wait=false'],
  ['delete', 'pod', 'alone', '--wait=false'],
];

test('P4 in a complete control plane, the normal work of people and controllers causes no finding', { timeout: 300_000 }, async () => {
  const { playground } = world;
  const alice = async (...args: readonly string[]): Promise<void> => {
    const { code, stderr } = await playground.kubectl('alice', args);
    expect(code === 0 ? '' : stderr).toBe('');
  };
  await alice('create', 'namespace', 'dev');
  await expect.poll(() => statusOf('/api/v1/namespaces/dev/serviceaccounts/default'), { timeout: 20_000, interval: 500 }).toBe(200);
  const every = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: EVERY_WORKLOAD });
  const applied = await playground.kubectl('alice', ['-n', 'dev', 'create', '-f', '-'], { stdin: every });
  expect(applied.code === 0 ? '' : applied.stderr).toBe('');
  for (const args of work) await alice('-n', 'dev', ...args);
  const apps = async () => (await listed('/api/v1/namespaces/dev/pods')).map(({ metadata }) => metadata.labels?.app);
  await expect.poll(apps, { timeout: 90_000, interval: 500 }).toEqual(expect.arrayContaining([...EVERY_APP]));
  await sleep(COMPARED_MS);
  expect(await everythingFound()).toEqual([]);
  await alice('delete', 'namespace', 'dev', '--wait=false');
  await expect.poll(() => statusOf('/api/v1/namespaces/dev'), { timeout: 120_000, interval: 500 }).toBe(404);
  await sleep(COMPARED_MS);
  expect(await everythingFound()).toEqual([]);
}); // prettier-ignore

/** Creates an object in somebody else's name. */
async function forge(as: string, object: object): Promise<void> {
  const { code, stderr } = await world.playground.kubectl(
    'mallory',
    ['create', `--as=system:serviceaccount:kube-system:${as}`, '-f', '-'],
    { stdin: JSON.stringify(object) },
  );
  expect(code === 0 ? '' : stderr).toBe('');
}

test('P4 writes in the name of a controller are found: a Pod that names an approved ReplicaSet but runs something else, and a ReplicaSet of a Deployment that never existed', { timeout: 200_000 }, async () => {
  const { playground } = world;
  const ns = 'forged';
  const apps = `/apis/apps/v1/namespaces/${ns}`;
  await createNamespace(playground, ns);
  const made = await playground.kubectl('alice', ['-n', ns, 'create', 'deployment', 'web', '--image=good', '--replicas=2']);
  expect(made.code === 0 ? '' : made.stderr).toBe('');
  await expect.poll(async () => (await listed(`${apps}/deployments`))[0]?.status.availableReplicas, { timeout: 90_000, interval: 500 }).toBe(2);
  const { name, uid } = (await listed(`${apps}/replicasets`))[0]?.metadata ?? {};
  const owned = (kind: string, owner: { name: string | undefined; uid: string | undefined }): object => ({
    namespace: ns,
    labels: { app: 'web' },
    ownerReferences: [{ apiVersion: 'apps/v1', kind, controller: true, ...owner }],
  });
  const containers = [{ name: 'good', image: 'evil' }];
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'pod', ...owned('ReplicaSet', { name, uid }) }, spec: { containers } };
  await forge('replicaset-controller', pod);
  const template = { metadata: { labels: { app: 'web' } }, spec: { containers } };
  const spec = { replicas: 0, selector: { matchLabels: { app: 'web' } }, template };
  const metadata = { name: 'set', ...owned('Deployment', { name: 'never', uid: randomUUID() }) };
  await forge('deployment-controller', { apiVersion: 'apps/v1', kind: 'ReplicaSet', metadata, spec });
  // The controllers release or delete both immediately. The observers must still find them, and accuse no honest write.
  const ofObjects = async (): Promise<string[]> => (await everythingFound()).filter((line) => line.startsWith('unattributed ')).toSorted();
  const found = ['unattributed /pods pod unjustified', 'unattributed apps/replicasets set unjustified'];
  await expect.poll(ofObjects, { timeout: 90_000, interval: 500 }).toEqual(found);
  const changed = await playground.kubectl('alice', ['-n', ns, 'set', 'image', 'deployment/web', '*=better']);
  expect(changed.code).toBe(0);
  const images = async () =>
    (await listed(`/api/v1/namespaces/${ns}/pods?labelSelector=pod-template-hash`)).flatMap(({ spec }) => spec.containers?.map(({ image }) => image));
  await expect.poll(images, { timeout: 90_000, interval: 500 }).toEqual(['better', 'better']);
  await sleep(COMPARED_MS);
  // A slow observer has judged everything above when it finds this one.
  await putConfigMapIntoEtcd(playground.cluster, { metadata: { name: 'last', namespace: ns, uid: randomUUID() } });
  await expect.poll(ofObjects, { timeout: 90_000, interval: 500 }).toEqual(['unattributed /configmaps last no-record', ...found]);
}); // prettier-ignore
