import { expect, test } from 'vitest';
import { genesisOf } from '../../state-machine/test-chain.ts';
import { FakeTransport } from '../../client/fake-node.ts';
import { restart } from '../../modules/access/grants.ts';
import { newChain } from '../chain-fixtures.ts';
import { cleanUp, keyFile, newWorld, pin } from '../fake-terminal.ts';

cleanUp();
const ASK = ['propose', 'access', '-n=prod-web', '--reason=INC-7'];

function scene() {
  const world = newWorld();
  const { chain, node } = newChain(genesisOf({}));
  world.transport = new FakeTransport().add('https://a.example', node);
  world.nowMs = () => chain.nowMs;
  pin(world, chain, ['https://a.example']);
  const run = (member: string, ...args: readonly string[]) =>
    world.run(...args, '--key', keyFile(world, member), '--yes');
  return { world, chain, run };
}

test('voters read the risks of an access, and status, audit and report show its use until it is closed', async () => {
  const { world, chain, run } = scene();
  expect((await run('ann of alpha', ...ASK)).out).toBe('proposal/1 proposed\n');
  const { err: review } = await run('ann of beta', 'approve', '1');
  for (const risk of [
    "a shell can use the Pod's Secrets",
    'a webhook cannot close connections',
    'scale (1 to 10 replicas)',
  ])
    expect(review).toContain(risk);
  expect((await run('ann of gamma', 'approve', '1')).err).toContain('alpha/ann has access now');
  const { leaf } = chain.review({ ...restart(), keyId: chain.app.clusterKeyId('prod')! });

  await run('ann of alpha', 'withdraw', '1', '--dry-run');
  expect((await world.run('status')).err).toMatch(
    /^ACCESS: alpha\/ann has access for INC-7: .*, until .* \(uses so far: 1\); .* withdraw 1$/m,
  );
  expect((await world.run('audit', '-A', '--decision=ACCESS')).out).toMatch(new RegExp(`^${leaf} .*ACCESS`, 'm'));
  expect((await run('bob of beta', 'withdraw', '1')).out).toBe('proposal/1 access closed\n');
  expect((await world.run('status')).err).not.toContain('ACCESS');
  expect((await world.run('show', 'proposal/1')).out).toMatch(/the access ended at \S+ \(closed\)/);

  const { out } = await world.run('report', '--since=1h', '-o=jsonl');
  const rows = out.split('\n').filter((line) => line.includes('"exception":"access"'));
  const approvers = [{ member: 'beta/ann' }, { member: 'gamma/ann' }];
  expect(rows.map((line) => JSON.parse(line) as object)).toMatchObject([
    { type: 'configuration', author: 'alpha/ann', approvers, reason: 'INC-7' },
    { type: 'change', basis: 'access', record: leaf, proposal: 1, author: 'alpha/ann', approvers, reason: 'INC-7' },
    { type: 'event', author: 'beta/bob', object: 'the access of proposal/1 was closed' },
  ]);
});

test('flags narrow an access', async () => {
  const { chain, run } = scene();
  const { err } = await run(
    'ann of alpha',
    ...ASK,
    '--allow=scale,restart',
    '--name=web',
    '--replicas=0-3',
    '--for=5m',
  );
  expect(err).not.toContain('shell');
  expect(chain.proposal(1).config).toMatchObject([
    { verbs: ['restart', 'scale'], names: ['web'], replicas: { min: 0, max: 3 }, forMs: 300_000 },
  ]);
});

test.each([
  ['--reason=', '--reason INC-7'],
  ['--for=9h', 'at most 8h'],
  ['-n=prod-*', 'without wildcards'],
  ['-n=shopp', 'in namespace shopp'],
  ['--name=deploy/web', 'without their type'],
  ['--allow=debug', 'choose from exec'],
  ['--replicas=5-2', 'MIN-MAX'],
  ['--allow=restart --replicas=1-2', 'only if --allow includes scale'],
  ['--kube-user=ann@beta', 'your Kubernetes users: ann@alpha'],
])('%s is refused with what is wrong', async (flags, text) => {
  const { chain, run } = scene();
  const ask = flags.includes('--reason') ? ASK.slice(0, -1) : ASK;
  expect((await run('ann of alpha', ...ask, ...flags.split(' '))).err).toContain(text);
  expect(chain.app.liveProposals()).toEqual([]);
});

test('a member without a user learns what to vote on first', async () => {
  expect((await scene().run('bob of alpha', ...ASK)).err).toContain(
    'propose binding --kube-user USER --member alpha/bob',
  );
});
