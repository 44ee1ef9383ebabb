import { expect, test } from 'vitest';
import { noticeOf } from '../../../../src/notify/notices.ts';
import { plainText } from '../../../../src/text/sentence.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import { FakeTransport } from '../../client/fake-node.ts';
import { SPEC } from '../../modules/admission/results/results.ts';
import { START_MS } from '../../state-machine/test-chain.ts';
import { attested, deployment, newChain, updateRequest } from '../chain-fixtures.ts';
import { canonicalisesForMembers, clusterOf } from '../fake-cluster.ts';
import { cleanUp, keyFile, newWorld, pin } from '../fake-terminal.ts';

const ENDPOINT = 'https://a.example';
const PATH = '/apis/apps/v1/namespaces/prod-web/deployments/web';
const MINUTE_MS = 60_000;
const at = (minutes: number): string => new Date(START_MS + minutes * MINUTE_MS).toISOString();
const WINDOW = [`--not-before=${at(120)}`, `--not-after=${at(128)}`];
cleanUp();

function committee() {
  const world = newWorld();
  const made = newChain({ policies: [{ name: 'production', spec: SPEC }] });
  const { chain } = made;
  const stored = new Map([[PATH, deployment('v1')]]);
  world.transport = new FakeTransport().add(ENDPOINT, made.node);
  world.nowMs = () => chain.nowMs;
  world.kubectl = clusterOf(stored);
  world.stdin = JSON.stringify(deployment('v2'));
  pin(world, chain, [ENDPOINT]);
  canonicalisesForMembers(made);
  const run = (...words: string[]) => world.run(...words, '--yes', '--key', keyFile(world, 'ann of alpha'));
  const propose = (...flags: string[]) => run('propose', 'change', '-f=-', ...flags);
  const approved = async (id: number, ...flags: string[]): Promise<void> => {
    const { out, err } = await propose(...flags);
    expect(out, err).toBe(`proposal/${id} proposed\n`);
    chain.held(id).vote('beta', id);
    chain.vote('gamma', id);
  };
  const blockAt = (minutes: number) => chain.advance(Date.parse(at(minutes)) - chain.nowMs).block();
  return { world, chain, stored, run, propose, approved, blockAt };
}

test.each([
  [['--not-before=2027-01-02 22:00 BST'], 'the time zone BST is unknown or ambiguous'],
  [[`--not-before=${at(-1)}`], 'is in the past'],
  [[`--not-after=${at(-1)}`], 'is in the past'],
  [[`--not-before=${at(2)}`, `--not-after=${at(1)}`], 'does not end after it begins'],
  [[`--not-before=${at(50_000)}`], 'more than 30 days away'],
  [['--applier', ' ci'], 'the name of a Kubernetes user'],
])('%j fails before anything is read', async (flags, said) => {
  for (const words of ['change -f=missing', 'delete pod/web', 'again 1'])
    expect((await newWorld().run('propose', ...words.split(' '), ...flags)).err).toContain(said);
});

test('--apply for another user or from a past time proposes nothing', async () => {
  const { propose, chain } = committee();
  expect((await propose('--apply', '--applier=ci')).err).toContain(
    'only user ci may apply this, and you are ann@alpha',
  );
  expect((await propose('--apply', `--not-before=${at(-1)}`)).err).toContain('is in the past');
  expect(chain.app.liveProposals()).toEqual([]);
});

test('P1 a live proposal never stands in for one with other terms', async () => {
  const { propose, approved, run } = committee();
  await approved(1, ...WINDOW, '--applier=ci');
  expect((await propose(...WINDOW, '--applier=ci')).out).toBe('proposal/1 unchanged\n');
  expect(await propose(...WINDOW)).toMatchObject({
    code: 1,
    out: '',
    err: expect.stringMatching(/under other terms: not before .*chain reject ID/s) as string,
  });
  expect((await propose()).err).toMatch(/note: proposal\/1 may be applied not before .* only by user ci/);
  expect((await propose('--apply')).err).toContain('only user ci may apply this');
  expect((await run('apply', '1')).err).toContain('only user ci may apply this');
});

