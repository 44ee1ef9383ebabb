/** The plugin and the chart install the same node. On an API server without a kubelet, where no pod starts. */
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { generateIdentity, identityToRecipient } from 'age-encryption';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { itemJson } from '../../cmd/kubectl-chain/installation/production/item-text.ts';
import { KubeApi } from '../../cmd/kubectl-chain/core/cluster/kube-api.ts';
import { applyNode, write } from '../../cmd/kubectl-chain/installation/node/apply.ts';
import { readChecklist } from '../../cmd/kubectl-chain/installation/production/checklist.ts';
import { prepareClaim, sizeFor } from '../../cmd/kubectl-chain/installation/node/backup/restored-claim.ts';
import { findNode } from '../../cmd/kubectl-chain/installation/node/installed.ts';
import { isMap } from '../../cmd/kubectl-chain/installation/node/merge.ts';
import { nodeObjects } from '../../cmd/kubectl-chain/installation/node/objects/all.ts';
import { hasPage, newPageSecret } from '../../cmd/kubectl-chain/installation/node/objects/page.ts';
import type { KubeObject } from '../../cmd/kubectl-chain/installation/node/objects/parts.ts';
import { replicaNumbers } from '../../cmd/kubectl-chain/installation/node/objects/replicas.ts';
import { disruptionBudget, hookObjects } from '../../cmd/kubectl-chain/installation/node/objects/shared.ts';
import { DEFAULT_VALUES, valueAt, valuesWith } from '../../cmd/kubectl-chain/installation/node/values.ts';
import { openMemberDescriptor } from '../../src/client/descriptor.ts';
import { version } from '../../src/version.ts';
import { ensureBinaries } from '../../tools/control-plane/build.ts';
import { startCluster, type Cluster } from '../../tools/control-plane/cluster.ts';
import { cleanUp, newWorld, terminalOf } from '../unit/cmd/fake-terminal.ts';

cleanUp();

const chart = join(import.meta.dirname, '..', '..', 'manifests', 'chart');
const world = newWorld();
let cluster: Cluster;
let kube: KubeApi;
let helm: (line: string, values: string) => string;

const kubectl = async (line: string, ...more: string[]): Promise<string> =>
  Buffer.from(await kube.run([...line.split(' '), ...more])).toString();
const change = (namespace: string, ...args: string[]) =>
  world.run('node', ...args, `--chain-namespace=${namespace}`, '--yes', '--no-wait');
const settings = async (namespace: string): Promise<string> =>
  (await world.run('node', 'settings', '--export', `--chain-namespace=${namespace}`)).out;

beforeAll(async () => {
  const binaries = await ensureBinaries(['helm']);
  cluster = await startCluster({ dir: join(world.home, 'cluster'), components: ['controller-manager'] });
  const env = Object.assign(world.env, { KUBECONFIG: cluster.kubeconfig });
  world.nowMs = Date.now;
  world.kubectl = (args, input = '') => {
    const { status, stdout, stderr } = spawnSync(cluster.kubectl, args, { env, input });
    return { code: status ?? 1, stdout, stderr: stderr.toString() };
  };
  helm = (line, input) =>
    execFileSync(binaries.helm, [...line.split(' '), chart, '--values=-'], {
      env,
      input,
      encoding: 'utf8',
      stdio: 'pipe',
    });
  kube = new KubeApi(terminalOf(world), {});
});

afterAll(() => cluster?.stop());

const GENESIS = JSON.stringify({
  clusters: [{ name: 'main' }],
  validators: ['a.chain.svc:7000', 'b.chain.svc:7000', 'c.example:7000'].map((peerAddress) => ({ peerAddress })),
});

const RECIPIENT = await identityToRecipient(await generateIdentity());

const RICH = {
  org: 'no',
  image: {
    repository: 'registry.example:5000/chain',
    tag: '1.10',
    digest: `sha256:${'1'.repeat(64)}`,
    pullPolicy: 'Always',
  },
  imagePullSecrets: [{ name: 'pull' }],
  members: { bob: 'b\n', alice: 'a' },
  votesRequired: 2,
  genesis: GENESIS,
  joining: true,
  cluster: { name: 'shop', hook: 'a', canaries: 'default', podsRewritten: true, apply: true },
  observe: { clusters: [{ name: 'depot', kubeconfig: '/observe/depot' }], secret: 'files' },
  peerAddress: 'chain.example:8000',
  apiUrl: 'https://chain.example:8001',
  port: 8000,
  webhookPort: 9443,
  engine: { cometbft: true, address: 'chain.example:443', sentries: [`${'a'.repeat(40)}@sentry.example:7006`] },
  service: { type: 'LoadBalancer', annotations: { internal: 'true' }, webhook: true },
  storage: { size: '20Gi', storageClassName: 'fast', folder: 'store-2' },
  backup: { claim: 'backups', every: '6h', keep: 8, upload: { to: ':s3:bucket' }, recipients: [RECIPIENT] },
  resources: { requests: { cpu: '1', memory: '1Gi' }, limits: { memory: '2Gi' } },
  notify: { receivers: [{ url: 'https://chat.example/?a=<ü>&b' }], secret: 'files' },
  broker: {
    enabled: true,
    secret: 'files',
    member: 'apps',
    nodesCa: 'PEM',
    endpoints: ['https://chain.example:8001'],
    url: 'https://broker.example',
    tlsSecret: 'files',
    service: { type: 'NodePort', annotations: { a: 'b' } },
    storageSize: '2Gi',
    resources: { requests: { cpu: '1', memory: '1Gi' }, limits: { memory: '2Gi' } },
  },
  page: {
    url: 'https://vote.example',
    nodesCa: 'PEM',
    endpoint: 'https://chain.example:8001',
    service: { type: 'NodePort', annotations: { a: 'b' } },
    resources: { requests: { cpu: '1', memory: '1Gi' }, limits: { memory: '2Gi' } },
  },
  logLevel: 'debug',
  config: { cluster: { nodeAgents: ['kwok'] }, webhook: { spool: { recordsMax: 1_000_000, bytesMax: 2 ** 30 } } },
  env: [{ name: 'A', value: 'b' }],
  extraVolumes: [{ name: 'more', emptyDir: {} }],
  extraVolumeMounts: [{ name: 'more', mountPath: '/more' }],
  nodesInNamespace: 7,
  podAnnotations: { a: 'b' },
  podLabels: { team: 'platform' },
  nodeSelector: { pool: 'system' },
  tolerations: [{ operator: 'Exists' }],
  affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: 'zone' }] } },
  doNotDisrupt: true,
  priorityClassName: 'system-cluster-critical',
};

