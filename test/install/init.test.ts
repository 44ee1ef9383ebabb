/** What `init` and `check` say about drivers, and what `init` writes, on an API server without a node. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { plainText } from '../../src/text/sentence.ts';
import { KubeApi } from '../../cmd/kubectl-chain/core/cluster/kube-api.ts';
import { readInvitation } from '../../cmd/kubectl-chain/installation/founding/exchange.ts';
import { prepareNode, requestOf } from '../../cmd/kubectl-chain/installation/founding/prepare.ts';
import { driverLayer } from '../../cmd/kubectl-chain/installation/gate/driver-layer.ts';
import { listOf } from '../../src/review/cluster/list-of.ts';
import { parsePolicySpec } from '../../src/governance/policy-parse.ts';
import type { Policy } from '../../src/governance/policy.ts';
import { APP_VERSION_NEWEST } from '../../src/ledger/index.ts';
import type { ClusterRecord } from '../../src/types/chain.ts';
import { startCluster, type Cluster } from '../../tools/control-plane/cluster.ts';
import { cleanUp, newWorld, terminalOf } from '../unit/cmd/fake-terminal.ts';

cleanUp();

const world = newWorld();
const inHome = (name: string): string => join(world.home, name);
const ORGS = ['alpha', 'beta', 'gamma', 'delta'];
const requests = ORGS.map((org) => inHome(`${org}.request.json`));
let cluster: Cluster;
let kube: KubeApi;
const kubectl = async (line: string): Promise<string> => Buffer.from(await kube.run(line.split(' '))).toString();

async function deploy(namespace: string, name: string, image: string, volumes: object[] = []): Promise<void> {
  const labels = { name };
  const pod = { serviceAccountName: name, containers: [{ name: 'main', image }], volumes };
  const spec = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod } };
  const items = [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } },
    { apiVersion: 'apps/v1', kind: 'DaemonSet', metadata: { name, namespace }, spec },
  ];
  await kube.run(['create', '--filename=-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
}

beforeAll(async () => {
  cluster = await startCluster({ dir: inHome('cluster'), components: ['controller-manager'] });
  writeFileSync(inHome('passphrase'), 'correct horse');
  Object.assign(world.env, { KUBECONFIG: cluster.kubeconfig, KUBECTL_CHAIN_PASSPHRASE_FILE: inHome('passphrase') });
  world.kubectl = (args, input = '') => {
    const { status, stdout, stderr } = spawnSync(cluster.kubectl, args, { env: world.env, input });
    return { code: status ?? 1, stdout, stderr: stderr.toString() };
  };
  kube = new KubeApi(terminalOf(world), {});
  for (const org of ORGS) {
    const options = { me: org, address: `${org}.example`, dir: inHome(org), votesRequired: '1', onCall: [org] };
    writeFileSync(inHome(`${org}.request.json`), requestOf(await prepareNode(terminalOf(world), org, options)));
  }
  for (const name of ['bob', 'carol'])
    await world.run('keys', 'generate', name, '--org=acme', `--out=${inHome(`${name}.pem`)}`);
  await deploy('calico-system', 'agent', 'calico/node:v3');
  await deploy('net', 'unheard-of', 'agent', [{ name: 'cni', hostPath: { path: '/etc/cni/net.d' } }]);
  await deploy('storage', 'disks', 'sig-storage/csi-attacher:v4');
  await deploy('scaling', 'karpenter', 'controller');
  await deploy('shop', 'web', 'nginx');
  const csi = { apiVersion: 'storage.k8s.io/v1', kind: 'CSIDriver', metadata: { name: 'disk.example' }, spec: {} };
  await kube.run(['create', '--filename=-'], JSON.stringify(csi));
});

afterAll(() => cluster?.stop());

const PEOPLE = ['--me=alice', `--member=${inHome('bob.descriptor.json')}`];
const DRIVERS = ['calico-system/agent', 'net/unheard-of', 'scaling/karpenter', 'storage/disks', 'disk.example'];
const driversIn = (text: string) =>
  [...text.matchAll(/(?:driver|provisioner) ([\w-]+[./][\w-]+)/g)].map(([, name]) => name);

test.each([
  ['one company', ['acme', ...PEOPLE], 'governed, because the chain runs in the cluster', []],
  ['one company with all', ['acme', ...PEOPLE, '--fail-closed=all'], 'all: ', DRIVERS],
  ['a gate for one namespace', ['acme', ...PEOPLE, '--fail-closed=all', '--only-protected'], 'all: ', []],
  [
    'three hosts',
    ['--request', ...requests.slice(1)],
    'governed, because this chain stops as soon as one node fails',
    [],
  ],
  ['four hosts', ['--request', ...requests], 'all, because', DRIVERS],
])(
  'P6: for %s, init names the mode and the drivers that can lock the cluster before it asks',
  async (_what, args, mode, drivers) => {
    const { code, err } = await world.run('init', ...args, '--govern=shop', '--full');
    expect([code, err]).toEqual([1, expect.stringContaining(`--fail-closed ${mode}`)]);
    expect(driversIn(err)).toEqual(drivers);
    expect(await kube.get('/api/v1/namespaces/chain')).toBeUndefined();
  },
);

test('P1: before init asks, it shows the roles that colleagues gave themselves, and a misspelt namespace', async () => {
  await world.run('keys', 'generate', 'bob', '--org=acme', '--role=member', '--role=emergency');
  const bob = inHome('chain/keys/bob.descriptor.json');
  const { err } = await world.run('init', 'acme', '--me=alice', `--member=${bob}`, '--govern=shpo');
  expect(err).toContain('the namespace shpo does not exist (did you mean shop?)');
  expect(err).toMatch(/bob .*on call: may act without a prior vote[^]*CLI_CONFIRM/);
  expect(existsSync(inHome('chain/keys/alice.pem'))).toBe(false);
  expect(await kube.get('/api/v1/namespaces/chain')).toBeUndefined();
});

const company = [
  'init',
  'acme',
  '--me=alice',
  '--govern=shop',
  '--member',
  ...['bob', 'carol'].map((name) => inHome(`${name}.descriptor.json`)),
];

test('P1: nobody can act alone by default, and init says what that costs', async () => {
  const { err } = await world.run(...company);
  expect(err).not.toMatch(/on call:|freeze keys|receipts/);
  expect(err).toContain(`alice (user ${(await kube.whoAmI()).username},`);
  expect(err).toMatch(
    /nobody can open break-glass.*\n.*acme\/bob, acme\/carol will get no access[^]*no colleague can freeze/,
  );
});

test('init refuses a wrong address of the page before it asks anything', async () => {
  expect((await world.run(...company, '--page=http://vote.example')).err).toMatch(/^error: the address of the page/);
  const { err } = await world.run('init', '--request', ...requests, '--govern=shop', '--page=https://vote.example');
  expect(err).toContain('--page is for one company');
});

test('init says how many replicas may be down, and that they are no witnesses', async () => {
  expect((await world.run(...company, '--replicas=4')).err).toMatch(
    /as 4 pods[^]*Replicas +4, of which 1 may be down; they add no vote[^]*Node down +if more are down, governed changes are refused/,
  );
});

test('on a terminal, init asks for users and roles, and shows the answers before its last question', async () => {
  world.replies = ['', 'oidc:bob', 'oidc:carol', 'alice, carol', 'bob', 'bob', 'n'];
  const { err } = await world.run(...company);
  world.replies = undefined;
  expect(err).toMatch(
    /alice .*freeze keys\n.*bob \(user oidc:bob.*on call.*\n.*carol .*freeze keys[^]*only oidc:bob can[^]*CLI_DECLINED/,
  );
  expect(err).not.toMatch(/--on-call|--may-freeze|--kube-user/);
});

test.each([
  ['--on-call=bob', 'add --kube-user bob=USER'],
  ['--may-freeze=bbo', 'must be one of the members alice, bob, carol'],
  ['--replicas=3', 'worse than a single node'],
  ['--replicas=four', 'choose 1, 4 or 7'],
  ['--replicas=4 --request=beta.request.json', '--replicas is for one company'],
  ['--set=replicas=4', 'use --replicas'],
  ['--kube-user=bob', 'must be MEMBER=USER'],
  ['--kube-user=eve=eve', 'must name one of acme/alice'],
  ['--kube-user=bob=system:anonymous', 'anybody who has no credentials'],
  ['--kube-user bob=ops carol=ops', 'a user can belong to only one member'],
])('init %s says what to do, and creates nothing', async (flags, problem) => {
  expect((await world.run(...company, ...flags.split(' '), '--yes')).err).toContain(problem);
  expect(await kube.get('/api/v1/namespaces/chain')).toBeUndefined();
});

test.each([
  { provisioner: 'nfs.csi.k8s.io' },
  { provisioner: 'cluster.local/nfs-subdir-external-provisioner' },
  { provisioner: 'efs.csi.aws.com' },
  { provisioner: 'csi.trident.netapp.io', parameters: { backendType: 'ontap-nas' } },
  { provisioner: 'csi.example', mountOptions: ['nfsvers=4.1'] },
])('init refuses a class of NFS volumes before it asks or creates anything: $provisioner', async (driver) => {
  const metadata = { name: 'shared', annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } };
  const items = [
    { metadata, ...driver },
    { metadata: { name: 'block' }, provisioner: 'ebs.csi.aws.com' },
  ].map((one) => ({ apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass', ...one }));
  await kube.run(['create', '--filename=-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  onTestFinished(async () => {
    await kubectl('delete storageclass shared block');
  });
  expect((await world.run(...company)).err).toMatch(/StorageClass shared has NFS[^]*the cluster has: block\./);
  expect(await kube.get('/api/v1/namespaces/chain')).toBeUndefined();
});

test('on a terminal, init asks about each program, and shows the chosen exemption before its last question', async () => {
  await kubectl('create role writer -n shop --verb=update --resource=configmaps');
  for (const name of ['rates', 'stock'])
    await kubectl(`create rolebinding ${name} -n shop --role=writer --serviceaccount=tools:${name}`);
  world.replies = ['', 'y', '', 'n'];
  const { err } = await world.run('init', '--request', ...requests, '--govern=shop');
  world.replies = undefined;
  expect(err).toMatch(
    /exempt \S+:rates in shop.*exempt \S+:stock in shop[^]*who can act as tools:rates[^]*CLI_DECLINED/,
  );
  expect(err.match(/^! policy shop: .*tools:.*/gm)?.join()).toMatch(/^(?!.*stock).*tools:rates/);
});

