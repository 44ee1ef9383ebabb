/** The real `kubectl run --rm -i` and `kubectl debug -i`. There is no kubelet, so the test reports the containers as running, and each stream ends after its admission. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { proposalIn } from '../harness/committee.ts';
import { withCompany } from '../harness/with-playground.ts';
import { contentsOfStore, formsOf, isIn } from '../harness/search.ts';

const LONG = { timeout: 120_000 };
const WAIT = { timeout: 60_000, interval: 200 };
/** What the API server says after the gate has admitted a connection: the Node of this test has no address. */
const NO_KUBELET = /unable to upgrade connection: no preferred addresses/;
const DENIED = 'denied the request';

interface Pod {
  readonly metadata: { readonly name: string };
  readonly spec: Partial<Record<'containers' | 'ephemeralContainers', readonly { readonly name: string }[]>>;
}

const KUBELET = '--as=system:node:one --as-group=system:nodes';

const world = withCompany({}, async ({ playground }) => {
  const rules = [
    {
      apiGroups: [''],
      resources: ['nodes', 'pods', 'pods/status', 'pods/ephemeralcontainers'],
      verbs: ['get', 'patch', 'update'],
    },
  ];
  const rbac = { apiVersion: 'rbac.authorization.k8s.io/v1', metadata: { name: 'debugging' } };
  const subjects = ['bob', 'system:node:one'].map((name) => ({ kind: 'User', name }));
  const items = [
    { apiVersion: 'v1', kind: 'Node', metadata: { name: 'one' } },
    { ...rbac, kind: 'ClusterRole', rules },
    { ...rbac, kind: 'ClusterRoleBinding', roleRef: { kind: 'ClusterRole', name: 'debugging' }, subjects },
  ];
  const stdin = JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
  const { code, shown } = await playground.kubectl('alice', ['create', '--filename=-'], { stdin });
  expect(code, shown).toBe(0);
});

const kubectl = async (person: string, line: string, env: Record<string, string> = {}): Promise<string> =>
  (await world.playground.kubectl(person, ['--namespace=shop', ...line.split(' ')], { stdin: '', env })).shown;

const plugin = async (person: string, line: string): Promise<string> =>
  (await world.playground.chain(person, line.split(' '))).shown.replaceAll(/\n!? +/g, ' ');

async function approve(refusal: string): Promise<number> {
  const id = proposalIn(refusal);
  await world.committee.approve(id, ['bob', 'carol']);
  return id;
}

const pods = async (): Promise<readonly Pod[]> =>
  (JSON.parse(await kubectl('alice', 'get pods --output=json')) as { items: Pod[] }).items;

/** Waits until a Pod of this name has the container, and reports it as running. */
async function start(name: RegExp, list: keyof Pod['spec']): Promise<Pod> {
  const find = async () => (await pods()).find(({ metadata, spec }) => name.test(metadata.name) && spec[list]);
  await expect.poll(find, WAIT).toBeDefined();
  const pod = (await find())!;
  const running = { image: 'busybox', imageID: '', ready: true, restartCount: 0, state: { running: {} } };
  const status = {
    phase: 'Running',
    conditions: [{ type: 'Ready', status: 'True' }],
    [list.replace(/s$/, 'Statuses')]: pod.spec[list]!.map((one) => ({ name: one.name, ...running })),
  };
  const patch = `patch pod ${pod.metadata.name} --subresource=status --type=merge --patch=${JSON.stringify({ status })}`;
  expect(await kubectl('alice', `${patch} ${KUBELET}`)).toContain('patched');
  return pod;
}

/** Bob is refused, gets his votes, and runs the same command again. */
async function session(line: string, name: RegExp, list: keyof Pod['spec'], env?: Record<string, string>) {
  const refusal = await kubectl('bob', line);
  expect(refusal).toContain('Then run your command again.');
  const id = await approve(refusal);
  const [shown, pod] = await Promise.all([kubectl('bob', line, env), start(name, list)]);
  expect(shown).not.toContain(DENIED);
  expect(shown).toMatch(NO_KUBELET);
  expect((await world.committee.liveProposals()).filter((live) => live > id)).toEqual([]);
  return { id, refusal, shown, pod };
}

test.each(['true', 'false'])('P1 kubectl run --rm -i is one vote, with WebSockets %s', LONG, async (webSockets) => {
  const line = `run client-${webSockets} --rm -i --image=postgres --env=PGPASSWORD=hunter2 --overrides={"spec":{"nodeName":"one"}} -- psql`;
  const env = { KUBECTL_REMOTE_COMMAND_WEBSOCKETS: webSockets };
  const { id, refusal, shown } = await session(line, /^client-/, 'containers', env);
  const review = await plugin('carol', `show proposal/${id} --full`);
  expect(review).toContain('hidden from you, in the variable PGPASSWORD');
  const diffs = await plugin('carol', 'audit --namespace=shop --diff');
  expect(diffs).toContain('PGPASSWORD');
  expect(refusal + review + diffs).not.toContain('hunter2');
  expect(shown).toMatch(/pod "client-\w+" deleted/);
  const audit = await plugin('carol', `audit pod/client-${webSockets} --namespace=shop --output=wide`);
  expect(audit).toMatch(new RegExp(`DELETE .* ADMITTED +${id} .*discard[^]*CONNECT .* ADMITTED +${id} .*attach`));
});

