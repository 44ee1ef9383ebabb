import { join } from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import type { ShownJson } from '../../../../src/review/proposal/shown-json.ts';
import { HOUR_MS, engageBrake, planBrake } from '../../modules/emergency/acts.ts';
import { decide } from '../../modules/committee/set-changes.ts';
import { refused } from '../chain-fixtures.ts';
import { cleanUp, keyFile, type Ran } from '../fake-terminal.ts';
import { Audited, DAY_MS } from '../report/quarter.ts';

cleanUp();
afterEach(() => void vi.unstubAllEnvs());

/** The test chain begins on 9 October 2025. */
const run = ({ world }: Audited, line: string): Promise<Ran> =>
  world.run(...line.split(' '), '--key', keyFile(world, 'ann of alpha'), '--yes');
const PLAN = 'propose brake -n prod-web --reason=sale';

test('dates are local days, the review shows UTC too, and status shows the brake without an alarm', async () => {
  vi.stubEnv('TZ', 'Europe/Berlin');
  const audited = Audited.found();
  const { err, out } = await run(audited, `${PLAN} --from=2025-10-25 --until=2025-10-26`);
  expect(out).toBe('proposal/1 proposed\n');
  expect(err).toContain('from: Sat 2025-10-25 00:00 +02:00 Europe/Berlin (Fri 2025-10-24 22:00 UTC)');
  expect(err).toContain('until: Mon 2025-10-27 00:00 +01:00 Europe/Berlin (Sun 2025-10-26 23:00 UTC)');
  expect(err).toContain('length: 2d1h');
  expect(err).not.toContain('Weakenings');
  for (const org of ['beta', 'gamma', 'delta']) audited.chain.vote(org, 1);
  const status = async () => JSON.parse((await audited.world.run('status', '-o=json')).out) as { health: string };
  const before = await status();
  expect(before).toMatchObject({ plannedBrakes: [{ id: 1, from: '2025-10-24T22:00:00.000Z', running: false }] });
  audited.later(16 * DAY_MS);
  expect(await status()).toMatchObject({ health: before.health, brakes: [], plannedBrakes: [{ running: true }] });
  expect((await audited.world.run('status')).err).toContain('note: the planned brake/1 stops new changes');

  expect((await run(audited, 'propose brake --extend=1 --for=1d')).err).toContain('from: Mon 2025-10-27 00:00');
  for (const flags of ['--release=1', '--release=brake/1 --until=2025-10-25'])
    expect((await run(audited, `propose brake ${flags}`)).err).toMatch(/Weakenings:.*no longer stops changes/s);
});

test.each([
  ['--from=2026-03-29T02:30 --for=1d', 'the clocks go forward'],
  ['--from=2025-10-26T02:30 --for=1d', 'write 2025-10-26T02:30+02:00 or 2025-10-26T02:30+01:00'],
  ['--from=2026-02-30 --for=1d', 'does not exist'],
  ['--from=friday --for=1d', 'not a time'],
  ['--from=2025-12-24', 'say when the brake ends'],
  ['--until=2025-12-24 --for=1d', 'say when the brake ends'],
  ['--from=2025-01-01 --until=2025-01-02', 'its end is in the past'],
  ['--from=2025-12-24 --until=2025-12-20', 'it must end after it begins'],
  ['--for=91d', 'at most 90 days'],
  ['--from=9999999999d --for=1d', 'cannot plan a brake'],
  ['--for=1d --reason=', 'tell the other members why'],
  ['--release=1', 'for planning a brake'],
])('%s is refused with what is wrong', async (flags, text) => {
  vi.stubEnv('TZ', 'Europe/Berlin');
  const plan = flags.includes('--reason') ? 'propose brake -n prod-web' : PLAN;
  const { code, err } = await run(Audited.found(), `${plan} ${flags}`);
  expect([code === 0, err]).toEqual([false, expect.stringContaining(text) as string]);
});

test.each([
  ['is running', 0, 'prod-web', ['brake-in-the-way']],
  ['begins during the vote', HOUR_MS, 'prod-web', ['brake-ahead']],
  ['begins after the last deadline', 30 * DAY_MS, 'prod-web', []],
  ['is about another namespace', 0, 'prod-db', []],
])('the review of a change, if a brake %s', async (_when, fromMs, namespace, kinds) => {
  const audited = Audited.found();
  planBrake(audited.chain, fromMs, fromMs + DAY_MS, [namespace]);
  refused(audited, 'web:1', 'web:2');
  const { out } = await audited.world.run(
    'show',
    'proposal/2',
    '-o=json',
    '--key',
    keyFile(audited.world, 'ann of alpha'),
  );
  expect(out).toContain('web:2');
  expect((JSON.parse(out) as ShownJson).voterReview.context.map(({ kind }) => kind)).toEqual(kinds);
});

test('the report lists each brake with its approvers, its real end, and what got in during it', async () => {
  const audited = Audited.found();
  const { chain } = audited;
  const brake = planBrake(chain.advance(1_000), HOUR_MS, DAY_MS);
  decide(chain, [{ type: 'brake-end', brake: planBrake(chain, DAY_MS, 2 * DAY_MS), untilMs: 0 }]);
  audited.approved();
  audited.later(HOUR_MS);
  const { change } = audited.written('prod-web', 'ci');
  chain.propose('alpha', [change], { body: { terms: { passesBrakes: [brake] } } });
  const passing = chain.app.liveProposals().at(-1)!.id;
  chain.held(passing);
  for (const org of ['beta', 'gamma', 'delta']) chain.vote(org, passing);
  const { leaf } = chain.review(change);
  engageBrake(chain.advance(1_000), 'delta');
  audited.breakGlass('INC-7');
  decide(chain.advance(60_000), [{ type: 'brake-end', brake, untilMs: 0 }]);
  const until = new Date(chain.nowMs).toISOString();
  audited.later(60_000);
  const { rows } = await audited.report();
  const [planned, engaged, ...others] = rows.filter(({ exception }) => exception === 'brake');
  expect([planned, others]).toMatchObject([
    { proposal: brake, reason: 'the sale', until, approvers: [{}, {}, {}] },
    [],
  ]);
  expect(planned?.notes.join('\n')).toMatch(
    new RegExp(
      `2 governed changes.*\\n.*record ${leaf}.: let through by the vote on proposal/${passing}\\n.*emergency`,
    ),
  );
  expect(engaged?.notes.join('\n')).toMatch(/1 governed change .*\n.*emergency/);
  expect(rows.flatMap(({ brakes }) => brakes?.length ?? [])).toEqual([2, 1]);
  expect(rows.filter(({ exception }) => exception === 'weakened')).toHaveLength(2);

  const [period, bundle] = [join(audited.world.home, 'period'), join(audited.world.home, 'bundle')];
  await audited.world.run('export', '--since=2001-01-01', '--out', period);
  const offline = await audited.world.run('verify', '--bundle', period, '--offline', '--rows');
  expect(offline.out, offline.err).toMatch(/planned brake\/1 on .*2 governed changes/);
  await audited.world.run('export', String(leaf), '--approvals', '--out', bundle);
  expect((await audited.world.run('verify', '--bundle', bundle, '--offline')).out).toContain(
    'approved by beta/ann, gamma/ann and delta/ann, as policies production and brake:pass required',
  );
});
