import { expect, test } from 'vitest';
import { FakeTransport } from '../../client/fake-node.ts';
import { newChain } from '../chain-fixtures.ts';
import { cleanUp, keyFile, newWorld, pin } from '../fake-terminal.ts';

cleanUp();

test('propose store signs nothing in a dry run or with a wrong hash, and then opens a vote on the import', async () => {
  const { chain, node } = newChain({ hooks: 2 });
  const world = newWorld();
  world.transport = new FakeTransport().add('https://a.example', node);
  world.nowMs = () => chain.nowMs;
  pin(world, chain, ['https://a.example']);
  const propose = (...flags: string[]) =>
    world.run('propose', 'store', '--key', keyFile(world, 'ann of alpha'), ...flags);
  const importSha256 = 'ab'.repeat(32);

  expect(await propose('--import-sha256=abc', '--yes')).toMatchObject({
    code: 1,
    err: expect.stringContaining('64 lowercase') as string,
  });
  expect(await propose(`--import-sha256=${importSha256}`, '--dry-run')).toMatchObject({ code: 0 });
  expect(chain.app.liveProposals()).toEqual([]);

  expect(await propose(`--import-sha256=${importSha256}`, '--yes')).toMatchObject({ code: 0 });
  expect(chain.proposal(1).config).toEqual([{ type: 'store-put', cluster: 'prod', importSha256 }]);
});
