import { expect, test } from 'vitest';
import { FakeTransport } from '../../client/fake-node.ts';
import { SPEC } from '../../modules/admission/results/results.ts';
import { deployment, newChain } from '../chain-fixtures.ts';
import { canonicalisesForMembers, clusterOf } from '../fake-cluster.ts';
import { cleanUp, keyFile, newWorld, pin } from '../fake-terminal.ts';

const ENDPOINT = 'https://a.example';
const SOURCE = '--source=https://git.example.org/shop/pull/7';
const DAY_MS = 86_400_000;
cleanUp();

function pullRequest() {
  const world = newWorld();
  const made = newChain({ policies: [{ name: 'production', spec: SPEC }] });
  const { chain } = made;
  world.transport = new FakeTransport().add(ENDPOINT, made.node);
  world.nowMs = () => chain.nowMs;
  world.kubectl = clusterOf(new Map([['/apis/apps/v1/namespaces/prod-web/deployments/web', deployment('v1')]]));
  pin(world, chain, [ENDPOINT]);
  canonicalisesForMembers(made);
  const run = (...words: string[]) => world.run(...words, '--yes', '--key', keyFile(world, 'ann of alpha'));
  let pushes = 0;
  const push = (image: string, ...flags: string[]) => {
    world.stdin = JSON.stringify(deployment(image));
    const commit = `--commit=${String(++pushes).padStart(40, 'c')}`;
    const applier = flags.some((flag) => flag.startsWith('--applier')) ? [] : ['--applier=ci'];
    return run('propose', 'change', '-f=-', SOURCE, commit, ...applier, '--not-after=7d', ...flags);
  };
  const check = async (image: string, ...flags: string[]): Promise<string> => {
    const { code, out } = await push(image, '--check', '-o=jsonpath={.reason}', ...flags);
    return `${code} ${out}`;
  };
  const vote = (id: number, choice: 'approve' | 'reject' = 'approve'): void => {
    chain.held(id);
    for (const org of ['beta', 'gamma']) chain.vote(org, id, { choice });
  };
  return { chain, run, push, check, vote };
}

test('an approval lasts for days, and for each commit with its result', async () => {
  const { chain, push, check, vote } = pullRequest();
  expect([await check('v1'), await check('v2')]).toEqual(['0 approved', '8 unproposed']);
  await push('v2');
  expect(await check('v2')).toBe('5 waiting');
  vote(1);
  chain.advance(6 * DAY_MS).block();
  expect((await push('v2')).out).toBe('proposal/1 unchanged\n');
  expect([await check('v2'), await check('v3'), await check('v2', '--applier=dana')]).toEqual([
    '0 approved',
    '8 other-result',
    '8 other-result',
  ]);
  chain.advance(2 * DAY_MS).block();
  expect(await check('v2')).toBe('8 ended');
});

test('a commit with another result, or with none, ends the approval; a dry run does not', async () => {
  const { chain, push, vote } = pullRequest();
  await push('v2');
  vote(1);
  await push('v3', '--dry-run');
  expect(chain.state(1)).toBe('APPROVED READY');
  expect((await push('v3')).out).toBe('proposal/2 proposed\n');
  await push('v1');
  expect([chain.proposal(1).unused, chain.proposal(2).state]).toEqual(['REVOKED', 'WITHDRAWN']);
});

test('a rejection is for one result', async () => {
  const { push, check, vote } = pullRequest();
  await push('v2');
  vote(1, 'reject');
  expect([await check('v2'), await check('v3')]).toEqual(['6 rejected', '8 other-result']);
});

test('withdraw --source ends only the proposals of that source, as often as it runs', async () => {
  const { run, push } = pullRequest();
  await push('v2');
  await push('v3', `${SOURCE}0`);
  expect(await run('withdraw', SOURCE)).toMatchObject({ code: 0, out: 'proposal/1 withdrawn\n' });
  expect(await run('withdraw', SOURCE)).toMatchObject({ code: 0, out: '' });
  expect((await run('withdraw')).err).toContain('either a proposal or --source');
});
