import { expect, test } from 'vitest';
import type { ReportedReceiver } from '../../../../cmd/kubectl-chain/core/chain/receiver-statuses.ts';
import { stateOf } from '../../../../cmd/kubectl-chain/installation/production/notifications.ts';

const NOW_MS = 10_000_000;
const WORKING = { fingerprint: 'abcd', acceptedMs: NOW_MS - 5_000, problem: null, isTesting: false, testId: null };

const report = (fields: Partial<ReportedReceiver>, configProblem: string | null = null) => ({
  items: [{ name: 'switch', format: 'heartbeat', everyMs: 60_000, ...WORKING, ...fields }],
  configProblem,
});

test.each([
  ['has accepted one', [report({})], 'done', /accepted by "switch"/],
  ['has accepted none', [report({ acceptedMs: null })], 'untried', /No heartbeat is known/],
  ['the node has not loaded yet', [report({ name: 'other' })], 'untried', /No heartbeat is known/],
  ['is not in DNS', [report({ problem: 'ENOTFOUND' })], 'failing', /DNS \(ENOTFOUND\)/],
  ['has an old certificate', [report({ problem: 'CERT_HAS_EXPIRED' })], 'failing', /TLS certificate/],
  ['one replica cannot read', [report({}), report({ problem: 'cannot read it' })], 'failing', /cannot read it/],
  ['gets none from a sick node', [report({ withheld: 'no quorum' })], 'failing', /sends no heartbeat.*no quorum/],
  ['got its last one long ago', [report({ acceptedMs: 1 })], 'failing', /overdue/],
  ['is in a file that the node rejects', [report({}, 'line 3')], 'failing', /earlier receivers.*line 3/],
  ['belongs to a node that is down', [], 'unknown', /does not answer/],
])('the state of a heartbeat whose receiver %s', (_what, reports, state, summary) => {
  expect(stateOf('heartbeat', [{ name: 'switch' }], reports, NOW_MS)).toMatchObject({
    state,
    text: expect.stringMatching(summary),
  });
});
