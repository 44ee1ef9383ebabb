import { beforeEach, test } from 'vitest';
import { objectOf, withMetadata } from '../signer.ts';
import {
  expectVerdicts,
  FREE,
  labels,
  needsRecord,
  NEEDS_RECORD,
  owned,
  passes,
  RBAC,
  startSigner,
  store,
  workload,
} from './stored-objects.ts';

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

test('a mutator may add a label to any kind of the list, but change none', async () => {
  const rules = [{ operations: ['*'], apiGroups: ['*'], apiVersions: ['*'], resources: ['*'] }];
  const mutator = objectOf('admissionregistration.k8s.io/v1', 'MutatingWebhookConfiguration', 'm', {
    webhooks: [{ rules }],
  });
  const sum = objectOf(`${RBAC}/v1`, 'ClusterRole', 'sum', {
    aggregationRule: { clusterRoleSelectors: [{ matchLabels: labels }] },
  });
  const set = owned(workload('ReplicaSet'), workload('Deployment'));
  const labelled = (app: string) => withMetadata(set, { labels: { app } });
  await expectVerdicts([mutator, sum], {
    'a new label, by which only roles are aggregated': [FREE, labelled('web'), set],
    'another value': [NEEDS_RECORD, labelled('other'), labelled('web')],
  });
});
