import { afterAll, beforeAll, expect, test } from 'vitest';
import { proposalKey } from '../../src/modules/proposals/state-keys.ts';
import type { Proposal } from '../../src/modules/proposals/types.ts';
import { BURST } from '../../src/replica/tendermint/open-block.ts';
import { seededRandom } from '../seed.ts';
import { expectOneLogWith, expectSoundFolders } from './harness/checks.ts';
import { Committee, type Change } from './harness/committee.ts';
import { Governing } from './harness/governing.ts';

const ROUNDS = 3;
const CHANGES = 2 * BURST.changes;
const SEES_BURSTS = { faults: ['clock-runs-slowly'] } as const;
const random = seededRandom();

let committee: Committee;
let governing: Governing;

beforeAll(async () => {
  const match = [{ resources: [{ group: '', resource: 'configmaps' }], namespaces: ['dev'] }];
  const spec = { clusters: ['*'], match, require: { approvals: 1, excludeAuthor: 'none' } };
  committee = await Committee.found(1, {
    profile: 'single',
    plan: { receipts: true, policies: [{ name: 'dev', spec }] },
  });
  await committee.start();
  governing = new Governing(committee);
});

afterAll(async () => {
  governing?.close();
  await committee?.close();
});

async function approve(name: string): Promise<void> {
  const { answers } = await committee.change(name);
  const proposal = Number(/proposal\/(\d+)/.exec(answers[0]?.message ?? '')?.[1]);
  const read = (): Promise<Proposal> => governing.document(proposalKey(proposal));
  await expect.poll(read, { interval: 10, timeout: 30_000 }).not.toMatchObject({ deadlineVotingMs: null });
  const { termsHash } = await read();
  await governing.act('alpha', { kind: 'ballot', proposal, sequence: 1, choice: 'approve', reason: '', termsHash });
}

test('P2, P3: kill -9 of the only node in a burst of approved changes loses none that it has allowed', async () => {
  const node = committee.node('alpha');
  const changes: Change[] = [];
  const bursts = Array.from({ length: ROUNDS }, (_, round) =>
    Array.from({ length: CHANGES }, (_unused, i) => `burst-${round}-${i}`),
  );
  for (const name of bursts.flat()) await approve(name);
  await committee.rerun('alpha', ...SEES_BURSTS.faults);
  await node.ready();
  for (const names of bursts) {
    const rest = names.splice(random.between(BURST.changes + 2, CHANGES - 1));
    for (const name of names) changes.push(await committee.mustChange(name));
    await node.kill();
    await node.start(SEES_BURSTS);
    await node.ready();
    for (const name of rest) changes.push(await committee.mustChange(name));
  }
  const log = await expectOneLogWith(committee, changes);
  expect(log.filter(({ decision }) => decision === 'ADMITTED')).toHaveLength(ROUNDS * CHANGES);
  await expectSoundFolders(committee);
});
