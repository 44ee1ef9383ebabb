import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { StatusJson } from '../../../../cmd/kubectl-chain/installation/status/status-json.ts';
import { encodeDetails } from '../../../../src/modules/proposals/details.ts';
import type { ShownJson } from '../../../../src/review/proposal/shown-json.ts';
import { decide } from '../../modules/committee/set-changes.ts';
import { HOUR_MS, weeklyPlanOf } from '../../modules/emergency/acts.ts';
import { refused } from '../chain-fixtures.ts';
import { cleanUp, keyFile, type Ran } from '../fake-terminal.ts';
import { Audited, DAY_MS } from '../report/quarter.ts';

cleanUp();
afterEach(() => void vi.unstubAllEnvs());

/** The test chain begins on Thursday, 9 October 2025. */
let audited: Audited;
beforeEach(() => {
  vi.stubEnv('TZ', 'Europe/Berlin');
  audited = Audited.found();
});

const RULE = 'Fri 16:00 to Mon 08:00 in Europe/Berlin';
const PLAN = ['-n', 'prod-web', '--reason=weekends', '--weekly', 'Fri 16:00 to Mon 08:00'];
const propose = (...words: readonly string[]): Promise<Ran> =>
  audited.world.run('propose', 'brake', ...words, '--key', keyFile(audited.world, 'ann of alpha'), '--yes');

/** Returns the review. */
async function voted(...words: readonly string[]): Promise<string> {
  const { out, err } = await propose(...words);
  const id = Number(/proposal\/(\d+)/.exec(out)?.[1]);
  expect(id, err).toBeGreaterThan(0);
  for (const org of ['beta', 'gamma', 'delta']) audited.chain.vote(org, id);
  expect(audited.chain.state(id)).toBe('EXECUTED');
  return err;
}

const status = async () => JSON.parse((await audited.world.run('status', '-o=json')).out) as StatusJson;
const problems = async () => (await status()).problems.filter(({ kind }) => kind.startsWith('brake'));
const goTo = (time: string): void => audited.later(Date.parse(time) - audited.chain.nowMs);

test('one vote plans the weekends of a year, and the review and status show the rule instead of its periods', async () => {
  const review = await voted(...PLAN);
  expect(review).toContain(`when: every ${RULE}`);
  expect(review).toContain('periods: 52');
  expect(review).not.toMatch(/warning/i);
  expect(review.split('\n').length).toBeLessThan(25);
  const weekly = { rule: RULE, until: '2026-10-05T06:00:00.000Z', skipped: [] };
  expect((await status()).plannedBrakes).toMatchObject([
    { from: '2025-10-10T14:00:00.000Z', until: '2025-10-13T06:00:00.000Z', running: false, weekly },
  ]);
  goTo('2025-10-25T12:00Z');
  expect((await status()).plannedBrakes).toMatchObject([{ until: '2025-10-27T07:00:00.000Z', running: true }]);
  expect((await audited.world.run('status')).err).toContain(`brake/1 recurs every ${RULE}`);
  expect(await problems()).toEqual([]);
});

test('a brake that is planned in the middle of a period holds at once, and its days are those of its zone', async () => {
  goTo('2025-10-11T12:00Z');
  await voted(...PLAN, '--time-zone=australia/sydney', '--until=2025-10-18');
  expect((await status()).plannedBrakes).toMatchObject([
    { running: true, until: '2025-10-12T21:00:00.000Z', weekly: { until: '2025-10-18T13:00:00.000Z' } },
  ]);
});

test('a vote skips the next period, or the one of a day, and another ends the whole brake', async () => {
  await voted(...PLAN);
  expect(await voted('--skip=1')).toContain('skips one period');
  await voted('--skip=brake/1', '--on=2025-11-30');
  const skipped = [{ from: '2025-10-10T14:00:00.000Z' }, { from: '2025-11-28T15:00:00.000Z' }];
  expect((await status()).plannedBrakes).toMatchObject([{ from: '2025-10-17T14:00:00.000Z', weekly: { skipped } }]);
  for (const day of ['2025-11-29', '2025-11-26', '2025-10-04'])
    expect((await propose('--skip=1', `--on=${day}`)).err).toContain('has no period to skip');
  await voted('--release=1');
  expect((await status()).plannedBrakes).toEqual([]);
});

test('the day of a nightly brake means the night that begins on it', async () => {
  await voted(...PLAN.with(-1, 'Mon-Thu 18:00 to 08:00'));
  await voted('--skip=1', '--on=2025-10-14');
  expect((await status()).plannedBrakes[0]?.weekly?.skipped).toEqual([
    { from: '2025-10-14T16:00:00.000Z', until: '2025-10-15T06:00:00.000Z' },
  ]);
  expect((await propose('--skip=1', '--on=2025-10-14')).err).toContain('has no period to skip');
});

test('status warns a month before the end, until a vote has followed its advice', async () => {
  await voted(...PLAN, '--until=2025-12-31');
  await voted(...PLAN.with(1, 'prod-db'));
  goTo('2025-11-28T00:00Z');
  expect(await problems()).toEqual([]);
  goTo('2025-11-30T00:00Z');
  const [problem, ...others] = await problems();
  expect([problem?.kind, others]).toEqual(['brake-runs-out', []]);
  expect(await voted(...(problem?.text.split('propose brake ')[1]?.split(' ') ?? []))).toContain(
    'from: Fri 2026-01-02 16:00',
  );
  expect(await problems()).toEqual([]);
});

