import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { canonicalJson } from '../../../../src/codec/index.ts';
import { faultyMax } from '../../../../src/math/quorum.ts';
import { periodAt, periodName } from '../../../../src/modules/metering/calendar.ts';
import { ITEMS_MAX, REMARK_REASON_MAX, UNPRICED_MAX } from '../../../../src/modules/metering/formats.ts';
import { readingsNeeded, withWindow } from '../../../../src/modules/metering/median.ts';
import { apportion, decimalOf, millionths, sum } from '../../../../src/modules/metering/money.ts';
import { CORRECTIONS_MAX, DISPUTES_PER_ORG_MAX } from '../../../../src/modules/metering/remarks.ts';
import { isSettledRight, settlementOf } from '../../../../src/modules/metering/settlement.ts';
import { TARIFF_BYTES_MAX } from '../../../../src/modules/metering/tariff-check.ts';
import { itemsOf } from '../../../../src/modules/metering/tariff.ts';
import type { Measured, Tariff } from '../../../../src/modules/metering/types.ts';
import { STATE_VALUE_BYTES_MAX, VALIDATORS_MAX } from '../../../../src/schema/limits.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import { alone, CLUSTER } from '../../state-machine/test-chain.ts';
import * as metered from './metered-chain.ts';

const { adopt, firstStatement, readingOf, statementOf, tariffOf, voteOn, HOUR_MS } = metered;
const NOTHING: Measured = { quantities: ['0', '0', '0', '0', '0', '0'], gaps: [], observers: [], unpriced: [] };
const WINDOW = { fromMs: 0, untilMs: HOUR_MS };
const quantity = fc.oneof(fc.nat(10_000_000), fc.maxSafeNat());
const six = fc.array(quantity, { minLength: 6, maxLength: 6 });
const org = fc.constantFrom('a', 'b', 'c', 'd', 'e').map((name) => name as OrgId);
const price = fc.bigInt(0n, 10n ** 9n).map((value) => decimalOf(value, 6));
const total = (debts: readonly { readonly amount: string }[]): bigint =>
  sum(debts.map(({ amount }) => millionths(amount)));

const committee = fc.integer({ min: 1, max: VALIDATORS_MAX }).chain((n) => {
  const f = faultyMax(n);
  const honest = fc.array(six, { minLength: readingsNeeded(n) - f, maxLength: n - f });
  return fc.tuple(fc.constant(n), honest, fc.array(six, { minLength: f, maxLength: f }));
});
function committeeOf(n: number) {
  const observers = Array.from({ length: n }, (_, i) => `org-${i}` as OrgId);
  return { orgs: observers, observers, paidObservers: observers };
}
const ONE_PAYER = tariffOf({ accounts: tariffOf().accounts.map((one) => ({ ...one, payer: 'org-0' as OrgId })) });
const readingsOf = (all: readonly number[][]) =>
  all.map((quantities, i) => ({
    org: `org-${i}` as OrgId,
    quantities,
    unpriced: [{ pool: '', resource: `r${i % 2}` }],
  }));

test('f arbitrary readings never move a line out of the honest range', async () => {
  await fc.assert(
    fc.property(committee, ([n, honest, lies]) => {
      const { quantities, gaps } = withWindow(
        NOTHING,
        ONE_PAYER,
        WINDOW,
        readingsOf([...honest, ...lies]),
        committeeOf(n),
      );
      expect(gaps).toEqual([]);
      for (const [i, median] of quantities.entries()) {
        const range = honest.map((reading) => reading[i] ?? 0);
        expect(Number(median)).toBeGreaterThanOrEqual(Math.min(...range));
        expect(Number(median)).toBeLessThanOrEqual(Math.max(...range));
      }
    }),
  );
});

test('the order of the readings does not matter', async () => {
  const orders = committee.chain(([n, honest, lies]) => {
    const readings = readingsOf([...honest, ...lies]);
    return fc.tuple(
      fc.constant(n),
      fc.constant(readings),
      fc.shuffledSubarray(readings, { minLength: readings.length }),
    );
  });
  await fc.assert(
    fc.property(orders, ([n, one, other]) => {
      expect(withWindow(NOTHING, ONE_PAYER, WINDOW, other, committeeOf(n))).toEqual(
        withWindow(NOTHING, ONE_PAYER, WINDOW, one, committeeOf(n)),
      );
    }),
  );
});

