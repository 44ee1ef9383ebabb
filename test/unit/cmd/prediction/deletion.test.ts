import { expect, test } from 'vitest';
import { deletionRequest, optionsApproved } from '../../../../cmd/kubectl-chain/core/prediction/deletion.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import type { JsonObject } from '../../../../src/types/json.ts';

const resource = { group: '', version: 'v1', resource: 'pods', kind: 'Pod', isNamespaced: true };
const user = { username: 'ann', groups: [] };
const requested = (old: JsonObject, gracePeriod?: string): JsonObject | undefined =>
  deletionRequest(user, { resource, namespace: 'dev' }, old, gracePeriod === undefined ? {} : { gracePeriod }).options;

test.each([
  ['runs', 'node1', 'Running', 30, 5],
  ['has no node', undefined, 'Pending', 0, 0],
  ['succeeded', 'node1', 'Succeeded', 0, 0],
  ['failed', 'node1', 'Failed', 0, 0],
])('the grace period of a Pod that %s is that of the API server', (_what, nodeName, phase, byDefault, named) => {
  const spec = { terminationGracePeriodSeconds: 30, ...(nodeName !== undefined && { nodeName }) };
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'x' }, spec, status: { phase } };
  expect(requested(pod)).toMatchObject({ gracePeriodSeconds: byDefault });
  expect(requested(pod, '5')).toMatchObject({ gracePeriodSeconds: named });
});

test('other objects have only the grace period that the user names', () => {
  const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'x' } };
  expect(requested(object)).not.toHaveProperty('gracePeriodSeconds');
  expect(requested(object, '5')).toMatchObject({ gracePeriodSeconds: 5 });
});

test('a Pod that had no node at its approval, and runs in the meantime, gets its time to end', () => {
  const sent = (gracePeriodSeconds: number, spec: JsonObject): unknown => {
    const attributes = { uid: 'u', options: JSON.stringify({ gracePeriodSeconds }) } as ChangeAttributes;
    return JSON.parse(JSON.stringify(optionsApproved(attributes, { apiVersion: 'v1', kind: 'Pod', spec })));
  };
  const options = { kind: 'DeleteOptions', apiVersion: 'v1', preconditions: { uid: 'u' } };
  expect(sent(0, {})).toEqual(options);
  expect(sent(30, { nodeName: 'node1' })).toEqual({ ...options, gracePeriodSeconds: 30 });
});

test('the forced deletion of a Pod that has ended, and is stuck, keeps its 0 seconds', () => {
  const attributes = { uid: 'u', options: '{"gracePeriodSeconds":0}' } as ChangeAttributes;
  const pod = { apiVersion: 'v1', kind: 'Pod', spec: { nodeName: 'node1' }, status: { phase: 'Failed' } };
  expect(optionsApproved(attributes, pod)).toMatchObject({ gracePeriodSeconds: 0 });
});
