import { beforeEach, describe, expect, test } from 'vitest';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import { clusterKey } from '../../../../src/execution/state-keys.ts';
import { remarksKey } from '../../../../src/modules/metering/state-keys.ts';
import type { Correction, Remarks, Tariff } from '../../../../src/modules/metering/types.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { CLUSTER, genesisOf, ORGS, sha256, signerOf, TestChain } from '../../state-machine/test-chain.ts';
import * as metered from './metered-chain.ts';

const { adopt, byAll, firstStatement, meterOf, report, runUntil, scheduleIn, statementOf, stored } = metered;
const { alpha, beta, gamma, delta, tariffOf, tariffPut, voteOn, CORE_HOUR, DAY_MS, HOUR_MS } = metered;
const INVALID = 'REFUSED GOVERNANCE_CONFIG_INVALID';
const hourly = (changes: Partial<Tariff> = {}): Tariff => tariffOf({ periodMs: HOUR_MS, ...changes });

let chain: TestChain;
beforeEach(() => {
  chain = new TestChain();
});

describe('a tariff', () => {
  test.each(['beta', 'gamma', 'delta'])('needs the yes of %s, who pays or sponsors, also against a majority', (org) => {
    const tariff = tariffOf({ subsidies: [{ sponsor: delta, account: 'shop', percent: '1' }] });
    const others = ORGS.filter((other) => other !== org);
    expect(voteOn(chain, [tariffPut(chain, tariff)], others)).toBe('OPEN');
    chain.vote(org, 1, { choice: 'reject' });
    expect(chain.state(1)).toBe('REJECTED');
    expect(scheduleIn(chain)).toEqual([]);
  });

  test('needs the usual majority as well, and to propose it is no yes', () => {
    expect(voteOn(chain, [tariffPut(chain, tariffOf())], ['beta', 'gamma'])).toBe('OPEN');
    chain.configure('beta', [tariffPut(chain, tariffOf())]);
    for (const org of ['alpha', 'gamma', 'delta']) chain.vote(org, 2);
    expect(chain.state(2)).toBe('OPEN');
  });

  test('P9: is in no block before version 7', () => {
    chain = new TestChain({ appVersion: 6 });
    expect(voteOn(chain, [tariffPut(chain, tariffOf())])).toBe('LEDGER_RULES');
  });

  test('with receipts comes into force at the end of the epoch, for the period after that', () => {
    chain = new TestChain({ params: { receipts: true } });
    expect(voteOn(chain, [tariffPut(chain, hourly())])).toBe('OPEN');
    chain.advance(10 * 60_000);
    const { from: epoch, validators } = chain.app.epoch()!;
    chain.block(...validators.map((node) => chain.sign({ kind: 'epoch', node, epoch, act: 'closed' })));
    const [{ fromMs } = { fromMs: 0 }] = scheduleIn(chain);
    expect(fromMs).toBe(Date.UTC(2025, 9, 9, 10));
    report(chain, fromMs, byAll([CORE_HOUR]));
    expect(statementOf(chain).lines).toHaveLength(1);
  });

  const [general, disks] = tariffOf().pools as [Tariff['pools'][0], Tariff['pools'][0]];
  const [shop, rest] = tariffOf().accounts as [Tariff['accounts'][0], Tariff['accounts'][0]];
  const subsidy = { sponsor: delta, account: 'shop', percent: '10' };
  const cpu = { resource: 'cpu', price: '1' };
  test.each<[string, Partial<Tariff>]>([
    ['an unknown payer', { accounts: [{ ...rest, payer: 'omega' as OrgId }] }],
    ['an unknown provider', { pools: [{ ...general, provider: 'omega' as OrgId }] }],
    ['an unknown sponsor', { subsidies: [{ ...subsidy, sponsor: 'omega' as OrgId }] }],
    ['no account for the rest', { accounts: [shop] }],
    ['an account after the rest', { accounts: [rest, { ...rest, name: 'late' }] }],
    ['two accounts of one name', { accounts: [shop, { ...rest, name: 'shop' }] }],
    ['two pools of one name', { pools: [general, { ...disks, name: 'general' }] }],
    ['two pools of one label', { pools: [general, { ...general, name: 'again' }] }],
    ['a label that a kubelet can set', { pools: [{ ...general, nodeLabel: 'pool=general' }] }],
    ['a label that only looks restricted', { pools: [{ ...general, nodeLabel: `x${metered.POOL_LABEL}` }] }],
    ['a pool of nodes and volumes', { pools: [{ ...disks, nodeLabel: metered.POOL_LABEL }] }],
    ['a price for cpu of volumes', { pools: [{ ...disks, prices: [cpu] }] }],
    ['a misspelled resource', { pools: [{ ...general, prices: [{ ...cpu, resource: 'cpus' }] }] }],
    ['two prices for cpu', { pools: [{ ...general, prices: [cpu, cpu] }] }],
    ['a subsidy for no account', { subsidies: [{ ...subsidy, account: 'lab' }] }],
    ['a subsidy above 100 %', { subsidies: [{ ...subsidy, percent: '100.000001' }] }],
    ['a maximum below a cent', { subsidies: [{ ...subsidy, maximum: '0.001' }] }],
    ['a window that does not divide an hour', { windowMs: 7_000, periodMs: 7_000 }],
    ['a period that does not divide a day', { periodMs: 5 * HOUR_MS }],
    ['more than 744 windows in a period', { windowMs: HOUR_MS / 2 }],
    ['no time to report', { graceMs: 1_000 }],
  ])('with %s is refused', (_what, changes) => {
    expect(voteOn(chain, [tariffPut(chain, tariffOf(changes))])).toBe(INVALID);
  });

  test('is refused for a cluster with fewer than 2f+1 observers', () => {
    const genesis = genesisOf();
    chain = new TestChain({
      ...genesis,
      clusters: genesis.clusters.map((one) => ({ ...one, observers: [alpha, beta] })),
    });
    expect(voteOn(chain, [tariffPut(chain, tariffOf())])).toBe(INVALID);
  });

  test('never changes a period that has begun, also while that waits for readings', () => {
    const from = adopt(chain, hourly());
    runUntil(chain, from + HOUR_MS + 60_000);
    const dearer = hourly({ pools: [{ ...general, prices: [cpu] }] });
    expect(adopt(chain, dearer)).toBe(from + 2 * HOUR_MS);
    const amounts = [0, 1, 2].map((hour) => {
      report(chain, from + hour * HOUR_MS, byAll([CORE_HOUR]));
      return statementOf(chain).lines[0]?.amount;
    });
    expect(amounts).toEqual(['0.04', '0.04', '1.00']);
    expect(scheduleIn(chain)).toHaveLength(1);
  });

  test('replaces one that has not begun, and only the one that its voters saw', () => {
    const stale = tariffPut(chain, hourly({ operatorFee: '9' }));
    adopt(chain, tariffOf());
    expect(voteOn(chain, [stale])).toBe('REFUSED GOVERNANCE_CONFIG_CONFLICT');
    const from = adopt(chain, hourly());
    expect(scheduleIn(chain)).toHaveLength(1);
    expect(meterOf(chain).open).toMatchObject({ fromMs: from, untilMs: from + HOUR_MS });
  });

  test('with other periods begins when a period of each begins', () => {
    runUntil(chain, adopt(chain, tariffOf({ periodMs: 3 * HOUR_MS })));
    expect(adopt(chain, tariffOf({ periodMs: 8 * HOUR_MS }))).toBe(Date.UTC(2025, 9, 10));
  });

  test('ends by a majority: the running period is billed, and then nothing is due', () => {
    const from = adopt(chain, hourly());
    runUntil(chain, from);
    expect(voteOn(chain, [tariffPut(chain, null)], ['alpha', 'gamma', 'delta'])).toBe('EXECUTED');
    report(chain, from, byAll([CORE_HOUR]));
    expect(statementOf(chain).lines).toHaveLength(1);
    expect([meterOf(chain).open, scheduleIn(chain), chain.app.nextDue()]).toEqual([null, [], null]);
    report(chain, adopt(chain, hourly()), byAll([]));
    expect(statementOf(chain).previous).toBe('2025-10-09T09:00:00Z');
  });
});

