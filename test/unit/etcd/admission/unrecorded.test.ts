import { rootCertificates } from 'node:tls';
import { X509Certificate } from 'node:crypto';
import { beforeEach, expect, test } from 'vitest';
import { BUILT_IN } from '../../../../src/etcd/admission/keys.ts';
import type { Plain } from '../../change/reviews.ts';
import { objectOf, Signer, withMetadata, withSpec } from './signer.ts';

const RBAC = 'rbac.authorization.k8s.io';
let signer: Signer;

beforeEach(async () => {
  signer = await Signer.start([{ match: [{ resources: [{ group: '*', resource: '*' }] }] }]);
  store(...['shop', 'default', 'kube-system'].map((name) => objectOf('v1', 'Namespace', name)));
});

function pathOf({ kind, metadata }: Plain): string {
  const folder = BUILT_IN.entries().find(([, resource]) => resource.kind === kind)?.[0];
  return [folder, metadata.namespace, metadata.name].filter(Boolean).join('/');
}

function store(...objects: readonly Plain[]): void {
  for (const object of objects) signer.has(pathOf(object), object);
}

const deletionOf = (deleted: Plain): Plain => ({ deleted });
const expecting =
  (verdict: RegExp) =>
  async (...writes: readonly Plain[]): Promise<void> => {
    for (const write of writes) {
      const found = await signer.verdict(pathOf(write['deleted'] ?? write), write['deleted'] ? null : write);
      expect.soft(found, JSON.stringify(write)).toMatch(verdict);
    }
  };
const [passes, needsRecord] = [expecting(/^free$/), expecting(/no admitted record/)];

const owned = (object: Plain, { apiVersion, kind, metadata: { name, uid } }: Plain): Plain =>
  withMetadata(object, { ownerReferences: [{ apiVersion, kind, name, uid, controller: true }] });
const labels = { app: 'web' };
const templateOf = (image: string) => ({ metadata: { labels }, spec: { containers: [{ name: 'web', image }] } });
const workload = (kind: string, more: Plain = {}): Plain =>
  objectOf('apps/v1', kind, 'shop/web', {
    spec: { replicas: 1, selector: { matchLabels: labels }, template: templateOf('web:1'), ...more },
  });
const pod = objectOf('v1', 'Pod', 'shop/web-0', templateOf('web:1'));
const node = objectOf('v1', 'Node', 'n', {
  metadata: { labels: { pool: 'a' } },
  spec: {},
  status: { conditions: [{ type: 'Ready', status: 'True' }] },
});
const claim = objectOf('v1', 'PersistentVolumeClaim', 'shop/data-web-0', { spec: {} });

test('a Pod needs a controller or a Node that exists, or has just been deleted', async () => {
  const set = workload('ReplicaSet');
  const mirror = owned(
    withSpec(withMetadata(pod, { annotations: { 'kubernetes.io/config.mirror': 'x' } }), { nodeName: 'n' }),
    node,
  );
  await needsRecord(pod, owned(pod, set), mirror);
  store(set, node);
  await passes(owned(pod, set), mirror);
  await needsRecord(owned(pod, withMetadata(set, { uid: 'other' })), owned(pod, node));
  signer.lost(pathOf(set), 1_000).lost(pathOf(node), 60_000);
  await passes(owned(pod, set));
  await needsRecord(mirror);
});

test('heartbeats, bindings and the scale of a ReplicaSet pass without waiting, but no change of what runs', async () => {
  const set = owned(workload('ReplicaSet'), workload('Deployment'));
  const job = objectOf('batch/v1', 'Job', 'shop/j', { spec: { template: templateOf('job:1') } });
  store(workload('Deployment'), set, pod, job);
  const honest = [
    { ...withSpec(pod, { nodeName: 'n' }), status: { phase: 'Running' } },
    withMetadata(withSpec(set, { replicas: 3 }), { generation: 2 }),
    { ...withMetadata(job, { labels }), status: { active: 1 } },
    objectOf('coordination.k8s.io/v1', 'Lease', 'shop/l'),
  ];
  for (const object of honest) expect(signer.ask(pathOf(object), object)).toEqual({ ok: true, record: null });
  await needsRecord(
    withSpec(pod, templateOf('evil').spec),
    withMetadata(pod, { labels: {} }),
    withMetadata(pod, { annotations: { any: 'x' } }),
    withMetadata(pod, { finalizers: ['example.com/hold'] }),
    withSpec(set, { template: templateOf('evil') }),
    withSpec(set, { selector: {} }),
    deletionOf(job),
  );
});

