import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';
import { webhookConfiguration } from '../../src/change/index.ts';
import { startCluster, type Cluster } from '../../tools/control-plane/cluster.ts';
import { runKubectl, type KubectlResult } from '../../tools/control-plane/kubectl.ts';
import { addFakeNode } from '../../tools/control-plane/kwok.ts';
import { createAuthority, issue } from '../../tools/control-plane/pki.ts';
import type { Response } from '../../tools/control-plane/request.ts';
import { ADMITTED, Recorder, ScriptedLedger, ScriptedRecords } from '../unit/webhook/fixture.ts';
import { nativeBackend } from '../../src/crypto/index.ts';
import { createWebhook, type Webhook } from '../../webhook/index.ts';
import type { AdmissionOutcome } from '../../src/ports/admission-ledger.ts';
import type { ClusterId } from '../../src/types/brand.ts';
import type { ChangeAttestation } from '../../src/types/change.ts';

const START_TIMEOUT_MS = 200_000;
const SETTLED_TIMEOUT_MS = 60_000;

const dir = mkdtempSync(join(tmpdir(), 'webhook-configuration-'));
const ledger = new ScriptedLedger();
/** The configuration and the server get the same exclusions. */
const exclusions = {
  nodeAgents: ['kwok'],
};
/** A vote exempted these writes. */
const agent = 'system:serviceaccount:storage:agent';
const operators = [
  { user: agent, operations: ['CREATE', 'UPDATE'], group: '', resources: ['persistentvolumes'], reason: 'volumes' },
] as const;
const records = new ScriptedRecords();
const recorder = new Recorder();
let webhook: Webhook;
let cluster: Cluster;

const REFUSED: AdmissionOutcome = {
  kind: 'refused',
  code: 'WEBHOOK_CANARY',
  proposal: null,
  counts: [],
  otherApproved: null,
  binding: null,
  leaseMs: null,
  height: null,
  leaf: null,
};

const asked = (): ChangeAttestation[] => ledger.asked.map(({ attestation }) => attestation);
/** The API server runs admission again for the same request, even a refused one, if a controller has written the object meanwhile. */
const perRequest = (calls: readonly string[]): string[] => calls.filter((call, i) => call !== calls[i - 1]);
const titles = (): string[] =>
  perRequest(
    asked().map(
      ({ attributes: a }) => `${a.user} ${a.operation} ${a.resource}${a.subresource && `/${a.subresource}`} ${a.name}`,
    ),
  );
const recordedTitles = (): string[] =>
  records.given.map(
    ({ change: { attributes: a } }) =>
      `${a.user.replace('system:serviceaccount:kube-system:', '')} ${a.operation} ${a.resource}${a.subresource && `/${a.subresource}`}`,
  );
const alice = (...args: string[]): Promise<KubectlResult> => runKubectl(cluster, args, { context: 'alice' });

const CORE = '/api/v1/namespaces/default';
const APPS = '/apis/apps/v1/namespaces/default';
const settling = { timeout: SETTLED_TIMEOUT_MS, interval: 200 };

interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name?: string; readonly generateName?: string; readonly namespace?: string };
}

/** By alice, without a process. Only for kinds whose plural ends in a plain s. */
function create<T extends Manifest>(body: T): Promise<Response> {
  const { apiVersion, kind, metadata } = body;
  const group = apiVersion === 'v1' ? '/api/v1' : `/apis/${apiVersion}`;
  const namespace = metadata.namespace === undefined ? '' : `/namespaces/${metadata.namespace}`;
  return cluster.request(`${group}${namespace}/${kind.toLowerCase()}s`, { method: 'POST', body }, 'alice');
}

const read = (path: string) => async (): Promise<unknown> => (await cluster.request(path)).json();
const statusOf = (path: string) => async (): Promise<number> => (await cluster.request(path)).status;

