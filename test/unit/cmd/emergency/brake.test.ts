import { beforeEach, expect, test } from 'vitest';
import { FakeTransport } from '../../client/fake-node.ts';
import { cleanUp, keyFile, newWorld, pin, type Ran, type World } from '../fake-terminal.ts';
import { newChain } from '../chain-fixtures.ts';

const endpoint = 'https://a.example';
cleanUp();

let world: World;
let made: ReturnType<typeof newChain>;
beforeEach(() => {
  world = newWorld();
  made = newChain();
  world.transport = new FakeTransport().add(endpoint, made.node);
  world.nowMs = () => made.chain.nowMs;
  pin(world, made.chain, [endpoint]);
});
const run = (...args: readonly string[]): Promise<Ran> =>
  world.run(...args, '--key', keyFile(world, 'ann of alpha'), '--yes');

test('a brake is engaged without a vote, is the first line of status, and a vote releases or extends it', async () => {
  const engaged = await run('brake', 'deploy', 'crd', '-n', 'prod-web', '--for=30m', '--reason=odd images');
  expect(engaged.out).toBe('brake/alpha engaged\n');
  const { err } = await world.run('status');
  expect(err).toMatch(
    /^BRAKE: alpha\/ann pulled the brake for "odd images": approved changes to deployments.apps in prod-web; customresourcedefinitions.apiextensions.k8s.io are refused until \S+Z; to release it: ask alpha\/ann, .* to run kubectl chain propose brake --release alpha\n/,
  );
  const status = JSON.parse((await world.run('status', '-o=json')).out) as object;
  expect(status).toMatchObject({
    health: 'healthy',
    brakes: [{ org: 'alpha', reason: 'odd images', clusters: ['prod'] }],
  });
  expect((await world.run('audit')).out).toMatch(/alpha\/ann +alpha +BRAKE +clusters +<none> +prod +DONE/);

  expect((await run('brake', '--reason=again')).err).toMatch(
    /alpha may not engage the brake again for another 25 h.*\[GOVERNANCE_BRAKE_AGAIN\]/s,
  );
  const released = await run('propose', 'brake', '--release=alpha');
  expect([released.out, released.err]).toEqual([
    'proposal/1 proposed\n',
    expect.stringContaining('release the brake of alpha') as string,
  ]);
  for (const org of ['beta', 'gamma', 'delta']) made.chain.vote(org, 1);
  expect((await world.run('status')).err).not.toContain('BRAKE');
  expect((await run('propose', 'brake', '--release=alpha')).err).toContain('a brake of alpha that has not ended');
  // The remedy of GOVERNANCE_BRAKE_AGAIN.
  expect((await run('propose', 'brake', '--extend=alpha', '--for=1h')).out).toBe('proposal/2 proposed\n');
  for (const org of ['beta', 'gamma', 'delta']) made.chain.vote(org, 2);
  expect((await world.run('status')).err).toContain('BRAKE: alpha/ann');
});

test.each([
  [['brake'], '--reason'],
  [['brake', '--reason=two\nlines'], 'one line'],
  [['brake', '--reason=x', '--for=2h'], 'at most 1h'],
  [['brake', '--reason=x', '--for=soon'], 'must be a duration'],
  [['brake', 'nonsense', '--reason=x'], 'CLI_RESOURCE_TYPE'],
  [['brake', '--reason=x', '-n', 'prod?'], 'only lowercase letters'],
  [['propose', 'brake'], '--release ORG'],
  [['propose', 'brake', '--release=alpha', '--extend=beta'], '--release ORG'],
  [['propose', 'brake', '--release=alpha', '--for=1h'], '--for works with --extend, but not with --release'],
  [['propose', 'brake', '--release=alpha'], 'a brake of alpha'],
])('%j is refused with what is wrong', async (args, text) => {
  const { code, err } = await run(...args);
  expect([code, err]).toEqual([expect.any(Number), expect.stringContaining(text) as string]);
  expect(code).not.toBe(0);
});
