/** Where the real scheduler puts replicas, whether drains end, and what `check` says about both. kwok simulates the machines; no autoscaler runs. */
import { execFileSync, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { parseAllDocuments, stringify } from 'yaml';
import { KubeApi } from '../../cmd/kubectl-chain/core/cluster/kube-api.ts';
import { applyNode } from '../../cmd/kubectl-chain/installation/node/apply.ts';
import { findNode } from '../../cmd/kubectl-chain/installation/node/installed.ts';
import { keepApart } from '../../cmd/kubectl-chain/installation/node/replicas/keep-apart.ts';
import { isReady, machineOf } from '../../cmd/kubectl-chain/core/cluster/scheduling.ts';
import { replaceVolume } from '../../cmd/kubectl-chain/installation/node/replicas/rebuild.ts';
import { untilReady } from '../../cmd/kubectl-chain/installation/node/rollout.ts';
import { valuesWith } from '../../cmd/kubectl-chain/installation/node/values.ts';
import { readChecklist } from '../../cmd/kubectl-chain/installation/production/checklist.ts';
import { itemJson } from '../../cmd/kubectl-chain/installation/production/item-text.ts';
import { at } from '../../src/change/json.ts';
import type { Json } from '../../src/types/json.ts';
import { ensureBinaries } from '../../tools/control-plane/build.ts';
import { startCluster, type Cluster } from '../../tools/control-plane/cluster.ts';
import { addFakeNode } from '../../tools/control-plane/kwok.ts';
import { cleanUp, newWorld, terminalOf } from '../unit/cmd/fake-terminal.ts';

cleanUp();

const CHART = join(import.meta.dirname, '..', '..', 'manifests', 'chart');
const ZONE = 'topology.kubernetes.io/zone';
const SAFE_TO_EVICT = 'cluster-autoscaler.kubernetes.io/safe-to-evict';
const WAIT = { timeout: 60_000, interval: 500 };
const world = newWorld();
const terminal = { ...terminalOf(world), nowMs: Date.now, sleep: (ms: number) => sleep(ms) };
let cluster: Cluster;
let kube: KubeApi;

beforeAll(async () => {
  cluster = await startCluster({
    dir: join(world.home, 'cluster'),
    components: ['controller-manager', 'scheduler', 'kwok'],
    users: [{ name: 'viewer', groups: [] }],
  });
  const env = Object.assign(world.env, { KUBECONFIG: cluster.kubeconfig });
  world.nowMs = Date.now;
  world.onSleep = () => execFileSync('sleep', ['0.5']);
  world.kubectl = (args, input = '') => {
    const { status, stdout, stderr } = spawnSync(cluster.kubectl, args, { env, input });
    return { code: status ?? 1, stdout, stderr: stderr.toString() };
  };
  kube = new KubeApi(terminal, {});
});

afterAll(() => cluster?.stop());

const kubectl = (line: string, ...more: string[]) => kube.run([...line.split(' '), ...more]);
const create = (...items: object[]) =>
  kube.run(['create', '--filename=-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));

// Each pool has its own machines and StorageClass, and an installation in a namespace of the same name.

async function addMachine(pool: string, name: string, zone: string): Promise<void> {
  await addFakeNode(cluster, name, { pool, [ZONE]: zone });
  const nodeAffinity = {
    required: { nodeSelectorTerms: [{ matchExpressions: [{ key: ZONE, operator: 'In', values: [zone] }] }] },
  };
  const spec = {
    storageClassName: pool,
    capacity: { storage: '10Gi' },
    accessModes: ['ReadWriteOnce'],
    local: { path: '/disk' },
    nodeAffinity,
  };
  await create(
    ...[1, 2, 3, 4].map((n) => ({
      apiVersion: 'v1',
      kind: 'PersistentVolume',
      metadata: { name: `${name}-${n}` },
      spec,
    })),
  );
  const taints = async () => at(await kube.get(`/api/v1/nodes/${name}`), 'spec', 'taints');
  await expect.poll(taints, WAIT).toBeUndefined();
}

const settingsOf = (pool: string, replicas = 4) => ({
  org: 'acme',
  replicas,
  genesis: '{"validators": [{}]}',
  nodeSelector: { pool },
  storage: { storageClassName: pool },
});

const nodeIn = (pool: string, replicas = 4) => ({
  name: 'acme',
  namespace: pool,
  values: valuesWith(settingsOf(pool, replicas)),
});

/** Places four replicas as `init` does, on one machine for each letter, which is its zone. */
async function install(pool: string, zones: string): Promise<void> {
  await create({
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name: pool },
    provisioner: 'kubernetes.io/no-provisioner',
    volumeBindingMode: 'WaitForFirstConsumer',
  });
  for (const [n, zone] of zones.split('').entries()) await addMachine(pool, `${pool}-${zone}${n}`, zone);
  await applyNode(terminal, kube, nodeIn(pool));
  await untilReady(terminal, kube, nodeIn(pool), WAIT.timeout);
  await keepApart(terminal, kube, nodeIn(pool));
}

const podsIn = (pool: string) => kube.items(`/api/v1/namespaces/${pool}/pods`);

/** The machine of each ready replica. */
const placement = async (pool: string) => (await podsIn(pool)).filter(isReady).map(machineOf);
const untilRunning = (pool: string, count = 4) => expect.poll(() => placement(pool), WAIT).toHaveLength(count);
const annotationsIn = async (pool: string) => at((await podsIn(pool))[0], 'metadata', 'annotations');

/** Whether it ends. kubectl tries a refused eviction again after five seconds. */
async function drain(machine: string): Promise<boolean> {
  const { code, stderr } = await kube.attempt(['drain', machine, '--delete-emptydir-data', '--timeout=18s']);
  if (code !== 0) expect(stderr).toContain('disruption budget');
  return code === 0;
}

async function checked(namespace: string, reader = kube) {
  const [item] = (await readChecklist('acme', { kube: reader, namespace, replicas: 4, nowMs: Date.now() })) ?? [];
  return item && { ...itemJson(item), failsCheck: item.failsCheck ?? false };
}

async function change(pool: string, ...args: string[]): Promise<string> {
  const { code, out, err } = await world.run('node', ...args, `--chain-namespace=${pool}`, '--yes', '--timeout=1m');
  expect(code, err).toBe(0);
  return out;
}

async function withAutoscaler(cloudProviderTarget: number, maxSize: number): Promise<void> {
  const status = stringify({ nodeGroups: [{ name: 'pool', health: { cloudProviderTarget, minSize: 1, maxSize } }] });
  await kubectl('create configmap cluster-autoscaler-status -n kube-system', `--from-literal=status=${status}`);
  onTestFinished(async () => {
    await kubectl('delete configmap cluster-autoscaler-status -n kube-system');
  });
}

test('one machine runs four replicas, and check only names the limits', async () => {
  await install('one', 'a');
  expect(await placement('one')).toHaveLength(4);
  expect(await checked('one')).toMatchObject({ state: 'done', summary: expect.stringMatching(/drain of the only/) });
});

test('check fails for a budget that lets no replica go', async () => {
  await kubectl('patch pdb kubectl-chain -n one --type=merge', '--patch={"spec": {"minAvailable": 6}}');
  await expect
    .poll(() => checked('one'), WAIT)
    .toMatchObject({ failsCheck: true, remedy: expect.stringContaining('minAvailable to 3') });
});

let crowded: string;

test('on three machines with zonal volumes, check fails and names the drain that does not end', async () => {
  await install('three', 'abc');
  const machines = await placement('three');
  expect(new Set(machines).size).toBe(3);
  crowded = machines.find((one, n) => machines.indexOf(one) !== n)!;
  expect(await checked('three')).toMatchObject({
    state: 'failing',
    failsCheck: true,
    summary: expect.stringContaining(`A drain of ${crowded} would never end`),
    remedy: expect.stringMatching(/^Add or uncordon a machine.*node rebuild acme-/),
  });
  expect(await annotationsIn('three')).toMatchObject({ [SAFE_TO_EVICT]: 'false' });
  for (const machine of new Set(machines)) {
    expect(await drain(machine)).toBe(machine !== crowded);
    await kubectl(`uncordon ${machine}`);
    await untilRunning('three');
  }
});

test('check tells a reader what it may not read, and does not guess', async () => {
  await kubectl('create rolebinding viewer -n three --clusterrole=view --user=viewer');
  await expect
    .poll(() => checked('three', new KubeApi(terminal, { context: 'viewer' })), WAIT)
    .toMatchObject({
      state: 'unknown',
      failsCheck: false,
      summary: expect.stringMatching(/read the Nodes.*cluster-autoscaler-status.*volumes/),
    });
});

test.each([
  [4, { state: 'missing', failsCheck: false, remedy: 'kubectl chain node set separateMachines=true' }],
  [3, { state: 'failing', failsCheck: true }],
])('check counts on an autoscaler only if it has room: three of %i machines', async (maxSize, expected) => {
  await withAutoscaler(3, maxSize);
  expect(await checked('three')).toMatchObject(expected);
});

test('P9: replicas of release 0.6 all run after an upgrade, although their volumes keep two from a free machine', async () => {
  const patch = { spec: { template: { metadata: { annotations: { [SAFE_TO_EVICT]: null } } } } };
  await kubectl('patch statefulset acme -n three --type=merge', `--patch=${JSON.stringify(patch)}`);
  await untilReady(terminal, kube, nodeIn('three'), WAIT.timeout);
  await addMachine('three', 'three-d', 'd');
  const before = await placement('three');
  expect(await change('three', 'upgrade')).not.toContain('unchanged');
  expect(await placement('three')).toEqual(before);
});

test('a further machine in the crowded zone ends the drain, and check then has nothing to add', async () => {
  await addMachine('three', 'three-more', crowded.at(-2)!);
  expect(await checked('three')).toMatchObject({ state: 'missing', failsCheck: false });
  await kubectl('cordon three-more');
  expect(await checked('three')).toMatchObject({ state: 'failing' });
  await kubectl('uncordon three-more');
  expect(await drain(crowded)).toBe(true);
  await kubectl(`uncordon ${crowded}`);
  await untilRunning('three');
  await kubectl(`delete pod -n three acme-${(await placement('three')).indexOf('three-more')}`);
  await expect
    .poll(() => checked('three'), WAIT)
    .toMatchObject({ state: 'done', summary: '4 of 4 are ready, on 4 machines.' });
});

test('on four machines, every drain ends, and the replicas are still apart afterwards', async () => {
  await install('four', 'aabc');
  const machines = await placement('four');
  expect(new Set(machines).size).toBe(4);
  for (const machine of machines) {
    expect(await drain(machine)).toBe(true);
    // This is what makes an autoscaler add a machine, or keep this one.
    await expect.poll(async () => JSON.stringify(await podsIn('four')), WAIT).toContain('Unschedulable');
    await kubectl(`uncordon ${machine}`);
    await untilRunning('four');
    expect(await placement('four')).toEqual(machines);
  }
});

test('an autoscaler may move replicas that are kept apart, and they go to a free machine', async () => {
  await withAutoscaler(4, 9);
  expect(await checked('four')).toMatchObject({ state: 'done' });
  expect(await annotationsIn('four')).toMatchObject({ [`${SAFE_TO_EVICT}-local-volumes`]: 'tmp' });
  expect(await annotationsIn('four')).not.toHaveProperty([SAFE_TO_EVICT]);
  await addMachine('four', 'four-more', 'a');
  expect(await drain('four-a0')).toBe(true);
  await untilRunning('four');
  expect((await placement('four')).toSorted()).toEqual(['four-a1', 'four-b2', 'four-c3', 'four-more']);
  expect(await change('four', 'upgrade')).toContain('unchanged');
});

test('Helm decides like the plugin, from the pods that it finds', async () => {
  const { helm } = await ensureBinaries(['helm']);
  const flags = ['--namespace=four', '--dry-run=server', '--take-ownership', '--values=-'];
  const text = execFileSync(helm, ['template', 'acme', CHART, ...flags], {
    env: world.env,
    input: JSON.stringify(settingsOf('four')),
    encoding: 'utf8',
  });
  const objects = parseAllDocuments(text).map((one) => one.toJS() as Json);
  const template = at(
    objects.find((one) => at(one, 'kind') === 'StatefulSet'),
    'spec',
    'template',
  );
  const live = (await findNode(kube, { chainNamespace: 'four' })).statefulSet.spec?.template;
  expect(at(template, 'spec', 'affinity')).toEqual(live?.spec?.affinity);
  expect(at(template, 'metadata', 'labels')).toEqual(live?.metadata?.labels);
  expect(at(template, 'metadata', 'annotations')).toEqual(live?.metadata?.annotations);
});

test('a change frees a replica that waits for a machine of its own', async () => {
  expect(await drain('four-more')).toBe(true);
  await change('four', 'set', 'logLevel=debug');
  expect((await placement('four')).toSorted()).toEqual(['four-a1', 'four-a1', 'four-b2', 'four-c3']);
});

test('a replica whose machine is gone is rebuilt beside another, and no other one stops meanwhile', async () => {
  await install('lost', 'abcd');
  const others = async () => (await podsIn('lost')).slice(1).map((pod) => at(pod, 'metadata', 'uid'));
  const before = await others();
  const node = await findNode(kube, { chainNamespace: 'lost' });
  expect(node.areApart).toBe(true);
  await kubectl(`cordon ${(await placement('lost'))[0]}`);
  await replaceVolume(terminal, kube, node, 0);
  await untilRunning('lost');
  expect(await others()).toEqual(before);
  await keepApart(terminal, kube, node);
  expect(await findNode(kube, { chainNamespace: 'lost' })).toMatchObject({
    areApart: false,
    values: node.values,
    statefulSet: { spec: { updateStrategy: { type: 'RollingUpdate' } } },
  });
});

test('replicas that are kept apart do not keep further ones from their machines', async () => {
  await install('grown', 'abcd');
  await applyNode(terminal, kube, nodeIn('grown', 7));
  await untilRunning('grown', 7);
});