const FOUR = {
  org: 'acme',
  replicas: 4,
  genesis: '{"validators": [{}]}',
  cluster: { hook: 'a' },
  env: RICH.env,
  affinity: { nodeAffinity: {} },
};

const CASES = {
  defaults: { org: 'acme' },
  'the default port and CometBFT': {
    org: 'acme',
    genesis: GENESIS,
    cluster: { hook: 'a' },
    engine: { cometbft: true },
  },
  'no cluster': { org: 'acme', cluster: { name: '' }, monitoring: { alerts: true }, resources: { limits: null } },
  'existing keys on OpenShift': {
    org: 'acme',
    keysSecret: 'keys',
    cluster: { observe: false },
    networkPolicy: { enabled: false },
    shared: false,
    assignedIds: true,
    podSecurityContext: { fsGroup: 1000 },
  },
  'the only node': {
    org: 'acme',
    genesis: '{"validators": [{}]}',
    podAnnotations: { 'karpenter.sh/do-not-disrupt': 'false' },
  },
  'an upload without a claim': {
    org: 'acme',
    storage: { storageClassName: 'fast' },
    env: [
      { name: 'PASSWORD', valueFrom: { secretKeyRef: { name: 'proxy', key: 'password' } } },
      { name: 'HTTPS_PROXY', value: 'http://acme:$(PASSWORD)@proxy.example:3128' },
      { name: 'no_proxy', value: '$(KUBERNETES_SERVICE_HOST)' },
      { name: 'HTTP_PROXY', value: 'http://proxy.example:3128' },
    ],
    backup: {
      upload: {
        podLabels: { 'azure.workload.identity/use': 'true', 'app.kubernetes.io/name': 'other' },
        podAnnotations: { 'sidecar.istio.io/inject': 'false' },
        env: [{ name: 'NO_PROXY', value: 'a&b.example' }],
        to: 'offsite:bucket',
        clearText: true,
        secret: 'rclone',
        schedule: '@daily',
        image: 'rclone:1',
        serviceAccount: 'carrier',
        storageSize: '1Gi',
      },
    },
  },
  'recipients in node.yaml': {
    org: 'acme',
    backup: { upload: { to: ':s3:bucket' } },
    config: { backup: { recipients: [RECIPIENT], everyMs: 86_400_000 } },
  },
  'a volume of its own for receivers': {
    org: 'acme',
    backup: { claim: 'backups' },
    extraVolumes: [{ name: 'vault', emptyDir: {} }],
    extraVolumeMounts: [{ name: 'vault', mountPath: '/notify' }],
  },
  'a limited webhook port': {
    org: 'acme',
    cluster: { hook: 'a' },
    networkPolicy: { webhookFrom: [{ ipBlock: { cidr: '192.0.2.0/28' } }] },
  },
  'seven replicas': { org: 'acme', genesis: FOUR.genesis, replicas: 7, affinity: RICH.affinity, doNotDisrupt: true },
  'four replicas': FOUR,
  'replicas on separate machines': { ...FOUR, separateMachines: true },
  'replicas that may share machines': { ...FOUR, separateMachines: false },
  'replicas that autoscalers may move': { ...FOUR, doNotDisrupt: false },
  'replicas with a rule of their own': { ...FOUR, affinity: RICH.affinity },
  'a page beside replicas': { ...FOUR, port: 8000, page: { url: 'https://vote.example', nodesCa: 'PEM' } },
  'a page before the genesis': { org: 'acme', page: { url: 'https://vote.example' } },
  'an upload from replicas': {
    ...FOUR,
    nodeSelector: { pool: 'gate' },
    affinity: { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, preference: {} }] } },
    backup: { upload: { to: 'offsite:bucket', secret: 'rclone', serviceAccount: 'carrier' }, recipients: [RECIPIENT] },
  },
  'a claim for the backups of replicas': {
    org: 'acme',
    genesis: FOUR.genesis,
    replicas: 4,
    backup: { claim: 'backups', keep: 8 },
  },
  'every option': { ...RICH, monitoring: { enabled: true, labels: { release: 'x' }, alerts: true, dashboard: true } },
};

/** By name, with parsed files, and without Helm's marks and the random contents of Secrets. */
function comparable(objects: readonly KubeObject[]): unknown {
  const entries = objects.map(({ metadata: { name, namespace = 'chain', labels, annotations = {} }, ...rest }) => [
    `${rest.kind} ${namespace}/${name}`,
    { ...rest, labels, annotations, ...(rest.kind === 'Secret' && { data: null }) },
  ]);
  return JSON.parse(JSON.stringify(Object.fromEntries(entries)), (key, value: unknown): unknown => {
    if (/^helm\.sh|managed-by$/.test(key)) return undefined;
    return /\.(yaml|json)$/.test(key) ? parse(value as string) : value;
  });
}

