import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { classOf } from '../../src/change/exclusions/exclusion-match.ts';
import { gateConditions, recordConditions } from '../../src/change/gate/match-conditions.ts';
import { exclusionsFor, type ExclusionSettings } from '../../src/change/index.ts';
import type { DecodedAdmissionReview } from '../../src/change/review.ts';
import { startCluster, type Cluster } from '../../tools/control-plane/cluster.ts';
import { RELEASES } from '../../tools/control-plane/releases.ts';
import { seededRandom } from '../seed.ts';
import { startJudge, type Judge } from './match-conditions/cel-judge.ts';
import { nearMisses } from './match-conditions/near-misses.ts';

const STEPS_PER_EXCLUSION = 16;

const settings: ExclusionSettings = {
  nodeAgents: ['kwok'],
  operators: [
    { user: 'cni', operations: ['UPDATE'], group: '', resources: ['nodes', 'pods/status', 'nodes'], reason: 'network' },
    { user: 'cni', operations: ['CREATE', 'DELETE'], group: 'example.com', resources: ['blocks'], reason: 'addresses' },
    { user: 'csi', operations: ['CREATE', 'UPDATE'], group: '', resources: ['configmaps', 'events'], names: ['a', 'b'], namespaces: ['c', 'd'], reason: 'state' },
  ],
}; // prettier-ignore
const exclusions = exclusionsFor(settings);

const dir = mkdtempSync(join(tmpdir(), 'match-conditions-'));
let cluster: Cluster;
let callsGate: Judge;
let callsRecordHook: Judge;

beforeAll(async () => {
  cluster = await startCluster({
    dir,
    release: RELEASES.find((release) => release === process.env['KUBERNETES_RELEASE']),
  });
  [callsGate, callsRecordHook] = await Promise.all([
    startJudge(cluster, 'gate', gateConditions(settings)),
    startJudge(cluster, 'record', recordConditions(settings)),
  ]);
});

afterAll(async () => {
  await cluster?.stop();
  rmSync(dir, { recursive: true, force: true });
});

/** A write for the gate may also reach the record hook, which ignores it. */
async function classesInCel(reviews: readonly DecodedAdmissionReview[]): Promise<readonly string[]> {
  const [gated, recorded] = await Promise.all([callsGate(reviews), callsRecordHook(reviews)]);
  return reviews.map((_, i) => (gated[i] ? 'gate' : recorded[i] ? 'record' : 'none'));
}

test('P2 P6 the match conditions and the server put every write in the same class, on both sides of each exclusion', async () => {
  const prng = seededRandom();
  const counts = { gate: 0, record: 0, none: 0 };
  for (const exclusion of exclusions) {
    const reviews = [...nearMisses(prng, exclusion, exclusions, STEPS_PER_EXCLUSION)];
    const inCel = await classesInCel(reviews);
    const judged = reviews.map((review, i) => ({ cel: inCel[i], server: classOf(review, exclusions), review }));
    expect(judged.find(({ cel, server }) => cel !== server)).toBeUndefined();
    for (const { server } of judged) counts[server]++;
  }
  expect(Math.min(...Object.values(counts))).toBeGreaterThan(500);
});

test('P6 large objects and long names stay within the cost limit of a condition', async () => {
  const many = Object.fromEntries(Array.from({ length: 2_000 }, (_, i) => [`example.com/key-${i}`, 'value']));
  const long = 'x'.repeat(500_000);
  const node = { metadata: { labels: many, annotations: many }, spec: { podCIDR: '', large: long } };
  const taint: DecodedAdmissionReview = {
    admissionUid: '', operation: 'UPDATE', group: '', version: 'v1', resource: 'nodes', subresource: '', kind: 'Node', namespace: '', name: 'n1', unnamed: false,
    user: 'system:serviceaccount:kube-system:node-controller', groups: [], dryRun: false, options: null,
    oldObject: node, object: { ...node, spec: { ...node.spec, taints: [] } },
  }; // prettier-ignore
  const create = { ...taint, operation: 'CREATE', object: { metadata: {} }, oldObject: null } as const;
  const role = { ...create, user: 'system:apiserver', group: 'rbac.authorization.k8s.io', resource: 'clusterroles' };
  const reviews = [taint, { ...role, name: long }, { ...create, user: long.slice(0, 100_000) }];
  expect(await classesInCel(reviews)).toEqual(['record', 'gate', 'gate']);
});
