import { expect, test } from 'vitest';
import { allOf, anyOf, counted, someOf } from '../../../src/codec/english.ts';

test('a list has its conjunction only before the last item', () => {
  expect([[], ['a'], ['a', 'b'], ['a', 'b', 'c']].map(allOf)).toEqual(['', 'a', 'a and b', 'a, b and c']);
  expect(anyOf(['a', 'b', 'c'])).toBe('a, b or c');
});

test('a long list names its first items and counts the others', () => {
  expect(someOf(['a', 'b', 'c'], 3)).toBe('a, b and c');
  expect(someOf(['a', 'b', 'c', 'd'], 2)).toBe('a, b and 2 more');
  expect(someOf(['a'], 2, 7)).toBe('a and 6 more');
});

test('only a count of one takes the singular', () => {
  expect([0, 1, 2].map((count) => counted(count, 'vote'))).toEqual(['0 votes', '1 vote', '2 votes']);
  expect(counted(2, 'policy', 'policies')).toBe('2 policies');
});
