import { expect, test } from 'vitest';
import { keepsWorkload } from '../../../../src/change/workloads/keeps-workload.ts';
import type { JsonObject } from '../../../../src/types/json.ts';

test.each<[string, string, JsonObject, boolean]>([
  ['', 'pods', { nodeName: 'n' }, true],
  ['', 'pods', { hostPID: true }, false],
  ['', 'services', { type: 'NodePort' }, true],
  ['apps', 'replicasets', { replicas: 3 }, true],
  ['apps', 'replicasets', { template: { spec: {} } }, false],
  ['batch', 'jobs', { template: { spec: {} } }, false],
  ['example.com', 'pods', { template: { spec: {} } }, true],
])('P4 in the group "%s", %s that get %j keep what runs: %s', (group, resource, spec, keeps) => {
  const kind = { group, resource, version: 'v1', kind: 'Any', namespaced: true };
  expect(keepsWorkload(kind, { spec }, { spec: {} })).toBe(keeps);
});
