import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { gapsOf, type Gap } from '../../../../src/modules/gaps/gaps.ts';
import { HEARTBEAT_MS } from '../../../../src/modules/gaps/timeline.ts';
import { CANARY_STATES, type CanaryState } from '../../../../src/modules/gaps/types.ts';

const LENGTH = 8;
const SYMBOLS: Readonly<Record<string, CanaryState>> = { '+': 'proven', '-': 'unproven', c: 'closed' };

/** Each observer has one state for each millisecond, or none. */
function gaps(all: readonly (readonly (CanaryState | undefined)[])[], needed: number, nowMs = LENGTH): readonly Gap[] {
  const timelines = new Map(
    all.map((states, org) => [
      String(org),
      { transitions: states.flatMap((state, atMs) => (state ? [{ atMs, state }] : [])), throughMs: states.length },
    ]),
  );
  return gapsOf(timelines, [{ fromMs: 0, observers: [...timelines.keys()], needed }], nowMs);
}

const drawn = (...lines: readonly string[]) => lines.map((line) => line.split('').map((symbol) => SYMBOLS[symbol]));

test.each([
  ['a rolling restart', ['+--++++', '++--+++', '+++--++', '++++--+'], []],
  ['an installation', ['++++', ' +++', '   +', '    '], []],
  ['a gate that was closed while two observers were down', ['++c', '++c', '+--', '+--'], []],
  ['an outage, from which one node never returns', ['+---+++', '++---++', '+-----+', '+'], [{ sinceMs: 2, untilMs: 4 }]],
  ['one of only two observers', ['++--', '    '], [{ sinceMs: 2, untilMs: null }]],
])('the gaps of %s', (_what, lines, expected) => {
  expect(gaps(drawn(...lines), 2)).toEqual(expected);
}); // prettier-ignore

test('an observer whose heartbeat is overdue vouches for nothing since its last report', () => {
  expect(gaps(drawn('+++'), 1, HEARTBEAT_MS + 60_000)).toEqual([]);
  expect(gaps(drawn('+++'), 1, 2 * HEARTBEAT_MS)).toEqual([{ sinceMs: 3, untilMs: null }]);
  expect(gaps(drawn('++c'), 1, 2 * HEARTBEAT_MS)).toEqual([]);
});

test('P4 f liars can neither hide a gap nor invent one', async () => {
  const lies = fc.array(fc.array(fc.constantFrom(...CANARY_STATES, undefined), { maxLength: LENGTH }), {
    maxLength: 3,
  });
  const truth = fc.array(fc.constantFrom<CanaryState>('proven', 'unproven'), { minLength: LENGTH, maxLength: LENGTH });
  await fc.assert(
    fc.property(lies, truth, fc.nat(4), (liars, states, spare) => {
      const needed = liars.length + 1;
      const found = gaps([...liars, ...Array.from({ length: needed + spare }, () => states)], needed);
      const isInGap = (atMs: number): boolean =>
        found.some(({ sinceMs, untilMs }) => sinceMs <= atMs && atMs < (untilMs ?? Infinity));
      expect(states.map((_, atMs) => (isInGap(atMs) ? 'unproven' : 'proven'))).toEqual(states);
    }),
    { seed: 1, numRuns: 500 },
  );
});
