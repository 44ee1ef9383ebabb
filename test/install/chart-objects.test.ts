import { execFile } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { ensureBinaries } from '../../tools/control-plane/build.ts';
import { startCluster, type Cluster } from '../../tools/control-plane/cluster.ts';
import { runKubectl } from '../../tools/control-plane/kubectl.ts';

const chart = join(import.meta.dirname, '..', '..', 'manifests', 'chart');
const folder = mkdtempSync(join(tmpdir(), 'kubectl-chain-chart-objects-'));
const ORGS = ['alpha', 'beta', 'gamma', 'delta'];
const WAIT = { timeout: 60_000, interval: 300 };
let cluster: Cluster;
let program: string;

beforeAll(async () => {
  ({ helm: program } = await ensureBinaries(['helm']));
  cluster = await startCluster({ dir: join(folder, 'cluster'), components: ['controller-manager'] });
});

afterAll(async () => {
  await cluster?.stop();
  rmSync(folder, { recursive: true, force: true });
});

async function helm(...args: string[]): Promise<string> {
  const env = { HOME: folder, KUBECONFIG: cluster.kubeconfig, HELM_KUBECONTEXT: cluster.adminContext };
  return (await promisify(execFile)(program, args, { env })).stdout;
}

async function kubectl(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await runKubectl(cluster, args);
  if (code !== 0) throw new Error(stderr);
  return stdout;
}

interface Rendered {
  readonly kind: string;
  readonly spec: { readonly template: { readonly spec: Readonly<Record<string, unknown>> } };
}

async function specOf(kind: string, from: string, ...args: string[]): Promise<Rendered['spec']> {
  const text = await helm('template', 'alpha', from, '--kube-version=1.36', '--set=org=alpha', ...args);
  return parseAllDocuments(text)
    .map((one) => one.toJS() as Rendered | null)
    .find((one) => one?.kind === kind)!.spec;
}

const podOf = async (...args: string[]) => (await specOf('StatefulSet', chart, ...args)).template.spec;

/** A copy of the chart with another version. */
function versioned(name: string, version: string): string {
  const copy = join(folder, name);
  cpSync(chart, copy, { recursive: true });
  const file = join(copy, 'Chart.yaml');
  writeFileSync(file, readFileSync(file, 'utf8').replace(/^version: .*/m, `version: ${version}`));
  return copy;
}

test('P9: the selector and the volume are those of earlier releases, because an upgrade cannot change them', async () => {
  expect(await specOf('StatefulSet', chart)).toEqual({
    replicas: 1,
    podManagementPolicy: 'Parallel',
    serviceName: 'alpha',
    selector: { matchLabels: { 'app.kubernetes.io/name': 'kubectl-chain', 'app.kubernetes.io/instance': 'alpha' } },
    template: expect.anything() as unknown,
    volumeClaimTemplates: [
      {
        metadata: { name: 'data' },
        spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '10Gi' } } },
      },
    ],
  });
});

function withGenesis(genesis: object): string {
  writeFileSync(join(folder, 'given.json'), JSON.stringify({ clusters: [], ...genesis }));
  return `--set-file=genesis=${join(folder, 'given.json')}`;
}

test('P9: a new node listens for webhooks on 10250, and no upgrade moves the port of an earlier one', async () => {
  const values = '--set=org=alpha,cluster.hook=a';
  const portsIn = (text: string) => text.match(/(?<=listen: .*:|webhook, containerPort: )(7003|10250)\b/g);
  const rendered = (appVersion: number) =>
    helm('template', chart, '--kube-version=1.36', values, withGenesis({ appVersion }));
  expect(portsIn(await rendered(8))).toEqual(['10250', '10250']);
  expect(portsIn(await rendered(7))).toEqual(['7003', '7003']);
  await helm('install', 'alpha', chart, '--namespace=port', '--create-namespace', values, '--set=webhookPort=7003');
  // `--reuse-values` of an earlier chart has no such key.
  await helm('upgrade', 'alpha', chart, '--namespace=port', values, '--set=webhookPort=null');
  expect(portsIn(await helm('get', 'manifest', 'alpha', '--namespace=port'))).toEqual(['7003', '7003']);
});

