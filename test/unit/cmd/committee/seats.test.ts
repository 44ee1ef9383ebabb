import { expect, test } from 'vitest';
import { cleanUp } from '../fake-terminal.ts';
import { company } from './company.ts';

cleanUp();

async function seated({ world }: ReturnType<typeof company>): Promise<readonly string[]> {
  const { items } = JSON.parse((await world.run('members', '-o=json')).out) as {
    items: readonly { name: string; committee: boolean }[];
  };
  return items.filter(({ committee }) => committee).map(({ name }) => name);
}

test('a later colleague has no seat until a vote gives one, which may be the vote that removes a founder', async () => {
  const alpha = company();
  const dave = await alpha.descriptor('dave');
  expect(await alpha.decide('member', '-f', dave, '--role=member,emergency')).toContain('dave is not in the committee');
  expect(await seated(alpha)).toEqual(['ann', 'bob', 'eve']);

  const review = await alpha.decide('member', '--delete=eve', '-f', dave, '--committee');
  expect(review).toMatch(/dave joins the committee[^]*eve leaves the committee/);
  expect(review).not.toContain('loses the role emergency');
  expect(await seated(alpha)).toEqual(['ann', 'bob', 'dave']);
});

test('the first use on an upgraded chain names the committee, and warns if it has no spare key', async () => {
  const alpha = company({ isUpgraded: true });
  expect(await seated(alpha)).toEqual(['ann', 'bob', 'eve']);
  const review = await alpha.decide('committee', '--add=bob,ann');
  expect(review).toMatch(/name the committee[^]*if one key is lost[^]*eve leaves the committee/);
  expect(await seated(alpha)).toEqual(['ann', 'bob']);
  expect((await alpha.propose('member', '--delete=bob')).err).toMatch(/would have 1 member[^]*--committee/);
  expect(await alpha.decide('committee', '--add=eve')).not.toContain('if one key is lost');
  expect(await seated(alpha)).toEqual(['ann', 'bob', 'eve']);
});

test.each([
  [[], 'give --add or --remove'],
  [['--add=zoe'], 'alpha/zoe is not a voting member'],
  [['--remove=zoe'], 'alpha/zoe is not in the committee'],
  [['--add=eve', '--remove=eve'], 'both --add and --remove'],
  [['--remove=bob,eve'], 'would have 1 member, but its vote needs 2'],
  [['--add=eve'], 'CLI_NOTHING'],
  [['--remove=eve', '--dry-run'], 'eve leaves the committee'],
])('propose committee %j proposes nothing', async (flags, words) => {
  const { chain, propose } = company();
  expect((await propose('committee', ...flags)).err).toContain(words);
  expect(chain.app.liveProposals()).toEqual([]);
});

test('a chain of rules 11 is asked to upgrade before it names a committee', async () => {
  const { err } = await company({ appVersion: 11 }).propose('committee', '--add=ann,bob');
  expect(err).toContain('kubectl chain propose upgrade');
});