const inputs = fc
  .record({
    orgs: fc.tuple(org, org, org, org),
    prices: fc.tuple(price, price, price),
    decimals: fc.constantFrom(0, 2, 3),
    operatorFee: price,
    subsidies: fc.array(
      fc.record(
        {
          sponsor: org,
          account: fc.constantFrom('shop', 'rest'),
          percent: fc.integer({ min: 1, max: 100 }).map(String),
          maximum: fc.nat(1_000).map(String),
        },
        { requiredKeys: ['sponsor', 'account', 'percent'] },
      ),
      { maxLength: 4 },
    ),
    quantities: six,
    observers: fc.uniqueArray(
      fc.record({
        org,
        paid: fc.nat(744),
        reported: fc.constant(744),
        missed: fc.constant(0),
        deviated: fc.constant(0),
      }),
      {
        selector: (one) => one.org,
      },
    ),
  })
  .map(({ orgs, prices, quantities, observers, ...rest }) => {
    const { accounts, pools } = tariffOf();
    const tariff: Tariff = tariffOf({
      ...rest,
      accounts: accounts.map((account, i) => ({ ...account, payer: orgs[i]! })),
      pools: pools.map((pool, i) => ({
        ...pool,
        provider: orgs[2 + i]!,
        prices: pool.prices.map((one, j) => ({ ...one, price: prices[2 * i + j]! })),
      })),
    });
    return {
      fromMs: 0,
      tariff,
      measured: { ...NOTHING, quantities: quantities.map(String), observers },
      corrections: [],
    };
  });

test('net positions add up to 0, and at most n-1 transfers settle them', async () => {
  await fc.assert(
    fc.property(inputs, (given) => {
      const { lines, gross, positions, transfers } = settlementOf(given);
      expect([total(positions), total(gross)]).toEqual([0n, total(lines)]);
      expect(transfers.length).toBeLessThan(Math.max(1, positions.length));
      for (const { amount } of transfers) expect(millionths(amount)).toBeGreaterThan(0n);
      for (const { org: own, amount } of positions) {
        const received = total(transfers.filter(({ to }) => to === own));
        expect(received - total(transfers.filter(({ from }) => from === own))).toBe(millionths(amount));
      }
    }),
  );
});

test('subsidies change who pays, never what a provider gets, and never exceed the charges', async () => {
  await fc.assert(
    fc.property(inputs, (given) => {
      const { lines } = settlementOf(given);
      const without = settlementOf({ ...given, tariff: { ...given.tariff, subsidies: [] } }).lines;
      for (const provider of 'abcde') {
        const own = lines.filter((line) => line.provider === provider);
        expect(total(own)).toBe(total(without.filter((line) => line.provider === provider)));
        for (const account of ['shop', 'rest']) {
          const left = own.filter(
            (line) => line.type !== 'sponsorship' && 'account' in line && line.account === account,
          );
          expect(total(left)).toBeGreaterThanOrEqual(0n);
        }
      }
    }),
  );
});

test('subsidies apply in their order, up to their maximum and their last month; half a cent is rounded up', () => {
  const of = (sponsor: string, percent: string, more = {}) => ({
    sponsor: sponsor as OrgId,
    account: 'shop',
    percent,
    ...more,
  });
  const subsidies = [
    of('expired', '50', { lastPeriod: '2026-12' }),
    of('capped', '50', { maximum: '10', lastPeriod: '2027-01' }),
    of('whole', '70'),
    of('rest', '70'),
    of('nothing', '1'),
  ];
  // 2,500.125 core-hours at 0.04 are 100.005.
  const measured = { ...NOTHING, quantities: ['9000450000'] };
  const { lines } = settlementOf({
    fromMs: Date.UTC(2027, 0),
    tariff: tariffOf({ subsidies }),
    measured,
    corrections: [],
  });
  const paid = lines.filter(({ type }) => type !== 'subsidy').map(({ payer, amount }) => `${payer} ${amount}`);
  expect(paid).toEqual(['beta 100.01', 'capped 10.00', 'whole 70.01', 'rest 20.00']);
});

test('shares add up to the whole, and each is its exact part rounded up or down', async () => {
  await fc.assert(
    fc.property(fc.bigInt(0n, 10n ** 20n), fc.array(fc.bigInt(0n, 10n ** 20n), { minLength: 1 }), (whole, weights) => {
      fc.pre(sum(weights) > 0n);
      const shares = apportion(whole, weights);
      expect(sum(shares)).toBe(whole);
      for (const [i, share] of shares.entries())
        expect([0n, 1n]).toContain(share - (whole * weights[i]!) / sum(weights));
    }),
  );
  expect(apportion(5n, [0n, 0n, 0n])).toEqual([2n, 2n, 1n]);
});

test('the calendar agrees with Date', async () => {
  const edges = fc
    .tuple(fc.integer({ min: 1, max: 5_400 }), fc.constantFrom(-1, 0))
    .map(([month, ms]) => Date.UTC(1970, month) + ms);
  await fc.assert(
    fc.property(fc.oneof(edges, fc.integer({ min: 0, max: Date.UTC(2500, 0) })), (ms) => {
      const date = new Date(ms);
      const [year, month] = [date.getUTCFullYear(), date.getUTCMonth()];
      expect(periodAt({}, ms)).toEqual({ fromMs: Date.UTC(year, month), untilMs: Date.UTC(year, month + 1) });
      expect(periodName({}, ms)).toBe(date.toISOString().slice(0, 7));
      expect(periodName({ periodMs: 1_000 }, ms - (ms % 1_000))).toBe(`${date.toISOString().slice(0, 19)}Z`);
    }),
    { numRuns: 500 },
  );
});

