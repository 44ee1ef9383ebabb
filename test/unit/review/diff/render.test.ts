import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { verifyBody } from '../../../../src/change/index.ts';
import { renderDiff } from '../../../../src/review/terminal/diff.ts';
import { attestReview, bytesOf, review, sha256 } from '../../change/reviews.ts';

const target = { group: 'example.com', resource: 'things', kind: 'Thing', name: 'one' };
const thing = (spec: unknown) => ({
  apiVersion: 'example.com/v1',
  kind: 'Thing',
  metadata: { name: 'one', namespace: 'prod' },
  spec,
});

function shown(old: unknown, changed: unknown): readonly string[] {
  const update = review('UPDATE', target, { oldObject: thing(old), object: thing(changed) });
  const { body, attestation } = attestReview(bytesOf(update));
  return renderDiff(verifyBody(body, attestation, sha256));
}

test.each([
  [[], ['[]']],
  [{}, ['{}']],
  [[[], {}], ['- []', '- {}']],
  [{ a: [], b: {} }, ['a: []', 'b: {}']],
])('a voter sees the empty value %j', (value, lines) => {
  expect(shown({}, { added: value })).toEqual(['@@ /spec/added', ...lines.map((line) => `+ ${line}`)]);
}); // prettier-ignore

test('what a voter sees of a new value is YAML for exactly that value', async () => {
  const text = fc.constantFrom('a', 'b', '', 'true', 'no', '1', 'a: b', '- a', '[]');
  const { value } = fc.letrec((tie) => ({
    value: fc.oneof(
      { maxDepth: 3 },
      fc.oneof(text, fc.constantFrom(0, 7, true, false)),
      fc.array(tie('value'), { maxLength: 3 }),
      fc.dictionary(text, tie('value'), { maxKeys: 3 }),
    ),
  }));
  const property = fc.property(value, (added) => {
    const lines = shown({}, { added }).slice(1);
    expect(parse(lines.map((line) => line.slice(2)).join('\n'))).toEqual(added);
  });
  await fc.assert(property, { numRuns: 300 });
});

test.each([
  ['a', 'a\nb', ['  a', '+ b']],
  ['a\nb', 'a', ['  a', '- b']],
  ['a\na', 'a\na\na', ['  a', '  a', '+ a']],
  ['a\nb', 7, ['- "a\\nb"', '+ 7']],
])('a voter sees which lines differ between %j and %j', (old, changed, lines) => {
  expect(shown({ text: old }, { text: changed })).toEqual(['@@ /spec/text', ...lines]);
}); // prettier-ignore