test.each([
  ['other hours, alongside it', PLAN.with(-1, 'Mon-Thu 18:00 to 08:00'), ['brake-runs-out']],
  ['another zone, alongside it', [...PLAN, '--time-zone=Asia/Tokyo'], ['brake-runs-out']],
  ['the same rule', PLAN, []],
  ['other hours, after it', [...PLAN.with(-1, 'Fri 12:00 to Mon 08:00'), '--from=2026-01-01'], []],
])('whether a brake runs out if it is outlasted by one with %s', async (_name, other, kinds) => {
  await voted(...PLAN, '--until=2025-12-31');
  await voted(...other);
  goTo('2025-12-10T00:00Z');
  expect((await problems()).map(({ kind }) => kind)).toEqual(kinds);
});

test('a rule that does not give the signed periods is shown as false, and the periods are listed', async () => {
  const { chain, world } = audited;
  decide(chain, [
    weeklyPlanOf(chain, [
      [HOUR_MS, 2 * HOUR_MS],
      [DAY_MS, 80 * DAY_MS],
    ]),
  ]);
  const { out } = await world.run('show', 'proposal/1');
  expect(out).toContain('do NOT follow the rule');
  expect(out.match(/\+ period: /g)).toHaveLength(2);
  expect((await problems()).map(({ kind }) => kind)).toEqual(['brake-false-rule']);
  audited.later(2 * DAY_MS);
  const others = [
    (await world.run('status')).err,
    (await world.run('audit')).out,
    JSON.stringify(await audited.report()),
  ];
  for (const text of [out, ...others]) expect(text).not.toContain('every Fri');
});

test.each([
  ['2025-10-14T12:00Z', []],
  ['2025-10-17T13:30Z', ['brake-ahead']],
  ['2025-10-18T12:00Z', ['brake-in-the-way']],
])('at %s, the review of a change has the remarks %j', async (time, kinds) => {
  await voted(...PLAN);
  goTo(time);
  refused(audited, 'web:1', 'web:2');
  const { out } = await audited.world.run(
    'show',
    'proposal/2',
    '-o=json',
    '--key',
    keyFile(audited.world, 'ann of alpha'),
  );
  expect((JSON.parse(out) as ShownJson).voterReview.context.map(({ kind }) => kind)).toEqual(kinds);
});

test('the review of a change that passes the brake says how many periods it can pass', async () => {
  await voted(...PLAN);
  const { chain } = audited;
  const { change } = audited.written('prod-web', 'ci');
  const terms = { passesBrakes: [1], notAfterMs: chain.nowMs + 20 * DAY_MS };
  chain.propose('alpha', [change], { body: { terms } });
  audited.node.bodies.set(chain.proposal(2).details!, encodeDetails({ ...chain.details([change]), terms }));
  const { out } = await audited.world.run(
    'show',
    'proposal/2',
    '-o=json',
    '--key',
    keyFile(audited.world, 'ann of alpha'),
  );
  expect(out).toContain('3 periods');
  expect(out).not.toContain('later rights');
});

test('the report shows one brake, with only the changes that got in during its periods', async () => {
  await voted(...PLAN);
  await voted('--skip=1', '--on=2025-10-17');
  for (const time of ['2025-10-11T12:00Z', '2025-10-14T12:00Z', '2025-10-18T12:00Z']) {
    goTo(time);
    const ratification = audited.breakGlass('INC-7');
    for (const org of ['beta', 'gamma', 'delta']) audited.chain.vote(org, ratification);
  }
  audited.later(HOUR_MS);
  const { rows } = await audited.report();
  const brakes = rows.filter(({ object }) => object.startsWith('planned brake/'));
  expect(brakes.map(({ notes }) => notes.join('\n'))).toEqual([
    expect.stringMatching(new RegExp(`every ${RULE}\\nskipped from .* by proposal/2.*\\n1 governed change `)),
  ]);
  expect(rows.filter((row) => row.brakes !== undefined).map(({ time }) => time.slice(0, 10))).toEqual(['2025-10-11']);
});

test.each([
  [[...PLAN, '--for=367d'], 'at most 366 days'],
  [[...PLAN, '--from=9999999999d'], 'within 366 days'],
  [[...PLAN, '--from=2025-10-14', '--for=1d'], 'no period of'],
  [[...PLAN, '--from=2025-01-01', '--for=30d'], 'its end is in the past'],
  [[...PLAN, '--time-zone=+01:00'], 'not the name of a time zone'],
  [PLAN.with(-1, 'weekends'), 'not a weekly rule'],
  [PLAN.with(-1, 'Mon-Sun 00:00 to 24:00'), 'without a break'],
  [['--for=1d', '--reason=sale', '--time-zone=UTC'], 'only with --weekly'],
  [['--on=2025-10-17'], 'only with --skip'],
  [['--skip=1', '--release=1'], 'use one of'],
  [['--skip=1', '--for=1d'], 'no other time'],
  [['--skip=1'], 'GOVERNANCE_BRAKE_UNKNOWN'],
])('%j is refused with what is wrong', async (words, text) => {
  const { code, err } = await propose(...words);
  expect([code === 0, err]).toEqual([false, expect.stringContaining(text) as string]);
});

test('under rules 11, a weekly brake is refused before its review', async () => {
  audited = Audited.found({ appVersion: 11 });
  expect((await propose(...PLAN, '--dry-run')).err).toMatch(/^error: .*LEDGER_RULES/s);
});
