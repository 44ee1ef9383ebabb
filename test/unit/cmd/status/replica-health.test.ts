import { expect, test } from 'vitest';
import { toRebuild } from '../../../../cmd/kubectl-chain/installation/status/outage-cause.ts';
import { lateBackup } from '../../../../src/client/problems/backups.ts';
import { commandsIn, fault, plainLine } from '../../../../src/client/problems/problem.ts';
import { orgOfNode } from '../../../../src/review/chain/replicas.ts';
import {
  replicaProblems,
  replicasJson,
  replicasText,
  type ReplicaFacts,
} from '../../../../cmd/kubectl-chain/installation/status/replica-health.ts';
import { replicaId } from '../../../../src/governance/replicas.ts';
import type { Validator } from '../../../../src/types/chain.ts';

const validatorsOf = (length: number) =>
  Array.from({ length }, (_, number) => ({ id: replicaId('acme', number), org: 'acme' }) as Validator);

/** `said`: how each replica differs from a ready one; null if it does not answer. */
function judged(said: readonly (object | null)[], more: Partial<ReplicaFacts> = {}) {
  const statuses = new Map(
    said.flatMap((one, number) => (one === null ? [] : [[number, { ready: true, version: '1.0', ...one }] as const])),
  );
  const facts = { wanted: 4, validators: validatorsOf(4), statuses, pods: undefined, ...more };
  const found = replicasJson(facts);
  const problems = replicaProblems(found, facts);
  const commands = problems.map(({ remedies }) => remedies.flatMap(commandsIn).map(({ value }) => value));
  return {
    found,
    problems,
    commands,
    kinds: problems.map(({ kind }) => kind),
    lines: problems.map(plainLine),
  };
}

const pods = ['a', 'b', 'c', 'c'].map((machine, i) => ({ pod: `acme-${i}`, machine, outage: undefined }));

test('replicas that are all there take one line', () => {
  const { found, problems } = judged([{}, {}, {}, {}], { pods });
  expect([replicasText(found), problems]).toEqual(['4 of 4 replicas ready, on 3 machines', []]);
});

test('a lost replica is named with the cause and the remedy of its pod', () => {
  const outage = fault('volume-empty', 'its volume is empty', toRebuild('acme-1'));
  expect(
    judged([{}, null, {}, {}], { pods: pods.map((one, i) => (i === 1 ? { ...one, outage } : one)) }),
  ).toMatchObject({
    found: { ready: 3, machines: 2 },
    kinds: ['replica-down', 'no-margin'],
    lines: ['replica 1 is down: its volume is empty. Remedy: kubectl chain node rebuild acme-1', expect.anything()],
  });
});

test('a replica that does not sign yet counts neither as ready nor for the quorum', () => {
  const fenced = { replica: { number: 3, fence: 'it waits' }, notReady: ['it waits'] };
  expect(judged([{}, null, {}, fenced])).toMatchObject({
    found: { ready: 2, signing: 2, needed: 3 },
    kinds: ['no-quorum', 'replica-down', 'replica-fenced'],
  });
});

test.each([
  [4, 2],
  [1, 3],
])('a change to %i replicas that has reached %i says how to finish it', (wanted, reached) => {
  expect(judged([{}, {}, {}, null], { wanted, validators: validatorsOf(reached) })).toMatchObject({
    kinds: ['scale-unfinished'],
    commands: [[`kubectl chain node scale ${wanted}`]],
  });
});

test('with two volumes lost, the backup of a survivor comes first, and a rebuild needs the quorum', () => {
  const waits = expect.stringContaining('once the others have a quorum again, kubectl chain node rebuild');
  expect(judged([null, null, {}, {}]).lines).toEqual([
    expect.stringMatching(/node backup FILE.*node restore FILE/),
    waits,
    waits,
  ]);
});

test('pods that remain after the vote for a single node are named, with the command that removes them', () => {
  expect(judged([{}], { wanted: 1, validators: validatorsOf(1), leftPods: ['acme-1', 'acme-2'] })).toMatchObject({
    lines: [expect.stringContaining('acme-1, acme-2')],
    commands: [['kubectl chain node scale 1']],
  });
});

test('a warning of all replicas is said once, and any other names its replicas', () => {
  const [all, some] = [{ notReady: ['a certificate ends'] }, { notReady: ['a certificate ends', 'the disk fills'] }];
  expect(judged([all, some, { ...all, version: '2.0' }, some])).toMatchObject({
    kinds: ['mixed-versions', 'node-warning', 'node-warning'],
    lines: [expect.stringContaining('1.0, 2.0'), 'a certificate ends', 'replicas 1, 3: the disk fills'],
  });
});

test('as in the notifications, a backup is overdue only if no replica knows of a recent one', () => {
  const backedUpAt = (lastMs: number) => {
    const problems = [lateBackup('backup', { org: 'acme', everyMs: 1, lastMs }, 1e9) ?? []].flat();
    const sizes = { totalBytes: 9, freeBytes: 9, bytesPerDay: 0, fullInMs: null, writers: [], lastBackupMs: lastMs };
    return { volume: { ...sizes, problems, warnings: problems.map(plainLine) } };
  };
  expect(judged([1, 2, 3, 1e9].map(backedUpAt)).kinds).toEqual([]);
  expect(judged([1, 2, 3, 4].map(backedUpAt)).kinds).toEqual(['backup-overdue']);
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
