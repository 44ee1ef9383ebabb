import { randomUUID } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { EtcdClient, keyBytes } from '../../src/etcd/transfer/etcd-client.ts';
import { expectedHooksKey } from '../../src/modules/findings/state-keys.ts';
import type { ExpectedHooks } from '../../src/modules/findings/types.ts';
import type { NodeStatus } from '../../src/ports/api-backend.ts';
import { WEBHOOK_CLIENT } from '../../tools/control-plane/credentials.ts';
import { layoutOf } from '../../tools/control-plane/layout.ts';
import { createHttpsClient } from '../../tools/control-plane/request.ts';
import { getApi } from '../../tools/playground/node-process.ts';
import { CLUSTER_NAME } from '../../tools/playground/paths.ts';
import type { NodeState } from '../../tools/playground/state.ts';
import { storeAddress, waitForStore } from '../../tools/playground/store.ts';
import { faultyNode } from '../faulty-node/program.ts';
import { hasActed } from '../faulty-node/signals.ts';
import type { Plain } from '../unit/change/reviews.ts';
import { allFindings, stateOf } from './harness/findings.ts';
import { asAdmin, call, createNamespace } from './harness/objects.ts';
import { twoApprovals } from './harness/policies.ts';
import { withPlayground } from './harness/with-playground.ts';

const WAIT = { timeout: 120_000, interval: 300 };
const [ALICES, HONEST, CHANGED] = [0, 2, 3];
const GATE = 'validatingwebhookconfigurations/kubectl-chain';

const objectOf = (apiVersion: string, kind: string, name: string, rest: Plain = {}): Plain => ({
  apiVersion,
  kind,
  ...rest,
  metadata: { name, ...rest['metadata'] },
});
const mapOf = (name: string, value: string): Plain =>
  objectOf('v1', 'ConfigMap', name, { metadata: { namespace: 'shop', uid: `uid-${name}` }, data: { value } });
const podOf = (app: string): Plain => ({
  metadata: { labels: { app } },
  spec: { containers: [{ name: 'main', image: 'main:1' }] },
});
const workload = (kind: string, name: string, more: Plain = {}): Plain =>
  objectOf('apps/v1', kind, name, {
    spec: { selector: { matchLabels: { app: name } }, template: podOf(name), ...more },
  });

let lateFromMs = 0;

const world = withPlayground(
  { store: 'chain', controlPlane: 'full', receipts: true, steady: true },
  async ({ playground, committee }) => {
    await createNamespace(playground, 'shop');
    await asAdmin(playground, 'POST', '/apis/apps/v1/namespaces/shop/deployments', workload('Deployment', 'web'));
    const { match: _match, ...rest } = twoApprovals('*');
    // Every object of the cluster is governed and needs its records, but nobody here needs votes.
    await committee.enforce('all', {
      ...rest,
      match: [{ resources: [{ group: '*', resource: '*/*' }], users: ['nobody'] }],
    });
    const match = [{ resources: [{ group: '', resource: 'configmaps' }], namespaces: ['shop'], names: ['only-alice'] }];
    await committee.enforce('alice', { ...rest, match, exclude: [{ users: ['alice'] }] });
    const expected = async () =>
      (await stateOf<ExpectedHooks>(committee.reader, expectedHooksKey(CLUSTER_NAME)))?.hooks.length;
    await vi.waitFor(async () => expect(await expected()).toBe(3), WAIT);
    await review('configmaps', null, mapOf('late', 'admitted'));
    lateFromMs = Date.now() + 65_000;
  },
);

const node = (index: number): NodeState => world.playground.state.nodes[index] as NodeState;

