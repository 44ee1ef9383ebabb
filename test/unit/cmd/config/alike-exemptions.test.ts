import { expect, test } from 'vitest';
import type { ChangeReview } from '../../../../src/review/configuration/change-review.ts';
import { configurationLines } from '../../../../src/review/terminal/configuration.ts';

const REMOVE = 'kubectl chain propose exemption --serviceaccount databases:postgres-operator';
const exemption = (policy: string, kinds: string, sign = '+'): ChangeReview => ({
  title: `change the exemptions of policy ${policy}`,
  exemptionsOf: policy,
  weakenings: sign === '+' ? [`operator can change ${kinds} without votes`] : [],
  warnings: [],
  unchecked: [],
  exemptAccounts: ['databases:postgres-operator'],
  notes: [],
  diff: [`${sign} exclude:`, `${sign}   - operator: UPDATE ${kinds}`],
  records: [],
});
const textOf = (reviews: readonly ChangeReview[], isFull = false): string =>
  `${configurationLines(reviews, isFull).lines.join('\n')}\n`;

test('the same exemption in several policies is said once, and names them all', () => {
  const reviews = [exemption('a', 'crds'), exemption('b', 'pods'), exemption('c', 'crds')];
  expect(textOf(reviews)).toBe(`
Weakenings:
! change the exemptions of policies a, c: operator can change crds without votes
! change the exemptions of policy b: operator can change pods without votes

change the exemptions of policies a, c
note: this exemption does not expire; to remove it:
  ${REMOVE} --remove
+ exclude:
+   - operator: UPDATE crds

change the exemptions of policy b
+ exclude:
+   - operator: UPDATE pods
`);
  expect(textOf(reviews, true)).not.toContain('policies');
});

test('P1 changes of one policy keep their order, because the last one decides', () => {
  const text = textOf(['+', '-', '+'].map((sign) => exemption('a', 'crds', sign)));
  expect(text.match(/^[-+](?= exclude)/gm)).toEqual(['+', '-', '+']);
});

test.each([3, 5, 30])('an exemption of %i kinds fits into 100 columns, and loses none', (length) => {
  const kinds = Array.from({ length }, (_, i) => `kind${i}.example.com`).join(', ');
  const text = textOf([exemption('a', kinds)]);
  expect(text.split('\n').filter((line) => line.length > 100)).toEqual([]);
  expect(text.replaceAll(/\n[!+] {5,}/g, ' ').split(kinds)).toHaveLength(3);
});
