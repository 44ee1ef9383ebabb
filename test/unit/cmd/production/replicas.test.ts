/** `test/install/drains.test.ts` compares the main verdicts with real drains. */
import { expect, test } from 'vitest';
import { onNode } from '../../../../src/client/problems/problem.ts';
import type { Placement } from '../../../../cmd/kubectl-chain/installation/production/placement-facts.ts';
import { judgePlacement } from '../../../../cmd/kubectl-chain/installation/production/placement.ts';
import { readyReplicas } from '../../../../cmd/kubectl-chain/installation/production/replicas.ts';
import type { JsonObject } from '../../../../src/types/json.ts';

const status = (isReady: boolean) => ({ conditions: [{ type: 'Ready', status: isReady ? 'True' : 'False' }] });
const machine = (name: string, more: JsonObject = {}) => ({
  metadata: { name, labels: { hostname: name, zone: name, generation: '5' } },
  status: status(true),
  ...more,
});

/** Each letter is the machine of one replica, and `-` is a replica that is not ready. */
const podsOn = (letters: string, spec: JsonObject = {}) =>
  letters.split('').map((nodeName, i) => ({
    metadata: { name: `acme-${i}` },
    spec: { nodeName, ...spec },
    status: status(nodeName !== '-'),
  }));

const THREE = [machine('a'), machine('b'), machine('c')];
const BUDGET = { metadata: { name: 'kubectl-chain' }, status: { desiredHealthy: 3, expectedPods: 4 } };

const judged = (letters: string, more: Partial<Placement> = {}, spec: JsonObject = {}) =>
  judgePlacement({
    pods: podsOn(letters, spec),
    isLoose: true,
    budgets: [BUDGET],
    machines: THREE,
    volumeAffinities: new Map(),
    canGrow: false,
    canShrink: false,
    hidden: [],
    ...more,
  });

const terms = (key: string, operator: string, value: string) => ({
  nodeSelectorTerms: [{ matchExpressions: [{ key, operator, values: [value] }] }],
});

/** Ties the volume of each replica to the value that its machine has for this label. */
const tiedBy = (key: string, letters: string) =>
  new Map(letters.split('').map((name, i) => [`acme-${i}`, terms(key, 'In', name)]));

const generation = (operator: string) => ({
  affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: terms('generation', operator, '4') } },
});

const TAINTED = { spec: { taints: [{ key: 'gpu', value: 'yes', effect: 'NoSchedule' }] } };

test.each(['abcd', 'aabbccd'])('replicas on the machines %s survive the loss of one', (letters) => {
  expect(judged(letters)).toBeUndefined();
});

test('as in status, a replica that does not answer the others is not ready, even if its pod is', () => {
  const statuses = new Map([0, 1, 3].map((number) => [number, { ready: true }]));
  expect(readyReplicas(podsOn('abc-'))).toHaveLength(3);
  expect(readyReplicas(podsOn('abc-'), statuses)).toHaveLength(2);
});

test.each<[string, JsonObject, JsonObject?]>([
  ['is free', {}],
  ['has a taint that they tolerate', TAINTED, { tolerations: [{ key: 'gpu', value: 'yes' }] }],
  ['fits their affinity', {}, generation('Gt')],
])('replicas that share a machine need action if another one %s', (_, fourth, spec) => {
  expect(judged('abbc', { machines: [...THREE, machine('d', fourth)] }, spec)).toMatchObject({
    state: 'missing',
    remedies: [onNode('rebuild acme-2')],
  });
});

test('replicas that are packed need action even if the cluster has fewer than four machines', () => {
  expect(judged('aaaa')).toMatchObject({ state: 'missing' });
});

test.each<[string, JsonObject[], JsonObject?]>([
  ['does not exist', []],
  ['is tainted', [machine('d', TAINTED)], { tolerations: [{ key: 'spot', operator: 'Exists' }] }],
  ['is cordoned', [machine('d', { spec: { unschedulable: true } })]],
  ['is down', [machine('d', { status: status(false) })]],
  ['is in another pool', [machine('d', { metadata: { name: 'd' } })], { nodeSelector: { generation: '5' } }],
  ['does not fit their affinity', [machine('d', { metadata: { name: 'd' } })], generation('Gt')],
])('if the fourth machine %s, the item is done and names the limit', (_, fourth, spec) => {
  expect(judged('abbc', { machines: [...THREE, ...fourth] }, spec)).toMatchObject({
    state: 'done',
    text: expect.stringMatching(/the loss of a machine, the replicas need 4 machines/),
  });
});

test('an autoscaler frees replicas with zonal volumes, but not those with local ones', () => {
  const withVolumes = (key: string) => judged('abbc', { canGrow: true, volumeAffinities: tiedBy(key, 'abbc') });
  expect(withVolumes('zone')).toMatchObject({ state: 'missing', remedies: [onNode('set separateMachines=true')] });
  expect(withVolumes('hostname')).toMatchObject({ state: 'failing', failsCheck: true });
});

test('seven replicas block a drain too, although they would survive the loss of that machine', () => {
  expect(judged('aabbccd', { volumeAffinities: tiedBy('zone', 'aabbccd') })).toMatchObject({ failsCheck: true });
});

test('beside Cluster Autoscaler, a mere preference needs action unless somebody has chosen it', () => {
  expect(judged('abcd', { canShrink: true })).toMatchObject({ state: 'missing' });
  expect(judged('abcd', { canShrink: true, isLoose: false })).toBeUndefined();
});

test('replicas need exactly one budget', () => {
  expect(judged('abcd', { budgets: [] })).toMatchObject({ state: 'missing' });
  expect(judged('abcd', { budgets: [BUDGET, BUDGET] })).toMatchObject({ failsCheck: true });
});