/** Any organisation's API server can send any review to the hooks. They admit this one, and nothing is stored. */
async function review(resource: string, oldObject: Plain | null, object: Plain, more: Plain = {}): Promise<void> {
  const { playground } = world;
  const { webhooks } = await asAdmin(playground, 'GET', `/apis/admissionregistration.k8s.io/v1/${GATE}`);
  const [version, group = ''] = (object['apiVersion'] as string).split('/').toReversed();
  const { name, namespace } = object['metadata'];
  const request = {
    kind: { group, version, kind: object['kind'] },
    resource: { group, version, resource },
    name,
    namespace,
  };
  const change = {
    operation: oldObject ? 'UPDATE' : 'CREATE',
    userInfo: { username: 'alice' },
    object,
    oldObject,
    ...more,
  };
  const gates = (webhooks as Plain[]).filter((hook) => hook['name'].includes('.gate.'));
  const answers = gates.map(async ({ name: hook, clientConfig: { url, caBundle } }) => {
    const caFile = join(playground.dir, `${hook}.${randomUUID()}.crt`);
    writeFileSync(caFile, Buffer.from(caBundle, 'base64'));
    const client = createHttpsClient(url, caFile, layoutOf(playground.cluster.dir).pair(WEBHOOK_CLIENT));
    const body = {
      apiVersion: 'admission.k8s.io/v1',
      kind: 'AdmissionReview',
      request: { uid: randomUUID(), ...request, ...change },
    };
    return (await client.request(url, { method: 'POST', body }).finally(() => client.close())).json();
  });
  for (const answer of await Promise.all(answers)) expect(answer).toMatchObject({ response: { allowed: true } });
}

/** As an organisation talks to its own node with etcdctl. `put` answers `stored`, or the refusal. */
function etcdOf(index: number) {
  const client = new EtcdClient(storeAddress(world.playground.layout, node(index)));
  onTestFinished(() => client.close());
  const get = async (path: string) => (await client.call('Range', { key: keyBytes(`/registry/${path}`) })).kvs[0];
  return {
    read: async (path: string): Promise<Plain> => JSON.parse((await get(path))?.value.toString() ?? 'null'),
    async put(path: string, object: Plain | string | null, lease = 0): Promise<string> {
      const [key, text] = [keyBytes(`/registry/${path}`), typeof object === 'string' ? object : JSON.stringify(object)];
      const compare = [{ key, target: 2, modRevision: (await get(path))?.modRevision ?? 0 }];
      const success = [
        object === null ? { requestDeleteRange: { key } } : { requestPut: { key, value: Buffer.from(text), lease } },
      ];
      return client.call('Txn', { compare, success }).then(
        ({ succeeded }) => (succeeded ? 'stored' : 'conflict'),
        (error: Error) => error.message,
      );
    },
    /** Of the API server's events. */
    lease: async () =>
      (
        await client.call('Range', {
          key: keyBytes('/registry/events/'),
          rangeEnd: keyBytes('/registry/events0'),
          limit: 1,
        })
      ).kvs[0]?.lease,
  };
}

async function kubectl(line: string, ...objects: readonly Plain[]): Promise<string> {
  const stdin = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects });
  const { code, stdout, stderr } = await world.playground.kubectl('admin', ['-n', 'busy', ...line.split(' ')], {
    stdin,
    timeoutMs: 180_000,
  });
  expect.soft(code, `${line}: ${stderr}`).toBe(0);
  return stdout;
}

/** Waits until every observer follows more than so many resources, and has listed them all. Returns their number. */
function untilWatched(moreThan: number): Promise<number> {
  const { layout, state } = world.playground;
  return vi.waitFor(async () => {
    let watched = 0;
    for (const each of state.nodes) {
      const status = JSON.parse((await getApi(layout, each, '/v1/status')).text) as NodeStatus;
      const { resources = 0, synced } = status.cluster?.observing?.coverage ?? {};
      expect([resources > moreThan, synced]).toEqual([true, resources]);
      watched = Math.max(watched, resources);
    }
    return watched;
  }, WAIT);
}

function definitionOf(size: Plain): Plain {
  const spec = { type: 'object', properties: { replicas: { type: 'integer' }, size: { type: 'integer', ...size } } };
  const schema = { openAPIV3Schema: { type: 'object', properties: { spec, status: spec } } };
  const subresources = {
    status: {},
    scale: { specReplicasPath: '.spec.replicas', statusReplicasPath: '.status.replicas' },
  };
  const versions = ['v1', 'v2'].map((name) => ({ name, served: true, storage: name === 'v1', schema, subresources }));
  return objectOf('apiextensions.k8s.io/v1', 'CustomResourceDefinition', 'widgets.example.com', {
    spec: { group: 'example.com', scope: 'Namespaced', names: { plural: 'widgets', kind: 'Widget' }, versions },
  });
}

