import { expect, test } from 'vitest';
import { APP_VERSION_OLDEST_SERVED } from '../../../../src/ledger/app-version.ts';
import { FakeNode, FakeTransport } from '../../client/fake-node.ts';
import { ORGS, TestChain } from '../../state-machine/test-chain.ts';
import { cleanUp, newWorld, pin } from '../fake-terminal.ts';

cleanUp();

function served(appVersion: number) {
  const chain = new TestChain({ appVersion }).ready();
  const nodes = ORGS.map((org) => new FakeNode(chain, org));
  const endpoints = ORGS.map((org) => `https://${org}.example`);
  const transport = new FakeTransport();
  for (const node of nodes) transport.add(`https://${node.org}.example`, node);
  const world = Object.assign(newWorld(), { transport, nowMs: () => chain.nowMs });
  pin(world, chain, endpoints);
  return { world, nodes };
}

test.each([1, 6, APP_VERSION_OLDEST_SERVED - 1])(
  'a chain on rules %i is healthy, and one line asks for the upgrade',
  async (appVersion) => {
    const { code, out, err } = await served(appVersion).world.run('status');
    expect([code, out]).toEqual([0, expect.stringMatching(new RegExp(`RULES\\n.* healthy .* ${appVersion}\\n`))]);
    expect(err.match(/.*propose upgrade.*/g)).toEqual([expect.stringContaining(`version ${appVersion} of the rules`)]);
  },
);

test('status names the nodes that need the newer release before the vote', async () => {
  const { world, nodes } = served(5);
  nodes[3]!.appVersionNewest = 6;
  expect((await world.run('status')).err).toContain(`install the newer release at ${ORGS[3]}, then`);
});

test('status does not ask for an upgrade under the rules of the last release', async () => {
  const { code, err } = await served(APP_VERSION_OLDEST_SERVED).world.run('status');
  expect([code, err]).toEqual([0, expect.not.stringContaining('propose upgrade')]);
});
