/** What authors and voters read about a required reason, and how they give it. */
import { expect, test } from 'vitest';
import { namespacePolicy } from '../../../../src/review/configuration/policies/namespace-policy.ts';
import { FakeTransport } from '../../client/fake-node.ts';
import type { ChainOptions } from '../../state-machine/test-chain.ts';
import { deployment, newChain, refused } from '../chain-fixtures.ts';
import { canonicalisesForMembers, clusterOf } from '../fake-cluster.ts';
import { cleanUp, keyFile, newWorld, pin } from '../fake-terminal.ts';

cleanUp();

const PATTERN = 'SHOP-[0-9]+';
const NEEDS = `a reason that matches ${PATTERN}`;

function begin(require: object = {}, options: ChainOptions = {}) {
  const policy = namespacePolicy('prod-web', { approvals: 1, excludeAuthor: 'none', reason: PATTERN, ...require });
  const made = newChain({ orgs: ['alpha'], votesRequired: 2, policies: [policy], ...options });
  const world = newWorld();
  world.transport = new FakeTransport().add('https://a.example', made.node);
  world.nowMs = () => made.chain.nowMs;
  world.kubectl = clusterOf(new Map([['/apis/apps/v1/namespaces/prod-web/deployments/web', deployment('v1')]]));
  world.stdin = JSON.stringify(deployment('v2'));
  pin(world, made.chain, ['https://a.example']);
  canonicalisesForMembers(made);
  const as = (member: string, line: string) =>
    world.run(...line.split(' '), '--key', keyFile(world, `${member} of alpha`));
  return { ...made, world, as };
}

test('propose change names the pattern and the flag, and a dry run only warns', async () => {
  const { as, chain } = begin();
  const propose = (flags: string) => as('ann', `propose change -f=- ${flags}`);
  expect((await propose('--yes')).err).toContain(`policy prod-web requires ${NEEDS} [`);
  expect((await propose('--yes --reason=soon')).err).toMatch(/but the given reason does not match.*\n.*--reason/);
  expect(await propose('--dry-run')).toMatchObject({ code: 0, err: expect.stringContaining(NEEDS) });
  expect((await propose('--yes --reason=SHOP-7:prices')).out).toBe('proposal/1 proposed\n');
  expect(chain.proposal(1).reason).toBe('SHOP-7:prices');
  // A second run proposes nothing, and so needs no reason.
  expect((await propose('--yes')).out).toBe('proposal/1 unchanged\n');
});

test('the author hears of it before the question for the passphrase', async () => {
  const made = begin();
  const { world, chain } = made;
  const key = keyFile(world, 'ann of alpha', 'secret');
  const run = (line: string) => world.run(...line.split(' '), '--key', key);
  refused(made, 'v1', 'v3');
  for (const line of [
    'propose change -f=-',
    'propose change -f=- --apply',
    'propose change -n prod-web --helm --key KEY -- upgrade web ./chart',
    'propose access -n prod-web --reason INC-7',
    'approve 1',
    'claim 1',
  ]) {
    const { err } = await (line.includes('KEY') ? world.run(...line.replace('KEY', key).split(' ')) : run(line));
    expect(err, line).toContain(NEEDS);
  }
  world.replies = ['soon', 'SHOP-7', 'secret', 'p'];
  const { err } = await run('propose change -f=-');
  expect(err).toMatch(/Reason \(empty to stop\)[^]*Passphrase/);
  expect(chain.proposal(2).reason).toBe('SHOP-7');
});

test('the author gives a refused change its reason with approve, and a colleague cannot approve before', async () => {
  const made = begin();
  const { as, chain } = made;
  refused(made, 'v1', 'v2');
  expect((await as('bob', 'show proposal/1')).out).toContain(`it needs ${NEEDS}`);
  for (const flags of ['', ' --reason SHOP-8'])
    expect((await as('bob', `approve 1 --yes${flags}`)).err).toContain(
      'Its author ann must give the reason: kubectl chain approve 1 --reason TEXT',
    );
  expect((await as('ann', 'approve 1 --yes --reason soon')).err).toContain('but the given reason does not match');
  expect((await as('ann', 'approve 1 --yes --reason SHOP-7')).out).toBe('proposal/1 voted\n');
  expect((await as('bob', 'approve 1 --yes --reason fine')).err).toContain('proposal/1 by ann@alpha: SHOP-7');
  expect(chain.proposal(1)).toMatchObject({ state: 'APPROVED', reason: 'SHOP-7' });
});

