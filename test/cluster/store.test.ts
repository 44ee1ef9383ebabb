import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import type { StatusJson } from '../../cmd/kubectl-chain/installation/status/status-json.ts';
import { GUARD_NAME, guardManifests } from '../../src/change/index.ts';
import { BUILT_IN } from '../../src/etcd/admission/keys.ts';
import { EtcdClient, keyBytes } from '../../src/etcd/transfer/etcd-client.ts';
import type { NodeState } from '../../tools/playground/state.ts';
import { storeAddress } from '../../tools/playground/store.ts';
import { startApiServer, type ApiServer } from './harness/api-server.ts';
import { proposalIn } from './harness/committee.ts';
import { allFindings } from './harness/findings.ts';
import { asAdmin, createConfigMap, createNamespace, imageOf } from './harness/objects.ts';
import { putOnCall } from './harness/on-call.ts';
import { twoApprovals } from './harness/policies.ts';
import { filesWith, formsOf } from './harness/search.ts';
import { withPlayground } from './harness/with-playground.ts';
import { enforcedTemplates } from './store/templates.ts';

const PODS = 300;
const WAIT = { timeout: 300_000, interval: 500 };
const OPERATOR = 'system:serviceaccount:ops:operator';
const DEPLOYMENTS = '/apis/apps/v1/namespaces/prod-shop/deployments';

const world = withPlayground(
  { store: 'chain', controlPlane: 'full', steady: true },
  async ({ playground, committee }) => {
    for (const name of ['dev', 'prod-shop']) await createNamespace(playground, name);
    await committee.enforce('production', {
      ...twoApprovals('prod-*'),
      exclude: [{ users: [OPERATOR] }, { groups: ['on-call'] }],
    });
  },
);

const node = (index: number): NodeState => world.playground.state.nodes[index] as NodeState;

let started: ApiServer | undefined;
afterAll(() => started?.stop());

/** That of the second organisation. */
async function secondApiServer(): Promise<ApiServer> {
  const { cluster, layout } = world.playground;
  return (started ??= await startApiServer(cluster, storeAddress(layout, node(1))));
}

/** Creates a governed ConfigMap through the second API server. Returns the status and the body. */
async function createAtSecond(name: string, user: string, ...groups: string[]): Promise<string> {
  const headers = { 'impersonate-user': user, 'impersonate-group': ['system:masters', ...groups] };
  const init = { method: 'POST', headers, body: { metadata: { name }, data: { key: 'value' } } };
  const { status, text } = await (await secondApiServer()).request('/api/v1/namespaces/prod-shop/configmaps', init);
  return `${status} ${text}`;
}

async function chainStatus(): Promise<StatusJson> {
  return JSON.parse((await world.playground.chain(null, ['status', '-o', 'json'])).stdout) as StatusJson;
}

/** As an organisation talks to its own node with etcdctl. */
function clientOf(index: number): EtcdClient {
  const client = new EtcdClient(storeAddress(world.playground.layout, node(index)));
  onTestFinished(() => client.close());
  return client;
}

/** Alice is refused, two other organisations vote, and she is admitted. */
async function withVotes(...args: string[]): Promise<void> {
  const { playground, committee } = world;
  const send = () => playground.kubectl('alice', [...args, '--namespace=prod-shop']);
  const refused = await send();
  expect(refused.stderr).toMatch(/needs 2 approvals/);
  const id = proposalIn(refused.stderr);
  await committee.approve(id, ['bob', 'carol']);
  expect(await send()).toMatchObject({ code: 0, stderr: '' });
  await committee.until(id, ({ changes }) => changes[0]?.state === 'EXECUTED');
}

async function statusOf(name: string): Promise<{ readonly availableReplicas?: number }> {
  return (await asAdmin(world.playground, 'GET', `${DEPLOYMENTS}/${name}`))['status'] as object;
}

/** Transactions that the etcd API of a node has answered, by gRPC status. */
async function txnsOf(index: number): Promise<Readonly<Record<string, number>>> {
  const text = await (await fetch(`http://127.0.0.1:${node(index).ports.metrics}/metrics`)).text();
  const counts = text.matchAll(/^kubectl_chain_store_api_requests_total\{method="Txn",code="(\w+)".*\} (\d+)$/gm);
  return Object.fromEntries([...counts].map(([, code = '', count]) => [code, Number(count)]));
}

