import { expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { ORGS } from '../../state-machine/test-chain.ts';
import { FakeTransport } from '../../client/fake-node.ts';
import { admit, join, settled } from '../../modules/committee/set-changes.ts';
import { move, moveOf, report, reportOf } from '../../modules/engine/moves.ts';
import { newChain } from '../chain-fixtures.ts';
import { cleanUp, keyFile, newWorld, pin } from '../fake-terminal.ts';

cleanUp();

function begin() {
  const { chain, node } = newChain();
  const world = newWorld();
  world.transport = new FakeTransport().add('https://a.example', node);
  world.nowMs = () => chain.nowMs;
  pin(world, chain, ['https://a.example']);
  const propose = (...words: string[]) =>
    world.run('propose', 'engine', ...words, '--key', keyFile(world, 'ann of alpha'));
  return { chain, world, propose };
}

test('propose engine signs nothing that the chain would refuse, and says why', async () => {
  const { chain, propose } = begin();
  report(chain, ['alpha', 'beta']);
  const { height } = chain.app.info();
  expect((await propose('raft', '--yes')).err).toContain('use cometbft or embedded');
  expect((await propose('embedded', '--yes')).err).toContain('the engine is already embedded');
  expect((await propose('cometbft', '--dry-run')).err).toMatch(/gamma has not reported .*; delta has not reported/);
  expect(chain.app.info().height).toBe(height);
});

test('a move is reviewed with its cost, and the plugin verifies the chain from its genesis on both engines', async () => {
  const { chain, world, propose } = begin();
  report(chain, ['alpha', 'beta', 'gamma']);
  expect((await world.run('engine')).out).toMatch(/embedded +1 +0\n[^]*gamma +ready +ready[^]*delta +ready +not ready/);
  expect(await propose('cometbft', '--dry-run')).toMatchObject({ code: 0 });
  expect(chain.app.liveProposals()).toEqual([]);
  const { code, err } = await propose('cometbft', '--yes');
  expect(code).toBe(0);
  for (const text of ['moving back needs a vote', 'delta has not reported', 'the chain halts until'])
    expect(err).toContain(text);
  for (const org of ORGS) chain.vote(org, 1);
  const { fromHeight } = chain.app.info().comet ?? {};
  admit(chain);
  join(report(chain, ['epsilon']));
  settled(chain);

  const engine = { name: 'cometbft', fromHeight, ready: ['alpha', 'beta', 'gamma'] };
  expect(JSON.parse((await world.run('status', '-o', 'json')).out)).toMatchObject({ engine });
  const status = await world.run('status');
  expect(status.out).toMatch(new RegExp(`RULES +ENGINE\\n.* ${APP_VERSION_NEWEST} +cometbft\\n`));
  expect(status.err).toContain('delta is not ready for the engine cometbft: it has not reported');
  expect((await world.run('audit')).out).toMatch(/ENGINE-READY +validators +<none> +epsilon/);
  expect((await world.run('proposals')).out).toMatch(/EXECUTED .* move to CometBFT/);
  expect((await world.run('report', '-A')).out).toContain('move to CometBFT');

  expect(await propose('embedded', '--dry-run')).toMatchObject({ code: 0 });
  expect(move(chain, 'embedded')).toBe('EXECUTED');
  chain.block();
  expect((await world.run('engine')).out).toMatch(/embedded +\d+ +2\n/);
});

test('a move that failed when it was due names who was not ready then', async () => {
  const { chain, world } = begin();
  report(chain, ['alpha', 'beta', 'gamma']).configure('alpha', [moveOf(chain, 'cometbft')]);
  chain.run(reportOf(chain, 'beta', null));
  expect((await world.run('show', 'proposal/1')).out).toContain('the move would fail now');
  for (const org of ORGS) chain.vote(org, 1);
  report(chain, ['beta', 'delta']);
  expect((await world.run('show', 'proposal/1')).out).toContain('these validators were not ready: beta, delta');
});
