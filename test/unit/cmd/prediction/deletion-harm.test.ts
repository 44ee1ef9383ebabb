import { expect, test } from 'vitest';
import { harmOfDeletion } from '../../../../cmd/kubectl-chain/core/prediction/deletion-harm.ts';
import type { JsonObject } from '../../../../src/types/json.ts';

function harmOf(type: string, old: JsonObject, object: JsonObject = {}): string | undefined {
  const [group = '', name = ''] = type.split('/');
  const resource = { group, version: 'v1', resource: name, kind: 'Any', isNamespaced: true };
  return harmOfDeletion({ resource, namespace: 'shop', kind: undefined, old, object });
}

test.each<[string, JsonObject, string]>([
  ['apps/statefulsets', {}, 'stop all its Pods'],
  ['apps/statefulsets', { spec: { persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' } } }, 'the data'],
  ['apps/deployments', { status: { replicas: 2 } }, 'stop all its Pods'],
  ['apps/daemonsets', { status: { currentNumberScheduled: 1 } }, 'stop all its Pods'],
  ['batch/jobs', { status: { active: 1 } }, 'stop all its Pods'],
  ['/pods', { status: { phase: 'Running' } }, 'stop its containers'],
  ['/services', {}, 'release its addresses'],
  ['/secrets', { data: { generated: 'eA==' } }, 'lose the keys'],
  ['rbac.authorization.k8s.io/rolebindings', {}, 'take away rights'],
  ['postgres.example/clusters', {}, 'delete what it owns'],
])('one of %s with %j is not deleted unasked', (type, old, harm) => {
  expect(harmOf(type, old)).toContain(harm);
});

test.each<[string, JsonObject, JsonObject]>([
  ['batch/jobs', { status: { succeeded: 1 } }, {}],
  ['apps/deployments', { status: {} }, {}],
  ['/pods', { status: { phase: 'Failed' } }, {}],
  ['/secrets', { data: { word: 'eA==' } }, { stringData: { word: 'y' } }],
  ['storage.k8s.io/storageclasses', {}, {}],
])('deleting one of %s with %j does no harm', (type, old, object) => {
  expect(harmOf(type, old, object)).toBeUndefined();
});