/** The real configuration on a real API server with all controllers, and a webhook whose ledger has prepared answers. */
beforeAll(async () => {
  const authority = await createAuthority('webhook-server-ca');
  const { certificate, privateKey } = await issue(authority, { commonName: 'hook', hosts: ['127.0.0.1'] });
  webhook = createWebhook({
    ledger,
    records,
    exclusions,
    operators: () => operators,
    cluster: 'test' as ClusterId,
    hookName: 'east',
    sha256: nativeBackend.sha256,
    hmacSha256: nativeBackend.hmacSha256,
    tls: { key: privateKey, cert: certificate, clientCa: authority.certificate },
    ready: () => ({ ready: true, reasons: [] }),
    logger: recorder.logger,
    metrics: recorder.metrics,
  });
  const { port } = await webhook.listen({ host: '127.0.0.1', port: 0 });
  const host = `127.0.0.1:${port}`;
  cluster = await startCluster({
    dir: join(dir, 'cluster'),
    components: ['controller-manager', 'scheduler', 'kwok'],
    users: [{ name: 'alice', groups: ['system:masters'] }],
    webhookHosts: [host],
  });
  webhook.setTls({ key: privateKey, cert: certificate, clientCa: readFileSync(cluster.webhookClientCaFile, 'utf8') });
  await addFakeNode(cluster, 'node-1');
  const caBundle = Buffer.from(authority.certificate).toString('base64');
  const configuration = webhookConfiguration({
    name: 'kubectl-chain',
    hooks: [{ name: 'east', url: `https://${host}/admit`, caBundle }],
    record: { name: 'record', url: `https://${host}/record`, caBundle },
    exclusions: { ...exclusions, operators },
  });
  const path = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations';
  const created = await cluster.request(path, { method: 'POST', body: configuration });
  // The API server refuses an expression that does not compile.
  if (created.status !== 201) throw new Error(created.text);
  const canary = () =>
    alice('create', 'configmap', 'kubectl-chain-canary-east', '-n', 'kube-system', '--dry-run=server');
  const isAsked = async (): Promise<void> => {
    const { stderr } = await canary();
    if (!stderr.includes('canary answered by the hook east')) throw new Error(stderr);
  };
  await vi.waitFor(isAsked, { timeout: 20_000, interval: 250 });
}, START_TIMEOUT_MS);

afterAll(async () => {
  await cluster?.stop();
  await webhook?.close();
  rmSync(dir, { recursive: true, force: true });
}, START_TIMEOUT_MS);

beforeEach(() => {
  ledger.outcome = ADMITTED;
  ledger.asked.length = 0;
  records.given.length = 0;
});

/** The chain is unavailable for everything except what `admits` allows. */
function admitOnly(...allowed: string[]): void {
  ledger.outcome = () => {
    const title = titles().at(-1) ?? '';
    const isAllowed = allowed.some((text) => title.includes(text));
    return Promise.resolve(isAllowed ? ADMITTED : { kind: 'unavailable', code: 'WEBHOOK_NO_CLUSTER_KEY' });
  };
}

