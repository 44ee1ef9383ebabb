import { beforeEach, describe, expect, test } from 'vitest';
import { clusterKey } from '../../../../src/execution/state-keys.ts';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import { readingsKey } from '../../../../src/modules/metering/state-keys.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import { CLUSTER, hashOf, ORGS, sha256, TestChain } from '../../state-machine/test-chain.ts';
import * as metered from './metered-chain.ts';

const { adopt, byAll, meterOf, readingOf, report, runUntil, statementOf, stored, tariffOf, voteOn } = metered;
const { alpha, beta, gamma, delta, CORE_HOUR, DAY_MS, GIB_HOUR, HOUR_MS } = metered;
const MINUTE_MS = 60_000;
/** The test chain begins on 9 October 2025. */
const NOVEMBER = Date.UTC(2025, 10, 1);

let chain: TestChain;
beforeEach(() => {
  chain = new TestChain();
});

const measured = () => meterOf(chain).open!.measured;

test('a period of three hours, calculated by hand', () => {
  const subsidies = [{ sponsor: delta, account: 'shop', percent: '25' }];
  const from = adopt(chain, tariffOf({ periodMs: 3 * HOUR_MS, operatorFee: '0.5', subsidies }));
  // delta reports tenfold. The lower median of 99, 100, 101 and 1,000 cores is 100.
  const first = (cores: number) => [cores * CORE_HOUR, 400 * GIB_HOUR, 10_000 * GIB_HOUR, 50 * CORE_HOUR];
  report(chain, from, { alpha: first(101), beta: first(99), gamma: first(100), delta: first(1_000) });
  // Three readings are enough, at the deadline.
  report(chain, from + HOUR_MS, byAll([100 * CORE_HOUR], ['alpha', 'beta', 'gamma']));
  // Two are not.
  report(chain, from + 2 * HOUR_MS, byAll([100 * CORE_HOUR], ['alpha', 'beta']));
  runUntil(chain, from + 3 * HOUR_MS + 15 * MINUTE_MS - 1);
  chain.block();
  expect(meterOf(chain).latest).toBeNull();
  runUntil(chain, chain.nowMs + 1);

  const statement = statementOf(chain, '2025-10-09T09:00:00Z');
  expect(statement.lines.map(({ type, payer, provider, amount }) => `${type} ${payer}>${provider} ${amount}`)).toEqual([
    'usage beta>alpha 8.00', // 200 core-hours at 0.04
    'usage beta>alpha 2.00', // 400 GiB-hours at 0.005
    'usage beta>gamma 2.00', // 10,000 GiB-hours at 0.0002
    'usage gamma>alpha 2.00', // 50 core-hours
    // A quarter of 12.00, spread 10 : 2.
    'subsidy beta>alpha -2.50',
    'sponsorship delta>alpha 2.50',
    'subsidy beta>gamma -0.50',
    'sponsorship delta>gamma 0.50',
    // 0.50 a window, shared 12 : 2. Of 150 cents: 128.57 and 21.43.
    'fee beta>alpha 1.29',
    'fee gamma>alpha 0.21',
    'fee beta>beta 1.29',
    'fee gamma>beta 0.21',
    'fee beta>delta 0.43',
    'fee gamma>delta 0.07',
    'fee beta>gamma 0.86',
    'fee gamma>gamma 0.14',
  ]);
  expect(statement.gross.filter(({ payer }) => payer === beta).map(({ amount }) => amount)).toEqual([
    '8.79', // to alpha: 8 + 2 - 2.50 + 1.29
    '1.29',
    '0.43',
    '2.36', // to gamma: 2 - 0.50 + 0.86
  ]);
  expect(statement.positions).toEqual([
    { org: alpha, amount: '13.50' },
    { org: beta, amount: '-11.37' },
    { org: delta, amount: '-2.50' },
    { org: gamma, amount: '0.37' },
  ]);
  expect(statement.transfers).toEqual([
    { from: beta, to: alpha, amount: '11.37' },
    { from: delta, to: alpha, amount: '2.13' },
    { from: delta, to: gamma, amount: '0.37' },
  ]);
  expect(statement.measured.gaps).toEqual([{ fromMs: from + 2 * HOUR_MS, untilMs: from + 3 * HOUR_MS }]);
  expect(statement.measured.observers).toEqual([
    { org: alpha, reported: 3, missed: 0, deviated: 0, paid: 3 },
    { org: beta, reported: 3, missed: 0, deviated: 0, paid: 3 },
    { org: delta, reported: 1, missed: 2, deviated: 1, paid: 1 },
    { org: gamma, reported: 2, missed: 1, deviated: 0, paid: 2 },
  ]);
  for (const hour of [0, 1, 2]) expect(stored(chain, readingsKey(CLUSTER, from + hour * HOUR_MS))).toBeUndefined();
});

