import { expect, test } from 'vitest';
import { againstStandard } from '../../../../src/review/configuration/policies/against-standard.ts';
import { standardSpec } from '../../../../src/review/configuration/policies/standard-spec.ts';
import { yamlDiff } from '../../../../src/review/configuration/change-review.ts';
import type { PolicySpec } from '../../../../src/governance/policy.ts';

const standard = standardSpec('shop', [{ name: 'acme', votesRequired: 2 }] as never);
const briefOf = (after: PolicySpec, before?: PolicySpec) =>
  againstStandard(standard, before, after, yamlDiff(before, after))?.slice(1);

const OTHER_VALUES: { readonly [field in keyof PolicySpec]-?: readonly [NonNullable<PolicySpec[field]>, string] } = {
  clusters: [['test'], '+ clusters: [test]'],
  match: [[...standard.match, { namespaces: ['bank'] }], '+   - namespaces: [bank]'],
  exclude: [[...standard.exclude, { users: ['ci'] }], '+   - users: [ci]'],
  deployers: [[{ user: 'ci' }], '+   - user: ci'],
  indirectChanges: [true, '+ indirectChanges: true'],
  owner: ['pay', '+ owner: pay'],
  when: ['false', '+ when: "false"'],
  require: [{ ...standard.require, approvals: 3 }, '+   approvals: 3'],
  binding: ['diff', '+ binding: diff'],
  mode: ['warn', '+ mode: warn'],
  baseline: ['later' as never, '+ baseline: later'],
  templates: ['enforce', '+ templates: enforce'],
  mutations: [{ paths: ['/spec'] }, '+   paths: [/spec]'],
  deadlines: [{ ...standard.deadlines, rollback: '99h' }, '+   rollback: 99h'],
};

test.each(Object.entries(OTHER_VALUES))('P1 the short review shows another value of %s', (field, [value, line]) => {
  expect(briefOf({ ...standard, [field]: value })).toContain(line);
});

test('P1 the short review shows what the policy lacks, and nothing that is standard', () => {
  const { baseline: _baseline, ...rest } = standard;
  expect(briefOf(standard)).toEqual([]);
  expect(briefOf({ ...rest, exclude: standard.exclude.slice(0, -1) })).toEqual([
    '+ without:',
    '+   baseline: adopt',
    '+   exclude:',
    '+     - traits: [harmless-mutator]',
  ]);
});

test('a change of a policy shows what it ends and what it keeps', () => {
  const before: PolicySpec = { ...standard, binding: 'strict', mode: 'warn' };
  expect(briefOf({ ...standard, binding: 'strict' }, before)).toEqual(['  binding: strict', '- mode: warn']);
});

test('P1 a policy that matches less is never called the standard one', () => {
  const narrow = { ...standard, match: standard.match.slice(0, 1) };
  expect([briefOf(narrow), briefOf(standard, narrow)]).toEqual([undefined, undefined]);
});
