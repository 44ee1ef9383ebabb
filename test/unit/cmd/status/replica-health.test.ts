import { expect, test } from 'vitest';
import { orgOfNode } from '../../../../src/review/chain/replicas.ts';
import {
  replicaHealth,
  replicasJson,
  replicasText,
  type ReplicaFacts,
} from '../../../../cmd/kubectl-chain/installation/status/replica-health.ts';
import { replicaId } from '../../../../src/governance/replicas.ts';
import type { Validator } from '../../../../src/types/chain.ts';
import type { JsonObject } from '../../../../src/types/json.ts';

const validatorsOf = (length: number) =>
  Array.from({ length }, (_, number) => ({ id: replicaId('acme', number), org: 'acme' }) as Validator);

/** `said`: how each replica differs from a ready one; null if it does not answer. */
function screen(said: readonly (JsonObject | null)[], more: Partial<ReplicaFacts> = {}): readonly string[] {
  const statuses = new Map(
    said.flatMap((one, number) => (one === null ? [] : [[number, { ready: true, version: '1.0', ...one }] as const])),
  );
  const facts = { wanted: 4, validators: validatorsOf(4), statuses, pods: undefined, ...more };
  const found = replicasJson(facts);
  const { reasons, warnings } = replicaHealth(found, facts);
  return [replicasText(found), ...reasons.map((reason) => `! ${reason}`), ...warnings];
}

const pods = ['a', 'b', 'c', 'c'].map((machine, i) => ({ pod: `acme-${i}`, machine, outage: undefined }));
const lines = (...patterns: readonly RegExp[]) => patterns.map((pattern) => expect.stringMatching(pattern));

test('replicas that are all there take one line', () => {
  expect(screen([{}, {}, {}, {}], { pods })).toEqual(['4 of 4 replicas ready, on 3 machines']);
});

test('a lost replica is named with the cause and the remedy of its pod', () => {
  const outage = { cause: 'pod chain/acme-1 has an empty volume', repair: 'kubectl chain node rebuild acme-1' };
  expect(screen([{}, null, {}, {}], { pods: pods.map((one, i) => (i === 1 ? { ...one, outage } : one)) })).toEqual(
    lines(/^3 of 4 replicas ready, on 2 machines$/, /^! replica 1 is down: .*empty.*rebuild acme-1$/, /one more/),
  );
});

test('a replica that does not sign yet counts neither as ready nor for the quorum', () => {
  const fenced = { replica: { number: 3, fence: 'it waits' }, notReady: ['it waits'] };
  expect(screen([{}, null, {}, fenced])).toEqual(
    lines(
      /^2 of 4/,
      /^! no quorum: only 2 of 4 .* until 1 more is back/,
      /^! replica 1 is down/,
      /^! replica 3 .*it waits$/,
    ),
  );
});

test.each([
  [4, 2],
  [1, 3],
])('a change to %i replicas that has reached %i says how to finish it', (wanted, reached) => {
  expect(screen([{}, {}, {}, null], { wanted, validators: validatorsOf(reached) }).slice(1)).toEqual(
    lines(new RegExp(`^! .*not finished.*node scale ${wanted}$`)),
  );
});

test('with two volumes lost, the backup of a survivor comes first, and a rebuild needs the quorum', () => {
  const waits = /^! replica . is down.*once the others have a quorum again, kubectl chain node rebuild/;
  expect(screen([null, null, {}, {}]).slice(1)).toEqual(
    lines(/^! no quorum.*node backup FILE.*node restore FILE/, waits, waits),
  );
});

test('pods that remain after the vote for a single node are named, with the command that removes them', () => {
  expect(screen([{}], { wanted: 1, validators: validatorsOf(1), leftPods: ['acme-1', 'acme-2'] }).slice(1)).toEqual(
    lines(/^! .*acme-1, acme-2.*To finish: kubectl chain node scale 1$/),
  );
});

test('a warning of all replicas is said once, and any other names its replicas', () => {
  const [all, some] = [{ notReady: ['a certificate ends'] }, { notReady: ['a certificate ends', 'the disk fills'] }];
  expect(screen([all, some, { ...all, version: '2.0' }, some]).slice(1)).toEqual(
    lines(/different versions \(1.0, 2.0\)/, /^a certificate ends$/, /^replicas 1, 3: the disk fills$/),
  );
});

test('the node of a record is shown as its company, unless another company has such a name', () => {
  const namesake = { id: 'acme-replica-1', org: 'acme-replica-1' } as Validator;
  expect([
    orgOfNode(validatorsOf(4), 'acme-replica-1'),
    orgOfNode(validatorsOf(1), 'acme-replica-1'),
    orgOfNode([...validatorsOf(1), namesake], 'acme-replica-1'),
    orgOfNode(validatorsOf(1), 'beta'),
  ]).toEqual(['acme', 'acme', 'acme-replica-1', 'beta']);
});
