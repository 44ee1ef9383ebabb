import { utf8Decode } from '../../../../src/codec/index.ts';
import { meterKey, statementKey, tariffsKey } from '../../../../src/modules/metering/state-keys.ts';
import { itemsOf, tariffAt } from '../../../../src/modules/metering/tariff.ts';
import type { Meter, ScheduledTariff, Statement, Tariff } from '../../../../src/modules/metering/types.ts';
import type { OrgId, ValidatorId } from '../../../../src/types/brand.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { CLUSTER, hashOf, ORGS, type TestChain } from '../../state-machine/test-chain.ts';

export const [alpha, beta, gamma, delta] = ORGS as readonly string[] as [OrgId, OrgId, OrgId, OrgId];
export const HOUR_MS = 3_600_000;
export const DAY_MS = 24 * HOUR_MS;
export const CORE_HOUR = 3_600_000;
export const GIB_HOUR = 3_600 * 1_024;
export const POOL_LABEL = 'node-restriction.kubernetes.io/pool=general';

/** A reading has cpu, memory and storage of shop, then those of rest. */
export function tariffOf(changes: Partial<Tariff> = {}): Tariff {
  const prices = [
    { resource: 'cpu', price: '0.04' },
    { resource: 'memory', price: '0.005' },
  ];
  return {
    currency: 'EUR',
    decimals: 2,
    basis: 'requests',
    accounts: [
      { name: 'shop', payer: beta, namespaces: ['shop-*'] },
      { name: 'rest', payer: gamma, namespaces: ['*'] },
    ],
    pools: [
      { name: 'general', provider: alpha, nodeLabel: POOL_LABEL, prices },
      { name: 'disks', provider: gamma, storageClass: 'fast', prices: [{ resource: 'storage', price: '0.0002' }] },
    ],
    podMinimum: { millicores: 10, mebibytes: 16 },
    operatorFee: '0',
    subsidies: [],
    tolerancePercent: '2',
    windowMs: HOUR_MS,
    graceMs: 15 * 60_000,
    ...changes,
  };
}

export function stored<T>({ app }: TestChain, key: string): T | undefined {
  const bytes = app.stateGet(key);
  return bytes === undefined ? undefined : (JSON.parse(utf8Decode(bytes)) as T);
}

export const meterOf = (chain: TestChain): Meter => stored<Meter>(chain, meterKey(CLUSTER))!;
export const scheduleIn = (chain: TestChain): readonly ScheduledTariff[] => stored(chain, tariffsKey(CLUSTER)) ?? [];
export const statementOf = (chain: TestChain, period = meterOf(chain).latest ?? ''): Statement =>
  stored<Statement>(chain, statementKey(CLUSTER, period))!;

export const tariffPut = (chain: TestChain, tariff: Tariff | null): ConfigChange => ({
  type: 'tariff-put',
  cluster: CLUSTER,
  tariff,
  replaces: scheduleIn(chain).at(-1)?.hash ?? null,
});

/** The first of these organisations proposes, and all approve in one block. Returns the state of the proposal, or why there is none. */
export function voteOn(chain: TestChain, changes: readonly ConfigChange[], orgs: readonly string[] = ORGS): string {
  const verdict = chain.configure(orgs[0] ?? '', changes);
  if (verdict !== 'DONE OK') return verdict;
  const id = chain.app.liveProposals().at(-1)?.id ?? 0;
  chain.block(...orgs.map((org) => chain.sign(chain.ballot(org, id))));
  return chain.state(id);
}

/** Returns the start of its first period. */
export function adopt(chain: TestChain, tariff: Tariff, orgs: readonly string[] = ORGS): number {
  const state = voteOn(chain, [tariffPut(chain, tariff)], orgs);
  if (state !== 'EXECUTED') throw new Error(`the tariff is ${state}`);
  return scheduleIn(chain).at(-1)!.fromMs;
}

/** Quantities that are left out are 0. */
export function readingOf(chain: TestChain, org: string, windowFromMs: number, given: readonly number[]) {
  const inForce = tariffAt(scheduleIn(chain), windowFromMs);
  return {
    kind: 'meter-reading',
    node: org as ValidatorId,
    cluster: CLUSTER,
    windowFromMs,
    tariff: inForce?.hash ?? hashOf('no tariff'),
    quantities: inForce === undefined ? given : itemsOf(inForce.tariff).map((_, i) => given[i] ?? 0),
    unpriced: [],
  } as const;
}

/** Time passes as on a chain that works: there is a block at each deadline. */
export function runUntil(chain: TestChain, ms: number): void {
  for (let due = chain.app.nextDue(); due !== null && due.dueMs <= ms; due = chain.app.nextDue()) {
    chain.nowMs = Math.max(chain.nowMs, due.dueMs);
    chain.block();
  }
  chain.nowMs = Math.max(chain.nowMs, ms);
}

/** When the window has ended, these organisations report it in one block. */
export function report(chain: TestChain, fromMs: number, readings: Readonly<Record<string, readonly number[]>>): void {
  runUntil(chain, fromMs + (tariffAt(scheduleIn(chain), fromMs)?.tariff.windowMs ?? 0));
  const txs = Object.entries(readings).map(([org, given]) => chain.sign(readingOf(chain, org, fromMs, given)));
  if (chain.block(...txs).txs.length < txs.length) throw new Error('a reading was left out');
}

export const byAll = (quantities: readonly number[], orgs: readonly string[] = ORGS) =>
  Object.fromEntries(orgs.map((org) => [org, quantities]));

/** Of one hour. Line 1: beta owes alpha 40.00 for cpu. Line 2: gamma owes alpha 5.00 for memory. */
export function firstStatement(chain: TestChain, observers: readonly string[] = ORGS): Statement {
  const fromMs = adopt(chain, tariffOf({ periodMs: HOUR_MS }));
  report(chain, fromMs, byAll([1_000 * CORE_HOUR, 0, 0, 0, 1_000 * GIB_HOUR], observers));
  return statementOf(chain);
}