test('owners change only as selectors and deletions say', async () => {
  const [set, other] = [workload('ReplicaSet'), workload('DaemonSet', { selector: { matchLabels: { app: 'other' } } })];
  store(set, other, pod);
  await passes(owned(pod, set));
  await needsRecord(owned(pod, other), owned(pod, workload('StatefulSet')));
  store(owned(pod, other));
  await passes(pod);
  store(owned(pod, set));
  await needsRecord(pod);
  const deleted = (finalizer: string) =>
    withMetadata(set, { deletionTimestamp: '2025-10-09T09:00:00Z', finalizers: [finalizer] });
  store(deleted('foregroundDeletion'), owned(claim, set));
  await passes(deletionOf(claim));
  await needsRecord(pod, deleted('orphan'));
  await signer.admit('replicasets', deleted('foregroundDeletion'), null, { options: { propagationPolicy: 'Orphan' } });
  await expecting(/^recorded$/)(deleted('orphan'));
  store(deleted('orphan'));
  await passes(pod);
  await needsRecord(deletionOf(claim));
});

test('a Deployment may clean up a ReplicaSet that it has just scaled up', async () => {
  const set = workload('ReplicaSet', { replicas: 1 });
  store(set);
  await needsRecord(deletionOf(set));
  store(workload('Deployment'), owned(set, workload('Deployment')));
  await passes(deletionOf(set));
});

test('a ControllerRevision has the template of its owner, for good', async () => {
  const set = workload('StatefulSet');
  const revision = (image: string, more = {}) =>
    owned(
      objectOf('apps/v1', 'ControllerRevision', 'shop/r', {
        data: { spec: { template: { ...templateOf(image), $patch: 'replace' }, ...more } },
      }),
      set,
    );
  store(set);
  await passes(revision('web:1'));
  await needsRecord(revision('evil'), revision('web:1', { serviceName: 'other' }));
  store(revision('web:1'));
  await passes({ ...revision('web:1'), revision: 3 }, deletionOf(revision('web:1')));
  await needsRecord(revision('evil'));
});

test('a claim is created for its StatefulSet, and gets an owner only by its retention policy', async () => {
  const set = workload('StatefulSet', { volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: {} }] });
  await needsRecord(claim);
  store(set, pod);
  await passes(claim);
  await needsRecord(withMetadata(claim, { name: 'data-web-1' }), withSpec(claim, { volumeName: 'other' }));
  store(claim);
  await needsRecord(owned(claim, set), owned(claim, pod));
  const deleting = withSpec(set, {
    persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete', whenScaled: 'Delete' },
  });
  store(deleting);
  await passes(owned(claim, set));
  await needsRecord(owned(claim, pod), owned(claim, withMetadata(set, { uid: 'gone' })));
  store(withSpec(deleting, { replicas: 0 }));
  await passes(owned(claim, pod));
});

test('a volume is bound once, and deleted only after its claim', async () => {
  const volume = objectOf('v1', 'PersistentVolume', 'disk', { spec: { persistentVolumeReclaimPolicy: 'Delete' } });
  const [bound, other] = [
    withSpec(volume, { claimRef: claim['metadata'] }),
    withMetadata(claim, { name: 'other', uid: 'other' }),
  ];
  store(claim, other);
  await needsRecord(bound);
  store(volume);
  await passes(bound);
  store(bound);
  await passes(withSpec(claim, { volumeName: 'disk' }));
  await needsRecord(
    volume,
    deletionOf(bound),
    withSpec(other, { volumeName: 'disk' }),
    withSpec(bound, { claimRef: other['metadata'] }),
    withSpec(bound, { hostPath: { path: '/' } }),
  );
  signer.lost(pathOf(claim), 0);
  await passes(deletionOf(bound));
  await needsRecord(volume);
});

