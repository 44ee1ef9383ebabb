import { expect, test } from 'vitest';
import { cleanUp } from '../fake-terminal.ts';
import { begin } from './begin.ts';

cleanUp();

test('the committee steps in for a team, and ends that earlier', async () => {
  const { world, propose, decide } = begin({ orgs: ['alpha', 'beta'] });
  await decide('pay --add ann,bob', 'team');
  await decide('pay --team pay');
  expect(await propose('pay --for 4h --reason night --dry-run', 'step-in')).toMatchObject({ code: 0 });
  expect((await world.run('proposals')).out).not.toContain('step in');
  const said = (await decide('pay --for 4h --reason night', 'step-in')).replaceAll(/\s+/g, ' ');
  expect(said).toContain("for 4h after the deciding vote, the committee's members count as members of team pay");
  expect(said).toContain('beta/ann and beta/bob can then approve changes under policy pay');
  expect(await decide('pay --end --reason back', 'step-in')).toContain('no longer counts as part of team pay');
  expect((await propose('pay --end --reason back', 'step-in')).err).toContain('nothing to end');
});

test.each([
  ['pay --reason night', {}, 'either --for'],
  ['pay --for 4h --end --reason night', {}, 'either --for'],
  ['pay --for 0 --reason night', {}, 'more than 0'],
  ['pay --for 8d --reason night', {}, 'at most 7d'],
  ['pay --for 4h', {}, 'give --reason'],
  ['pay --for 4h --reason night', {}, 'there is no team pay'],
  ['pay --for 4h --reason night', { appVersion: 11 }, 'kubectl chain propose upgrade'],
])('propose step-in %s is refused with %j', async (line, options, problem) => {
  const { propose } = begin(options);
  expect(await propose(line, 'step-in')).toMatchObject({ code: 1, out: '', err: expect.stringContaining(problem) });
});
