import { describe, expect, test } from 'vitest';
import { conditionEvaluator } from '../../../../src/change/cel/evaluator.ts';
import { checkCondition } from '../../../../src/change/index.ts';
import { parseJson, utf8Encode } from '../../../../src/codec/index.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { resultOf } from './condition-result.ts';
import type { Result } from './conditions.ts';

const object = parseJson(
  utf8Encode(`{
    "one": 1, "half": 0.5, "text": "ab", "yes": true, "empty": [], "none": {}, "pair": [1, 2], "other": [1, 3], "letters": ["a", "b"],
    "map": {"a": 1}, "changed": {"a": 2}, "renamed": {"b": 1}, "odd": 9007199254740993, "even": 9007199254740992, "beyond": 9223372036854775808
  }`),
);

test.each<[string, Result]>([
  ['object.pair == object.other', false],
  ['object.letters == object.text', false],
  ['object.empty == object.none', false],
  ['object.map == object.changed', false],
  ['object.map == object.renamed', false],
  ['object.map == object.one', false],
  ['object.map == null', false],
  ['size([1]) == 1', true],
  ["(true ? 1 : object.text) == 'a'", false],
  ["(true ? [1] : [object.text])[0] == 'a'", false],
  ['object.text <= object.text && !(object.text < object.text)', true],
  ['object.odd > object.even && object.odd != object.even', true],
  ['int(object.odd) == 9007199254740993', true],
  ['object.beyond / 2.0 > 1.0', true],
  ["object.text + object.one == 'ab1'", 'fails'],
  ['size(object.pair + object.text) == 4', 'fails'],
  ['object.one + 0 == 1 && object.one * 0 == 0', true],
  ['object.one % 0 == 0', 'fails'],
  ['object.one % -1 == 0', true],
  ["string(object.yes) == 'true'", true],
  ["'a' in object.map && !('b' in object.map)", true],
  ['object.half in [0.5] && !(object.text in [0.5])', true],
  ['object.none in [0.5]', false],
  ["'0.5' in [object.half]", false],
  ['object.missing == 1 && false', false],
])('%s: %s, under every version', (condition, result) => {
  expect([6, 7].map((version) => resultOf(condition, object, null, version))).toEqual([result, result]);
});

test('a text is not found in a constant list of numbers', () => {
  expect(resultOf('object.digits in [1.0]', { digits: '1' }, null, APP_VERSION_NEWEST)).toBe(false);
});

describe('the author of a condition is told', () => {
  test.each([
    ["object.text == 'a\rb'", 'white space'],
    ['(object.one == 1', 'is not expected'],
    ['object.pair[0 == 1', 'is not expected'],
    ['object.one in [1 2]', 'is not expected'],
    ['size(object.text, 2) == 1', 'size() needs one argument'],
    ['!1', '"!" does not apply to int'],
    ['[[1], [object.one]].all(a, true)', 'list(int) and list(dyn)'],
  ])('about %j: %s', (condition, message) => {
    expect(() => checkCondition(condition, APP_VERSION_NEWEST)).toThrow(message);
  });

  test('up to 80 characters of the mistake, and beyond that its beginning and its end', () => {
    const mistake = (length: number): string => `1 == '${'a'.repeat(length - 7)}'`;
    expect(() => checkCondition(mistake(80), APP_VERSION_NEWEST)).toThrow(mistake(80));
    expect(() => checkCondition(mistake(81), APP_VERSION_NEWEST)).toThrow('a ... a');
  });
});

// Blocks check conditions, so all nodes must draw each line at the same place.
test.each<[string, (more: number) => string]>([
  ['levels', (more) => `${'('.repeat(31 + more)}true${')'.repeat(31 + more)}`],
  ['operations in a row', (more) => `1${' + 1'.repeat(199 + more)} == 1`],
])('P9 a condition is accepted up to the limit for %s, and refused above it', (what, condition) => {
  expect(() => checkCondition(condition(0), APP_VERSION_NEWEST)).not.toThrow();
  expect(() => checkCondition(condition(1), APP_VERSION_NEWEST)).toThrow(what);
});

test('P9 a type may be nested up to its limit, and no deeper', () => {
  const wrap = (levels: number): string => `.map(a, ${'['.repeat(levels)}a${']'.repeat(levels)})`;
  const nested = (more: number): string => `[1]${wrap(22).repeat(9)}${wrap(more)}.all(a, true)`;
  expect(() => checkCondition(nested(0), APP_VERSION_NEWEST)).not.toThrow();
  expect(() => checkCondition(nested(1), APP_VERSION_NEWEST)).toThrow('too complex');
});

test('a value cannot be compared with a list of itself', () => {
  expect(() => checkCondition('[].all(a, a == [a] || a == [[a]])', APP_VERSION_NEWEST)).toThrow('does not apply');
});

test.each([6, 7])('P9 under version %i, a condition may take exactly a million steps', (version) => {
  // Three steps, and one for ten characters.
  const holds = (length: number): boolean =>
    conditionEvaluator('x'.repeat(length), null, version)("object.startsWith('y')");
  expect([holds(9_999_970), holds(9_999_980)]).toEqual([false, true]);
});
