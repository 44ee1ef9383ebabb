import { createHash } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { attestRequest, checkCondition, type AttestContext } from '../../../../src/change/index.ts';
import { conditionEvaluator } from '../../../../src/change/cel/evaluator.ts';
import { parseJson, utf8Encode } from '../../../../src/codec/index.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { codeOf } from '../../ledger/refusal.ts';
import { policyOf } from '../../governance/policy-fixtures.ts';
import type { Json } from '../../../../src/types/json.ts';
import { Prng } from '../../../sim/world/prng.ts';
import { resultOf } from './condition-result.ts';
import { CONDITIONS, CORRECTED, ILL_TYPED, NEW_ORDER, OLD_ORDER, type Result } from './conditions.ts';
import { randomCondition, randomSpec } from './random-conditions.ts';
import { context } from '../reviews.ts';

const json = (value: unknown): Json => parseJson(utf8Encode(JSON.stringify(value)));
const judge = (condition: string, appVersion: number): Result =>
  resultOf(condition, json(NEW_ORDER), json(OLD_ORDER), appVersion);

test.each(CONDITIONS)('%s: %s', (condition, result) => {
  expect([judge(condition, 6), judge(condition, APP_VERSION_NEWEST)]).toEqual([result, result]);
});

test.each(CORRECTED)('%s: %s, and up to version 6 %s', (condition, result, before) => {
  expect([judge(condition, APP_VERSION_NEWEST), judge(condition, 6)]).toEqual([result, before]);
});

test('has() is false for the old object of a CREATE, and -0 is a double', () => {
  const object = parseJson(utf8Encode('{"zero":-0}'));
  const results = (condition: string) => [7, 6].map((version) => resultOf(condition, object, null, version));
  expect(results('has(oldObject.spec)')).toEqual([false, 'fails']);
  expect(results('has(oldObject.spec.price)')).toEqual(['fails', 'fails']);
  expect(results('object.zero + 1 == 2')).toEqual(['fails', false]);
});

test.each(ILL_TYPED)('%s is refused under every version, and holds under version 7', (condition, message) => {
  for (const version of [4, 7]) expect(() => checkCondition(condition, version)).toThrow(message);
  expect(conditionEvaluator(json(NEW_ORDER), json(OLD_ORDER), APP_VERSION_NEWEST)(condition)).toBe(true);
});

test('a condition that only version 7 can read is refused before it', () => {
  const smallest = 'object.spec.price > -9223372036854775808';
  expect(() => checkCondition(smallest, 7)).not.toThrow();
  expect(() => checkCondition(smallest, 6)).toThrow('too large');
});

