import { expect, test } from 'vitest';
import { onNode, SEE_STATUS } from '../../../../src/client/problems/problem.ts';
import { needsAction } from '../../../../cmd/kubectl-chain/installation/production/checklist.ts';
import { judgeReplicas } from '../../../../cmd/kubectl-chain/installation/production/replicas.ts';
import type { JsonObject } from '../../../../src/types/json.ts';

const status = (isReady: boolean) => ({ conditions: [{ type: 'Ready', status: isReady ? 'True' : 'False' }] });
const machine = (name: string, more: JsonObject = {}) => ({ metadata: { name }, status: status(true), ...more });

/** Each letter is the machine of one replica, and `-` is a replica that is not ready. */
function judged(
  placement: string,
  machines: readonly JsonObject[],
  spec: JsonObject = {},
  statuses?: ReadonlyMap<number, JsonObject>,
) {
  const pods = placement.split('').map((nodeName, i) => ({
    metadata: { name: `acme-${i}` },
    spec: { nodeName, ...spec },
    status: status(nodeName !== '-'),
  }));
  return judgeReplicas(placement.length, pods, machines, 0, statuses);
}

const THREE = [machine('a'), machine('b'), machine('c')];

test.each(['abcd', 'aabbccd'])('replicas on the machines %s survive the loss of one', (placement) => {
  expect(judged(placement, [])).toMatchObject({
    state: 'done',
    text: `${placement.length} of ${placement.length} are ready, on 4 machines.`,
  });
});

test('a replica that is not ready needs action', () => {
  expect(judged('abc-', THREE)).toMatchObject({
    state: 'failing',
    text: '3 of 4 are ready, on 3 machines.',
    remedies: [SEE_STATUS],
  });
});

test('as in status, a replica that does not answer the others is not ready, even if its pod is', () => {
  const statuses = new Map([0, 1, 3].map((number) => [number, { ready: true }]));
  expect(judged('abcd', [], {}, statuses)).toMatchObject({ state: 'failing', text: expect.stringMatching(/^3 of 4/) });
});

test('replicas that share a machine need action if another one is free', () => {
  const item = judged('abbc', [...THREE, machine('d')]);
  expect(needsAction(item)).toBe(true);
  expect(item.remedies).toEqual([onNode('rebuild acme-2')]);
});

test.each<[string, JsonObject[], JsonObject?]>([
  ['does not exist', []],
  ['is tainted', [machine('d', { spec: { taints: [{ key: 'gpu', effect: 'NoSchedule' }] } })]],
  ['is cordoned', [machine('d', { spec: { unschedulable: true } })]],
  ['is down', [machine('d', { status: status(false) })]],
  ['is in another pool', [machine('d')], { nodeSelector: { pool: 'system' } }],
])('if the fourth machine %s, the item is done and names the limit', (_, fourth, spec) => {
  const { state, text } = judged('abbc', [...THREE, ...fourth], spec);
  expect(state).toBe('done');
  expect(text).toMatch(/on 3 machines\..*the loss of a machine, the replicas need 4 machines/);
});