describe('a change by a person goes through the gate, and the work of the control plane for it never waits (P6)', () => {
  let refusedCloudCalls = 0;

  test('a Deployment becomes ready, is updated and deleted with everything it owns, while the chain answers only alice', async () => {
    admitOnly('alice ');
    expect(await alice('create', 'deployment', 'web', '--image=web:1', '--replicas=2')).toMatchObject({ code: 0 });
    const web = read(`${APPS}/deployments/web`);
    await expect.poll(web, settling).toMatchObject({ status: { readyReplicas: 2 } });
    expect(await alice('set', 'image', 'deployment/web', '*=web:2')).toMatchObject({ code: 0 });
    const progressed = expect.objectContaining({ type: 'Progressing', reason: 'NewReplicaSetAvailable' }) as unknown;
    const conditions = expect.arrayContaining([progressed]) as unknown;
    await expect
      .poll(web, settling)
      .toMatchObject({ status: { observedGeneration: 2, replicas: 2, availableReplicas: 2, conditions } });
    expect(await alice('delete', 'deployment', 'web', '--cascade=foreground', '--wait=false')).toMatchObject({
      code: 0,
    });
    for (const path of [`${APPS}/deployments`, `${APPS}/replicasets`, `${CORE}/pods`])
      await expect.poll(read(path), settling).toMatchObject({ items: [] });
    expect(titles()).toEqual([
      'alice CREATE deployments web',
      'alice UPDATE deployments web',
      'alice DELETE deployments web',
    ]);
    const written = [...new Set(recordedTitles())].sort();
    expect(written).toEqual(
      expect.arrayContaining([
        'deployment-controller CREATE replicasets',
        'deployment-controller UPDATE deployments/status',
        'generic-garbage-collector DELETE replicasets',
        'kwok DELETE pods',
        'replicaset-controller CREATE pods',
        'replicaset-controller DELETE pods',
        'system:kube-controller-manager CREATE serviceaccounts/token',
      ]),
    );
    // Heartbeats of nodes, and changes by people, are not recorded here.
    const never = /leases|events|pods\/status|nodes\/status|binding|ipaddresses|reviews|alice/;
    expect(written.filter((title) => never.test(title))).toEqual([]);
    const pod = records.given.find(
      ({ change: { attributes: a } }) => a.operation === 'CREATE' && a.resource === 'pods',
    );
    expect(pod?.change.owners).toMatchObject([{ group: 'apps', kind: 'ReplicaSet', controller: true }]);
  }, 200_000);

  test('Jobs, StatefulSets, DaemonSets and Services work, and a namespace is emptied', async () => {
    admitOnly('alice ');
    expect(await alice('create', 'namespace', 'dev')).toMatchObject({ code: 0 });
    await expect.poll(statusOf('/api/v1/namespaces/dev/serviceaccounts/default'), settling).toBe(200);
    expect(await alice('create', 'job', 'sum', '-n', 'dev', '--image=sum')).toMatchObject({ code: 0 });
    const pod = { metadata: { labels: { app: 'x' } }, spec: { containers: [{ name: 'x', image: 'x' }] } };
    const selector = { matchLabels: { app: 'x' } };
    for (const object of [
      {
        apiVersion: 'apps/v1',
        kind: 'DaemonSet',
        metadata: { name: 'agent', namespace: 'dev' },
        spec: { selector, template: pod },
      },
      {
        apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'db', namespace: 'dev' },
        spec: { selector, serviceName: 'db', replicas: 1, template: pod },
      }, // prettier-ignore
      {
        apiVersion: 'v1',
        kind: 'Service',
        metadata: { name: 'x', namespace: 'dev' },
        spec: { selector: { app: 'x' }, ports: [{ port: 80 }] },
      },
    ])
      expect(await create(object)).toMatchObject({ status: 201 });
    const get = (group: string, what: string) =>
      expect.poll(read(`/apis/${group}/v1/namespaces/dev/${what}`), settling);
    await get('apps', 'daemonsets/agent').toHaveProperty('status.numberReady', 1);
    await get('apps', 'statefulsets/db').toHaveProperty('status.readyReplicas', 1);
    await get('batch', 'jobs/sum').toHaveProperty('status.succeeded');
    await get('discovery.k8s.io', 'endpointslices').toHaveProperty('items[0].endpoints[0].addresses[0]');
    expect(await alice('delete', 'namespace', 'dev', '--wait=false')).toMatchObject({ code: 0 });
    await expect.poll(statusOf('/api/v1/namespaces/dev'), settling).toBe(404);
    expect(titles().filter((title) => !title.startsWith('alice '))).toEqual([]);
  }, 300_000);

  test('the API server starts again, and writes its start-up objects, while the chain is down', async () => {
    // Two objects that it creates at its start.
    const made = [
      '/apis/flowcontrol.apiserver.k8s.io/v1/flowschemas/probes',
      '/apis/rbac.authorization.k8s.io/v1/clusterroles/system:node-problem-detector',
    ];
    for (const path of made) expect((await cluster.request(path, { method: 'DELETE' })).status).toBe(200);
    ledger.asked.length = 0;
    admitOnly();
    await cluster.kill('kube-apiserver');
    await cluster.start('kube-apiserver');
    for (const path of made) await expect.poll(statusOf(path), settling).toBe(200);
    expect(titles()).toEqual([]);
  }, 120_000);

  test('writes that a vote exempted for an operator are recorded and do not wait, and its other writes do', async () => {
    admitOnly();
    const asAgent = (args: readonly string[], stdin?: string): Promise<KubectlResult> =>
      runKubectl(cluster, [...args, `--as=${agent}`, '--as-group=system:masters'], stdin === undefined ? {} : { stdin });
    const volume = {
      apiVersion: 'v1',
      kind: 'PersistentVolume',
      metadata: { name: 'disk' },
      spec: { capacity: { storage: '1Gi' }, accessModes: ['ReadWriteOnce'], hostPath: { path: '/x' } },
    };
    expect(await asAgent(['create', '-f', '-'], JSON.stringify(volume))).toMatchObject({ code: 0 });
    expect(await asAgent(['annotate', 'pv', 'disk', 'a=b'])).toMatchObject({ code: 0 });
    const own = records.given.filter(({ change }) => change.attributes.user === agent);
    expect(perRequest(own.map(({ change }) => change.attributes.operation))).toEqual(['CREATE', 'UPDATE']);
    const owner = { apiVersion: 'v1', kind: 'Node', name: 'gone', uid: 'gone' };
    const handedOver = JSON.stringify({ metadata: { ownerReferences: [owner] } });
    for (const args of [
      ['patch', 'pv', 'disk', '--type=merge', '-p', handedOver],
      ['delete', 'pv', 'disk', '--wait=false'],
      ['create', 'configmap', 'x'],
    ])
      expect((await asAgent(args)).stderr).toContain('not recorded');
    expect(titles()).toEqual([`${agent} UPDATE persistentvolumes disk`, `${agent} DELETE persistentvolumes disk`, `${agent} CREATE configmaps x`]);
  }); // prettier-ignore

  test('the same is true for the controllers of a cloud and of the storage, and for agents of nodes', async () => {
    const as = (user: string, args: readonly string[], group = 'system:authenticated') =>
      runKubectl(cluster, [...args, `--as=${user}`, '--as-group=system:masters', `--as-group=${group}`]);
    const patch = (of: string, content: object, ...more: string[]) => ['patch', ...of.split('/'), '--type=merge', `--patch=${JSON.stringify(content)}`, ...more];
    const cloud = 'system:serviceaccount:kube-system:node-controller';
    const labels = { 'topology.kubernetes.io/zone': 'a', 'node.kubernetes.io/instance-type': 'm' };
    ledger.outcome = ADMITTED;
    const machine = { apiVersion: 'v1', kind: 'Node', metadata: { name: 'machine' } };
    expect(await runKubectl(cluster, ['create', '-f', '-'], { stdin: JSON.stringify(machine) })).toMatchObject({ code: 0 });
    expect(await alice('create', 'configmap', 'stored')).toMatchObject({ code: 0 });
    expect(await alice('run', 'placed', '--image=x', '--overrides={"spec":{"nodeName":"machine"}}')).toMatchObject({ code: 0 });
    admitOnly();
    ledger.asked.length = 0;
    // Refused while the machine is not known to belong to a cloud.
    expect((await as(cloud, ['delete', 'node', 'machine'])).stderr).toContain('not recorded');
    expect((await as(cloud, patch('node/machine', { metadata: { labels: { team: 'mine' } } }))).stderr).toContain('not recorded');
    const networks = { metadata: { annotations: { 'k8s.ovn.org/pod-networks': '{}' } } };
    for (const done of [
      await as(cloud, patch('node/machine', { metadata: { labels }, spec: { providerID: 'cloud://machine' } })),
      await as('system:serviceaccount:kube-system:storage-version-migrator-controller', patch('configmap/stored', {})),
      await as('system:ovn-node:machine', patch('pod/placed', networks, '--subresource=status'), 'system:ovn-nodes'),
      // kwok would immediately report that it responds again, and a cloud controller does not delete such a node.
      await cluster.kill('kwok').then(() => as('system:node:machine', patch('node/machine', { status: { conditions: [{ type: 'Ready', status: 'Unknown' }] } }, '--subresource=status'), 'system:nodes')),
      await as('eks:cloud-controller-manager', ['delete', 'node', 'machine']),
    ])
      expect(done).toMatchObject({ code: 0 });
    await cluster.start('kwok');
    expect(titles()).toEqual([`${cloud} DELETE nodes machine`, `${cloud} UPDATE nodes machine`]);
    refusedCloudCalls = ledger.asked.length;
  }); // prettier-ignore

  test('the API server sends only writes of the control plane to the record hook, and the rest to the gate', () => {
    // The record entry tests no fields, so it also got the two writes of the cloud controller that the gate refused.
    expect(recorder.outcomes.filter((outcome) => outcome === 'excluded')).toHaveLength(refusedCloudCalls);
    expect(recorder.outcomes).not.toContain('invalid');
    expect(recorder.outcomes).not.toContain('failed');
    expect(recorder.outcomes).not.toContain('lost');
    expect(records.misses).toBe(0);
  });
});