test('the chart writes to kube-system only if the genesis has the canaries there', async () => {
  const namespaces = async (...args: string[]) => {
    const text = await helm('template', chart, '--kube-version=1.36', '--namespace=chain', '--set=org=alpha', ...args);
    return text.match(/(?<=^ {2}namespace: ")[^"]+/gm);
  };
  const main = (fields: object): string => withGenesis({ clusters: [{ name: 'main', ...fields }] });
  expect(await namespaces()).toEqual(['chain']);
  expect(await namespaces(main({ chainNamespace: 'chain' }))).toEqual(['chain']);
  expect(await namespaces(main({ chainNamespace: 'chain', namespaces: ['shop', 'bank'] }))).toEqual(['shop', 'chain']);
  expect(await namespaces(main({}))).toEqual(['kube-system', 'chain']);
});

test('on OpenShift, the pod asks only for ids that the user chose', async () => {
  const openShift = '--api-versions=security.openshift.io/v1';
  const ids = async (...args: string[]): Promise<unknown[]> => {
    const context = (await podOf(...args))['securityContext'] as Record<string, unknown>;
    return ['runAsNonRoot', 'runAsUser', 'runAsGroup', 'fsGroup'].map((name) => context[name]);
  };
  expect(await ids()).toEqual([true, 65532, 65532, 65532]);
  expect(await ids(openShift)).toEqual([true, undefined, undefined, undefined]);
  expect(await ids('--set=assignedIds=true')).toEqual([true, undefined, undefined, undefined]);
  expect(await ids(openShift, '--set=assignedIds=false')).toEqual([true, 65532, 65532, 65532]);
  expect(await ids(openShift, '--set=podSecurityContext.fsGroup=1000680000')).toEqual([
    true,
    undefined,
    undefined,
    1000680000,
  ]);
});

test('each change of the configuration replaces the pod', async () => {
  const file = join(folder, 'document.json');
  writeFileSync(file, '{"clusters":[]}\n');
  const changes = [
    '--set=logLevel=info',
    '--set=logLevel=warn',
    `--set-file=genesis=${file}`,
    `--set-file=members.ann=${file}`,
  ];
  const pods = await Promise.all(changes.map(async (change) => (await specOf('StatefulSet', chart, change)).template));
  // Without the arguments, which name the members.
  expect(new Set(pods.map((pod) => JSON.stringify({ ...pod, spec: null }))).size).toBe(changes.length);
});

test('the image can be pinned by its digest, and the node can be given a proxy', async () => {
  const digest = `sha256:${'1'.repeat(64)}`;
  const image = `kubectl-chain:v1@${digest}`;
  expect(
    await podOf(`--set=image.tag=v1,image.digest=${digest},env[0].name=HTTPS_PROXY,env[0].value=proxy:3128`),
  ).toMatchObject({
    initContainers: [{ image }],
    containers: [{ image, env: [{ name: 'HTTPS_PROXY', value: 'proxy:3128' }] }],
  });
});

test('engine.cometbft opens one more port, and gives the node a folder in memory', async () => {
  const sentry = `${'a'.repeat(40)}@sentry.example:7006`;
  const values = `--set=engine.cometbft=true,engine.sentries={${sentry}},engine.address=alpha.example:443`;
  const opened = async (...args: string[]): Promise<boolean[]> => {
    const specs = ['StatefulSet', 'Service', 'NetworkPolicy'].map((kind) => specOf(kind, chart, ...args));
    return (await Promise.all(specs)).map((spec) => JSON.stringify(spec).includes('"cometbft"'));
  };
  expect(await opened(values)).toEqual([true, true, true]);
  // `--reuse-values` of an earlier chart has no such key.
  expect(await opened('--set=engine=null')).toEqual([false, false, false]);
  expect((await podOf(values))['volumes']).toContainEqual({
    name: 'engine',
    emptyDir: { medium: 'Memory', sizeLimit: '8Mi' },
  });
  await helm('install', 'alpha', chart, '--namespace=engine', '--create-namespace', '--set=org=alpha', values);
  const config = await kubectl('get', 'cm/alpha', '--namespace=engine', '--output=jsonpath={.data.node\\.yaml}');
  expect(parse(config)).toMatchObject({
    engine: { listen: '0.0.0.0:7006', runDir: '/run/engine', address: 'alpha.example:443', sentries: [sentry] },
  });
});