test('types that are very large or deep are refused, and long plain conditions are not', () => {
  const names = Array.from({ length: 28 }, (_, i) => `v${i}`);
  // Each is a map from the next to the next.
  const doubling = [
    "v27 == ''",
    ...names
      .slice(1)
      .map((next, i) => `v${i}[${next}] == ${next}`)
      .toReversed(),
  ];
  const large = `${names.map((name) => `[].all(${name}, `).join('')}${doubling.join(' && ')} && v0 == v0${')'.repeat(28)}`;
  const deep = `[1]${`.map(a, ${'['.repeat(28)}a${']'.repeat(28)})`.repeat(30)} == []`;
  for (const condition of [large, deep])
    expect(() => checkCondition(condition, APP_VERSION_NEWEST)).toThrow('too complex');
  for (const part of ['a', 'a<a', 'a[a]', 'a+a in a'])
    checkCondition(`object.all(a,${`${part}||`.repeat(2_020 / (part.length + 2))}a)`, APP_VERSION_NEWEST);
});

describe('P9: up to version 6, conditions give what version 94f669a computes', () => {
  test('for generated conditions and objects', () => {
    const prng = new Prng(6);
    const object = (): Json => parseJson(utf8Encode(`{"spec":${randomSpec(prng)}}`));
    const results = Array.from({ length: 5_000 }, () => resultOf(randomCondition(prng), object(), object(), 6));
    // After a change of the generator, compute this with src/change/cel/evaluator.ts of that release.
    expect(createHash('sha256').update(results.join()).digest('hex')).toBe(
      'a4706752e6197cd9a0372faccf08a8e299faf42c4e2c12043b5cd2c1ac56e558',
    );
  });

  test('at the end of the budget', () => {
    const condition = "object.list.exists(a, (a.b || true) && object.text.contains('y') || -a in [size(object.text)])";
    const holds = (length: number): boolean =>
      conditionEvaluator({ list: Array.from({ length }, () => 1), text: 'x'.repeat(995) }, null, 6)(condition);
    expect([holds(3_246), holds(3_247)]).toEqual([false, true]);
  });
});

test.each([
  '',
  'object.spec.',
  'object.spec.price = 1',
  'objects.spec',
  'object.spec.price == 1)',
  "object.spec.phase == 'shipped",
  "object.spec.phase.matches('^s')",
  'has(object)',
  'object.spec.items.all(i)',
  'i == 1 || object.spec.items.all(i, true)',
  'size(1, 2) == 1',
  '99999999999999999999 > 1',
  `${'('.repeat(1_000)}true${')'.repeat(1_000)}`,
  `${'!'.repeat(2_000)}true`,
])('"%s" cannot be judged', (condition) => {
  expect(codeOf(() => checkCondition(condition, APP_VERSION_NEWEST))).toBe('GOVERNANCE_POLICY_WHEN');
});

test.each([6, 7])('under version %i, a condition that takes too many steps counts as true, soon', (version) => {
  const many = json({ list: Array.from({ length: 3_000 }, (_, i) => i) });
  const startedMs = performance.now();
  for (const condition of [
    'object.list.exists(a, object.list.exists(b, a + b < 0))',
    'object.list.all(a, object.list.all(b, b.missing == 1))',
    `${'object.list.map(a, object.list + '.repeat(8)}object.list${')'.repeat(8)} == []`,
  ])
    expect(conditionEvaluator(many, null, version)(condition), condition).toBe(true);
  expect(performance.now() - startedMs).toBeLessThan(10_000);
  expect(conditionEvaluator(many, null, version)('object.list.exists(a, a < 0)')).toBe(false);
});

const namespace = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'order', namespace: 'prod' } };
const request = (old: object, changed: object, more: object = {}): Json =>
  json({
    uid: 'u',
    kind: { group: '', version: 'v1', kind: 'ConfigMap' },
    resource: { group: '', version: 'v1', resource: 'configmaps' },
    name: 'order',
    namespace: 'prod',
    operation: 'UPDATE',
    userInfo: { username: 'alice', groups: [] },
    object: { ...namespace, ...changed },
    oldObject: { ...namespace, ...old },
    dryRun: false,
    options: null,
    ...more,
  });

test('a change names the policies whose condition is false', () => {
  const policy = (when: string, name: string) =>
    policyOf({ clusters: ['*'], match: [{ resources: [{ group: '', resource: 'configmaps' }] }], when }, name);
  const policies = [
    policy("object.data.phase == 'paid'", 'pay'),
    policy("object.data.phase == 'shipped'", 'ship'),
    policy('object.data.missing == 1', 'fails'),
    policy("object.data.phase != oldObject.data.phase && object.data.phase == 'lost'", 'lose'),
  ];
  const attributesOf = (given: Json, more: Partial<AttestContext> = { policies }) =>
    attestRequest(given, { ...context, ...more }).attestation.attributes;
  const changed = request({ data: { phase: 'ordered' } }, { data: { phase: 'shipped' } });
  expect(attributesOf(changed).unmet).toEqual(['lose', 'pay']);
  // The format has room for 64. The others count as met.
  const many = Array.from({ length: 65 }, (_, i) => policy('false', `never-${i}`));
  expect(attributesOf(changed, { policies: many }).unmet).toHaveLength(64);
  expect(attributesOf(changed, {})).not.toHaveProperty('unmet');
  const illTyped = { policies: [policy("size(object.data) == '2'", 'off')] };
  expect(attributesOf(changed, { ...illTyped, appVersion: 6 }).unmet).toEqual(['off']);
  expect(attributesOf(changed, { ...illTyped })).not.toHaveProperty('unmet');
  // It would be deleted with an owner that does not exist, whatever its content says.
  const owner = { apiVersion: 'v1', kind: 'ConfigMap', name: 'gone', uid: 'x' };
  const metadata = { ...namespace.metadata, ownerReferences: [owner] };
  const owned = request({ data: { phase: 'ordered' } }, { data: { phase: 'shipped' }, metadata });
  expect(attributesOf(owned)).not.toHaveProperty('unmet');
});