test('P6: check names the drivers that are neither exempt nor outside the closed zone', async () => {
  const named = async (fields: Partial<ClusterRecord>, namespaces = ['*']) => {
    const spec = parsePolicySpec(
      { clusters: ['*'], match: [{ namespaces }], require: { approvals: 1 } },
      APP_VERSION_NEWEST,
    );
    const record = { name: 'main', ...fields } as ClusterRecord;
    return driversIn(plainText((await driverLayer((path) => listOf(kube, path), record, [{ spec } as Policy])).found));
  };
  const attacher = {
    user: 'system:serviceaccount:storage:disks',
    operations: ['UPDATE'],
    group: 'storage.k8s.io',
    resources: ['volumeattachments/status'],
    reason: 'attaches',
  } as const;
  expect(await named({})).toEqual(DRIVERS);
  expect(await named({ operators: [attacher] })).toEqual(DRIVERS.slice(0, 3));
  expect(await named({ failClosed: 'governed', driverNamespaces: ['net'] })).toEqual(DRIVERS.slice(0, 3));
  expect(await named({ failClosed: 'governed' }, ['shop'])).toEqual([]);
  expect(await named({ failClosed: 'governed', driverNamespaces: ['net'] }, ['c*', 'n*'])).toEqual([
    'calico-system/agent',
  ]);
});