test.each(Object.entries(CASES))('the plugin and the chart give the same objects for %s', (_what, given) => {
  const text = helm('template acme --namespace=chain --kube-version=1.36', JSON.stringify(given));
  const rendered = parseAllDocuments(text, { version: '1.1' }).flatMap(
    (one) => (one.toJS() as KubeObject | null) ?? [],
  );
  const values = valuesWith(given);
  const node = { name: 'acme', namespace: 'chain', values };
  const { hook } = values.cluster;
  const shared = values.shared
    ? [disruptionBudget(node, 0), ...(hook === '' ? [] : hookObjects('chain', hook, ''))]
    : [];
  const key = values.shared && hasPage(node) ? [newPageSecret(node)] : [];
  expect(comparable([...nodeObjects(node), ...shared, ...key])).toEqual(comparable(rendered));
});

test('those cases set every value of the chart, except the name', () => {
  const leaves = (value: unknown, path: readonly string[]): (readonly string[])[] =>
    isMap(value) && Object.keys(value).length > 0 && path[0] !== 'podSecurityContext'
      ? Object.keys(value).flatMap((key) => leaves(value[key], [...path, key]))
      : [path];
  const untried = leaves(DEFAULT_VALUES, []).filter((path) =>
    Object.values(CASES).every((given) => valueAt(given, path) === undefined),
  );
  expect(untried).toEqual([['fullnameOverride']]);
});

test('the cluster has all settings, and Helm adopts the node without restarting a pod', async () => {
  const values = valuesWith(RICH);
  await applyNode(terminalOf(world), kube, { name: 'acme', namespace: 'rich', values });
  await kubectl('create secret generic files -n rich');
  expect((await findNode(kube, { chainNamespace: 'rich' })).values).toEqual(values);
  expect(await change('rich', 'set', 'image.tag=1.10')).toEqual({ code: 0, out: 'node/acme unchanged\n', err: '' });

  const kept = () =>
    kubectl('get statefulsets,deployments,secret -n rich -l app.kubernetes.io/name -o jsonpath={..template}{..data}');
  const before = await kept();
  helm('install acme --namespace=rich --take-ownership', await settings('rich'));
  expect(await kept()).toBe(before);
  expect((await findNode(kube, { chainNamespace: 'rich' })).values).toEqual(values);
  const refused = await change('rich', 'set', 'logLevel=warn');
  expect([refused.code, refused.err]).toEqual([1, expect.stringMatching(/helm upgrade acme .*'logLevel="warn"'/)]);
});

const PAGE = 'https://vote.example';
const WITHOUT_PAGE = { org: 'acme', genesis: GENESIS, cluster: { hook: 'a' } };
const pageObjects = (namespace: string) =>
  kubectl(
    `get deployments,services,configmaps,networkpolicies -n ${namespace} -o name --field-selector=metadata.name=acme-page`,
  );

/** Runs `node set --page` in the home directory, and returns the member whom its descriptor names. */
async function pageMember(namespace: string, ...args: string[]) {
  const cwd = process.cwd();
  process.chdir(world.home);
  onTestFinished(() => process.chdir(cwd));
  const { code, err } = await change(namespace, 'set', `--page=${PAGE}/`, ...args);
  expect([code, err]).toEqual([0, expect.stringContaining(`propose page ${PAGE} -f page.descriptor.json`)]);
  const file = join(world.home, 'page.descriptor.json');
  return openMemberDescriptor(file, Buffer.from(readFileSync(file, 'utf8').trim())).member;
}

test('the page restarts no node, and keeps its key through other settings and --no-page', async () => {
  await applyNode(terminalOf(world), kube, { name: 'acme', namespace: 'page', values: valuesWith(WITHOUT_PAGE) });
  const nodePod = () => kubectl('get statefulset/acme -n page -o jsonpath={.spec.template}');
  const before = await nodePod();
  for (const [args, reason] of [
    ['--page=vote.example', /must look like https:/],
    ['--page=https://vote.example/chain', /no path/],
    ['page.url=https://192.0.2.1', /a host name/],
    [`--page=${PAGE}`, /--set-file page.nodesCa=FILE/],
    [`--page=${PAGE} page.nodesCa=PEM shared=false`, /create secret generic acme-page/],
  ] as const)
    expect.soft((await change('page', 'set', ...args.split(' '))).err).toMatch(reason);
  expect(await change('page', 'set', `--page=${PAGE}`, 'page.nodesCa=PEM', '--dry-run')).toMatchObject({ code: 0 });
  expect(await pageObjects('page')).toBe('');
  expect(await kubectl('get secrets -n page')).not.toContain('acme-page');

  const member = await pageMember('page', 'page.nodesCa=PEM');
  expect(member).toMatchObject({ name: 'page', roles: ['page'] });
  expect((await pageObjects('page')).trim().split('\n')).toHaveLength(4);
  expect(await nodePod()).toBe(before);

  expect(await change('page', 'set', 'logLevel=warn')).toMatchObject({ code: 0 });
  expect((await change('page', 'set', '--no-page')).err).toContain('propose page --remove');
  expect(await pageObjects('page')).toBe('');
  expect(await pageMember('page')).toEqual(member);
});

