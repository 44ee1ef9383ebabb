import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { isChainError } from '../../../src/errors/chain-error.ts';
import { checkPattern, matchesPattern } from '../../../src/governance/reasons/matcher.ts';
import { REASON_MAX } from '../../../src/schema/limits.ts';

test.each([
  ['SHOP-[0-9]+', ['SHOP-7', 'SHOP-7: new prices', 'see\nSHOP-12'], ['', 'SHOP-', 'shop-7', 'SHOP-٣']],
  [String.raw`^(SHOP|INC)-\d{2,3}\b`, ['INC-12: night', 'SHOP-123'], ['see INC-12', 'a\nINC-12', 'INC-1', 'INC-1234']],
  [String.raw`(?i)\bchg[^a-c]$`, ['CHGd', 'a chg😀'], ['CHGB', 'xchgd', 'chgd\n']],
  [
    String.raw`https://git\.example\.org/\S+|#[\d-]+?`,
    ['https://git.example.org/7', '#-'],
    ['https://gitxexample.org/7'],
  ],
])('%s matches a part of the reason', (pattern, matching, others) => {
  expect([...matching, ...others].filter((reason) => matchesPattern(pattern, reason))).toEqual(matching);
});

test.each([
  ['', 'matches an empty reason'],
  ['[0-9]*', 'matches an empty reason'],
  ['SHOP-1|', 'matches an empty reason'],
  ['SHOP-[0-9', 'a [ is not closed'],
  ['(SHOP', 'a ( is not closed'],
  ['SHOP)', 'a ) has no ('],
  ['*SHOP', 'a * has nothing to repeat'],
  ['a++', 'a + has nothing to repeat'],
  ['a{,3}', 'must begin a count'],
  ['a{3,2}', 'the smaller number first'],
  ['[9-0]', 'runs backwards'],
  ['[]a]', 'lists no character'],
  ['[[:digit:]]', 'write [0-9]'],
  ['(?=a)a', 'lookahead'],
  ['(?<!a)b', 'lookbehind'],
  ['(?<id>a)', 'named groups'],
  [String.raw`(a)\1`, 'backreferences'],
  [String.raw`\p{L}`, String.raw`\p is not supported`],
  ['a\\', 'ends with a \\'],
  ['a\u001B', 'control character'],
  ['a'.repeat(257), 'more than 256 characters'],
  ['(a{20}){20}', 'more than 256 parts'],
  ['a((((){99}){99}){99}){99}', 'more than 256 parts'],
  [`a{${'9'.repeat(200)}}`, 'more than 256 parts'],
])('refuses the pattern %j', (pattern, words) => {
  expect(() => checkPattern(pattern)).toThrow(words);
});

// A matcher that backtracks would never finish.
test.each(['(a+)+b', '(a|aa)*b', '(.*){50}b', '((a*)*)*b'])('%s reads the longest reason once', (pattern) => {
  expect(matchesPattern(pattern, 'a'.repeat(REASON_MAX))).toBe(false);
});

const PIECES = String.raw`a a b B 1 - . \. \d \W \s \b ^ $ | ( ( (?: ) ) ) [ [^ ] a-b [a1] [^a] * + ? {2} {1,} {0,2} { \ 😀`;

test('a random pattern is refused with a reason, or matches what JavaScript matches', async () => {
  const patterns = fc.string({ unit: fc.constantFrom(...PIECES.split(' ')), maxLength: 8 });
  const texts = fc.array(fc.string({ unit: fc.constantFrom(...'aabB1-. \n'.split(''), '😀'), maxLength: 6 }), {
    minLength: 5,
  });
  let compared = 0;
  const agrees = fc.property(patterns, fc.boolean(), texts, (pattern, ignoresCase, all) => {
    const ours = `${ignoresCase ? '(?i)' : ''}${pattern}`;
    let theirs: RegExp;
    try {
      matchesPattern(ours, '');
      theirs = new RegExp(pattern, ignoresCase ? 'iu' : 'u');
    } catch (error) {
      // JavaScript is stricter about a lone ] or }, and about needless backslashes.
      if (isChainError(error, 'GOVERNANCE_POLICY_PATTERN') || error instanceof SyntaxError) return;
      throw error;
    }
    compared += 1;
    expect(all.map((text) => matchesPattern(ours, text))).toEqual(all.map((text) => theirs.test(text)));
  });
  await fc.assert(agrees, { numRuns: 4_000 });
  expect(compared).toBeGreaterThan(500);
});