test('init writes nothing to kube-system, and a repetition keeps the genesis and the port of the failovers', async () => {
  const init = (mode: string, user = 'oidc:beta') =>
    world.run(
      'init',
      '--request',
      ...requests,
      '--govern=net',
      `--kube-user=beta/beta=${user}`,
      '--mode=warn',
      `--fail-closed=${mode}`,
      `--dir=${world.home}`,
      '--yes',
    );
  const file = inHome('production.invitation.json');
  const ports = () => kubectl('get deployments -n chain -o jsonpath={..containerPort}');
  const first = await init('governed');
  expect(first).toMatchObject({ code: 0 });
  expect(first.err).toMatch(/net\/unheard-of.* would be governed[^]*namespace net: found \d+ objects .*DaemonSet 1/);
  expect(readInvitation(file).genesis.policies).toMatchObject([
    { name: 'net', spec: { mode: 'warn', baseline: 'adopt' } },
    { name: 'cluster-wide', spec: { mode: 'warn', require: { committee: true } } },
  ]);
  expect(readInvitation(file).genesis.params.receipts).toBe(true);
  expect(readInvitation(file).genesis.clusters).toMatchObject([{ failClosed: 'governed', chainNamespace: 'chain' }]);
  expect(await kubectl('get rolebindings -n kube-system -o name')).not.toContain('kubectl-chain');
  expect(await ports()).toBe('10250 10250');
  const joined = await world.run('join', file, '--yes');
  expect(joined.err).toMatch(/failClosed governed: .*\n.* kube-system, chain\n/);
  expect(joined.err).toMatch(
    /You are beta\/beta \(member, emergency\).\nwarning: changes by the Kubernetes user oidc:beta count as yours, but you are logged in as /,
  );
  for (const { err } of [first, joined]) expect(err.match(/.*receipts/g)).toEqual(['  receipts']);
  expect(first.err.match(/^! .*/gm)).toEqual(joined.err.match(/^! .*/gm));

  const invitation = readFileSync(file, 'utf8');
  await deploy('san', 'disks', 'csi-provisioner');
  // As an earlier release has applied them.
  const earlier = (await kubectl('get deployments -n chain -o json'))
    .replaceAll(/(?<=: ?)10250/g, '7003')
    .replaceAll(/"resourceVersion": "\d*"/g, '"resourceVersion": ""');
  await kube.run(['apply', '--server-side', '--field-manager=kubectl-chain', '--filename=-'], earlier);
  expect(await init('governed')).toMatchObject({ code: 0 });
  expect([readFileSync(file, 'utf8'), await ports()]).toEqual([invitation, '7003 7003']);
  expect((await init('governed', 'other')).err).toContain('propose binding --kube-user other');
  expect((await init('all')).err).toContain('propose cluster --fail-closed all');
});
