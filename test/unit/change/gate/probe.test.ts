import { expect, test } from 'vitest';
import { isProbe, probeEntry } from '../../../../src/change/index.ts';
import type { JsonObject } from '../../../../src/types/json.ts';

const entry = probeEntry('one', { url: 'https://east.example/admit' });
const probe = {
  kind: 'ValidatingWebhookConfiguration',
  metadata: { name: 'kubectl-chain-probe-1' },
  webhooks: [entry],
};

test('the creation and the deletion of a probe are exempt', () => {
  expect([isProbe(null, probe), isProbe(probe, null), isProbe(null, null)]).toEqual([true, true, false]);
});

test.each<[string, JsonObject]>([
  ['has another name', { metadata: { name: 'gatekeeper' } }],
  ['mutates', { kind: 'MutatingWebhookConfiguration' }],
  ['matches real writes', { webhooks: [{ ...entry, matchConditions: [] }] }],
  ["matches the observers' canaries", { webhooks: [{ ...entry, objectSelector: {} }] }],
  ['has the name of a hook', { webhooks: [{ ...entry, name: 'a.gate.kubectl-chain.dev' }] }],
  ['has a further entry', { webhooks: [entry, { ...entry, rules: [] }] }],
])('P1 a configuration that %s is no probe, before or after an update', (_how, fields) => {
  const other = { ...probe, ...fields };
  expect([isProbe(other), isProbe(other, probe), isProbe(probe, other)]).toEqual([false, false, false]);
});