test('a statement with another amount, quantity or transfer does not add up', () => {
  const statement = firstStatement(alone());
  expect(isSettledRight(statement)).toBe(true);
  for (const [from, to] of [
    ['"40.00"', '"41.00"'],
    ['["3600000000"', '["3700000000"'],
    ['"from":"beta"', '"from":"delta"'],
  ] as const)
    expect(isSettledRight(JSON.parse(JSON.stringify(statement).replace(from, to)) as typeof statement)).toBe(false);
});

test.each([
  { n: 23, accounts: 25, pools: 20, lines: ITEMS_MAX + 32 * 20 * 2 + 23 * 23 + 1 },
  // Every organisation pays a fee to every other one.
  { n: 64, accounts: 64, pools: 7, lines: 64 * 7 + 32 * 7 * 2 + 64 * 64 + 1 },
])(
  'at the limits of a tariff and with $n organisations, every transaction and document fits',
  ({ n, accounts, pools, lines }) => {
    const long = (prefix: string, i: number): string => `${prefix}${i}`.padEnd(63, 'x');
    const orgs = Array.from({ length: n }, (_, i) => long('org', i) as OrgId);
    const chain = alone({ orgs, published: [] });
    const most = '999999999999.999999';
    const tariff = tariffOf({
      periodMs: HOUR_MS,
      decimals: 6,
      operatorFee: most,
      accounts: Array.from({ length: accounts }, (_, i) => ({
        name: long('account', i),
        payer: orgs[i % n]!,
        namespaces: [i === accounts - 1 ? '*' : long('ns', i)],
      })),
      pools: orgs.slice(0, pools).map((provider, i) => ({
        name: long('pool', i),
        provider,
        nodeLabel: `${metered.POOL_LABEL}${i}`,
        prices: [{ resource: `${'d'.repeat(253)}/${long('r', i)}`, price: most }],
      })),
      subsidies: Array.from({ length: 32 }, (_, i) => ({
        sponsor: orgs[(i % 20) + 1]!,
        account: long('account', i % 20),
        percent: '1',
      })),
    });
    expect(itemsOf(tariff).length + accounts).toBeGreaterThan(ITEMS_MAX);
    expect(canonicalJson(tariff).length).toBeGreaterThan(0.75 * TARIFF_BYTES_MAX);
    const from = adopt(chain, tariff, orgs);
    const unpriced = itemsOf(tariff)
      .slice(0, UNPRICED_MAX)
      .map(({ pool, resource }) => ({ pool: pool.name, resource }));
    const quantities = Array<number>(accounts * pools).fill(Number.MAX_SAFE_INTEGER);
    const reportAll = (windowFromMs: number): void => {
      chain.nowMs = windowFromMs + HOUR_MS;
      const txs = orgs.map((one) => chain.sign({ ...readingOf(chain, one, windowFromMs, quantities), unpriced }));
      // 64 of them are more than a block holds.
      while (txs.length > 0) chain.block(...txs.splice(0, 32));
    };
    reportAll(from);
    const { period } = statementOf(chain);
    // JSON needs six bytes for each of these characters.
    const reason = '\u0001'.repeat(REMARK_REASON_MAX);
    const correction = { period, payer: orgs[0]!, provider: orgs[1]!, amount: `-${most}`, currency: 'EUR', reason };
    expect(voteOn(chain, [{ type: 'correction-put', cluster: CLUSTER, correction }], orgs)).toBe('EXECUTED');
    reportAll(from + HOUR_MS);

    const statement = statementOf(chain);
    expect(statement.lines).toHaveLength(lines);
    expect(statement.measured.observers).toHaveLength(n);
    const correctionBytes = canonicalJson([statement.lines.at(-1), statement.corrections]).length;
    // Room for more providers, former observers, and 372 gaps.
    expect(canonicalJson(statement).length + 1_200_000 + CORRECTIONS_MAX * correctionBytes).toBeLessThan(
      STATE_VALUE_BYTES_MAX,
    );
    const disputeBytes = canonicalJson({
      line: 9_999,
      org: orgs[0],
      member: '\u0001'.repeat(253),
      reason,
      atMs: from,
    }).length;
    // Of 64 organisations, a dishonest minority and a few more may write like this.
    expect(Math.min(n, 32) * DISPUTES_PER_ORG_MAX * disputeBytes + CORRECTIONS_MAX * correctionBytes).toBeLessThan(
      STATE_VALUE_BYTES_MAX,
    );
  },
);