test('P1 without etcd, a change needs its votes, is rolled out, and is in the audit', async () => {
  const { playground } = world;
  expect(playground.cluster.processes.map(({ name }) => name)).not.toContain('etcd');
  await withVotes('create', 'deployment', 'web', '--image=web:1', '--replicas=2');
  await withVotes('set', 'image', 'deployment/web', 'web=web:2');
  await expect
    .poll(() => statusOf('web'), WAIT)
    .toMatchObject({ replicas: 2, updatedReplicas: 2, availableReplicas: 2 });
  const { stdout } = await playground.chain(null, ['audit', 'deployment/web', '-n', 'prod-shop']);
  expect(stdout).toMatch(/ADMITTED[^]*REFUSED/);
});

test('the signers know every resource that this version of Kubernetes stores', async () => {
  const { stdout } = await world.playground.kubectl('admin', ['api-resources', '--verbs=watch', '--output=json']);
  type Served = { name: string; group?: string; kind: string; namespaced: boolean };
  const served = (JSON.parse(stdout) as { resources: Served[] }).resources
    // The first are stored as the events of the core group. The mirrors are custom resources.
    .filter(({ group }) => group !== 'events.k8s.io' && group !== 'kubectl-chain.dev');
  expect(served.length).toBeGreaterThan(50);
  for (const { name: resource, group = '', kind, namespaced } of served)
    expect([...BUILT_IN.values()]).toContainEqual({ group, resource, kind, namespaced });
});

test('P5 no file of a node has the value of a Secret', async () => {
  const { playground } = world;
  const [name, value] = ['name-that-is-stored', 'value-that-no-file-may-have'];
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name }, stringData: { value } };
  await asAdmin(playground, 'POST', '/api/v1/namespaces/dev/secrets', secret);
  const key = `/registry/secrets/dev/${name}`;
  const inJson = Buffer.from(value).toString('base64');
  const { kvs } = await clientOf(1).call('Range', { key: keyBytes(key) });
  expect(kvs[0]?.value.toString()).toContain(inJson);
  const { dataDir } = playground.layout.org(node(1).org);
  expect(filesWith(dataDir, formsOf(key))).not.toEqual([]);
  expect(filesWith(dataDir, [...formsOf(value), ...formsOf(inJson)])).toEqual([]);
});

test(`two API servers on two nodes roll out ${PODS} Pods while a third node is killed, with no refused write and no finding`, async () => {
  const { playground, committee } = world;
  const second = await secondApiServer();
  // The controllers create each Pod through the first; it is bound and started through the second.
  await second.serve('kwok');
  // Without a scheduler, the rollout cannot end before the node is killed.
  await playground.cluster.kill('kube-scheduler');
  const pods = async () => {
    const list = await second.request('/api/v1/namespaces/prod-shop/pods?labelSelector=app%3Dmany');
    return list.json<{ items: unknown[] }>().items.length;
  };

  await withVotes('create', 'deployment', 'many', '--image=many:1', `--replicas=${PODS}`);
  await expect.poll(pods, { ...WAIT, interval: 100 }).toBeGreaterThan(0);
  await playground.kill(3);
  const atKill = await txnsOf(1);
  await second.serve('kube-scheduler');
  await expect.poll(() => statusOf('many'), WAIT).toMatchObject({ availableReplicas: PODS });

  expect(await pods()).toBe(PODS);
  const answered = await Promise.all([txnsOf(0), txnsOf(1)]);
  expect(answered.map((byCode) => Object.keys(byCode))).toEqual([['OK'], ['OK']]);
  expect(answered[1]['OK']).toBeGreaterThan(atKill['OK'] ?? Infinity);

  await playground.startNode(3);
  const prefix = {
    key: keyBytes('/registry/pods/prod-shop/many-'),
    rangeEnd: keyBytes('/registry/pods/prod-shop/many.'),
  };
  expect((await clientOf(3).call('Range', { ...prefix, countOnly: true })).count).toBe(PODS);
  // Observers report within five seconds.
  await sleep(5_000);
  expect(await allFindings(committee.reader)).toEqual([]);
});