test("the plugin describes the key that the chart has made for the page, and Helm's upgrades keep it", async () => {
  const values = JSON.stringify({ ...WITHOUT_PAGE, page: { url: PAGE, nodesCa: 'PEM' } });
  helm('install acme --namespace=helm-page --create-namespace', values);
  const member = await pageMember('helm-page');
  helm('upgrade acme --namespace=helm-page --set=logLevel=warn', values);
  expect(await pageMember('helm-page')).toEqual(member);
});

test('a pod keeps its image, its ports and what was added by hand, until a setting is removed', async () => {
  const values = valuesWith({
    org: 'acme',
    genesis: GENESIS,
    image: { tag: '0.6.0' },
    webhookPort: 7003,
    cluster: { hook: 'a' },
    service: { webhook: true },
  });
  await applyNode(terminalOf(world), kube, { name: 'acme', namespace: 'old', values });
  const config = () => kubectl('get configmap/acme -n old -o jsonpath={.data.node\\.yaml}');
  const edited = `${await config()}notify: [{url: "https://chat.example"}]\ncatchUp: {snapshotFromBlocks: 50}\n`;
  await kubectl('patch configmap/acme -n old -p', JSON.stringify({ data: { 'node.yaml': edited } }));
  const added = {
    hostAliases: [{ ip: '192.0.2.1' }],
    containers: [{ name: 'node', env: [{ name: 'A', value: 'b' }] }],
  };
  await kubectl('patch statefulset/acme -n old -p', JSON.stringify({ spec: { template: { spec: added } } }));
  const pod = async () => (await findNode(kube, { chainNamespace: 'old' })).statefulSet.spec?.template.spec;

  expect((await change('old', 'upgrade', '--dry-run')).err).toBe(
    `  image: "kubectl-chain:0.6.0" -> "kubectl-chain:${version}"\n`,
  );
  expect(await change('old', 'set', 'resources.limits.memory=2Gi', 'monitoring.dashboard=true')).toMatchObject({
    code: 0,
  });
  expect(parse(await config())).toEqual(parse(edited));
  expect(await pod()).toMatchObject(added);
  expect((await pod())?.containers).toMatchObject([
    { image: 'kubectl-chain:0.6.0', resources: { limits: { memory: '2Gi' } } },
  ]);
  expect(await kubectl('get service/acme -n old -o jsonpath={..port}')).toBe('7000 7001 7003');

  expect(await change('old', 'set', 'env=null', 'notify=null', 'config=null', 'monitoring=null')).toMatchObject({
    code: 0,
  });
  expect((await pod())?.containers[0]?.env).toBeUndefined();
  expect(await config()).not.toMatch(/notify|catchUp/);
  expect(await kubectl('get configmaps -n old')).not.toContain('dashboard');
});

test.each([
  [1, 2, 'written'],
  [9, 5, 'Conflict'],
])('a write that meets %i status updates is sent %i times: %s', async (conflicts, times, outcome) => {
  const busy = newWorld();
  let sent = 0;
  busy.kubectl = () => {
    sent += 1;
    const stderr = sent > conflicts ? '' : 'Error from server (Conflict): error when replacing "STDIN"';
    return { code: stderr === '' ? 0 : 1, stdout: new Uint8Array(), stderr };
  };
  const set = { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'acme' } };
  const written = write(new KubeApi(terminalOf(busy), {}), { before: set, after: set });
  expect(await written.then(() => 'written', String)).toContain(outcome);
  expect(sent).toBe(times);
});

