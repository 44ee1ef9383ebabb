import { beforeEach, test } from 'vitest';
import { objectOf } from '../signer.ts';
import { labels, needsRecord, passes, RBAC, startSigner, store } from './stored-objects.ts';

beforeEach(() => startSigner());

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
