import { beforeEach, test } from 'vitest';
import { objectOf, withMetadata, withSpec } from '../signer.ts';
import { deletionOf, needsRecord, passes, RBAC, startSigner, store } from './stored-objects.ts';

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