test('P1 an organisation cannot change or delete a governed object, or delete the gate, through its own node', async () => {
  const { playground } = world;
  const client = clientOf(2);
  /** In the form that an API server uses. Without `change`, it deletes. */
  async function write(name: string, change?: (value: string) => string): Promise<boolean> {
    const key = keyBytes(name);
    const [stored] = (await client.call('Range', { key })).kvs;
    if (stored === undefined) throw new Error(`${name} does not exist`);
    const value = change && Buffer.from(change(stored.value.toString()));
    const success = [value ? { requestPut: { key, value } } : { requestDeleteRange: { key } }];
    return (await client.call('Txn', { compare: [{ key, target: 2, modRevision: stored.modRevision }], success }))
      .succeeded;
  }
  const web = '/registry/deployments/prod-shop/web';
  await expect(write(web, (value) => value.replace('web:2', 'web:3'))).rejects.toThrow('permission denied');
  await expect(write(web)).rejects.toThrow('permission denied');
  await expect(write('/registry/validatingwebhookconfigurations/kubectl-chain')).rejects.toThrow('permission denied');
  expect(await imageOf(playground, 'prod-shop', 'web')).toBe('web:2');

  // The same request passes where no policy matches.
  await createConfigMap(playground, 'alice', 'dev', 'free', { data: { a: 'before' } });
  expect(await write('/registry/configmaps/dev/free', (value) => value.replace('before', 'after'))).toBe(true);
});

test('P1 an exempt ServiceAccount works at every API server, but gains nothing from a group that no token has', async () => {
  expect(await createAtSecond('operated', OPERATOR)).toMatch(/^201/);
  expect(await createAtSecond('other', `${OPERATOR}-2`, 'on-call')).toMatch(
    /permission denied.*kubectl chain propose binding/,
  );
});

test("break-glass through another organisation's API server is refused with the remedy, and keeps its use", async () => {
  const { playground, committee } = world;
  await putOnCall(committee);
  const open = ['breakglass', 'open', 'configmap', '-n', 'prod-shop', '--incident=INC-7', '--uses=1', '--yes'];
  expect(await playground.chain('alice', open)).toMatchObject({ code: 0 });
  expect(await createAtSecond('repair', 'alice')).toMatch(/break-glass of alice.*through an API server of alpha/);
  expect(await chainStatus()).toMatchObject({ breakGlass: [{ usesLeft: 1 }], ratifications: [] });
  expect(await createConfigMap(playground, 'alice', 'prod-shop', 'repair')).toMatchObject({ status: 201 });
  expect(await createConfigMap(playground, 'alice', 'prod-shop', 'more')).toMatchObject({ status: 403 });
});

test('uninstall is refused with the way out, and removes nothing', async () => {
  const { playground } = world;
  const stdin = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: guardManifests() });
  expect(await playground.kubectl('admin', ['apply', '-f', '-'], { stdin })).toMatchObject({ code: 0 });
  const installed = async () => (await playground.chain(null, ['uninstall', '--dry-run', '--context=admin'])).stdout;
  const before = await installed();
  expect(before).toContain(GUARD_NAME);
  const refused = await playground.chain(null, ['uninstall', '--yes', '--context=admin']);
  expect(refused).toMatchObject({ code: 1, stderr: expect.stringContaining('move the cluster to etcd first') });
  expect(await installed()).toBe(before);
});

enforcedTemplates(world);

test('status shows the replicas of the store, and the way out when they have no quorum', async () => {
  const { playground } = world;
  const states = async () => (await chainStatus()).store?.replicas.map(({ state }) => state);
  await expect.poll(states, WAIT).toEqual(['ready', 'ready', 'ready', 'ready']);
  await Promise.all([2, 3].map(playground.kill));
  await expect.poll(states, WAIT).toEqual(['no-quorum', 'no-quorum']);
  const { code, stdout, stderr } = await playground.chain(null, ['status']);
  expect(stdout).toMatch(/^STORE +ORG +STATE .*\n\w+ +alpha +no-quorum +\d+ +\d+ +\d+Mi +2048Mi$/m);
  expect([code, stderr]).toEqual([3, expect.stringContaining('chain-node store export')]);
});