test('an organisation cannot block its removal by paying, and owes only for the time before it leaves', () => {
  const genesis = genesisOf();
  chain = new TestChain({ ...genesis, bindings: [] });
  const from = adopt(
    chain,
    hourly({ periodMs: 3 * HOUR_MS, accounts: [{ name: 'all', payer: delta, namespaces: ['*'] }] }),
  );
  report(chain, from, byAll([CORE_HOUR]));
  const before = stored<ClusterRecord>(chain, clusterKey(CLUSTER))!;
  const others = [alpha, beta, gamma];
  const cluster = { ...before, observers: others, hooks: [{ name: 'hook-0', orgs: others }] };
  const removal: readonly ConfigChange[] = [
    { type: 'cluster-put', cluster, replaces: versionHash(sha256, before) },
    { type: 'validator-remove', org: delta, replaces: versionHash(sha256, genesis.validators[3]!) },
  ];
  expect(voteOn(chain, removal, others)).toBe(INVALID);
  expect(voteOn(chain, [tariffPut(chain, hourly()), ...removal], others)).toBe('EXECUTED');
  for (const hour of [1, 2]) report(chain, from + hour * HOUR_MS, byAll([CORE_HOUR], others));
  const { period, transfers } = statementOf(chain);
  expect(transfers).toEqual([{ from: delta, to: alpha, amount: '0.04' }]);
  const correction = { period, payer: delta, provider: alpha, currency: 'EUR', reason: 'late' };
  const correct = (amount: string): string =>
    voteOn(chain, [{ type: 'correction-put', cluster: CLUSTER, correction: { ...correction, amount } }], others);
  expect([correct('1'), correct('-0.04')]).toEqual([INVALID, 'EXECUTED']);
});