test('a rollback that needs no vote for now is proposed for a window, once', async () => {
  const { world, chain, stored, propose, approved } = committee();
  for (const id of [1, 2]) {
    const [from, to] = [`v${id}`, `v${id + 1}`];
    world.stdin = JSON.stringify(deployment(to));
    await approved(id);
    expect(chain.review(attested(updateRequest(from, to, 'ann@alpha')).change).result.decision).toBe('ADMITTED');
    stored.set(PATH, deployment(to));
  }
  world.stdin = JSON.stringify(deployment('v2'));
  expect((await propose()).err).toContain('no change needs a vote');
  await approved(3, ...WINDOW);
  expect((await propose(...WINDOW)).out).toBe('proposal/3 unchanged\n');
});

test('commands, lists and notices say that an approval is for later', async () => {
  const { world, chain, run, propose, approved } = committee();
  await approved(1, ...WINDOW);
  expect((await run('apply', '1')).err).toMatch(/is approved, but not before \w+ 2025-10-/);
  expect((await propose(...WINDOW, '--apply', '--timeout=0')).err).toMatch(/timed out .* its time window opens/);
  expect((await world.run('wait', '1', '--for=approved', '--timeout=0')).err).toMatch(
    /timed out .* its time window opens/,
  );
  expect((await world.run('proposals')).out).toMatch(/READY in \d/);
  const notice = (minutes: number) => noticeOf(chain.app, 'proposal/1', 'alpha' as OrgId, Date.parse(at(minutes)));
  expect([119, 125, 126].map((minutes) => notice(minutes)?.eventType)).toEqual(['approved', 'approved', 'unused']);
  const clock = (minutes: number): string => `${at(minutes).slice(11, 16)} UTC`;
  expect(plainText(notice(119)?.message().text ?? '')).toContain(
    `Terms: not before ${clock(120)}, not after ${clock(128)}.`,
  );
});

test.each([-30_000, 30_000])(
  'waiting ends with the first block of the window, on a clock that is %i ms ahead',
  async (aheadMs) => {
    for (const isWait of [true, false]) {
      const { world, chain, propose, approved, blockAt } = committee();
      await approved(1, ...WINDOW);
      const minutes = [119.9, 120];
      world.nowMs = () => chain.nowMs + aheadMs;
      world.onSleep = () => blockAt(minutes.shift() ?? 200);
      const { code, err } = await (isWait
        ? world.run('wait', '1', '--for=approved', '--timeout=3h')
        : propose(...WINDOW, '--apply'));
      expect([code, minutes], err).toEqual([0, []]);
    }
  },
);

test("a pipeline's log names its proposal and the missing voters, once for each change", async () => {
  const { world, chain, propose } = committee();
  const progress = async (): Promise<string> =>
    `proposal/1: ${(await world.run('proposals', '1', '-o=jsonpath={.progress}')).out}`;
  const ofProposal = (log: string) => log.split('\n').filter((line) => line.startsWith('proposal/1: '));
  const proposed = await propose('-o=jsonpath={.proposals[*]}');
  expect([proposed.out, ofProposal(proposed.err)]).toEqual(['1', [await progress()]]);
  chain.held(1);
  const before = await progress();
  expect(ofProposal((await propose('-o=jsonpath={.proposals[*]}')).err)).toEqual([before]);

  const voters = [undefined, 'beta', undefined, 'gamma'];
  world.onSleep = () => {
    const voter = voters.shift();
    if (voter !== undefined) chain.vote(voter, 1);
  };
  const { out, err } = await world.run('wait', '1', '--for=approved');
  expect(out).toBe('proposal/1 condition met\n');
  expect(ofProposal(err)).toEqual([before, expect.stringMatching(/waiting for .*gamma/)]);
});

test('--apply keeps the window for what needs no vote', async () => {
  const { world, propose } = committee();
  world.stdin = JSON.stringify(deployment('v2', '1', 'dev'));
  const { out, err } = await propose(...WINDOW, '--apply', '--timeout=0');
  expect([out, err]).toEqual(['', expect.stringMatching(/the gate will not enforce the time window.*timed out/s)]);
});
