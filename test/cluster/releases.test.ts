import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeAll, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { faultyNode } from '../faulty-node/program.ts';
import { releasesNow, type ReleaseJson } from '../../cmd/kubectl-chain/optional/releases/releases.ts';
import type { TaskJson } from '../../cmd/kubectl-chain/optional/tasks/tasks.ts';
import type { Cluster } from '../../tools/control-plane/cluster.ts';
import type { RequestInit, Response } from '../../tools/control-plane/request.ts';
import { startFurtherClusters } from './harness/second-cluster.ts';
import { withPlayground } from './harness/with-playground.ts';

const NS = 'prod-shop';
const CORE = `/api/v1/namespaces/${NS}`;
const QUOTAS = `${CORE}/resourcequotas`;
const START_MS = 400_000;
const TIMEOUT_MS = 600_000;
/** kubectl runs several times for each object and cluster. */
const PROPOSED_WITHIN_MS = 180_000;
/** An observer reports within 45 s that its API server is away. */
const SEEN_WITHIN_MS = 120_000;
/** Each read of the releases verifies the proofs of every proposal and of every observer. */
const seen = { timeout: SEEN_WITHIN_MS, interval: 1_000 };
const LIAR = 'beta';
/** The only ConfigMap about which it lies. */
const LIED_ABOUT = 'settings';

const POLICY = {
  clusters: ['*'],
  match: [{ operations: ['CREATE', 'UPDATE', 'DELETE'], namespaces: ['prod-*'] }],
  exclude: [{ users: ['admin'] }],
  require: { approvals: 2, requiredOrgs: [], veto: [], excludeAuthor: 'org' },
  binding: 'result',
  deadlines: { voting: '24h', execution: '1h' },
};

const world = withPlayground({ profile: 'single' });
/** People apply in `main` and `depot`; in `shop` the node of its organisation does. */
const places: Record<string, { readonly env: Record<string, string>; readonly cluster: Cluster }> = {};
/** A kubeconfig of alice, in which the context of each cluster has its name. */
let kubeconfig = '';

beforeAll(async () => {
  const { playground, committee } = world;
  const program = await faultyNode('accuses-settings');
  const [depot, shop] = await startFurtherClusters(world, ['depot', 'shop'], {
    isObservedByAll: true,
    applying: ['shop'],
    nodeOptions: (org) => (org === LIAR ? { program } : {}),
  });
  if (depot === undefined || shop === undefined) throw new Error('a cluster is missing');
  Object.assign(places, { main: { env: {}, cluster: playground.cluster }, depot, shop });
  for (const name of Object.keys(places)) await create(name, '/api/v1/namespaces', { metadata: { name: NS } });
  await committee.enforce('production', POLICY);
  kubeconfig = join(playground.dir, 'all-clusters.yaml');
  writeFileSync(kubeconfig, stringify(contextsOf('alice')));
}, START_MS);

interface Kubeconfig {
  readonly clusters: readonly { readonly cluster: object }[];
  readonly users: readonly { readonly name: string; readonly user: object }[];
}

function contextsOf(person: string): object {
  const files = Object.entries(places).map(([name, { cluster }]) => {
    const { clusters, users } = parse(readFileSync(cluster.kubeconfig, 'utf8')) as Kubeconfig;
    return { name, cluster: clusters[0]?.cluster, user: users.find((user) => user.name === person)?.user };
  });
  return {
    apiVersion: 'v1',
    kind: 'Config',
    clusters: files.map(({ name, cluster }) => ({ name, cluster })),
    users: files.map(({ name, user }) => ({ name, user })),
    contexts: files.map(({ name }) => ({ name, context: { cluster: name, user: name } })),
    'current-context': 'main',
  };
}

/** A failed test must not stop the next one. Each has its own objects. */
afterEach(async () => {
  await Promise.all(Object.values(places).map(({ cluster }) => cluster.start('kube-apiserver')));
  expect((await request('shop', `${QUOTAS}/limit`, { method: 'DELETE' })).status).toBeOneOf([200, 404]);
}, TIMEOUT_MS);

/** The second version removes a field. */
const configMap = (name: string, version: string): object => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, namespace: NS },
  data: version === '2' ? { version } : { version, colour: 'blue' },
});

/** The second version also changes a program. The API server completes most of these objects itself. */
function release(settings: string, version: string): string {
  const app = `${settings}-app`;
  const labels = { app };
  const pod = { containers: [{ name: 'web', image: `example.com/web:${version}` }] };
  const job = { containers: [{ name: 'check', image: 'example.com/check:1' }], restartPolicy: 'Never' };
  const metadata = { name: app, namespace: NS };
  const items = [
    configMap(settings, version),
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { selector: labels, ports: [{ port: 80 }] } },
    { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod } } },
    { apiVersion: 'batch/v1', kind: 'Job', metadata, spec: { template: { spec: job } } },
  ]; // prettier-ignore
  return JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
}

