import { expect, test } from 'vitest';
import { storeHealth } from '../../../../cmd/kubectl-chain/installation/status/store-health.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { CLUSTER, hashOf } from '../../state-machine/test-chain.ts';

const proven = { record: { cluster: CLUSTER, chain: hashOf('store'), sinceHeight: 1 }, anchor: undefined };
const replica = (state: string, sizeBytes = 1) => ({
  store: { state, height: 1, revision: 2, sizeBytes, quotaBytes: 100 },
});

test.each<[string, JsonObject[], boolean, number, number]>([
  ['ready', [replica('ready'), replica('ready')], false, 0, 0],
  ['on nodes that do not report it', [{}, {}], false, 0, 0],
  ['not configured on one node', [replica('ready'), { store: null }], false, 1, 0],
  ['configured nowhere', [{ store: null }, { store: null }], false, 0, 1],
  ['nearly full', [replica('ready', 81), replica('ready', 80)], false, 0, 1],
  ['full', [replica('no-space', 101), replica('no-space', 101)], false, 2, 0],
  ['without a quorum', [replica('no-quorum'), replica('halted')], true, 2, 0],
])('the health of a store that is %s', (_, reports, isDown, reasons, warnings) => {
  const answers = reports.map((report, i) => ({ endpoint: '', error: '', status: { org: `org-${i}`, ...report } }));
  const health = storeHealth(proven, answers);
  const count = (wanted: string): number => health.problems.filter(({ severity }) => severity === wanted).length;
  expect([health.isDown, count('fault'), count('warning')]).toEqual([isDown, reasons, warnings]);
});