describe('a name alone never bypasses the gate', () => {
  test.each([
    ['system:kube-scheduler', ['create', 'configmap', 'x']],
    ['system:apiserver', ['create', 'configmap', 'x']],
    ['system:apiserver', ['create', 'clusterrolebinding', 'mine', '--clusterrole=cluster-admin', '--user=mallory']],
    ['system:kube-controller-manager', ['create', 'token', 'default', '-n', 'default']],
    ['system:serviceaccount:kube-system:deployment-controller', ['create', 'deployment', 'x', '--image=x']],
    ['system:serviceaccount:kube-system:replicaset-controller', ['run', 'x', '--image=x']],
    ['system:serviceaccount:kube-system:namespace-controller', ['delete', 'configmap', 'victim']],
    ['system:serviceaccount:kube-system:generic-garbage-collector', ['delete', 'configmap', 'victim']],
    ['system:serviceaccount:kube-system:generic-garbage-collector', ['annotate', 'configmap', 'victim', 'a=b']],
    [
      'system:serviceaccount:kube-system:clusterrole-aggregation-controller',
      ['annotate', 'clusterrole', 'cluster-admin', 'a=b'],
    ],
    ['system:node:node-1', ['label', 'node', 'node-1', 'a=b']],
    ['kwok', ['create', 'configmap', 'x']],
  ])('%s %s', async (user, args) => {
    await create({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'victim', namespace: 'default' } });
    ledger.asked.length = 0;
    admitOnly();
    // The administrator's groups allow it; only the gate refuses.
    const result = await runKubectl(cluster, [...args, `--as=${user}`, '--as-group=system:masters']);
    expect(result.stderr).toContain('not recorded');
    expect(asked()[0]?.attributes.user).toBe(user);
  });
});

