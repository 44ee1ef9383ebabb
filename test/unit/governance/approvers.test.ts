import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { parsePolicySpec } from '../../../src/governance/policy-parse.ts';
import { fillSeats } from '../../../src/governance/teams/seats.ts';
import { APP_VERSION_NEWEST } from '../../../src/ledger/app-version.ts';

const PEOPLE = ['a', 'b', 'c', 'd', 'e'];

/** Tries every assignment. */
function mostFilled([seat, ...others]: readonly string[][], free: readonly string[]): number {
  if (seat === undefined) return 0;
  const taken = free
    .filter((one) => seat.includes(one))
    .map(
      (one) =>
        1 +
        mostFilled(
          others,
          free.filter((other) => other !== one),
        ),
    );
  return Math.max(mostFilled(others, free), ...taken);
}

test('as many seats are filled as any assignment fills, by the earliest candidates, and nobody has two', async () => {
  const group = fc.record({ people: fc.subarray(PEOPLE), count: fc.integer({ min: 1, max: 2 }) });
  await fc.assert(
    fc.property(fc.array(group, { maxLength: 4 }), fc.shuffledSubarray(PEOPLE), fc.nat(5), (groups, candidates, n) => {
      const holders = fillSeats(
        groups.map(({ people, count }) => ({ count, admits: (one: string) => people.includes(one) })),
        candidates,
      );
      const seats = groups.flatMap(({ people, count }) => Array.from({ length: count }, () => people));
      const first = candidates.slice(0, n);
      expect(holders.flat().filter((one) => first.includes(one))).toHaveLength(mostFilled(seats, first));
      expect(new Set(holders.flat()).size).toBe(holders.flat().length);
      expect(
        groups.every(
          ({ people, count }, i) => holders[i]!.length <= count && holders[i]!.every((one) => people.includes(one)),
        ),
      ).toBe(true);
    }),
    { numRuns: 300 },
  );
});

const parsed = (require: object) => parsePolicySpec({ clusters: ['*'], match: [{}], require }, APP_VERSION_NEWEST);

test.each([{}, { signedAuthor: false }, { excludeAuthor: 'none' }, { approvals: 2 }])(
  'a printed policy with approvers and %j reads as the same policy',
  (more) => {
    const spec = parsed({ approvers: [{ teams: ['database'] }], ...more });
    expect(parsePolicySpec(spec, APP_VERSION_NEWEST)).toEqual(spec);
  },
);

test.each([
  [{ approvals: 0 }, 'at least 1'],
  [{ approvers: [] }, '1 to 8 entries'],
  [{ approvers: null }, '1 to 8 entries'],
  [{ approvers: [{ count: 1 }] }, 'teams or members'],
  [{ approvers: [{ team: 'a' }] }, 'approvers[0].team'],
  [{ approvers: [{ teams: ['a/b'] }] }, 'name of a team'],
  [{ approvers: [{ members: ['bob'] }] }, 'ORG/NAME'],
  [{ approvers: [{ teams: ['a'], count: 0 }] }, 'at least 1'],
  [{ approvers: [{ teams: ['a'], count: 17 }] }, 'at most 16'],
])('%j is refused: %s', (require, words) => {
  expect(() => parsed(require)).toThrow(words);
});