test('with every object governed, no write of an honest API server is refused', async () => {
  const { playground, committee } = world;
  const builtIn = await untilWatched(10);
  await createNamespace(playground, 'busy');
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
  const once = { ...podOf('once'), spec: { ...podOf('once')['spec'], restartPolicy: 'Never' } };
  const target = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'scaled' };
  const objects = [
    definitionOf({}),
    workload('Deployment', 'web', { replicas: 2 }),
    workload('Deployment', 'scaled'),
    workload('DaemonSet', 'agent'),
    workload('StatefulSet', 'db', {
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
      persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete', whenScaled: 'Delete' },
    }),
    objectOf('v1', 'Service', 'external', { spec: { ports: [{ port: 80 }] } }),
    objectOf('v1', 'Endpoints', 'external', { subsets: [{ addresses: [{ ip: '192.0.2.1' }], ports: [{ port: 80 }] }] }),
    objectOf('rbac.authorization.k8s.io/v1', 'ClusterRole', 'widgets', {
      metadata: { labels: { 'rbac.authorization.k8s.io/aggregate-to-view': 'true' } },
      rules: [{ apiGroups: ['example.com'], resources: ['widgets'], verbs: ['get'] }],
    }),
    objectOf('v1', 'ServiceAccount', 'app'),
    objectOf('v1', 'PersistentVolume', 'disk', {
      spec: { accessModes: claim.accessModes, capacity: claim.resources.requests, hostPath: { path: '/disk' } },
    }),
    objectOf('batch/v1', 'Job', 'once', { spec: { template: once } }),
    objectOf('autoscaling/v1', 'HorizontalPodAutoscaler', 'scaled', {
      spec: { scaleTargetRef: target, minReplicas: 2, maxReplicas: 3 },
    }),
    objectOf('v1', 'Service', 'web', { spec: { type: 'NodePort', selector: { app: 'web' }, ports: [{ port: 80 }] } }),
    objectOf('policy/v1', 'PodDisruptionBudget', 'web', {
      spec: { maxUnavailable: 2, selector: { matchLabels: { app: 'web' } } },
    }),
    objectOf('v1', 'ResourceQuota', 'quota', { spec: { hard: { secrets: '9' } } }),
    objectOf('rbac.authorization.k8s.io/v1', 'Role', 'größe', { rules: [] }),
    objectOf('networking.k8s.io/v1', 'Ingress', 'web', {
      spec: { defaultBackend: { service: { name: 'web', port: { number: 80 } } } },
    }),
    objectOf('v1', 'ConfigMap', 'held', { metadata: { finalizers: ['example.com/hold'] }, data: { a: '<&>' } }),
  ];
  await kubectl('apply --server-side -f -', ...objects);
  await expect.poll(() => playground.kubectl('admin', ['get', 'widgets.example.com'])).toMatchObject({ code: 0 });
  await expect
    .poll(
      async () => (await asAdmin(playground, 'GET', '/api/v1/namespaces/busy/resourcequotas/quota'))['status'],
      WAIT,
    )
    .toHaveProperty('used');
  const more = [
    objectOf('example.com/v2', 'Widget', 'w', { spec: { replicas: 1 } }),
    objectOf('v1', 'Secret', 'secret', { stringData: { password: 'correct horse' } }),
    objectOf('v1', 'Secret', 'token', {
      type: 'kubernetes.io/service-account-token',
      metadata: { annotations: { 'kubernetes.io/service-account.name': 'app' } },
    }),
    objectOf('v1', 'Pod', 'scratch', {
      spec: {
        ...podOf('scratch')['spec'],
        serviceAccountName: 'app',
        volumes: [{ name: 'tmp', ephemeral: { volumeClaimTemplate: { spec: claim } } }],
      },
    }),
  ];
  await kubectl('apply -f -', ...more);
  // An observer that first saw the widget with the new default would report it, because its record has none.
  await untilWatched(builtIn);
  await kubectl('apply --server-side -f -', definitionOf({ default: 3 }));
  await expect.poll(() => kubectl('get widget w -o jsonpath={.spec.size}'), WAIT).toBe('3');
  await kubectl('rollout status deployment/web');
  await kubectl('label -f - seen=yes', ...objects, ...more);
  await kubectl('patch widget w --subresource=status --type=merge -p {"status":{"replicas":1}}');
  await kubectl('scale widget/w statefulset/db --replicas=0');
  await kubectl('set image deployment/web main=main:2');
  await kubectl('patch service web -p {"spec":{"type":"ClusterIP"}}');
  await kubectl('delete deployment/web --dry-run=server');
  const patch = (i: number) =>
    asAdmin(playground, 'PATCH', '/api/v1/namespaces/busy/configmaps/held', { data: { [`key${i}`]: 'x' } });
  await Promise.all([0, 1, 2, 3].map(patch));
  await kubectl('rollout status deployment/web');
  await kubectl('wait --for=jsonpath={.spec.replicas}=2 deployment/scaled --timeout=120s');
  const [pod = ''] = (await kubectl('get pods -l app=scaled -o jsonpath={.items[*].metadata.name}')).split(' ');
  await asAdmin(playground, 'PATCH', `/api/v1/namespaces/busy/pods/${pod}/ephemeralcontainers`, {
    spec: { ephemeralContainers: [{ name: 'debug', image: 'debug' }] },
  });
  await asAdmin(
    playground,
    'POST',
    `/api/v1/namespaces/busy/pods/${pod}/eviction`,
    objectOf('policy/v1', 'Eviction', pod),
  );
  const [machine] = (await kubectl('get nodes -o name')).split('\n');
  await kubectl(`cordon ${machine}`);
  await expect.poll(() => kubectl(`get ${machine} -o jsonpath={.spec.taints}`), WAIT).toContain('unschedulable');
  await kubectl(`uncordon ${machine}`);
  await kubectl('delete serviceaccount/app service/external');
  await kubectl('delete deployment/web --cascade=foreground');
  await kubectl('delete daemonset/agent --cascade=orphan');
  await kubectl('delete configmap/held --wait=false');
  await kubectl('patch configmap/held --type=merge -p {"metadata":{"finalizers":null}}');
  await kubectl('delete crd/widgets.example.com namespace/busy pv/disk');
  await playground.installHooks();
  const bootstrapped = 'clusterrole/system:heapster clusterrolebinding/system:kube-dns flowschema/probes';
  await kubectl(`delete ${bootstrapped} --wait=false`);
  await kubectl('patch clusterrole/system:kube-dns --type=merge -p {"rules":null}');
  await playground.cluster.kill('kube-apiserver');
  await playground.cluster.startAll();
  await kubectl(`get ${bootstrapped}`);
  expect(await kubectl('get clusterrole/system:kube-dns -o jsonpath={.rules}')).toContain('services');

  const metrics = await (await fetch(`http://127.0.0.1:${node(ALICES).ports.metrics}/metrics`)).text();
  const codes = metrics.matchAll(/^kubectl_chain_store_api_requests_total\{method="Txn",code="(\w+)"/gm);
  const refusals = readFileSync(node(ALICES).logFile, 'utf8').match(/^.*(?:was denied|is unavailable).*$/gm);
  expect(
    [...codes].map(([, code]) => code),
    refusals?.join('\n'),
  ).toEqual(['OK']);
  expect(await allFindings(committee.reader)).toEqual([]);
});

