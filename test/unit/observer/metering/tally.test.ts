import { beforeEach, expect, test } from 'vitest';
import type { Pod } from '../../../../src/kube/objects.ts';
import type { ScheduledTariff, Tariff } from '../../../../src/modules/metering/types.ts';
import { consumerOfClaim, consumerOfPod, factsOfNode } from '../../../../src/observer/metering/consumers.ts';
import { amountsOf } from '../../../../src/observer/metering/pod-requests.ts';
import { Tally } from '../../../../src/observer/metering/tally.ts';
import { hashOf } from '../../state-machine/test-chain.ts';
import { tariffOf } from '../../modules/metering/metered-chain.ts';

/** Times are seconds after 1970, and a window has 100. */
const time = (seconds: number): string => new Date(seconds * 1_000).toISOString();
const scheduled = (changes: Partial<Tariff> = {}): readonly ScheduledTariff[] => [
  {
    fromMs: 0,
    tariff: tariffOf({ windowMs: 100_000, ...changes }),
    hash: hashOf('tariff'),
    paidObservers: [],
    proposal: 1,
  },
];

function pod(uid: string, boundAt: number, requests: Record<string, string> = { cpu: '1' }, more: Pod = {}) {
  return consumerOfPod({
    metadata: { uid, name: 'web', namespace: 'shop-1', creationTimestamp: time(0), ...more.metadata },
    spec: { nodeName: 'node', containers: [{ name: 'main', resources: { requests, limits: { cpu: '3' } } }] },
    status: {
      conditions: [{ type: 'PodScheduled', status: 'True', lastTransitionTime: time(boundAt) }],
      ...more.status,
    },
  });
}
const finished = (at: number): Pod => ({
  status: {
    phase: 'Succeeded',
    containerStatuses: [
      {
        name: 'main',
        image: '',
        imageID: '',
        ready: false,
        restartCount: 0,
        state: { terminated: { exitCode: 0, finishedAt: time(at) } },
      },
    ],
  },
});
const deleting = (at: number, grace: number): Pod => ({
  metadata: { deletionTimestamp: time(at), deletionGracePeriodSeconds: grace },
});
const node = (status: string, since: number, pool = 'general') =>
  factsOfNode({
    metadata: { name: 'node', labels: { 'node-restriction.kubernetes.io/pool': pool } },
    status: { conditions: [{ type: 'Ready', status, lastTransitionTime: time(since) }] },
  });

let tally: Tally;
beforeEach(() => {
  tally = new Tally({ untilMs: 0, window: null, readings: [] });
  tally.nodes.changed(node('True', 0), 0);
});

/** Of the account shop, in each complete window. */
function coreSeconds(untilSeconds = 100, schedule = scheduled()): readonly number[] {
  tally.countUntil(untilSeconds * 1_000, schedule);
  return tally.counted.readings.map(({ quantities: [cpu = 0] }) => cpu / 1_000);
}

test('a Pod counts once, by its own times, however late and often it is seen', () => {
  const job = pod('a', 98, { cpu: '1' }, finished(103));
  tally.pods.changed(job, 150_000);
  tally.pods.listed([job], 160_000, 150_000);
  tally.pods.deleted(job, 170_000);
  expect(coreSeconds(200)).toEqual([2, 3]);
});

test('Pods of one name are apart, a resize counts from when it is seen, and none is free', () => {
  tally.pods.changed(pod('a', 0), 1_000);
  tally.pods.deleted(pod('a', 0, { cpu: '1' }, deleting(10, 0)), 15_000);
  tally.pods.changed(pod('b', 20), 21_000);
  tally.pods.changed(pod('b', 20, { cpu: '2' }), 50_000);
  tally.pods.changed(pod('c', 0, {}), 0);
  expect(coreSeconds()).toEqual([10 + 30 + 2 * 50 + 0.01 * 100]);
});

test('a payer cannot backdate the end of a Pod by a deletion with a long grace period', () => {
  tally.pods.changed(pod('a', 0, { cpu: '1' }, deleting(9_999, 9_998)), 1_000);
  tally.pods.deleted(pod('a', 0, { cpu: '1' }, deleting(1, 0)), 60_000);
  expect(coreSeconds()).toEqual([60]);
});

test('a kubelet cannot end a Pod in the future, nor change what is counted', () => {
  coreSeconds(30);
  tally.pods.changed(pod('a', 0, { cpu: '1' }, finished(9_999)), 40_000);
  expect(coreSeconds()).toEqual([10]);
});

test('nothing counts while the node is not Ready, and in no pool it is listed', () => {
  tally.pods.changed(pod('a', 0), 0);
  tally.nodes.changed(node('Unknown', 10), 70_000);
  tally.nodes.changed(node('True', 40), 70_000);
  tally.nodes.changed(node('True', 40, 'other'), 90_000);
  expect(coreSeconds()).toEqual([10 + 50]);
  expect(tally.counted.readings[0]?.unpriced).toContainEqual({ pool: '', resource: 'cpu' });
});

test('a Pod that has vanished ends where the gap began, and a window whose start was missed is not reported', () => {
  tally.pods.listed([pod('a', 0), pod('b', 0)], 0, 0);
  tally.pods.listed([pod('b', 0)], 90_000, 20_000);
  expect(coreSeconds(110)).toEqual([120]);
  tally.skipTo(150_000);
  coreSeconds(300);
  expect(tally.counted.readings.map(({ windowFromMs }) => windowFromMs)).toEqual([0, 200_000]);
});

test('a meter that starts from the saved sums gets the same as one that ran on', () => {
  tally.pods.changed(pod('a', 10, { cpu: '333m' }), 10_000);
  coreSeconds(42.123);
  tally = new Tally(JSON.parse(JSON.stringify(tally.counted)) as Tally['counted']);
  tally.pods.listed([pod('a', 10, { cpu: '333m' })], 80_000, 42_123);
  tally.nodes.listed([node('True', 0)], 80_000, 42_123);
  expect(coreSeconds()).toEqual([29.97]);
});

test.each([
  ['usage', 100 + 10 * 1 + 10 * 2],
  ['requests', 100],
] as const)('with the basis %s, usage between request and limit makes %i core-seconds', (basis, expected) => {
  tally.pods.changed(pod('a', 0), 0);
  for (const [i, cpu] of ['500m', '2000000000n', '50'].entries())
    tally.pods.sampled({ fromMs: i * 10_000, untilMs: (i + 1) * 10_000 }, () => amountsOf({ cpu }));
  expect(coreSeconds(100, scheduled({ basis }))).toEqual([expected]);
});

test('a claim counts while it is bound, in the class that Kubernetes uses', () => {
  const claim = (phase: string) =>
    consumerOfClaim({
      metadata: { uid: 'c', namespace: 'shop-1', annotations: { 'volume.beta.kubernetes.io/storage-class': 'fast' } },
      spec: { storageClassName: 'cheap', resources: { requests: { storage: '2Gi' } } },
      status: { phase },
    });
  tally.claims.changed(claim('Pending'), 0);
  tally.claims.changed(claim('Bound'), 10_000);
  tally.claims.deleted(claim('Bound'), 60_000);
  coreSeconds();
  expect(tally.counted.readings[0]?.quantities[2]).toBe(2_048 * 50);
});

test('an absurd request cannot make a reading invalid', () => {
  tally.pods.changed(pod('a', 0, { cpu: '1e999999999' }), 0);
  coreSeconds();
  expect(tally.counted.readings[0]?.quantities[0]).toBe(Number.MAX_SAFE_INTEGER);
});