test('a wrong setting is refused with its reason, and changes nothing', async () => {
  await applyNode(terminalOf(world), kube, { name: 'acme', namespace: 'wrong', values: valuesWith(CASES.defaults) });
  const files = ['--from-literal=plain=http://chat.example', '--from-literal=safe=\ufeffhttps://chat.example\r\n'];
  await kubectl('create secret generic chat -n wrong', ...files);
  const before = await settings('wrong');
  for (const [args, reason] of [
    ['monitoring.alert=true', /no setting monitoring.alert .*alerts/],
    ['logLevel=loud', /setting logLevel: /],
    ['replicas=4', /node scale N/],
    ['env[0].name=A', /give a list as a whole/],
    ['votesRequired=3', /propose member/],
    ['config.catchup=1', /invalid node.yaml.*catchup/],
    ['notify.secret=none', /Secret wrong\/none does not exist/],
    ['monitoring.enabled=true', /needs the Prometheus Operator/],
    ['storage.size=1Ti logLevel=warn', /--volume-size 1Ti` on its own/],
    ['--volume-size=5Gi', /has a size of 10Gi, and cannot shrink/],
    ['--volume-size=50GB', /such as 50Gi/],
    ['storage.storageClassName=other', /node move --storage-class/],
    ['priorityClassName=none', /PriorityClass none does not exist/],
    [`backup.recipients=[${RECIPIENT}q]`, /recipient 1 is not a valid public age key/],
    ['backup.upload.to=offsite:bucket', /no Secret with an rclone configuration is set for the remote offsite/],
    ['backup.upload.to=offsite:bucket backup.upload.secret=chat', /with the key rclone.conf/],
    ['backup.upload.to=:s3:bucket backup.upload.serviceAccount=none', /ServiceAccount wrong\/none does not exist/],
    ['backup.upload.to=:s3:bucket', /unencrypted[^]*backup.recipients[^]*backup.upload.clearText=true/],
    ['backup.claim=none', /PersistentVolumeClaim wrong\/none does not exist/],
    ['notify.receivers=[{"url":"http://chat.example"}]', /must be an https/],
    ['notify.receivers=[{"urlFile":"/notify/safe"}]', /no file \/notify\/safe[^]*notify.secret=/],
    ['notify.secret=chat notify.receivers=[{"urlFile":"/notify/url"}]', /no key url[^]*plain, safe/],
    [
      'notify.secret=chat notify.receivers=[{"urlFile":"/notify/plain"}]',
      /^(?![^]*chat\.example).*must contain an https/,
    ],
    ['notify.secret=chat notify.receivers=[{"urlFile":"/notify/safe","caFile":"/notify/safe"}]', /no certificate/],
    ['logLevel=warn resources.limits.memory=much', /quantities must match[^]*was rolled back/],
    ['logLevel=warn --node=other', /no node other/],
  ] as const) {
    const { code, err } = await change('wrong', 'set', ...args.split(' '));
    expect.soft([code, err]).toEqual([1, expect.stringMatching(reason)]);
  }
  expect(await settings('wrong')).toBe(before);
  const receiver = ['notify.secret=chat', 'notify.receivers=[{urlFile: /notify/safe}]'];
  expect(await change('wrong', 'set', ...receiver)).toMatchObject({ code: 0 });
});

test('receivers are added, changed and removed one at a time, and the pod stays as it is', async () => {
  const values = valuesWith({ org: 'acme', backup: { claim: 'backups' } });
  await applyNode(terminalOf(world), kube, { name: 'acme', namespace: 'chat', values });
  const node = () => findNode(kube, { chainNamespace: 'chat' });
  const pod = async () => (await node()).statefulSet.spec?.template;
  const urls = () =>
    kubectl(
      'get secret/acme-notify -n chat --ignore-not-found',
      '-o=go-template={{range $key, $url := .data}}{{$key}}={{base64decode $url}} {{end}}',
    );
  const file = (name: string): string => {
    writeFileSync(join(world.home, name), `https://chat.example/${name}\n`);
    return join(world.home, name);
  };
  const set = async (...args: string[]): Promise<void> => {
    const { code, err } = await change('chat', 'set', ...args);
    expect([code, err]).toEqual([0, expect.not.stringContaining('chat.example')]);
  };
  const before = await pod();

  await set(`--receiver=chat=${file('a')}`, '--dry-run');
  expect([await urls(), (await node()).values.notify]).toEqual(['', values.notify]);
  await set(`--receiver=chat=${file('a')}`, '--format=teams');
  await set(`--heartbeat-file=${file('b')}`);
  await set(`--receiver=chat=${file('c')}`, 'notify.secret=acme-notify');
  expect((await node()).values.notify).toEqual({
    secret: 'acme-notify',
    receivers: [
      { urlFile: '/notify/chat', format: 'teams' },
      { urlFile: '/notify/heartbeat', format: 'heartbeat' },
    ],
  });
  expect(await urls()).toBe('chat=https://chat.example/c heartbeat=https://chat.example/b ');
  for (const [args, reason] of [
    ['--remove-receiver=pager', /no receiver pager[^]*chat, heartbeat/],
    ['--receiver=https://chat.example/?a=b', /must be NAME=FILE/],
    ['--receiver=chat=https://chat.example', /the URL is a secret, so put it in a file/],
    ['--format=text', /needs --receiver/],
    [`--receiver=chat=${file('d')} --format=xml`, /must be one of/],
    [`--receiver=chat=${file('d')} --remove-receiver=chat`, /given twice/],
    [`--receiver=chat=${file('d')} resources.limits.memory=much`, /was rolled back/],
  ] as const) {
    const { code, err } = await change('chat', 'set', ...args.split(' '));
    expect.soft([code, err]).toEqual([1, expect.stringMatching(reason)]);
  }
  await set('--remove-receiver=heartbeat');
  expect([await urls(), (await node()).values.notify.receivers.length]).toEqual(['chat=https://chat.example/c ', 1]);
  expect(await pod()).toEqual(before);
});

test('a volume of your own at /notify, and the backups of an earlier release, stay as they are', async () => {
  const values = valuesWith(CASES['a volume of its own for receivers'], {
    peerAddress: RICH.peerAddress,
    apiUrl: RICH.apiUrl,
  });
  await applyNode(terminalOf(world), kube, { name: 'acme', namespace: 'vault', values });
  expect((await findNode(kube, { chainNamespace: 'vault' })).values).toEqual(values);
  // Without that volume, it is the pod of a release that mounted nothing there.
  await kubectl(
    'patch statefulset/acme -n vault --type=json -p',
    JSON.stringify(
      ['volumes/-1', 'containers/0/volumeMounts/-1'].map((path) => ({
        op: 'remove',
        path: `/spec/template/spec/${path}`,
      })),
    ),
  );
  expect((await findNode(kube, { chainNamespace: 'vault' })).values).toEqual({
    ...values,
    extraVolumes: [],
    extraVolumeMounts: [],
  });
});

test('Helm changes receivers without a new pod, and refuses one with which the node could not start', () => {
  const rendered = (receivers: readonly object[]): string =>
    helm(
      'template acme --kube-version=1.36 --show-only=templates/node.yaml',
      JSON.stringify({ org: 'acme', notify: { receivers } }),
    );
  const good = [{ url: 'http://127.0.0.1:9/' }, { urlFile: '/notify/a', format: 'heartbeat', everyMs: 60_000 }];
  const team = { url: 'https://chat.example', namespaces: ['shop'], events: ['brake'], chatNames: { bob: '@bob' } };
  expect(rendered([team])).toBe(rendered([]));
  expect(rendered(good)).toBe(rendered([]));
  const url = 'https://chat.example';
  for (const bad of [
    {},
    { url: 'http://chat.example' },
    { url, format: 'xml' },
    { url, everyMs: '1m' },
    { url, to: 1 },
    { url, events: ['votes'] },
    { url, events: ['proposal.open'] },
    { url, namespaces: 'shop' },
    { url, namespaces: ['shop'], events: ['volume'] },
    { url, format: 'text', chatNames: { bob: '@here' } },
  ])
    expect(() => rendered([bad])).toThrow('notify.receivers[0]');
});

/** A node whose claim is bound to a volume of a class with the namespace's name. */
async function nodeWithVolume(namespace: string, allowVolumeExpansion: boolean, replicas = 1): Promise<void> {
  const metadata = { name: namespace };
  const spec = {
    storageClassName: namespace,
    capacity: { storage: '10Gi' },
    accessModes: ['ReadWriteOnce'],
  };
  const items = [
    {
      apiVersion: 'storage.k8s.io/v1',
      kind: 'StorageClass',
      metadata,
      provisioner: 'disk.example',
      allowVolumeExpansion,
    },
    ...replicaNumbers(replicas).map((n) => ({
      apiVersion: 'v1',
      kind: 'PersistentVolume',
      metadata: { name: `${namespace}-${n}` },
      spec: { ...spec, csi: { driver: 'disk.example', volumeHandle: `${namespace}-${n}` } },
    })),
  ];
  await kube.run(['create', '--filename=-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  const values = valuesWith(CASES.defaults, { replicas, storage: { storageClassName: namespace } });
  await applyNode(terminalOf(world), kube, { name: 'acme', namespace, values });
  await kubectl(`wait pod/acme-${replicas - 1} -n ${namespace} --for=create`);
  await kubectl(`wait pod/acme-0 -n ${namespace} --for=create`);
  await kubectl(`wait pvc --all -n ${namespace} --for=jsonpath={.status.phase}=Bound`);
}

const claimSize = (namespace: string) =>
  kubectl(`get pvc/data-acme-0 -n ${namespace} --ignore-not-found -o jsonpath={.spec.resources.requests.storage}`);

test('one command grows the volume, the pod stays, and a lost claim returns with the new size', async () => {
  await nodeWithVolume('grows', true);
  const pod = () => kubectl('get pod/acme-0 -n grows -o jsonpath={.metadata.uid}/{.metadata.ownerReferences[*].name}');
  const before = await pod();
  expect(await change('grows', 'set', '--volume-size=30Gi', '--dry-run')).toMatchObject({ code: 0 });
  expect(await claimSize('grows')).toBe('10Gi');
  expect(await change('grows', 'set', '--volume-size=30Gi')).toMatchObject({ code: 0, out: 'node/acme configured\n' });
  expect(await claimSize('grows')).toBe('30Gi');
  await expect.poll(pod).toBe(before);
  for (const again of ['--volume-size=30Gi', 'storage.size=30Gi'])
    expect(await change('grows', 'set', again)).toMatchObject({ out: 'node/acme unchanged\n' });

  await kubectl('scale statefulset/acme -n grows --replicas=0');
  await kubectl('delete pvc/data-acme-0 -n grows');
  await kubectl('scale statefulset/acme -n grows --replicas=1');
  await expect.poll(() => claimSize('grows')).toBe('30Gi');
});

test('a class without expansion is refused; a restore gives a claim the size that it had at the backup', async () => {
  await nodeWithVolume('fixed', false);
  expect((await change('fixed', 'set', '--volume-size=30Gi')).err).toMatch(/does not allow expansion[^]*Nothing was/);
  const node = await findNode(kube, { chainNamespace: 'fixed' });
  expect(node.values.storage.size).toBe('10Gi');

  await kubectl('scale statefulset/acme -n fixed --replicas=0');
  await kubectl('delete pvc/data-acme-0 -n fixed');
  const saved = { ...node, values: valuesWith(CASES.defaults, { storage: { size: '40Gi' } }) };
  const files = new Map([['include/stdin', Buffer.from(JSON.stringify(saved))]]);
  // The first claim has no volume, like one that the StatefulSet has just made.
  for (const [dataBytes, expected] of [
    [1, '40Gi'],
    [39 * 2 ** 30, '78Gi'],
  ] as const) {
    await prepareClaim(terminalOf(world), kube, node, sizeFor({ files, dataBytes }, node, '10Gi'));
    expect(await claimSize('fixed')).toBe(expected);
  }
});

test.each([
  [{ replicas: 3 }, 'with 3 replicas, every one of them must run, which is worse than a single node: choose 1, 4 or 7'],
  [{ replicas: 0 }, '0 replicas are not possible: choose 1, 4 or 7'],
  [{ org: 'a'.repeat(54) }, 'replicas need a company name of at most 53 characters'],
  [{ keysSecret: 'keys' }, 'the setting keysSecret is only for a single node'],
  [{ joining: true }, 'the setting joining is only for a single node'],
  [{ engine: { cometbft: true } }, 'the setting engine.cometbft is only for a single node'],
])('the plugin and the chart refuse replicas with %j in the same words', (wrong, reason) => {
  const given = { ...FOUR, ...wrong };
  expect(() => valuesWith(given)).toThrow(reason);
  expect(() => helm('template acme --kube-version=1.36', JSON.stringify(given))).toThrow(reason);
});

test('the chart refuses replicas without a genesis, and gives the right order', () => {
  const given = JSON.stringify({ org: 'acme', replicas: 4 });
  expect(() => helm('template acme --kube-version=1.36', given)).toThrow(/first install a single node.*node scale 4/);
});

const budgetIn = (namespace: string) =>
  kubectl(`get pdb/kubectl-chain -n ${namespace} -o jsonpath={.spec.minAvailable}/{.spec.maxUnavailable}`);

test('the objects grow to four replicas, and return to exactly those of one node', async () => {
  const scale = async (replicas: number): Promise<string> => {
    const values = valuesWith(FOUR, { replicas, affinity: null });
    await applyNode(terminalOf(world), kube, { name: 'acme', namespace: 'scaled', values });
    expect((await findNode(kube, { chainNamespace: 'scaled' })).values).toMatchObject({
      replicas,
      env: FOUR.env,
      affinity: expect.toSatisfy((affinity: object) => Object.keys(affinity).length === 0),
    });
    return kubectl('get statefulsets,services -n scaled -o jsonpath={.items[*].spec}{.items[*].metadata.annotations}');
  };
  const single = await scale(1);
  expect(await scale(4)).toContain('"statefulset.kubernetes.io/pod-name":"acme-3"');
  expect(await budgetIn('scaled')).toBe('3/');
  const generation = () => kubectl('get statefulset/acme -n scaled -o jsonpath={.metadata.generation}');
  const grown = await generation();
  expect(await change('scaled', 'set', 'logLevel=info')).toMatchObject({ code: 0, err: '' });
  expect(await generation()).toBe(grown);
  expect((await world.run('node', 'list', '--chain-namespace=scaled')).out).toMatch(/acme +0\/4/);
  expect(await scale(1)).toBe(single);
  expect(await budgetIn('scaled')).toBe('/1');
});

test('an upload follows the node to four replicas and back, and its claim waits for no old pod', async () => {
  const scale = async (replicas: number): Promise<string> => {
    const addresses = { peerAddress: 'acme.example:7000', apiUrl: 'https://acme.example:7001' };
    const values = valuesWith({ org: 'acme', ...addresses, replicas, backup: { upload: { to: ':s3:bucket' } } });
    await applyNode(terminalOf(world), kube, { name: 'acme', namespace: 'uploads', values });
    return kubectl('get cronjobs -n uploads -o jsonpath={.items[*].metadata.name}');
  };
  const claims = () => kubectl('get pvc,jobs -n uploads -o name');
  expect(await scale(1)).toBe('acme-upload');
  await kubectl('create job earlier -n uploads --from cronjob/acme-upload');
  expect(await scale(4)).toBe('acme-backup');
  await expect.poll(claims, { timeout: 90_000 }).not.toMatch(/acme-backups|earlier/);
  expect(await change('uploads', 'set', 'logLevel=info')).toMatchObject({ out: 'node/acme unchanged\n' });
  expect(await scale(1)).toBe('acme-upload');
  expect(await claims()).toContain('acme-backups');
});

test('check counts an upload only if it has delivered an archive, recently and with the present settings', async () => {
  const namespace = 'evidence';
  const values = valuesWith({
    org: 'acme',
    backup: { upload: { to: ':s3,secret_access_key=hush:bucket', schedule: '@yearly', clearText: true } },
  });
  await applyNode(terminalOf(world), kube, { name: 'acme', namespace, values });
  const item = (laterMs = 0) => backupsIn(namespace, laterMs);
  /** There is no kubelet here, so the test writes the status of the Job's pod. */
  const run = async (job: string, phase: string, name: string, state: object): Promise<void> => {
    await kubectl(`delete jobs --all -n ${namespace}`);
    await kubectl(`create job ${job} -n ${namespace} --from cronjob/acme-upload`);
    const pod = () => kubectl(`get pods -n ${namespace} -l job-name=${job} -o name`);
    await expect.poll(pod).not.toBe('');
    const initContainerStatuses = [{ name, state, image: 'rclone:1', imageID: '', ready: false, restartCount: 0 }];
    await kubectl(
      `patch ${(await pod()).trim()} -n ${namespace} --subresource=status -p`,
      JSON.stringify({ status: { phase, initContainerStatuses } }),
    );
  };
  const failing = (summary: RegExp) => ({ state: 'failing', summary: expect.stringMatching(summary) });
  await expect.poll(() => item()).toMatchObject({ state: 'untried' });
  await run('pull', 'Pending', 'upload', { waiting: { reason: 'ErrImagePull', message: 'not found' } });
  expect(await item()).toMatchObject(failing(/cannot pull the image rclone:1 \(ErrImagePull\)/));
  await run('slow', 'Pending', 'choose', { waiting: { reason: 'PodInitializing' } });
  expect(await item(1_200_000)).toMatchObject(failing(/has not started for 20m/));
  await run('empty', 'Succeeded', 'upload', { terminated: { exitCode: 0 } });
  await expect.poll(() => item()).toMatchObject(failing(/no backup arrived/));
  // Kubernetes keeps times in whole seconds.
  const startedMs = Math.floor(Date.now() / 1_000) * 1_000;
  await run('good', 'Succeeded', 'confirm', { terminated: { exitCode: 0, message: new Date().toISOString() } });
  expect(await item()).toMatchObject({
    state: 'done',
    summary: 'Backups are arriving at :s3,secret_access_key=***:bucket.',
  });
  const overdue = await item(4 * 3_600_000);
  expect(overdue).toMatchObject(failing(/not been uploaded since/));
  const sinceMs = Date.parse(/since (\S+Z)/.exec(overdue?.summary ?? '')?.[1] ?? '');
  expect(sinceMs).toBeGreaterThanOrEqual(startedMs);
  expect(sinceMs).toBeLessThanOrEqual(Date.now());
  await change(namespace, 'set', 'backup.upload.podLabels.team=a');
  expect(await item()).toMatchObject({ state: 'untried' });
});

const IN_CLEAR = { org: 'acme', backup: { upload: { to: ':s3:bucket' } } };
const CLEAR_REFUSAL = /would be uploaded unencrypted[^]*backup.recipients[^]*backup.upload.clearText=true/;

async function backupsIn(namespace: string, laterMs = 0) {
  const items = await readChecklist('acme', { kube, namespace, replicas: 1, nowMs: Date.now() + laterMs });
  const item = items?.find(({ name }) => name === 'backups');
  return item && { ...item, ...itemJson(item) };
}

/** Installs a node that uploads in clear text without a setting for it, as release 0.6 allowed. */
const installInClear = (namespace: string) =>
  applyNode(terminalOf(world), kube, { name: 'acme', namespace, values: valuesWith(IN_CLEAR) });

const copiedIn = async (namespace: string) =>
  /--include=[^"]*/.exec(await kubectl(`get cronjob acme-upload -n ${namespace} -o json`))?.[0];

test('a node that uploads in clear text goes on doing so, and fails the check until somebody decides', async () => {
  await installInClear('clear');
  const set = (...settings: string[]) => change('clear', 'set', ...settings);
  const refusal = { code: 1, err: expect.stringMatching(CLEAR_REFUSAL) };
  expect(await change('clear', 'upgrade')).toMatchObject({ code: 0, err: expect.stringContaining('unencrypted') });
  expect(await set('logLevel=warn')).toMatchObject({ code: 0 });
  expect(await copiedIn('clear')).toBe('--include=/acme.*.tar.gz');
  expect(await backupsIn('clear')).toMatchObject({
    state: 'failing',
    failsCheck: true,
    remedy: expect.stringMatching(/backup.recipients.*\n.*backup.upload.clearText=true/),
  });
  expect(await set('backup.upload.to=:s3:other')).toMatchObject(refusal);

  expect(await set('backup.upload.clearText=true')).toMatchObject({ code: 0 });
  expect(await backupsIn('clear')).toMatchObject({ state: 'untried' });
  expect(await set('backup.upload.clearText=false')).toMatchObject(refusal);

  expect(await set('backup.upload.clearText=false', `backup.recipients=[${RECIPIENT}]`)).toMatchObject({ code: 0 });
  expect(await copiedIn('clear')).toBe('--include=/acme.*.tar.gz.age');
  expect(await backupsIn('clear')).toMatchObject({ state: 'untried' });
  expect(await set('backup.recipients=[]')).toMatchObject(refusal);
  expect(await set('config.backup.recipients=[]')).toMatchObject(refusal);
});

test('Helm refuses an upload in clear text, unless the installed node makes it already', async () => {
  const release = (namespace: string, values: object) => () =>
    helm(`upgrade --install acme --namespace=${namespace} --take-ownership`, JSON.stringify(values));
  expect(release('fresh', IN_CLEAR)).toThrow(CLEAR_REFUSAL);
  expect(release('fresh', { ...FOUR, ...IN_CLEAR })).toThrow(CLEAR_REFUSAL);

  await installInClear('clear-helm');
  release('clear-helm', IN_CLEAR)();
  expect(release('clear-helm', { ...IN_CLEAR, logLevel: 'warn' })()).toContain('uploaded unencrypted');
  expect(await copiedIn('clear-helm')).toBe('--include=/acme.*.tar.gz');
  expect(await backupsIn('clear-helm')).toMatchObject({ state: 'failing', failsCheck: true });
  expect(release('clear-helm', { org: 'acme', backup: { upload: { to: ':s3:other' } } })).toThrow(CLEAR_REFUSAL);

  release('clear-helm', { org: 'acme', backup: { ...IN_CLEAR.backup, recipients: [RECIPIENT] } })();
  expect(await backupsIn('clear-helm')).toMatchObject({ state: 'untried' });
  expect(release('clear-helm', IN_CLEAR)).toThrow(CLEAR_REFUSAL);
});

test('Helm removes replicas only after they have left the chain', async () => {
  const release = (replicas: number) =>
    helm(
      'upgrade --install acme --namespace=released --create-namespace',
      JSON.stringify({ org: 'acme', genesis: FOUR.genesis, replicas }),
    );
  release(4);
  expect(await budgetIn('released')).toBe('3/');
  await kubectl('annotate service acme-replica-1 acme-replica-2 -n released kubectl-chain.dev/left=true');
  expect(() => release(1)).toThrow(/may still need replica 3.*node scale 1/);
  await kubectl('annotate service acme-replica-3 -n released kubectl-chain.dev/left=true');
  release(1);
  expect(await budgetIn('released')).toBe('/1');
});

test('the volumes of all replicas grow, and a move changes only what new claims ask for', async () => {
  await nodeWithVolume('four', true, 4);
  const sizes = () => kubectl('get pvc,statefulset -n four -o jsonpath={..resources.requests.storage}');
  expect(await change('four', 'set', '--volume-size=30Gi')).toMatchObject({ code: 0 });
  expect(await sizes()).toBe('30Gi 30Gi 30Gi 30Gi 30Gi');
  const { code, err } = await world.run('node', 'move', '--volume-size=50Gi', '--chain-namespace=four', '--yes');
  expect([code, err.match(/(?<=node rebuild ).*/g)]).toEqual([0, ['acme-0', 'acme-1', 'acme-2', 'acme-3']]);
  expect(await sizes()).toBe('30Gi 30Gi 30Gi 30Gi 50Gi');
});
