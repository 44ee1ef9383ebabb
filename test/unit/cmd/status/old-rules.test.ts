import { expect, test } from 'vitest';
import { APP_VERSION_OLDEST_SERVED } from '../../../../src/types/rules.ts';
import type { Hash, ValidatorId } from '../../../../src/types/brand.ts';
import { FakeNode, FakeTransport, tampering } from '../../client/fake-node.ts';
import { CLUSTER, ORGS, TestChain } from '../../state-machine/test-chain.ts';
import { cleanUp, newWorld, pin } from '../fake-terminal.ts';

cleanUp();

/** `said` is added to the status of each node. */
function served(appVersion: number, said: object = {}) {
  const chain = new TestChain({ appVersion }).ready();
  const nodes = ORGS.map((org) => new FakeNode(chain, org));
  const endpoints = ORGS.map((org) => `https://${org}.example`);
  const transport = new FakeTransport();
  const telling = tampering('/v1/status', (status: object) => ({ ...status, ...said }));
  for (const node of nodes) transport.add(`https://${node.org}.example`, node, telling);
  const world = Object.assign(newWorld(), { transport, nowMs: () => chain.nowMs });
  pin(world, chain, endpoints);
  return { world, chain, nodes };
}

test.each([1, 6, APP_VERSION_OLDEST_SERVED - 1])(
  'a chain on rules %i is healthy, and one line asks for the upgrade',
  async (appVersion) => {
    const { code, out, err } = await served(appVersion).world.run('status');
    expect([code, out]).toEqual([0, expect.stringMatching(new RegExp(`RULES\\n.* healthy .* ${appVersion}\\n`))]);
    expect(err.match(/.*propose upgrade.*/g)).toEqual([expect.stringContaining(`version ${appVersion} of the rules`)]);
  },
);

test.each([
  [APP_VERSION_OLDEST_SERVED - 1, 'degraded', 'no node observes cluster prod until the chain is upgraded'],
  [APP_VERSION_OLDEST_SERVED, 'unprotected', 'cluster prod is not fully observed'],
])('under rules %i, a gate whose observers do not run is %s', async (appVersion, health, reason) => {
  const looks = [{ name: 'observer', secondsAgo: null, late: true, reason: 'it waits' }];
  const { world, chain } = served(appVersion, { cluster: { name: CLUSTER, observing: { looks } } });
  const hash = 'ab'.repeat(32) as Hash;
  const seen = { cluster: CLUSTER, sequence: 0, hooks: [{ name: 'hook-0', hash, client: hash }], throughVersion: '9' };
  for (const node of ['alpha', 'beta']) chain.run({ kind: 'guard-seen', node: node as ValidatorId, ...seen });
  chain.advance(60_000).block();
  const found = JSON.parse((await world.run('status', '-o=json')).out) as { health: string; reasons: string[] };
  expect([found.health, found.reasons[0]]).toEqual([health, expect.stringContaining(reason)]);
});

test('status names the nodes that need the newer release before the vote', async () => {
  const { world, nodes } = served(5);
  nodes[3]!.appVersionNewest = 6;
  expect((await world.run('status')).err).toContain(`Install the newer release at ${ORGS[3]}, then`);
});

test('status does not ask for an upgrade under the rules of the last release', async () => {
  const { code, err } = await served(APP_VERSION_OLDEST_SERVED).world.run('status');
  expect([code, err]).toEqual([0, expect.not.stringContaining('propose upgrade')]);
});