describe('a reading', () => {
  const REFUSED = 'METERING_READING';

  test('needs a tariff, an ended window on its grid, its hash and all its lines', () => {
    expect(chain.verdict(readingOf(chain, 'alpha', NOVEMBER, []))).toBe(REFUSED);
    adopt(chain, tariffOf());
    const good = readingOf(chain, 'alpha', NOVEMBER, [1]);
    chain.nowMs = NOVEMBER + HOUR_MS - 1;
    expect(chain.verdict(good)).toBe(REFUSED);
    chain.advance(MINUTE_MS);
    const wrong = [
      { windowFromMs: NOVEMBER - HOUR_MS },
      { windowFromMs: NOVEMBER + 1 },
      { tariff: hashOf('another') },
      { quantities: [1] },
    ];
    for (const change of wrong) expect(chain.verdict({ ...good, ...change })).toBe(REFUSED);
    expect(chain.verdict(good)).toBe('DONE OK');
  });

  test('counts once for each observer, also after its natural key has expired, and not after the deadline', () => {
    adopt(chain, tariffOf());
    report(chain, NOVEMBER, { alpha: [1] });
    chain.advance(5 * MINUTE_MS).block();
    expect(chain.verdict(readingOf(chain, 'alpha', NOVEMBER, [2]))).toBe(REFUSED);
    runUntil(chain, NOVEMBER + HOUR_MS + 15 * MINUTE_MS);
    expect(chain.verdict(readingOf(chain, 'beta', NOVEMBER, [1]))).toBe(REFUSED);
  });

  test('of an organisation that no longer observes is refused, and its earlier one does not count', () => {
    adopt(chain, tariffOf());
    report(chain, NOVEMBER, byAll([CORE_HOUR], ['alpha', 'beta', 'delta']));
    const before = stored<ClusterRecord>(chain, clusterKey(CLUSTER))!;
    const cluster = { ...before, observers: [alpha, beta, gamma] };
    expect(voteOn(chain, [{ type: 'cluster-put', cluster, replaces: versionHash(sha256, before) }])).toBe('EXECUTED');
    runUntil(chain, NOVEMBER + 2 * HOUR_MS);
    expect(measured().gaps).toHaveLength(1);
    expect(chain.verdict(readingOf(chain, 'delta', NOVEMBER + HOUR_MS, []))).toBe('LEDGER_NOT_AN_OBSERVER');
  });

  test.each([
    [1_000_000, 1_020_000, 0],
    [1_000_000, 1_020_001, 1],
    [1_000_000, 979_999, 1],
    [0, 1_000, 0],
    [0, 1_001, 1],
  ])('beside a median of %i millicore-seconds, with %i, deviates %i times', (median, own, deviated) => {
    adopt(chain, tariffOf());
    report(chain, NOVEMBER, { ...byAll([median]), delta: [own] });
    expect(measured().observers).toContainEqual({ org: delta, reported: 1, missed: 0, deviated, paid: 1 });
  });

  test('gets a resource without a price into the statement only together with f others', () => {
    adopt(chain, tariffOf());
    chain.nowMs = NOVEMBER + HOUR_MS;
    const [gpu, lie] = ['nvidia.com/gpu', 'example.com/lie'].map((resource) => ({ pool: 'general', resource }));
    const named = { alpha: [gpu!], beta: [gpu!], gamma: [], delta: [lie!, lie!] };
    for (const org of ORGS) chain.run({ ...readingOf(chain, org, NOVEMBER, []), unpriced: named[org] });
    expect(measured().unpriced).toEqual([gpu]);
  });
});