test('P1 each write around the gate is refused by the own node, and by the others if that one was changed', async () => {
  const { playground, committee } = world;
  await playground.stopNode(CHANGED);
  await playground.startNode(CHANGED, { program: await faultyNode('signs-any-write') });
  await waitForStore(playground.layout, node(CHANGED), WAIT.timeout);
  await playground.waitUntilHooked();
  const [honest, changed] = [etcdOf(HONEST), etcdOf(CHANGED)];
  async function isRefused(reason: string, ...write: Parameters<typeof honest.put>): Promise<void> {
    const before = await honest.read(write[0]);
    for (const answer of await Promise.all([honest.put(...write), changed.put(...write)]))
      expect.soft(answer, `${write[0]}: ${reason}`).toContain('permission denied');
    expect(await honest.read(write[0])).toEqual(before);
  }

  await review('configmaps', null, mapOf('a', 'admitted'));
  await isRefused('other content', 'configmaps/shop/a', mapOf('a', 'other'));
  expect(hasActed(node(CHANGED).logFile, 'signs-any-write')).toBe(true);
  expect(await changed.put('configmaps/shop/a', mapOf('a', 'admitted'))).toBe('stored');
  await isRefused('no record', 'configmaps/shop/a', mapOf('a', 'other'));
  await isRefused('misplaced', 'configmaps/default/other', mapOf('a', 'other'));
  await isRefused(
    'a field twice',
    'configmaps/shop/a',
    JSON.stringify(mapOf('a', 'admitted')).replace('{', '{"data":{"more":"x"},'),
  );
  await isRefused('a lease', 'configmaps/shop/a', mapOf('a', 'admitted'), await honest.lease());
  expect((await call(playground, 'alice', '/api/v1/namespaces/shop/configmaps/a', { method: 'DELETE' })).status).toBe(
    200,
  );
  await isRefused('reused', 'configmaps/shop/a', mapOf('a', 'admitted'));

  const web = await asAdmin(playground, 'GET', '/apis/apps/v1/namespaces/shop/deployments/web');
  const evil: Plain = JSON.parse(JSON.stringify(web).replace('main:1', 'evil'));
  await review('deployments', web, evil, { subResource: 'status' });
  await isRefused('a status that changes the spec', 'deployments/shop/web', evil);

  const edits: [path: string, edit: (object: Plain) => unknown][] = [
    ['deployments/shop/web', (object) => (object['metadata'].generation = 'x')],
    ['services/specs/default/kubernetes', (object) => (object['spec'].externalIPs = ['192.0.2.1'])],
    ['flowschemas/service-accounts', (object) => (object['spec'].priorityLevelConfiguration.name = 'exempt')],
    ['clusterroles/view', (object) => object['rules'].push({ apiGroups: ['*'], resources: ['*'], verbs: ['*'] })],
  ];
  for (const [path, edit] of edits) {
    const object = await honest.read(path);
    edit(object);
    await isRefused('not what a controller would write', path, object);
  }

  await review('configmaps', null, mapOf('only-alice', 'x'));
  await isRefused('a borrowed user', 'configmaps/shop/only-alice', mapOf('only-alice', 'x'));
  expect(await etcdOf(ALICES).put('configmaps/shop/only-alice', mapOf('only-alice', 'x'))).toBe('stored');

  await isRefused('a deleted gate', GATE, null);
  await isRefused('a weakened gate', GATE, JSON.stringify(await honest.read(GATE)).replace('"Fail"', '"Ignore"'));
  await sleep(Math.max(0, lateFromMs - Date.now()));
  await isRefused('late', 'configmaps/shop/late', mapOf('late', 'admitted'));

  const findings = async () =>
    (await allFindings(committee.reader)).flatMap(({ kind, subject, state }) =>
      kind === 'refused-write' ? `${subject} ${state}` : [],
    );
  await expect.poll(findings, WAIT).toEqual([`${node(CHANGED).org} CONFIRMED`]);
});

test('the report of a later period lists the open finding about the refused writes, and the period can be exported', async () => {
  const { playground } = world;
  const since = `--since=${new Date().toISOString()}`;
  await createNamespace(playground, 'later');
  const report = await playground.chain(null, ['report', since, '-A', '-o=jsonl']);
  expect(report.stdout, report.stderr).toContain(`refused-write ${node(CHANGED).org}`);

  const folder = mkdtempSync(join(tmpdir(), 'kubectl-chain-refused-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const period = join(folder, 'period');
  expect(await playground.chain(null, ['export', since, `--out=${period}`])).toMatchObject({ code: 0 });
  expect(await playground.chain(null, ['verify', `--bundle=${period}`, '--offline'])).toMatchObject({ code: 0 });
});