/** By the administrator, who needs no votes. */
function request(place: string, path: string, init?: RequestInit): Promise<Response> {
  const cluster = places[place]?.cluster;
  if (cluster === undefined) throw new Error(`there is no cluster ${place}`);
  return cluster.request(path, init);
}
async function create(place: string, path: string, body: object): Promise<void> {
  const { status, text } = await request(place, path, { method: 'POST', body });
  expect(status, text).toBe(201);
}
async function patch(place: string, path: string, body: object): Promise<void> {
  const contentType = 'application/merge-patch+json';
  const { status, text } = await request(place, path, { method: 'PATCH', contentType, body });
  expect(status, text).toBe(200);
}
const apply = async (place: string, stdin: string): Promise<number | null> =>
  (await world.playground.kubectl('alice', ['apply', '--filename=-'], { env: places[place]?.env ?? {}, stdin })).code;
/** A node that is behind still refuses what was approved a moment ago. */
const applies = (place: string, objects: string): Promise<void> =>
  expect.poll(() => apply(place, objects), seen).toBe(0);

/** Proposes these objects for all clusters, and returns the proposals. */
async function propose(what: 'change' | 'task', objects: string): Promise<readonly number[]> {
  const { chain, state } = world.playground;
  const clusters = Object.keys(places).map((name) => `--cluster-name=${name}`);
  const args = ['propose', what, '--filename=-', ...clusters, `--chain=${state.chainName}`, '--yes'];
  const result = await chain('alice', args, {
    env: { KUBECONFIG: kubeconfig },
    stdin: objects,
    timeoutMs: PROPOSED_WITHIN_MS,
  });
  expect(result, result.stderr).toMatchObject({ code: 0 });
  const ids = [...result.stdout.matchAll(/^proposal\/(\d+) proposed$/gm)].map(([, id]) => Number(id));
  for (const id of ids) await world.committee.until(id, ({ deadlineVotingMs }) => deadlineVotingMs !== null);
  return ids;
}
/** One of the proposals is enough. */
const vote = async (person: string, [id]: readonly number[]): Promise<void> => {
  const voted = await world.playground.chain(person, ['vote', String(id), '--approve', '--yes']);
  expect(voted, voted.stderr).toMatchObject({ code: 0 });
};
/** The same without the plugin. */
async function approve(ids: readonly number[]): Promise<void> {
  const { committee } = world;
  const voters = ids.flatMap((id) => ['bob', 'carol'].map((person) => ({ id, person })));
  await Promise.all(voters.map(async ({ id, person }) => committee.vote(person, await committee.proposal(id))));
  for (const id of ids) await committee.until(id, ({ state }) => state === 'APPROVED');
}

/** What `kubectl chain releases` shows, without a process for each poll. */
const releases = (): Promise<readonly ReleaseJson[]> => releasesNow(world.committee.reader, Date.now());
/** What the newest release with these objects has reached in each cluster. */
async function states(settings: string): Promise<Record<string, string>> {
  const those = (await releases()).filter(({ objects }) => objects.some(({ title }) => title.includes(`/${settings}`)));
  return Object.fromEntries(those.toReversed().map(({ cluster, state }) => [cluster, state]));
}
/** Observers report a moment later. */
const becomes = (settings: string, expected: Record<string, string>): Promise<void> =>
  expect.poll(() => states(settings), seen).toMatchObject(expected);

const quota = (count: number): object => ({ 'count/configmaps': String(count) });
async function limit(place: string, count: number): Promise<void> {
  await patch(place, `${QUOTAS}/limit`, { spec: { hard: quota(count) } });
  // Without a controller manager, a quota works only if its status is set by hand.
  await patch(place, `${QUOTAS}/limit/status`, { status: { hard: quota(count), used: quota(0) } });
}