test('the API server accepts a version as Flux writes it, and names that look like numbers or booleans', async () => {
  await kubectl('create', 'namespace', '7');
  const values =
    '--set-string=org=1,cluster.name=2,cluster.hook=1,cluster.canaries=7,storage.storageClassName=3,keysSecret=4,notify.secret=5,observe.secret=6';
  await helm('install', 'no', versioned('first', '0.2.0+0123456789ab'), '--namespace=7', values);
  const config = await kubectl('get', 'configmap/no', '--namespace=7', '--output=jsonpath={.data.node\\.yaml}');
  expect(parse(config)).toMatchObject({ org: '1', cluster: { name: '2' } });

  // The next commit restarts no pod. The label is cut behind the hyphen.
  await helm('upgrade', 'no', versioned('next', `0.2.0+${'a'.repeat(42)}-more`), '--namespace=7', '--reuse-values');
  expect(await kubectl('get', 'statefulset/no', '--namespace=7', '--output=jsonpath={.metadata.generation}')).toBe('1');
});

test('one release can have several nodes as subcharts, each with a condition', async () => {
  const parent = join(folder, 'parent');
  cpSync(chart, join(parent, 'charts', 'kubectl-chain'), { recursive: true });
  const dependencies = ORGS.map((alias) => ({
    name: 'kubectl-chain',
    version: '*',
    alias,
    condition: `${alias}.enabled`,
  }));
  const values = ORGS.map((org) => [
    org,
    { enabled: org !== 'delta', org, fullnameOverride: org, cluster: { hook: 'a' } },
  ]);
  writeFileSync(
    join(parent, 'Chart.yaml'),
    JSON.stringify({ apiVersion: 'v2', name: 'chain', version: '1.0.0', dependencies }),
  );
  writeFileSync(join(parent, 'values.yaml'), JSON.stringify({ global: { any: 1 }, ...Object.fromEntries(values) }));
  await helm('install', 'platform', parent, '--namespace=parent', '--create-namespace');
  const selected = '--output=jsonpath={.items[*].spec.selector.matchLabels.app\\.kubernetes\\.io/instance}';
  expect(await kubectl('get', 'statefulsets', '--namespace=parent', selected)).toBe('alpha beta gamma');
});

test('without access to the cluster, the budget counts the nodes of the genesis in this namespace, or is told their number', async () => {
  const addresses = ['a.chain.svc:7000', 'b.chain.svc:7000', 'c.chain.svc.cluster.local:7000', 'd.other.svc:7000'];
  const genesis = join(folder, 'genesis.json');
  writeFileSync(genesis, JSON.stringify({ validators: addresses.map((peerAddress) => ({ peerAddress })) }));
  const budget = (...args: string[]) => specOf('PodDisruptionBudget', chart, '--namespace=chain', ...args);
  expect(await budget()).toMatchObject({ maxUnavailable: 1 });
  expect(await budget(`--set-file=genesis=${genesis}`)).toMatchObject({ minAvailable: 2 });
  expect(await budget(`--set-file=genesis=${genesis}`, '--set=nodesInNamespace=7')).toMatchObject({ minAvailable: 6 });
});

test('while the pod of one node is missing, no other can be evicted', async () => {
  const inChain = (...args: string[]): Promise<string> => kubectl('--namespace=chain', ...args);
  for (const org of ORGS)
    await helm('install', org, chart, '--namespace=chain', '--create-namespace', `--set=org=${org}`);
  // No kubelet runs here.
  const ready = JSON.stringify({ status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] } });
  for (const org of ORGS) {
    await inChain('wait', '--for=create', `pod/${org}-0`, '--timeout=50s');
    await inChain('patch', `pod/${org}-0`, '--subresource=status', `--patch=${ready}`);
  }
  const counts = () =>
    inChain('get', 'pdb/kubectl-chain', '--output=jsonpath={.status.currentHealthy} of {.status.expectedPods}');
  const evict = async (name: string): Promise<string> => {
    const stdin = JSON.stringify({ apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } });
    const path = `--raw=/api/v1/namespaces/chain/pods/${name}/eviction`;
    return (await runKubectl(cluster, ['create', path, '--filename=-'], { stdin })).stderr;
  };
  await expect.poll(counts, WAIT).toBe('4 of 4');
  // So its pod cannot be created again.
  await inChain('delete', 'serviceaccount/alpha');
  expect(await evict('alpha-0')).toBe('');
  await expect.poll(counts, WAIT).toBe('3 of 3');
  expect(await evict('beta-0')).toContain('disruption budget');

  // The next upgrade follows a removal.
  await helm('uninstall', 'alpha', '--namespace=chain');
  await helm('upgrade', 'beta', chart, '--namespace=chain', '--reuse-values');
  expect(await inChain('get', 'pdb/kubectl-chain', '--output=jsonpath={.spec.minAvailable}')).toBe('2');
});
