import { expect, test } from 'vitest';
import { isWebhookLimited, portRulesOf } from '../../../../src/review/who-can/webhook-port.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { nodePolicy, tried, TRIED_MS } from './network-policies.ts';

const block = (cidr: string) => ({ ipBlock: { cidr } });
const OWN = tried(nodePolicy([block('192.0.2.0/28')]));
const other = (rule: JsonObject, podSelector: JsonObject = {}): JsonObject => ({
  metadata: { name: 'other' },
  spec: { podSelector, ingress: [rule] },
});

test('the rules that were tried have the time of their trial', () => {
  expect(portRulesOf([OWN], 'acme')).toMatchObject({ isLimited: true, triedMs: TRIED_MS });
});

test.each<[string, readonly JsonObject[]]>([
  ['there is no policy', []],
  ['the policy names no callers', [tried(nodePolicy([]))]],
  ['it admits every address', [tried(nodePolicy([block('0.0.0.0/0')]))]],
  ['it admits a label in any namespace', [tried(nodePolicy([{ namespaceSelector: {}, podSelector: {} }]))]],
  ['it was never tried', [nodePolicy([block('192.0.2.0/28')])]],
  ['its range has changed since', [{ ...nodePolicy([block('10.0.0.0/8')]), metadata: OWN['metadata'] ?? null }]],
  ['it is a copy in another cluster', [{ ...OWN, metadata: { ...(OWN['metadata'] as JsonObject), uid: 'new' } }]],
  ['another policy opens all ports', [OWN, other({})]],
  ['another policy opens the port by its number', [OWN, other({ ports: [{ port: 10250 }] })]],
  ['another policy opens a range of ports', [OWN, other({ ports: [{ port: 7002, endPort: 20000 }] })]],
  ['another policy adds a source', [OWN, other({ from: [block('10.0.0.0/8')] })]],
  ['another node of the namespace is open', [OWN, nodePolicy([], 'beta')]],
])('the port is not restricted if %s', (_what, policies) => {
  expect(isWebhookLimited(policies)).toBe(false);
});

test.each<[string, JsonObject]>([
  ['opens the metrics', other({ ports: [{ port: 'metrics' }, { port: 7002 }] })],
  ['opens UDP', other({ ports: [{ protocol: 'UDP' }] })],
  ['opens other pods', other({}, { matchLabels: { 'app.kubernetes.io/name': 'kubectl-chain-broker' } })],
])('the port stays restricted if another policy %s', (_what, policy) => {
  expect(isWebhookLimited([OWN, policy])).toBe(true);
});

test('the policy that opens the port is named', () => {
  expect(portRulesOf([OWN, other({})], 'acme')).toMatchObject({ isLimited: false, by: 'other' });
});
