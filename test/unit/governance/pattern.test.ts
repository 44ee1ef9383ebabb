import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { matchesGlob, pathFits, pathMeets, pathTouches } from '../../../src/governance/pattern.ts';

test.each([
  ['*-prod', 'shop-prod', true],
  ['*-prod', 'shop-test', false],
  ['*-prod', 'shop-prod-2', false],
  ['prod-*', 'my-prod-shop', false],
  ['ab*ba', 'aba', false],
  ['a*b*b', 'ab', false],
  ['a*', 'a', true],
])('P1: %s against %s is %s', (pattern, text, isMatch) => {
  expect(matchesGlob(pattern, text)).toBe(isMatch);
});

/** Every text of these characters, up to this length. */
function texts(alphabet: readonly string[], length: number): string[] {
  return length === 0 ? [''] : ['', ...texts(alphabet, length - 1).flatMap((rest) => alphabet.map((c) => c + rest))];
}

test('P1: every short pattern matches exactly the texts that its regular expression matches', () => {
  const all = texts(['a', 'b'], 6);
  for (const pattern of texts(['a', 'b', '*'], 5)) {
    const expression = new RegExp(`^${pattern.replaceAll('*', '.*')}$`);
    const wrong = all.filter((text) => matchesGlob(pattern, text) !== expression.test(text));
    expect(wrong, pattern).toEqual([]);
  }
});

test('P1: a path pattern fits the paths that its regular expression matches, and meets all that lead to one', async () => {
  const segments = (...names: string[]) => fc.array(fc.constantFrom(...names), { maxLength: 4 });
  const pointer = (names: readonly string[]): string => names.map((name) => `/${name}`).join('');
  const property = fc.property(segments('a', 'ab', '*b', '*', '**'), segments('a', 'b', 'ab'), (pattern, path) => {
    const parts = pattern.map((one) => (one === '**' ? '(/[^/]+)*' : `/${one.replace('*', '[^/]*')}`));
    const fits = (count: number): boolean => new RegExp(`^${parts.slice(0, count).join('')}$`).test(pointer(path));
    expect(pathFits(pointer(pattern), pointer(path))).toBe(fits(parts.length));
    expect(pathMeets(pointer(pattern), pointer(path))).toBe([0, 1, 2, 3, 4].some(fits));
  });
  await fc.assert(property, { numRuns: 2_000 });
});

test.each([
  ['/env/[name=DB]', '/env/0', true],
  ['/env/0', '/env/[name=DB]', true],
  ['/env/[name=DB]', '/env/[name=other]', false],
  ['/env/0', '/env/1', false],
  ['/env/DB', '/env/0', false],
  ['/env/DB', '/env/[name=DB]', false],
])('P1: a place and a key may name one element: %s touches %s is %s, and never fits', (pattern, path, touches) => {
  expect([pathTouches(pattern, path), pathFits(pattern, path)]).toEqual([touches, false]);
});
