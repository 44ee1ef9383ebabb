import { expect, test } from 'vitest';
import { exclusionsFor } from '../../../../src/change/index.ts';
import { isExcludedWrite } from '../../../../src/change/exclusions/excluded-writes.ts';
import type { JsonObject } from '../../../../src/types/json.ts';

const reason = 'r';
const exclusions = exclusionsFor({
  operators: [
    { user: 'lb', operations: ['UPDATE'], group: 'networking.k8s.io', resources: ['ingresses/status'], reason },
    { user: 'csi', operations: ['CREATE'], group: 'x.io', resources: ['volumes'], reason },
  ],
});
const ingresses = {
  group: 'networking.k8s.io',
  version: 'v1',
  resource: 'ingresses',
  kind: 'Ingress',
  namespaced: true,
};
const volumes = { group: 'x.io', version: 'v1', resource: 'volumes', kind: 'Volume', namespaced: false };
const ingress = (metadata: JsonObject = {}, port = 80): JsonObject => ({
  metadata: { name: 'web', namespace: 'prod', ...metadata },
  spec: { port },
});
const gone = [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'gone', uid: 'u' }];

test('exactly the writes of operators whose records wait in a spool are explained (P4)', () => {
  const updated = (object: JsonObject): boolean => isExcludedWrite(exclusions, 'UPDATE', ingresses, object, ingress());
  // The API server also changes metadata in a write to the status.
  expect(updated(ingress({ annotations: { 'lb/address': '192.0.2.1' } }))).toBe(true);
  expect(updated(ingress({}, 81))).toBe(false);
  expect(updated(ingress({ ownerReferences: gone }))).toBe(false);
  expect(isExcludedWrite(exclusions, 'CREATE', volumes, { metadata: { name: 'v' } }, null)).toBe(true);
  expect(isExcludedWrite(exclusions, 'DELETE', volumes, null, { metadata: { name: 'v' } })).toBe(false);
});

test("P6: the deletion of a node's own devices by the node is not a finding", () => {
  const slices = { group: 'resource.k8s.io', version: 'v1', resource: 'resourceslices', kind: 'ResourceSlice', namespaced: false };
  const slice = (spec: JsonObject): JsonObject => ({ metadata: { name: 'n1-gpu-x2b4c' }, spec });
  expect(isExcludedWrite(exclusions, 'DELETE', slices, null, slice({ nodeName: 'n1' }))).toBe(true);
  expect(isExcludedWrite(exclusions, 'DELETE', slices, null, slice({ allNodes: true }))).toBe(false);
}); // prettier-ignore
