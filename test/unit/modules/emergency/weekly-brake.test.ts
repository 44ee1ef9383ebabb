import { expect, test } from 'vitest';
import { PLANNED_BRAKES_KEY } from '../../../../src/modules/emergency/state-keys.ts';
import type { Period } from '../../../../src/modules/emergency/types.ts';
import { KEY } from '../../../../src/execution/state-keys.ts';
import { stateDocument } from '../../../../src/replica/state-document.ts';
import { alone, type TestChain } from '../../state-machine/test-chain.ts';
import { GovernedObject } from '../admission/results/governed-object.ts';
import { decide } from '../committee/set-changes.ts';
import { emergencyGenesis, HOUR_MS, planBrake, weeklyPlanOf } from './acts.ts';

const DAY_MS = 24 * HOUR_MS;
const PERIODS = [10_000, 30_000, 50_000].map((ms): Period => [ms, ms + 10_000]);
const plannedIn = (chain: TestChain) => stateDocument(chain.app, PLANNED_BRAKES_KEY) ?? [];
const duesIn = (chain: TestChain) =>
  (stateDocument(chain.app, KEY.due)?.due ?? []).filter(({ id }) => id.startsWith('planned-brake'));

/** An approved change waits, and a brake has three periods of 10 s. */
function planned() {
  const web = new GovernedObject({ chain: alone(emergencyGenesis()).ready() });
  const { chain } = web;
  web.voted({ image: 'v1' });
  web.approve(web.request({ image: 'v2' }).proposal);
  const startMs = chain.nowMs;
  expect(decide(chain, [weeklyPlanOf(chain, PERIODS)])).toBe('EXECUTED');
  const brake = plannedIn(chain)[0]!.id;
  return {
    chain,
    startMs,
    brake,
    skip: (sinceMs: number, untilMs: number) =>
      decide(chain, [{ type: 'brake-end', brake, untilMs: startMs + sinceMs, resumesMs: startMs + untilMs }]),
    /** The end that a refusal would name then. */
    stopsAt(ms: number): number | undefined {
      chain.nowMs = startMs + ms;
      const stop = chain.app.brakeOn(web.change(web.live, { image: 'v2' }));
      return stop === null ? undefined : stop.untilMs - startMs;
    },
  };
}

test('a weekly brake stops changes only in its periods, and names the end of the running one', () => {
  const brake = planned();
  const ends = [9_999, 10_000, 19_999, 20_000, 30_000, 45_000, 59_999, 60_000].map((ms) => brake.stopsAt(ms));
  expect(ends).toEqual([undefined, 20_000, 20_000, undefined, 40_000, undefined, 60_000, undefined]);
});

test('only the next period asks for blocks, also after an outage, and the brake leaves the state after the last', () => {
  const { chain, startMs } = planned();
  const dues = [0, 10_000, 45_000, 60_000].map((ms) => {
    chain.nowMs = Math.max(chain.nowMs, startMs + ms);
    chain.block();
    return duesIn(chain).map(({ dueMs }) => dueMs - startMs);
  });
  expect([dues, plannedIn(chain)]).toEqual([[[10_000, 20_000], [20_000], [50_000, 60_000], []], []]);
});

test('a vote skips a coming or a running period, and the others hold', () => {
  const brake = planned();
  expect(brake.skip(30_000, 40_000)).toBe('EXECUTED');
  expect(brake.stopsAt(12_000)).toBe(20_000);
  expect(brake.skip(10_000, 20_000)).toBe('EXECUTED');
  expect([15_000, 35_000, 55_000].map((ms) => brake.stopsAt(ms))).toEqual([undefined, undefined, 60_000]);
});

test('no vote skips a part of a period, several, one that is over or skipped, or a brake that does not recur', () => {
  const brake = planned();
  const { chain } = brake;
  brake.skip(50_000, 60_000);
  brake.stopsAt(25_000);
  const single = planBrake(chain, DAY_MS, 2 * DAY_MS);
  const { sinceMs: untilMs, untilMs: resumesMs } = plannedIn(chain).at(-1)!;
  for (const verdict of [
    brake.skip(30_000, 35_000),
    brake.skip(30_000, 60_000),
    brake.skip(10_000, 20_000),
    brake.skip(50_000, 60_000),
    decide(chain, [{ type: 'brake-end', brake: single, untilMs, resumesMs }]),
  ])
    expect(verdict).toContain('GOVERNANCE_CONFIG_INVALID');
});

test('a release between two periods ends all the others', () => {
  const brake = planned();
  brake.stopsAt(25_000);
  expect(decide(brake.chain, [{ type: 'brake-end', brake: brake.brake, untilMs: 0 }])).toBe('EXECUTED');
  expect([brake.stopsAt(35_000), duesIn(brake.chain)]).toEqual([undefined, []]);
});

const nights = (count: number) => Array.from({ length: count }, (_, i): Period => [i * DAY_MS, i * DAY_MS + HOUR_MS]);

// prettier-ignore
test.each<[string, readonly Period[], string, object?]>([
  ['every night of a year', nights(366), 'EXECUTED'],
  ['more than a year', nights(367), 'GOVERNANCE_CONFIG_INVALID'],
  ['periods that touch', [[0, HOUR_MS], [HOUR_MS, DAY_MS]], 'GOVERNANCE_CONFIG_INVALID'],
  ['periods out of order', [[0, 1], [4, 5], [2, 3], [6, DAY_MS]], 'GOVERNANCE_CONFIG_INVALID'],
  ['an empty period', [[0, 0], [1, DAY_MS]], 'GOVERNANCE_CONFIG_INVALID'],
  ['a period of 91 days', [[0, 91 * DAY_MS]], 'GOVERNANCE_CONFIG_INVALID'],
  ['a start before the first period', nights(2), 'GOVERNANCE_CONFIG_INVALID', { fromMs: 1 }],
])('the chain checks the periods: %s', (_case, periods, verdict, more) => {
  const chain = alone(emergencyGenesis()).ready();
  expect(decide(chain, [{ ...weeklyPlanOf(chain, periods), ...more }])).toContain(verdict);
});

test('rules 11 know neither weekly brakes nor skips', () => {
  const chain = alone(emergencyGenesis({ appVersion: 11 })).ready();
  const skip = { type: 'brake-end', brake: planBrake(chain, 0, DAY_MS), untilMs: 1, resumesMs: 2 } as const;
  for (const change of [weeklyPlanOf(chain, PERIODS), skip]) expect(decide(chain, [change])).toContain('LEDGER_RULES');
});