describe('a chain that was down', () => {
  test('for three days loses no hour: the grace begins anew with its first block', () => {
    adopt(chain, tariffOf());
    chain.nowMs = NOVEMBER + 3 * DAY_MS;
    chain.block();
    expect(chain.app.nextDue()?.dueMs).toBe(chain.nowMs + 15 * MINUTE_MS);
    for (const org of ['alpha', 'beta', 'gamma']) {
      const hours = Array.from({ length: 72 }, (_, i) => readingOf(chain, org, NOVEMBER + i * HOUR_MS, [CORE_HOUR]));
      chain.block(...hours.map((reading) => chain.sign(reading)));
    }
    runUntil(chain, chain.nowMs + 15 * MINUTE_MS);
    expect(measured()).toMatchObject({ gaps: [], quantities: [String(72 * CORE_HOUR), '0', '0', '0', '0', '0'] });
  });

  test('checks a reading without closing windows, which could be thousands', () => {
    const from = adopt(chain, tariffOf({ periodMs: 10_000, windowMs: 10_000, graceMs: 30_000 }));
    // To close the periods of ten years would take far longer than this test may.
    const reading = readingOf(chain.advance(3_650 * DAY_MS), 'alpha', from + 3_649 * DAY_MS, []);
    expect(chain.app.checkTx(chain.sign(reading), chain.nowMs).ok).toBe(true);
  });

  test('for ten days can still get the last week', () => {
    adopt(chain, tariffOf());
    chain.nowMs = NOVEMBER + 10 * DAY_MS + MINUTE_MS;
    chain.block();
    expect(measured().gaps).toEqual([{ fromMs: NOVEMBER, untilMs: NOVEMBER + 3 * DAY_MS }]);
  });

  test('for a million periods writes a few statements, and lists the time between them as a gap', () => {
    const from = adopt(chain, tariffOf({ periodMs: 10_000, windowMs: 10_000, graceMs: 30_000 }));
    report(chain, from, byAll([CORE_HOUR], ['alpha', 'beta', 'gamma']));
    chain.advance(400 * DAY_MS).block();
    expect(statementOf(chain, '2025-10-09T08:53:30Z').lines).toMatchObject([{ amount: '0.04' }]);
    const { open } = meterOf(chain);
    expect(chain.nowMs - open!.fromMs).toBeLessThan(170 * 10_000);
    expect(measured().gaps).toEqual([{ fromMs: from + 10_000, untilMs: open!.fromMs }]);
  });
});

test('a month without readings is one gap, and owes nothing', () => {
  adopt(chain, tariffOf({ operatorFee: '1' }));
  chain.nowMs = Date.UTC(2025, 11, 20);
  chain.block();
  const untilMs = Date.UTC(2025, 11, 1);
  expect(statementOf(chain, '2025-11')).toMatchObject({
    lines: [],
    measured: { gaps: [{ fromMs: NOVEMBER, untilMs }] },
  });
});

test('a node that starts from the stored state in the middle of a window executes the same blocks', () => {
  const from = adopt(chain, tariffOf({ periodMs: HOUR_MS, operatorFee: '0.1' }));
  report(chain, from, { alpha: [5e9], beta: [6e9] });
  chain.app = chain.restarted();
  report(chain, from, { gamma: [7e9], delta: [8e9] });
  expect(statementOf(chain).measured.quantities[0]).toBe('6000000000');
  expect(chain.follower.info().state).toEqual(chain.app.info().state);
});
