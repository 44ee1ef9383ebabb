import { expect, test } from 'vitest';
import { setChangeProblem } from '../../../src/math/set-change.ts';

const problem = (before: number, after: number, changed: number, live: number, max = 23): string =>
  setChangeProblem({ before, after, changed, live, max })?.replace(/\d+/g, 'n') ?? '';

test.each([
  // A third of the validators and one more faulty one could fork the chain, so a third never changes at once.
  [6, 6, 1, ''],
  [6, 6, 2, 'it changes n of n validators; less than a third may change at once'],
  [7, 7, 2, ''],
  [7, 7, 3, 'it changes n of n validators; less than a third may change at once'],
  [4, 5, 1, ''],
  [4, 4, 2, 'it changes n of n validators; less than a third may change at once'],
  // Such a set tolerates no fault anyway, and no change would be small enough.
  [3, 4, 1, ''],
  [1, 2, 1, ''],
])('P7: of %i validators, %i after it, %i may change at once or not', (before, after, changed, expected) => {
  expect(problem(before, after, changed, after)).toBe(expected);
});

test.each([
  [3, 2],
  [4, 2],
  [6, 4],
])('of %i validators more than two thirds must be live to decide: %i are too few, one more is enough', (n, live) => {
  expect(problem(n, n, 1, live)).toContain('took part recently');
  expect(problem(n, n, 1, live + 1)).toBe('');
});

test('there is at least one validator, and at most as many as a checkpoint has lines', () => {
  expect(problem(1, 0, 1, 0)).toBe('no validator would be left');
  expect(problem(22, 23, 1, 23)).toBe('');
  expect(problem(23, 24, 1, 24)).toBe('there would be more than n validators');
});
