import { expect, test } from 'vitest';
import { clusterKey } from '../../../../src/execution/state-keys.ts';
import { formerOperatorsKey } from '../../../../src/modules/committee/state-keys.ts';
import { operatorsOf } from '../../../../src/views/voted-operators.ts';
import type { ClusterId } from '../../../../src/types/brand.ts';

test('a vote on operators applies immediately, and the removed ones are shown too', () => {
  const cluster = 'main' as ClusterId;
  const state = new Map<string, object>();
  const stateGet = (key: string): Uint8Array | undefined =>
    state.has(key) ? new TextEncoder().encode(JSON.stringify(state.get(key))) : undefined;
  const operators = operatorsOf({ stateGet }, cluster);
  const [cni, csi] = ['cni', 'csi'].map((user) => ({ user, operations: ['CREATE'], group: 'x.io', resources: ['a'] }));
  expect(operators()).toEqual({ voted: [], known: [] });
  state.set(clusterKey(cluster), { name: cluster, operators: [cni] });
  expect(operators()).toEqual({ voted: [cni], known: [cni] });
  // Revoked and granted again within the hour.
  state.set(formerOperatorsKey(cluster), { untilMs: 1, operators: [csi, cni] });
  expect(operators()).toEqual({ voted: [cni], known: [cni, csi] });
  expect(operators()).toBe(operators());
});