test('a Service gets only the addresses of its Pods', async () => {
  const targetRef = { kind: 'Pod', name: 'web-0' };
  const endpoints = (ip: string) =>
    objectOf('v1', 'Endpoints', 'shop/web', { subsets: [{ addresses: [{ ip, targetRef }] }] });
  const slice = (ip: string, controller = 'endpointslice') =>
    objectOf('discovery.k8s.io/v1', 'EndpointSlice', 'shop/web-a', {
      metadata: {
        labels: {
          'kubernetes.io/service-name': 'web',
          'endpointslice.kubernetes.io/managed-by': `${controller}-controller.k8s.io`,
        },
      },
      endpoints: [{ addresses: [ip], targetRef }],
    });
  const service = objectOf('v1', 'Service', 'shop/web');
  store(withSpec(service, { selector: labels }), { ...pod, status: { podIPs: [{ ip: '10.0.0.1' }] } });
  await passes(endpoints('10.0.0.1'), slice('10.0.0.1'));
  await needsRecord(endpoints('192.0.2.1'), slice('192.0.2.1'));
  store(service, endpoints('2001:db8:0::1'));
  await passes(slice('2001:db8::1', 'endpointslicemirroring'));
  await needsRecord(endpoints('10.0.0.1'), deletionOf(endpoints('')), slice('10.0.0.1', 'endpointslicemirroring'));
});

test('a Node gets only the taints of its conditions, and keeps what people gave it', async () => {
  const tainted = (key: string) => withSpec(node, { taints: [{ key, effect: 'NoExecute' }] });
  const labelled = (more: Plain) => withMetadata(node, { labels: { pool: 'a', ...more } });
  await passes(node);
  store(node);
  await passes(
    labelled({ 'topology.kubernetes.io/zone': 'z', 'csi.example.com/rack': 'r' }),
    withSpec(node, { podCIDR: '10.0.0.0/24' }),
  );
  await needsRecord(
    ...['any', 'node.kubernetes.io/unreachable', 'node.kubernetes.io/out-of-service'].map(tainted),
    labelled({ pool: 'b' }),
    labelled({ 'node-role.kubernetes.io/control-plane': '' }),
    withSpec(node, { unschedulable: true }),
    deletionOf(node),
  );
  store({ ...node, status: { conditions: [{ type: 'Ready', status: 'Unknown' }] } });
  await passes(tainted('node.kubernetes.io/unreachable'));
  store(tainted('dedicated'));
  await needsRecord(node);
});

test('a built-in role or binding gains only what a release gives it', async () => {
  const name = 'system:controller:ttl-controller';
  const role = (...verbs: string[]) =>
    objectOf(`${RBAC}/v1`, 'ClusterRole', name, { rules: [{ apiGroups: [''], resources: ['nodes'], verbs }] });
  const binding = (roleName: string, account: string) =>
    objectOf(`${RBAC}/v1`, 'ClusterRoleBinding', name, {
      roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name: roleName },
      subjects: [{ kind: 'ServiceAccount', namespace: 'kube-system', name: account }],
    });
  const [released, changed] = [binding(name, 'ttl-controller'), binding('cluster-admin', 'ttl-controller')];
  await passes(role('list'), released);
  await needsRecord(
    ...[role('*'), role(), changed, binding(name, 'default'), { ...released, roleRef: undefined }],
    withMetadata(role('list'), { name: 'system:controller:invented' }),
    withMetadata(role('list'), { labels: { [`${RBAC}/aggregate-to-view`]: 'true' } }),
    { ...role('list'), aggregationRule: { clusterRoleSelectors: [{}] } },
  );
  store(role('voted'), released);
  await passes(role('voted', 'patch'));
  await needsRecord(role('patch'), role('voted', 'delete'), deletionOf(role()), deletionOf(released));
  const optedOut = { annotations: { 'rbac.authorization.kubernetes.io/autoupdate': 'false' } };
  store(withMetadata(role('list'), optedOut), changed);
  await needsRecord(withMetadata(role('list', 'patch'), optedOut));
  await passes(deletionOf(changed));
});

test('an aggregated role gains only the rules of the roles that it selects', async () => {
  const role = (name: string, verb: string, more = {}) =>
    objectOf(`${RBAC}/v1`, 'ClusterRole', name, { rules: [{ nonResourceURLs: ['*'], verbs: [verb] }], ...more });
  const sum = (verb: string) =>
    role('sum', verb, { aggregationRule: { clusterRoleSelectors: [{ matchLabels: labels }] } });
  store(sum('old'), role('part', 'get', { metadata: { labels } }), role('other', '*'));
  await passes(sum('get'));
  await needsRecord(sum('*'));
});

