import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { putConfigMapIntoEtcd } from './harness/etcd.ts';
import { EVERY_APP, EVERY_WORKLOAD } from './fixtures/every-workload.ts';
import { allFindings } from './harness/findings.ts';
import { writeHonestly } from './fixtures/honest-writers.ts';
import { createNamespace } from './harness/objects.ts';
import { definePools, writeParts } from './fixtures/partial-writes.ts';
import { withPlayground } from './harness/with-playground.ts';

/** Observers have compared a write of this age, including writes for which they first had to wait. */
const COMPARED_MS = 5_000;
const WRITE_MS = 20_000;
const HANGING = 3;

/** Everything is governed, so everything is watched and compared; only this namespace needs votes. Without the wildcard, no Secret or ConfigMap of others would be read. */
const everything = {
  clusters: ['*'],
  match: [{ operations: ['CREATE', 'UPDATE', 'DELETE'], resources: [{ group: '*', resource: '*' }], namespaces: ['vault*'] }],
  require: { approvals: 2, requiredOrgs: [], veto: [], excludeAuthor: 'org' },
  binding: 'diff',
  deadlines: { voting: '24h', execution: '1h' },
}; // prettier-ignore

const world = withPlayground({ controlPlane: 'full' }, ({ committee }) => committee.enforce('everything', everything));

async function everythingFound(): Promise<readonly string[]> {
  return (await allFindings(world.committee.reader)).flatMap(({ kind, subject, detail, objects }) =>
    objects.length === 0
      ? [`${kind} ${subject} ${detail}`]
      : objects.map(({ group, resource, name, reason }) => `${kind} ${group}/${resource} ${name} ${reason}`),
  );
}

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

/** Processes that only compete for the processors. */
async function underLoad<T>(processes: number, work: () => Promise<T>): Promise<T> {
  const loads = Array.from({ length: processes }, () => spawn(process.execPath, ['-e', 'for (;;);'], { stdio: 'ignore' }));
  try {
    return await work();
  } finally {
    for (const load of loads) load.kill('SIGKILL');
  }
} // prettier-ignore

test('P4 in a complete control plane, the normal work of people and controllers causes no finding', { timeout: 300_000 }, async () => {
  const { playground } = world;
  const alice = async (...args: readonly string[]): Promise<void> => {
    const { code, stderr } = await playground.kubectl('alice', args);
    expect(code === 0 ? '' : stderr).toBe('');
  };
  await definePools(playground);
  await alice('create', 'namespace', 'dev');
  await expect.poll(async () => (await playground.kubectl('alice', ['-n', 'dev', 'get', 'serviceaccount', 'default'])).code, { timeout: 20_000, interval: 500 }).toBe(0);
  const every = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: EVERY_WORKLOAD });
  const applied = await playground.kubectl('alice', ['-n', 'dev', 'create', '-f', '-'], { stdin: every });
  expect(applied.code === 0 ? '' : applied.stderr).toBe('');
  for (const args of work) await alice('-n', 'dev', ...args);
  const apps = async (): Promise<string[]> => {
    const pods = await playground.kubectl('admin', ['-n', 'dev', 'get', 'pods', '-o=jsonpath={.items[*].metadata.labels.app}']);
    return [...new Set(pods.stdout.split(' '))];
  };
  await expect.poll(apps, { timeout: 90_000, interval: 500 }).toEqual(expect.arrayContaining([...EVERY_APP]));
  await writeParts(playground, world.committee, 'dev');
  await sleep(COMPARED_MS);
  expect(await everythingFound()).toEqual([]);
  await alice('delete', 'namespace', 'dev', '--wait=false');
  await expect.poll(async () => (await playground.kubectl('alice', ['get', 'namespace', 'dev'])).code, { timeout: 120_000, interval: 500 }).toBe(1);
  await sleep(COMPARED_MS);
  expect(await everythingFound()).toEqual([]);
}); // prettier-ignore

test('P4 twelve people at once cause no finding on an overloaded machine with a hanging observer; one forged object among theirs is found', { timeout: 200_000 }, async () => {
  const { playground } = world;
  await createNamespace(playground, 'busy');
  const written = await underLoad(6, async () => {
    const writing = writeHonestly({ playground, user: 'alice', namespace: 'busy', writers: 12, durationMs: WRITE_MS });
    // One observer hangs for a while: others wait for the data that it attested, and it continues with a backlog.
    await sleep(WRITE_MS / 5);
    playground.pause(HANGING);
    await sleep(WRITE_MS / 2);
    playground.resume(HANGING);
    const before = await writing;
    await sleep(COMPARED_MS);
    return before;
  });
  expect(written['2xx']).toBeGreaterThan(20);
  expect(await everythingFound()).toEqual([]);
  await putConfigMapIntoEtcd(playground.cluster, { metadata: { name: 'forged', namespace: 'default', uid: randomUUID() } });
  // Everything that was seen earlier is judged earlier.
  await expect.poll(everythingFound, { timeout: 30_000, interval: 200 }).toEqual(['unattributed /configmaps forged no-record']);
  await sleep(COMPARED_MS);
  expect(await everythingFound()).toEqual(['unattributed /configmaps forged no-record']);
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
  const get = async (...args: readonly string[]): Promise<string> => (await playground.kubectl('admin', ['-n', ns, 'get', ...args])).stdout;
  await createNamespace(playground, ns);
  const made = await playground.kubectl('alice', ['-n', ns, 'create', 'deployment', 'web', '--image=good', '--replicas=2']);
  expect(made.code === 0 ? '' : made.stderr).toBe('');
  await expect.poll(() => get('deployment', 'web', '-o=jsonpath={.status.availableReplicas}'), { timeout: 90_000, interval: 500 }).toBe('2');
  const [name, uid] = (await get('replicasets', '-o=jsonpath={.items[0].metadata.name} {.items[0].metadata.uid}')).split(' ');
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
  const found = ['unattributed /configmaps forged no-record', 'unattributed /pods pod unjustified', 'unattributed apps/replicasets set unjustified'];
  await expect.poll(ofObjects, { timeout: 90_000, interval: 200 }).toEqual(found);
  const changed = await playground.kubectl('alice', ['-n', ns, 'set', 'image', 'deployment/web', '*=better']);
  expect(changed.code).toBe(0);
  await expect.poll(() => get('pods', '-l=pod-template-hash', '-o=jsonpath={.items[*].spec.containers[*].image}'), { timeout: 90_000, interval: 500 }).toBe('better better');
  await sleep(COMPARED_MS);
  expect(await ofObjects()).toEqual(found);
}); // prettier-ignore