describe('two attempts at the same change have the same digest on a real API server', () => {
  const digestsOf = async (object: Manifest, ...steps: string[]): Promise<readonly string[]> => {
    ledger.asked.length = 0;
    // Refused, so that the next attempt is a CREATE again, as long as the votes are missing.
    ledger.outcome = REFUSED;
    for (const _ of steps) await create(object);
    return asked().map(({ digest }) => digest.diff);
  };
  const meta = { name: 'same', namespace: 'default' };
  const podSpec = { containers: [{ name: 'x', image: 'x' }] };

  test.each([
    ['Service with an allocated address', { apiVersion: 'v1', kind: 'Service', metadata: meta, spec: { type: 'NodePort', ports: [{ port: 80 }] } }],
    ['LoadBalancer with all its ports', { apiVersion: 'v1', kind: 'Service', metadata: meta, spec: { type: 'LoadBalancer', externalTrafficPolicy: 'Local', ports: [{ port: 80 }] } }],
    ['Pod', { apiVersion: 'v1', kind: 'Pod', metadata: meta, spec: podSpec }],
    ['Pod with a generated name', { apiVersion: 'v1', kind: 'Pod', metadata: { generateName: 'run-', namespace: 'default' }, spec: podSpec }],
    ['Job', { apiVersion: 'batch/v1', kind: 'Job', metadata: meta, spec: { template: { spec: { ...podSpec, restartPolicy: 'Never' } } } }],
    ['Job with a generated name', { apiVersion: 'batch/v1', kind: 'Job', metadata: { generateName: 'run-', namespace: 'default' }, spec: { template: { spec: { ...podSpec, restartPolicy: 'Never' } } } }],
    ['PersistentVolumeClaim', { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: meta, spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } } }],
    ['Secret', { apiVersion: 'v1', kind: 'Secret', metadata: meta, stringData: { k: 'v' } }],
    ['Namespace', { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'same' } }],
  ])('%s', async (_name, object) => {
    const digests = await digestsOf(object, 'first', 'second');
    expect(digests).toHaveLength(2);
    expect(digests[1]).toBe(digests[0]);
  }); // prettier-ignore

  test('but a node port that the user chose is bound', async () => {
    const service = (nodePort: number) => ({
      apiVersion: 'v1',
      kind: 'Service',
      metadata: meta,
      spec: { type: 'NodePort', ports: [{ port: 80, nodePort }] },
    });
    const [first] = await digestsOf(service(30_101), 'once');
    const [second] = await digestsOf(service(30_102), 'once');
    expect(first).toBeDefined();
    expect(second).not.toBe(first);
  });
});

describe('messages for users', () => {
  test('a refusal with its reason and a warning with the proposal; a dry run only the warning', async () => {
    ledger.outcome = REFUSED;
    const refused = await alice('create', 'configmap', 'seen');
    expect(refused).toMatchObject({ code: 1 });
    expect(refused.stderr).toContain(
      'admission webhook "east.gate.kubectl-chain.dev" denied the request: creating configmap default/seen is refused',
    );
    ledger.evaluation = { kind: 'needs-votes', policies: ['production'], approvals: 2, proposal: null };
    const dry = await alice('create', 'configmap', 'seen', '--dry-run=server');
    expect(dry).toMatchObject({ code: 0 });
    expect(dry.stderr).toContain(
      'Warning: kubectl-chain: CREATE configmaps default/seen needs 2 approvals (production)',
    );
  });
});