test.each([
  ['0.0', '0'],
  ['-0.0', '-0'],
  ['0.0001', '0.0001'],
  ['999999.0', '999999'],
  ['1000000.0', '1e+06'],
  ['1.0 / 0.0', '+Inf'],
  ['-1.0 / 0.0', '-Inf'],
  ["double('nan')", 'NaN'],
])('string(%s) is %s, as in Go', (number, text) => {
  expect(judge(`string(${number}) == '${text}'`, APP_VERSION_NEWEST)).toBe(true);
});

test.each<[string, Result]>([
  ['double(object.spec.phase) > 0.0 || false', 'fails'],
  ['double(object.spec.phase) == 0.0', 'fails'],
  ['int(object.spec.weight / 0.0) > 0', 'fails'],
  ['0.0 / 0.0 < object.spec.weight', 'fails'],
  ['true < object.spec.price', 'fails'],
  ['has(object.spec.items.sku)', 'fails'],
  ['-9223372036854775808 % 2 == 0', true],
  ['--object.spec.price == 10 && !!true', true],
  ['has((object.spec.price))', true],
  ['object.spec.price in [9.0, 11.0]', false],
  ['object.spec.price in [9.0, 10.0]', true],
  ["object.spec.price in ['10']", false],
])('from version 7 on, %s: %s', (condition, result) => {
  expect(judge(condition, APP_VERSION_NEWEST)).toBe(result);
});

test('up to version 6, the argument of has() cannot be in brackets', () => {
  expect(() => checkCondition('has((object.spec))', 6)).toThrow('has() needs a field');
});

test.each([
  ['length(object.spec) == 1', 'there is no function length()'],
  ['object.spec.size(1) == 1', 'there is no function .size()'],
  ["object.spec.phase.startsWith('a', 'b')", '.startsWith() needs one argument'],
  ['object.spec.items.all(i, true, false)', '.all() needs a variable and one expression'],
  ['object.spec.price == in', '"in" is not expected'],
  ['object.spec.weight > -1e999', 'too large'],
])('the author of %s is told: %s', (condition, message) => {
  expect(() => checkCondition(condition, APP_VERSION_NEWEST)).toThrow(message);
});

test('a text has no order with a number', () => {
  expect([
    judge('object.spec.phase < object.spec.price', 6),
    judge('object.spec.phase < object.spec.price', APP_VERSION_NEWEST),
  ]).toEqual(['fails', 'fails']);
});

test('an int is rounded to be found in a list that is not constant', () => {
  const object = parseJson(utf8Encode('{"odd":9007199254740993}'));
  const isIn = (list: string): Result => resultOf(`object.odd in ${list}`, object, null, APP_VERSION_NEWEST);
  expect([isIn('[9007199254740992.0]'), isIn('[double(object.odd)]')]).toEqual([false, true]);
});

test('>= holds for equal values, and doubles have no remainder', () => {
  expect([
    judge('object.spec.price >= 10', APP_VERSION_NEWEST),
    judge('object.spec.weight % object.spec.weight == 0.0', APP_VERSION_NEWEST),
  ]).toEqual([true, 'fails']);
});