test('a mutator may label a built-in role, but not into an aggregation', async () => {
  const role = (key: string, name = 'system:heapster') =>
    objectOf(`${RBAC}/v1`, 'ClusterRole', name, { metadata: { labels: { [key]: 'web' } } });
  const rules = [{ operations: ['*'], apiGroups: ['*'], apiVersions: ['*'], resources: ['*'], scope: 'Cluster' }];
  const sum = { ...role('any', 'sum'), aggregationRule: { clusterRoleSelectors: [{ matchLabels: labels }] } };
  await needsRecord(role('team'));
  store(sum, objectOf(`${RBAC}/v1`, 'ClusterRole', 'ours'));
  store(objectOf('admissionregistration.k8s.io/v1', 'MutatingWebhookConfiguration', 'm', { webhooks: [{ rules }] }));
  await passes(role('team'));
  await needsRecord(role('app'), role(`${RBAC}/aggregate-to-view`), role('team', 'ours'));
});

test('the other objects of a start keep their built-in content', async () => {
  const service = objectOf('v1', 'Service', 'default/kubernetes', {
    spec: { type: 'ClusterIP', ports: [{ port: 443 }] },
  });
  const schema = (name: string) =>
    objectOf('flowcontrol.apiserver.k8s.io/v1', 'FlowSchema', name, {
      metadata: { annotations: { 'apf.kubernetes.io/autoupdate-spec': 'true' } },
      spec: {},
    });
  const account = (place: string) => objectOf('v1', 'ServiceAccount', place);
  const external = withSpec(service, { externalIPs: ['192.0.2.1'] });
  await passes(service, account('shop/default'), account('kube-system/job-controller'));
  await needsRecord(external, schema('probes'), account('kube-system/mine'), account('future/default'));
  store(service, schema('probes'), schema('endpoint-controller'));
  await passes(
    deletionOf(schema('endpoint-controller')),
    withSpec(service, { ports: [{ port: 443, targetPort: 6443 }] }),
  );
  await needsRecord(
    external,
    deletionOf(service),
    deletionOf(schema('probes')),
    withSpec(schema('probes'), { matchingPrecedence: 1 }),
  );
});

test('a new authority needs a record', async () => {
  const [ours = '', theirs = ''] = rootCertificates.filter((pem) => new X509Certificate(pem).validToDate > new Date());
  const root = (namespace: string, pem: string) =>
    objectOf('v1', 'ConfigMap', `${namespace}/kube-root-ca.crt`, { data: { 'ca.crt': pem } });
  const trust = (more: Plain) =>
    objectOf('v1', 'ConfigMap', 'kube-system/extension-apiserver-authentication', {
      data: { 'client-ca-file': ours, ...more },
    });
  const both = `${ours}\n${theirs}`;
  store(root('kube-system', ours), trust({}));
  await passes(root('shop', ours), trust({ 'requestheader-uid-headers': '["X-Remote-Uid"]' }));
  await needsRecord(
    root('shop', both),
    root('shop', 'text'),
    root('kube-system', both),
    trust({ 'client-ca-file': both }),
    trust({ 'client-ca-file': '' }),
    trust({ 'requestheader-allowed-names': '[]' }),
  );
});

test('a token Secret is filled once, and goes with its account', async () => {
  const metadata = { annotations: { 'kubernetes.io/service-account.name': 'app' } };
  const secret = (data: Plain) =>
    objectOf('v1', 'Secret', 'shop/token', { type: 'kubernetes.io/service-account-token', metadata, data });
  store(secret({}), objectOf('v1', 'ServiceAccount', 'shop/app'));
  await passes(secret({ token: 'AAAA' }));
  store(secret({ token: 'AAAA' }));
  await needsRecord(secret({ token: 'BBBB' }), secret({ token: 'AAAA', more: 'AAAA' }), deletionOf(secret({})));
  signer.lost('serviceaccounts/shop/app', 0);
  await passes(deletionOf(secret({})));
});

test('only the certificate of a kubelet is approved without a record', async () => {
  const request = (name: string) =>
    objectOf('certificates.k8s.io/v1', 'CertificateSigningRequest', name, {
      spec: { signerName: `kubernetes.io/${name}` },
    });
  const approved = (name: string) => ({ ...request(name), status: { conditions: [{ type: 'Approved' }] } });
  await expecting(/approved already/)(approved('kubelet-serving'));
  store(request('kubelet-serving'), request('kube-apiserver-client'));
  await passes(approved('kubelet-serving'));
  await needsRecord(approved('kube-apiserver-client'));
});
