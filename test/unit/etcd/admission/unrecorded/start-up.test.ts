import { beforeEach, test } from 'vitest';
import type { Plain } from '../../../change/reviews.ts';
import { objectOf, withMetadata, withSpec } from '../signer.ts';
import {
  deletionOf,
  expectVerdicts,
  FREE,
  labels,
  needsRecord,
  NEEDS_RECORD,
  node,
  owned,
  passes,
  RBAC,
  startSigner,
  store,
} from './stored-objects.ts';
import bootstrap from '../../../../../src/etcd/admission/tables/bootstrap.json' with { type: 'json' };

beforeEach(() => startSigner());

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

test('a built-in role gains no rule that is invalid, and loses only an aggregation that no release gives it', async () => {
  const role = (name: string, more: Plain = {}) => objectOf(`${RBAC}/v1`, 'ClusterRole', name, more);
  const heapster = (rule: Plain) => role('system:heapster', { rules: [{ verbs: ['get'], ...rule }] });
  const selecting = (...clusterRoleSelectors: Plain[]) => ({ aggregationRule: { clusterRoleSelectors } });
  const toView = selecting({ matchLabels: { [`${RBAC}/aggregate-to-view`]: 'true' } });
  await expectVerdicts([], {
    'a rule of a release': [FREE, heapster({ apiGroups: [''], resources: ['pods'] })],
    'a rule without groups': [NEEDS_RECORD, heapster({ resources: ['pods'] })],
    'a rule without resources': [NEEDS_RECORD, heapster({ apiGroups: [''] })],
    'a name that reads like two words of a released rule': [
      NEEDS_RECORD,
      role('system:kube-scheduler', {
        rules: [{ verbs: ['get'], apiGroups: ['coordination.k8s.io'], resources: ['leases kube-scheduler'] }],
      }),
    ],
    'the aggregation of a release': [FREE, role('view', toView)],
    'an aggregation without selectors': [NEEDS_RECORD, role('view', selecting())],
    'the loss of its aggregation': [NEEDS_RECORD, role('view'), role('view', toView)],
    'the loss of a foreign aggregation': [FREE, role('system:heapster'), role('system:heapster', toView)],
  });
});

test('flow control that has opted out keeps its spec, unless Kubernetes depends on it', async () => {
  const schema = (name: string, autoUpdate: string | undefined, spec: Plain = { matchingPrecedence: 9 }) =>
    objectOf('flowcontrol.apiserver.k8s.io/v1', 'FlowSchema', name, {
      metadata: { annotations: { 'apf.kubernetes.io/autoupdate-spec': autoUpdate } },
      spec,
    });
  const released = (name: 'probes' | 'exempt') =>
    schema(name, 'true', JSON.parse(bootstrap[`FlowSchema//${name}`][1]!.replace('field spec ', '')));
  await expectVerdicts([], {
    'the spec of a release': [FREE, released('probes'), schema('probes', 'true')],
    'after it opted out': [NEEDS_RECORD, released('probes'), schema('probes', 'false')],
    'after a mandatory one opted out': [FREE, released('exempt'), schema('exempt', 'false')],
    'the missing annotation': [FREE, schema('probes', 'false'), schema('probes', undefined)],
    'the missing annotation, and another spec': [
      NEEDS_RECORD,
      schema('probes', 'false', {}),
      schema('probes', undefined),
    ],
    'the missing annotation of an unknown one': [NEEDS_RECORD, schema('mine', 'false'), schema('mine', undefined)],
    'the deletion of an unknown one that has opted out': [NEEDS_RECORD, deletionOf(schema('mine', 'false'))],
  });
});

test('the Service of the API servers has one port, and their addresses serve no other Service', async () => {
  const service = (place: string, spec: Plain = {}) =>
    objectOf('v1', 'Service', place, { spec: { type: 'ClusterIP', ports: [{ port: 443 }], ...spec } });
  const slice = (name: string) =>
    objectOf('discovery.k8s.io/v1', 'EndpointSlice', 'default/kubernetes', {
      metadata: { labels: { 'kubernetes.io/service-name': name } },
    });
  await expectVerdicts([], {
    'a node port': [FREE, service('default/kubernetes', { type: 'NodePort' })],
    'a load balancer': [NEEDS_RECORD, service('default/kubernetes', { type: 'LoadBalancer' })],
    'another port': [NEEDS_RECORD, service('default/kubernetes', { ports: [{ port: 80 }] })],
    'a second port': [NEEDS_RECORD, service('default/kubernetes', { ports: [{ port: 443 }, { port: 80 }] })],
    'another name': [NEEDS_RECORD, service('default/other')],
    'another namespace': [NEEDS_RECORD, service('shop/kubernetes')],
    'its addresses': [FREE, slice('kubernetes')],
    'addresses for another Service': [NEEDS_RECORD, slice('bank')],
  });
});

test('the default range of Services only gains a second one', async () => {
  const range = (...cidrs: string[]) =>
    objectOf('networking.k8s.io/v1', 'ServiceCIDR', 'kubernetes', { spec: { cidrs } });
  await expectVerdicts([range('10.0.0.0/24')], {
    'a second range': [FREE, range('10.0.0.0/24', 'fd00::/108')],
    'a third range': [NEEDS_RECORD, range('10.0.0.0/24', 'fd00::/108', 'fd01::/108')],
    'another range': [NEEDS_RECORD, range('10.0.1.0/24')],
    'another name': [NEEDS_RECORD, withMetadata(range('10.0.0.0/24'), { name: 'other' })],
  });
});

test('system namespaces, the date of token tracking and local APIServices hold nothing else', async () => {
  const namespace = objectOf('v1', 'Namespace', 'kube-node-lease');
  const tracking = (data: Plain) =>
    objectOf('v1', 'ConfigMap', 'kube-system/kube-apiserver-legacy-service-account-token-tracking', { data });
  const api = objectOf('apiregistration.k8s.io/v1', 'APIService', 'v1.apps', {
    metadata: { labels: { 'kube-aggregator.kubernetes.io/automanaged': 'onstart' } },
  });
  const remote = withSpec(api, { service: { namespace: 'shop', name: 'web' } });
  await expectVerdicts([], {
    'a system namespace': [FREE, namespace],
    'with an owner': [NEEDS_RECORD, owned(namespace, node)],
    'the date': [FREE, tracking({ since: '2025-10-09' })],
    'with another key': [NEEDS_RECORD, tracking({ since: '2025-10-09', more: '' })],
    'a local APIService': [FREE, api],
    'without the label of the API server': [NEEDS_RECORD, withMetadata(api, { labels })],
    'that gains a Service': [NEEDS_RECORD, remote, api],
    'that loses its Service': [NEEDS_RECORD, api, remote],
  });
});