test('a scheduled end stays if the next tariff begins later', () => {
  const from = adopt(chain, hourly());
  runUntil(chain, from);
  voteOn(chain, [tariffPut(chain, null)]);
  const november = adopt(chain, tariffOf());
  expect(scheduleIn(chain).map(({ fromMs, tariff }) => [fromMs, tariff !== null])).toEqual([
    [from, true],
    [from + HOUR_MS, false],
    [november, true],
  ]);
  report(chain, from, byAll([]));
  expect(meterOf(chain).open?.fromMs).toBe(Date.UTC(2025, 10, 1));
});

describe('with a tariff, a majority', () => {
  const observedBy = (...observers: OrgId[]): ConfigChange => {
    const before = stored<ClusterRecord>(chain, clusterKey(CLUSTER))!;
    return { type: 'cluster-put', cluster: { ...before, observers }, replaces: versionHash(sha256, before) };
  };

  test('cannot change who votes for a payer, but for others', () => {
    adopt(chain, tariffOf());
    const joins = (org: OrgId, name: string, role: 'member' | 'auditor'): ConfigChange => ({
      type: 'member-put',
      org,
      member: { name, key: signerOf(name).publicKey, roles: [role] },
      replaces: null,
    });
    const eve = chain.app.organisation(beta)!.members[2]!;
    const changes: ConfigChange[] = [
      joins(beta, 'puppet', 'member'),
      { type: 'member-put', org: beta, member: { ...eve, roles: ['member'] }, replaces: versionHash(sha256, eve) },
      { type: 'votes-required-put', org: beta, from: 1, votesRequired: 2 },
      joins(beta, 'reader', 'auditor'),
      joins(delta, 'colleague', 'member'),
    ];
    const states = changes.map((change) => voteOn(chain, [change], ['alpha', 'gamma', 'delta']));
    expect(states).toEqual(['OPEN', 'OPEN', 'OPEN', 'EXECUTED', 'EXECUTED']);
  });

  test('cannot take away observers that are needed, nor add some that the payers pay', () => {
    voteOn(chain, [observedBy(alpha, beta, gamma)]);
    const from = adopt(chain, hourly({ operatorFee: '1' }));
    expect(voteOn(chain, [observedBy(alpha, beta)])).toBe(INVALID);
    expect(voteOn(chain, [observedBy(alpha, beta, gamma, delta)])).toBe('EXECUTED');
    report(chain, from, byAll([]));
    expect(new Set(statementOf(chain).lines.map(({ provider }) => provider))).toEqual(new Set([alpha, beta, gamma]));
  });
});

