import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { periodWords } from '../../../../cmd/kubectl-chain/audit/report/period-words.ts';
import { decideBy, newestProposal } from '../../modules/committee/company.ts';
import { ballots, FOUNDERS, PAY, teamOfAlpha } from '../../modules/committee/two-teams.ts';
import { cleanUp, keyFile } from '../fake-terminal.ts';
import { DAY_MS } from './quarter.ts';
import { Teams } from './teams-quarter.ts';

cleanUp();

describe('a month of one company', () => {
  const teams = new Teams();
  teams.later(23 * DAY_MS);
  for (const ticket of ['SHOP-7', 'SHOP-8']) teams.release('shop', ticket, 'sam', 'sam', 'sue');
  teams.release('pay', 'PAY-1', 'ian', 'ian', 'joy');
  teams.release('blog', 'BLOG-1', 'ci', 'sue');
  teams.emergency('shop', 'sam', 'sam', 'sue');
  for (const image of ['free:1', 'free:2']) teams.change('scratch', 'ann@alpha', image);
  decideBy(teams.chain, FOUNDERS, teamOfAlpha(teams.chain, 'pay', ...PAY, 'cat'));
  teams.emergency('pay', 'ian', 'ian', 'joy');
  teams.chain.propose('alpha', [teams.written('pay', 'ian@alpha').change], { member: 'ian' });
  ballots(teams.chain, newestProposal(teams.chain), PAY, 'reject');
  teams.later(31 * DAY_MS);
  const { world } = teams;
  const key = ['--key', keyFile(world, 'ann of alpha')];
  const report = (...flags: string[]) =>
    world.run('report', '--since=2025-11-01 UTC', '--until=2025-11-30 UTC', ...key, ...flags);

  test('begins with the answer', async () => {
    expect((await report('-A')).out.split('\n').slice(0, 4)).toEqual([
      'The controls held in cluster prod from 1 November to 30 November 2025 (green).',
      '6 changes: 3 by two people, 1 by one person and a pipeline, 2 in an emergency and ratified.',
      'Exceptions: 2 break-glass incidents, 1 vote that weakened the rules.',
      'Also recorded: 2 writes that needed no approval.',
    ]);
  });

  test.each([
    [['-o=table'], false],
    [['-o=html'], false],
    [['-o=table', '--no-headers'], false],
    [['-o=table', '--all'], true],
    [['-o=html', '--all'], true],
    [['-o=html', '--ungoverned-diffs'], true],
    [['-o=csv'], true],
    [['-o=jsonl'], true],
  ])('with %j lists ungoverned writes: %s', async (flags, isListed) => {
    const { out } = await report(...flags);
    expect([out.includes('SHOP-7'), out.includes('scratch')]).toEqual([true, isListed]);
  });

  test.each(
    ['html', 'csv', 'jsonl', 'table'].flatMap((format) =>
      ['-A', '--all', '--team=shop', '--ungoverned-diffs', '--no-headers'].map((flag) => [format, flag]),
    ),
  )('as %s with %s verifies with the command that it names', async (format, flag) => {
    const { out, err } = await report(`-o=${format}`, flag);
    const file = join(world.home, 'report');
    writeFileSync(file, out);
    const words = /to verify it: kubectl chain (.*) FILE/.exec(err)?.[1] ?? '';
    if (format === 'html') expect(out).toContain(`${words.replace(' --no-headers', '')} report.html`);
    expect((await world.run(...words.split(' '), file, ...key)).out).toMatch(/^MATCH/);
  });

  test('for a team has nothing of other teams', async () => {
    const { out } = await report('-o=html', '--team=shop');
    expect(out).toContain('The controls held for the team shop from');
    expect(out).toContain('class="diff"');
    expect(out.match(/.{0,80}\b(?:pay|blog|ian)\b.{0,40}/gi)).toBeNull();
  });

  test('does not mention what only several companies need', async () => {
    for (const format of ['html', 'table']) {
      const { out, err } = await report(`-o=${format}`);
      expect(out + err).not.toMatch(/organisation|witness|\bhook\b|quorum|observer/i);
    }
    expect((await report('-o=html', '-n=shop')).out).not.toContain('alpha/sam');
  });
});

test.each([
  ['2026-10-01T00:00Z', '2026-12-31T23:59:59.999Z', 'from 1 October to 31 December 2026'],
  ['2026-10-01T00:00+02:00', '2026-12-31T23:59:59.999+01:00', 'from 1 October to 31 December 2026, local time'],
  ['2026-12-01T00:00-08:00', '2027-01-31T23:59:59.999-08:00', 'from 1 December 2026 to 31 January 2027, local time'],
  ['2026-10-01T00:00+13:00', '2026-10-01T23:59:59.999+13:00', 'on 1 October 2026, local time'],
  ['2026-03-29T00:00+01:00', '2026-03-29T23:59:59.999+02:00', 'on 29 March 2026, local time'],
  ['2026-10-01T09:00Z', '2026-10-01T09:59:59.999Z', 'on 1 October 2026 from 09:00 to 09:59 UTC'],
  ['2026-10-01T00:00Z', '2026-10-05T12:30Z', 'from 1 October at 00:00 to 5 October 2026 at 12:30 UTC'],
])('the period from %s to %s reads "%s"', (since, until, words) => {
  expect(periodWords({ since, until })).toBe(words);
});