test('an author who has no vote only gives the reason, and can correct it', async () => {
  const made = begin({ excludeAuthor: 'person' }, { votesRequired: 1 });
  const { as, chain } = made;
  refused(made, 'v1', 'v2');
  expect((await as('ann', 'approve 1 --yes --reason SHOP-71')).out).toBe('proposal/1 claimed\n');
  expect((await as('ann', 'claim 1 --yes --reason SHOP-7')).code).toBe(0);
  expect(chain.proposal(1)).toMatchObject({ state: 'OPEN', reason: 'SHOP-7', votes: [] });
});

test("a voter gives the reason of a pipeline's request only if that costs no vote", async () => {
  for (const [excludeAuthor, reason] of [
    ['none', 'SHOP-7'],
    ['person', ''],
  ]) {
    const made = begin({ excludeAuthor });
    refused(made, 'v1', 'v2', 'ci');
    await made.as('bob', 'approve 1 --yes --reason SHOP-7');
    expect(made.chain.proposal(1).reason).toBe(reason);
  }
});

test('vote without a number asks the author for the reason, and offers a colleague no approval', async () => {
  const made = begin();
  refused(made, 'v1', 'v2');
  made.world.replies = ['s'];
  expect((await made.as('bob', 'vote')).err).toContain('proposal/1: [r]eject');
  made.world.replies = ['a', 'SHOP-7'];
  await made.as('ann', 'vote');
  expect(made.chain.proposal(1)).toMatchObject({ reason: 'SHOP-7', votes: [{ member: 'ann' }] });
});

test('propose change takes over the proposal of a refusal with its own reason', async () => {
  const made = begin();
  refused(made, 'v1', 'v2');
  expect((await made.as('ann', 'propose change -f=- --yes')).err).toContain(NEEDS);
  expect(made.chain.proposal(1).state).toBe('OPEN');
  await made.as('ann', 'propose change -f=- --yes --reason SHOP-7');
  expect([made.chain.proposal(1).state, made.chain.proposal(2).reason]).toEqual(['SUPERSEDED', 'SHOP-7']);
});

test('--apply gives its reason to the proposal of a refusal that it cannot replace', async () => {
  const made = begin();
  refused(made, 'v1', 'v2');
  made.chain.vote('alpha', 1, { member: 'bob', choice: 'abstain' });
  made.world.onSleep = () => made.chain.advance(1_000).block();
  const { err } = await made.as('ann', 'propose change -f=- --yes --reason SHOP-7 --apply --timeout 1s');
  expect(made.chain.proposal(1), err).toMatchObject({
    reason: 'SHOP-7',
    votes: [{ member: 'bob' }, { member: 'ann' }],
  });
});

test('a commit without the reason leaves the proposal of the last commit open, and propose again needs one too', async () => {
  const { as, chain, world } = begin();
  const push = (digit: string, flags = '') =>
    as('ann', `propose change -f=- --yes --source https://git.example.org/7 --commit ${digit.repeat(40)}${flags}`);
  await push('1', ' --reason SHOP-7');
  world.stdin = JSON.stringify(deployment('v3'));
  expect((await push('2')).err).toContain(NEEDS);
  expect(chain.proposal(1).state).toBe('OPEN');
  chain.withdraw('alpha', 1);
  expect((await as('ann', 'propose again 1 --yes')).err).toContain(NEEDS);
  expect((await as('ann', 'propose again 1 --yes --reason SHOP-8')).out).toBe('proposal/2 proposed\n');
});

test('propose govern adds, keeps, changes and removes the pattern, and the review says so', async () => {
  const { as, chain, world } = begin({}, { policies: [] });
  const govern = async (flags: string): Promise<string> => {
    const { out, err } = await as('ann', `propose govern shop ${flags} --yes -o=jsonpath={.proposal}`);
    expect(out, err).toMatch(/^\d+$/);
    for (const member of ['ann', 'bob']) chain.vote('alpha', Number(out), { member });
    chain.advance(1_000).block();
    return err;
  };
  const added = await govern(`--require-reason ${PATTERN}`);
  expect(added).toContain(`needs ${NEEDS}`);
  expect(added).not.toContain('Weakenings');
  await govern('--deployer bob');
  expect((await world.run('policies')).out).toMatch(/REASON\nshop .* SHOP-\[0-9\]\+\n/);
  expect((await as('ann', 'propose govern shop --replace --dry-run')).err).toContain(`no longer needs ${NEEDS}`);
  expect(await govern('--require-reason SHOP')).toMatch(/Weakenings:\n.*different reasons are accepted/);
  expect(await govern('--no-require-reason')).toMatch(/Weakenings:\n.*no longer needs a reason/);
  expect(chain.policies()[0]?.spec.require).not.toHaveProperty('reason');
});

test('propose govern refuses an invalid pattern without a key', async () => {
  const { world } = begin({}, { policies: [] });
  expect((await world.run('propose', 'govern', 'shop', '--require-reason', 'SHOP-[0-9')).err).toContain(
    'a [ is not closed',
  );
});