test('P1 a proposed Pod is for its author, and so is a debug container in it', LONG, async () => {
  const file = join(world.playground.layout.chainHome, 'web.json');
  const containers = [{ name: 'web', image: 'nginx', stdin: true, args: ['redis://:hunter2@cache'] }];
  writeFileSync(
    file,
    JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'web' }, spec: { containers, nodeName: 'one' } }),
  );
  const proposed = await plugin('carol', `propose change --namespace=shop --filename=${file} --yes`);
  expect(proposed).toContain('hidden from you, in a command line');
  expect(proposed).not.toContain('hunter2');
  expect(proposed).toContain('carol may attach to pod shop/web, and so run any command');
  expect(proposed).toContain('carol may delete pod shop/web');
  const id = await approve(proposed);
  expect(await plugin('bob', `apply ${id} --yes`)).toContain('values that only its author knows');
  expect(await kubectl('bob', `create --filename=${file}`)).toContain('created');
  await start(/^web$/, 'containers');
  expect(await kubectl('carol', 'attach web -i')).toMatch(NO_KUBELET);

  const { pod } = await session('debug web -i --image=busybox', /^web$/, 'ephemeralContainers');
  const own = `--container=${pod.spec.ephemeralContainers![0]!.name}`;
  expect(await kubectl('bob', `attach web -i ${own}`)).toMatch(NO_KUBELET);
  for (const line of ['attach web -i --container=web', `exec web ${own} -- sh`, 'delete pod web'])
    expect(await kubectl('bob', line), line).toContain(DENIED);
  expect(await kubectl('carol', `attach web -i ${own}`)).toContain(DENIED);
  expect((await world.playground.chain(null, ['who-can', 'shop', '--context=alice'])).shown).toMatch(
    new RegExp(`carol +delete the Pod of proposal/${id}`),
  );
});

test('P1 kubectl debug -i is one vote for a copy, and for a node', LONG, async () => {
  await session('debug web -i --image=busybox --copy-to=copy --same-node', /^copy$/, 'containers');
  expect(await kubectl('bob', 'delete pod copy --wait=false')).toContain('deleted');

  const { pod } = await session('debug node/one -i --image=busybox', /^node-debugger-/, 'containers');
  const { name } = pod.metadata;
  for (const one of [name, 'copy'])
    expect(await plugin('carol', `verify pod/${one} --namespace=shop`)).toContain(' MATCH ');
  expect(await kubectl('bob', `delete pod ${name} --wait=false`)).toContain('deleted');
});

test(
  'P1 a debug container that the plugin applies is the reviewed one, and the report names its approval',
  LONG,
  async () => {
    const refusal = await kubectl('bob', 'debug web -i --image=alpine');
    expect(await plugin('bob', `apply ${await approve(refusal)} --yes`)).toContain('applied');
    await start(/^web$/, 'ephemeralContainers');
    expect(await kubectl('bob', `attach web -i --container=${/debugger-\w{5}/.exec(refusal)?.[0]}`)).toMatch(
      NO_KUBELET,
    );
    const report = await plugin('carol', 'report --since=1h --output=csv');
    expect(report).toMatch(/CONNECT,pods\/web \(attach\),acme\/bob,.*acme\/carol.*grant attach of proposal.*,session,/);
    expect(report).not.toMatch(/^finding,/m);
  },
);

async function isInDatabase(text: string): Promise<boolean> {
  const { layout, state } = world.playground;
  const stores = await Promise.all(state.nodes.map(({ org }) => contentsOfStore(layout.org(org).dataDir)));
  return stores.flat().some(({ bytes }) => isIn(bytes, formsOf(text)));
}

test('a rejected Pod leaves the log but for its record, and a member can propose it again', LONG, async () => {
  const line = 'run rejected --image=postgres --env=GREETING=canary-7 --env=PGPASSWORD=hunter2';
  const id = proposalIn(await kubectl('bob', line));
  expect(await plugin('carol', `show proposal/${id} --full`)).toContain('canary-7');
  expect([await isInDatabase('canary-7'), await isInDatabase('hunter2')]).toEqual([true, false]);
  for (const voter of ['alice', 'carol']) await plugin(voter, `reject ${id} --yes --reason=no`);
  await expect.poll(() => plugin('carol', `show proposal/${id} --full`), WAIT).toContain('deleted the content');
  expect(await kubectl('bob', line)).toContain('kubectl chain propose change -f FILE');
  for (const command of [`show proposal/${id} --output=json`, 'audit pod/rejected --namespace=shop --diff']) {
    const { code, shown } = await world.playground.chain('carol', command.split(' '));
    expect([code, shown.includes('deleted the content'), shown.includes('canary-7')], shown).toEqual([0, true, false]);
  }
  await expect.poll(() => isInDatabase('canary-7'), WAIT).toBe(false);
  expect(await plugin('bob', `propose again ${id} --yes`)).toContain('the nodes have deleted its content');

  const file = join(world.playground.layout.chainHome, 'rejected.json');
  writeFileSync(file, await kubectl('bob', `${line} --dry-run=client --output=json`));
  const proposing = ['propose', 'change', '--namespace=shop', `--filename=${file}`, '--yes', '--output=name'];
  const again = proposalIn((await world.playground.chain('bob', proposing)).stdout);
  expect(await plugin('carol', `approve ${again} --yes --full`)).toContain('canary-7');
});