describe('a dispute', () => {
  const REFUSED = 'REFUSED METERING_DISPUTE';
  const dispute = (org: OrgId, line: number, member = 'ann'): string =>
    chain.verdict({
      kind: 'dispute',
      org,
      member,
      cluster: CLUSTER,
      period: '2025-10-09T09:00:00Z',
      line,
      reason: 'no',
    });

  test('is for a voting member of a party of the line, once, and changes no statement', () => {
    expect(dispute(gamma, 2)).toBe(REFUSED);
    const statement = firstStatement(chain);
    expect([dispute(gamma, 1), dispute(beta, 3)]).toEqual([REFUSED, REFUSED]);
    expect(dispute(beta, 1, 'eve')).toBe('REFUSED GOVERNANCE_ROLE');
    expect([dispute(beta, 1), dispute(beta, 1, 'bob'), dispute(alpha, 1)]).toEqual(['DONE OK', REFUSED, 'DONE OK']);
    expect(stored<Remarks>(chain, remarksKey(CLUSTER, statement.period))?.disputes).toHaveLength(2);
    expect(statementOf(chain)).toEqual(statement);
  });

  test('is possible for 14 days', () => {
    chain.nowMs = firstStatement(chain).issuedMs + 14 * DAY_MS;
    expect([dispute(beta, 1), dispute(alpha, 1)]).toEqual(['DONE OK', REFUSED]);
  });
});

describe('a correction', () => {
  const correction = (changes: Partial<Correction> = {}): ConfigChange => ({
    type: 'correction-put',
    cluster: CLUSTER,
    correction: {
      period: '2025-10-09T09:00:00Z',
      payer: beta,
      provider: alpha,
      amount: '-12.5',
      currency: 'EUR',
      reason: 'outage',
      ...changes,
    },
  });

  test('needs the yes of whoever loses by it, and is a line of the next statement only', () => {
    const first = firstStatement(chain);
    expect(voteOn(chain, [correction({ amount: '3' })], ['alpha', 'gamma', 'delta'])).toBe('OPEN');
    expect(voteOn(chain, [correction()], ['beta', 'gamma', 'delta'])).toBe('OPEN');
    chain.vote('alpha', 3);
    report(chain, first.untilMs, byAll([]));
    expect(statementOf(chain)).toMatchObject({
      lines: [{ type: 'correction', payer: beta, provider: alpha, amount: '-12.50', proposal: 3 }],
      transfers: [{ from: alpha, to: beta, amount: '12.50' }],
    });
    expect(statementOf(chain, first.period)).toEqual(first);
    report(chain, first.untilMs + HOUR_MS, byAll([]));
    expect(statementOf(chain).lines).toEqual([]);
    expect(voteOn(chain, [correction({ amount: '-12.50' })])).toBe(INVALID);
  });

  test.each<Partial<Correction>>([
    { period: '2025-09' },
    { currency: 'USD' },
    { amount: '0.001' },
    { amount: '-0' },
    { payer: alpha },
    { payer: 'omega' as OrgId },
  ])('with %o is refused', (changes) => {
    firstStatement(chain);
    expect(voteOn(chain, [correction(changes)])).toBe(INVALID);
  });

  test('is refused when no statement follows', () => {
    const { untilMs } = firstStatement(chain);
    voteOn(chain, [tariffPut(chain, null)]);
    report(chain, untilMs, byAll([]));
    expect(voteOn(chain, [correction()])).toBe(INVALID);
  });
});