test('one vote for three clusters; one is away, one refuses, one was changed, and one observer lies', { timeout: TIMEOUT_MS }, async () => {
  const objects = JSON.stringify(configMap(LIED_ABOUT, '1'));
  const ids = await propose('change', objects);
  expect(ids).toHaveLength(3);
  await create('shop', QUOTAS, { metadata: { name: 'limit' } });
  await limit('shop', 0);
  await vote('bob', ids);
  expect(await Promise.all(['main', 'depot'].map((name) => apply(name, objects)))).toEqual([1, 1]);
  await becomes(LIED_ABOUT, { main: 'voting', shop: 'voting', depot: 'voting' });

  await places['depot']?.cluster.kill('kube-apiserver');
  await vote('carol', ids);
  await applies('main', objects);
  const refusal = async (): Promise<string> => (await world.playground.chain(null, ['releases'])).stderr;
  await expect.poll(refusal, seen).toMatch(/cannot apply a release in cluster shop: .* exceeded quota/);
  await becomes(LIED_ABOUT, { main: 'applied', shop: 'waiting' });
  await limit('shop', 10);
  await patch('main', `${CORE}/configmaps/${LIED_ABOUT}`, { data: { version: '0' } });
  await becomes(LIED_ABOUT, { main: 'different', shop: 'applied', depot: 'unreachable' });
  const contradicting = async (): Promise<readonly string[]> => (await releases()).flatMap(({ contradictedBy }) => contradictedBy);
  await expect.poll(contradicting, seen).toContain(LIAR);

  // The approved result needs no other vote, and a cluster that was away catches up.
  await places['depot']?.cluster.start('kube-apiserver');
  await Promise.all(['main', 'depot'].map((name) => applies(name, objects)));
  await becomes(LIED_ABOUT, { main: 'applied', shop: 'applied', depot: 'applied' });
}); // prettier-ignore

test('the next release replaces the last one, and going back is a release too', { timeout: TIMEOUT_MS }, async () => {
  const [first, second] = ['1', '2'].map((version) => release('prices', version)) as [string, string];
  await approve(await propose('change', first));
  await Promise.all(['main', 'depot'].map((name) => applies(name, first)));
  await becomes('prices', { main: 'applied', shop: 'applied', depot: 'applied' });

  await approve(await propose('change', second));
  await applies('main', second);
  await becomes('prices', { main: 'applied', shop: 'applied', depot: 'waiting' });
  for (const name of ['main', 'shop']) {
    const { data } = (await request(name, `${CORE}/configmaps/prices`)).json<{ data: object }>();
    expect(data).toEqual({ version: '2' });
  }

  // The depot still has it.
  const back = await propose('change', first);
  expect(back).toHaveLength(2);
  await approve(back);
  await applies('main', first);
  expect(await apply('depot', second)).toBe(1);
  await becomes('prices', { main: 'applied', shop: 'applied', depot: 'applied' });
});

test('the same Job in three clusters: two equal results count, and the third is named', { timeout: TIMEOUT_MS }, async () => {
  const { chain } = world.playground;
  const containers = [{ name: 'main', image: 'sum:1' }];
  const spec = { restartPolicy: 'Never', containers };
  const metadata = { name: 'sum', namespace: NS };
  const job = JSON.stringify({ apiVersion: 'batch/v1', kind: 'Job', metadata, spec: { template: { spec } } });
  const ids = await propose('task', job);
  await approve(ids);

  // There is neither a Job controller nor a kubelet.
  const finish = async ([place, message]: readonly [string, string]): Promise<void> => {
    if (place !== 'shop') await applies(place, job);
    const find = (): Promise<Response> => request(place, `/apis/batch/v1/namespaces/${NS}/jobs/sum`);
    await expect.poll(find, { ...seen, interval: 200 }).toMatchObject({ status: 200 });
    const { uid } = (await find()).json<{ metadata: { uid: string } }>().metadata;
    const owner = { apiVersion: 'batch/v1', kind: 'Job', name: 'sum', uid, controller: true };
    const own = { ...metadata, labels: { 'job-name': 'sum' }, ownerReferences: [owner] };
    await create(place, `${CORE}/pods`, { metadata: own, spec });
    const state = { terminated: { exitCode: 0, message } };
    const main = { name: 'main', image: 'sum:1', imageID: '', ready: false, restartCount: 0, state };
    await patch(place, `${CORE}/pods/sum/status`, { status: { phase: 'Succeeded', containerStatuses: [main] } });
  };
  await Promise.all(Object.entries({ main: '42', depot: '42', shop: '41' }).map(finish));
  const task = async (): Promise<TaskJson | undefined> =>
    (JSON.parse((await chain(null, ['tasks', '--output=json'])).stdout) as { items: readonly TaskJson[] }).items[0];
  const isWhole = async (): Promise<boolean> => (await task())?.clusters.every(({ result }) => result !== '') ?? false;
  await expect.poll(isWhole, seen).toBe(true);
  // Results never change.
  const { clusters: reports = [], contradictedBy } = (await task()) ?? {};
  expect(contradictedBy).toEqual(reports.flatMap(({ cluster, org }) => (cluster === 'shop' ? [org] : [])));
  expect(await chain('alice', ['tasks', String(ids[0]), '--value'])).toMatchObject({ code: 0, stdout: '42' });
}); // prettier-ignore
