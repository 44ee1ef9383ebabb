import type { Command } from 'commander';
import { beforeEach, expect, test } from 'vitest';
import { BEFORE_UPGRADE } from '../../../../cmd/kubectl-chain/core/chain/old-rules.ts';
import { buildProgram } from '../../../../cmd/kubectl-chain/program.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { APP_VERSION_OLDEST_SERVED } from '../../../../src/types/rules.ts';
import { configProposal } from '../../../../src/modules/proposals/config-proposal.ts';
import { FakeNode, FakeTransport } from '../../client/fake-node.ts';
import { hashOf, TestChain } from '../../state-machine/test-chain.ts';
import { cleanUp, keyFile, newWorld, pin, terminalOf, type World } from '../fake-terminal.ts';

const ORGS = ['alpha', 'beta', 'gamma', 'delta'];
const BRAKE = ['brake', '-n', 'prod-web', '--reason=outage'];
cleanUp();

let world: World;
let chain: TestChain;
beforeEach(() => {
  world = newWorld();
});

function start(appVersion: number): void {
  chain = new TestChain({ appVersion }).ready();
  const transport = new FakeTransport();
  for (const org of ORGS) transport.add(`https://${org}.example`, Object.assign(new FakeNode(chain), { org }));
  world.transport = transport;
  world.nowMs = () => chain.nowMs;
  pin(
    world,
    chain,
    ORGS.map((org) => `https://${org}.example`),
  );
}

const signed = (org: string, ...words: readonly string[]) =>
  world.run(...words, '--key', keyFile(world, `ann of ${org}`), '--yes');

test.each([1, APP_VERSION_OLDEST_SERVED - 1])('rules %i: a command is refused until one vote', async (version) => {
  start(version);
  const { height } = chain.app.info();
  const refused = await signed('alpha', ...BRAKE);
  expect(refused).toMatchObject({ code: 1, out: '' });
  expect(refused.err).toMatch(
    new RegExp(`^error: .* version ${version} .*\\[CLI_OLD_RULES\\]\n.*propose upgrade.*\n$`),
  );
  expect(chain.app.info().height).toBe(height);

  const [proposal = ''] = (await signed('alpha', 'propose', 'upgrade')).out.split(' ');
  for (const org of ORGS.slice(0, 3)) expect(await signed(org, 'approve', proposal)).toMatchObject({ code: 0 });
  // No block has been made under the new rules yet.
  expect(await signed('alpha', ...BRAKE, '--dry-run')).toMatchObject({ code: 0 });
  expect((await world.run('status', '-o=jsonpath={.appVersion}')).out).toBe(`${APP_VERSION_NEWEST}`);
});

test('another open proposal cannot be voted on or offered before the upgrade, but can be withdrawn', async () => {
  start(APP_VERSION_OLDEST_SERVED - 1);
  chain.run({
    ...configProposal([{ type: 'tombstone', body: hashOf('a body'), replaces: null }], 'nonce', ''),
    org: 'alpha',
    member: 'ann',
  } as Parameters<TestChain['run']>[0]);
  const inTurn = () => world.run('vote', '--dry-run', '--key', keyFile(world, 'ann of beta'));
  const refused = { code: 1, out: '', err: expect.stringMatching(/^error: .*CLI_OLD_RULES.*\n.*\n$/) };
  for (const choice of ['approve', 'reject']) expect(await signed('beta', choice, '1')).toEqual(refused);
  expect(await inTurn()).toEqual(refused);

  await signed('alpha', 'propose', 'upgrade');
  const { code, err } = await inTurn();
  expect([code, err.match(/^proposal\/\d+/gm)]).toEqual([0, ['proposal/2']]);
  for (const id of ['1', '2']) expect((await signed('alpha', 'withdraw', id)).out).toBe(`proposal/${id} withdrawn\n`);
});

// A command that passes on other options than it was given loses its name, and would be refused.
test.each([
  ...[
    'status',
    'version',
    'whoami',
    'proposals',
    'releases',
    'tasks',
    'audit -A',
    'show 0',
    'blocks',
    'report --since=1d',
    'feed',
  ],
  ...[
    'verify --record=0',
    'policies',
    'clusters',
    'bindings',
    'members',
    'validators',
    'params',
    'engine',
    'tariff',
    'usage',
    'statement',
  ],
])('rules 1: %s is not refused', async (command) => {
  start(1);
  world.env['KUBECTL_CHAIN_KEY'] = keyFile(world, 'ann of alpha');
  const { err } = await world.run(...command.split(' '));
  expect(err).not.toMatch(/CLI_OLD_RULES|CLI_USAGE|^error: [^[]*$/m);
});

test('the rules of the last release need no vote', async () => {
  start(APP_VERSION_OLDEST_SERVED);
  expect(await signed('alpha', ...BRAKE)).toMatchObject({ code: 0 });
});

test('every command that is allowed before an upgrade exists', () => {
  const namesBelow = (parent: Command): readonly string[] =>
    parent.commands.flatMap((one) => [one.name(), ...namesBelow(one).map((name) => `${one.name()} ${name}`)]);
  const names = namesBelow(buildProgram(terminalOf(world), async () => undefined));
  expect([...BEFORE_UPGRADE.difference(new Set(names))]).toEqual([]);
});
