import { expect, test } from 'vitest';
import { reviewObjects } from '../../../../src/review/objects/objects-review.ts';
import { draftHeading } from '../../../../src/review/proposal/heading.ts';
import { reviewMarkdown } from '../../../../src/review/proposal/markdown.ts';
import { risk } from '../../../../src/review/risks/risk.ts';
import type { Plain } from '../../change/reviews.ts';
import { asReview } from './as-review.ts';
import { changeOf } from './chart.ts';

const GITHUB_COMMENT_MAX = 65_536;
const EMPTY = asReview(reviewObjects([], false));

/** A new ConfigMap for each of these. */
function markdownOf(contents: readonly Plain[], hasDiffs = true): string {
  const changes = contents.map((data, i) => changeOf('configmaps', `settings-${i}`, null, { data }));
  return reviewMarkdown(asReview(reviewObjects(changes, true)), hasDiffs);
}

const entries = (count: number): Plain => Object.fromEntries(Array.from({ length: count }, (_, i) => [`k${i}`, '大']));

test('it names the voters and their command', () => {
  expect(reviewMarkdown({ ...EMPTY, heading: draftHeading('1 to change', 'prod') })).toMatchInlineSnapshot(`
    "### proposal/7 is waiting for votes

    Can still vote: \`acme/bob\`.

    This comment is not signed. Vote in your terminal, which shows exactly what you sign:

    \`\`\`sh
    kubectl chain approve 7
    \`\`\`

    \`\`\`diff
    1 to change in cluster prod
    \`\`\`
    "
  `);
});

test.each(['```', '   ````', '`'.repeat(300), '/merge', '>>>', 'a\r```', 'a\u2028/close'])(
  'the line %j neither leaves the code block nor is a quick action',
  (line) => {
    const heading = { ...draftHeading(), title: line, summary: ['@everyone <b>'] };
    const lines = reviewMarkdown({ ...EMPTY, heading }).split(/\r|\n|\u2028/);
    expect(lines.filter((one) => /^ {0,3}(```|\/|>>>)/.test(one))).toEqual(['```sh', '```', '```diff', '```']);
    expect(lines.slice(-3)).toEqual(['@everyone <b>', '```', '']);
  },
);

test('a long diff is cut, and pushes no other out', () => {
  const text = markdownOf([entries(10_000), { last: 'word' }]);
  expect(Buffer.byteLength(text)).toBeLessThan(GITHUB_COMMENT_MAX);
  expect(text).toMatch(/~ cut: \d+ of \d+ lines\n\n.*settings-1\n[^]*last: word\n[^]*end of 1 of 2 diffs/);
});

test.each([
  [500, 'all diffs. See'],
  [2_000, 'all diffs, and the end of the review. See'],
])('with %i objects it says that it cut %s', (length, remark) => {
  const text = markdownOf(Array.from({ length }, () => entries(20)));
  expect(Buffer.byteLength(text)).toBeLessThan(GITHUB_COMMENT_MAX);
  expect(text).toContain(`\`\`\`\n\n**Cut to fit:** ${remark}`);
});

test('the diffs can be left out', () => {
  expect(markdownOf([{ a: '1' }], false)).toMatch(/settings-0\n```\n\nThe diffs are left out/);
});

test('it says so if even the risks exceed a comment', () => {
  const risks = Array.from({ length: 2_000 }, (_, i) => risk('deletes', `configmap shop/settings-of-part-${i}`));
  expect(reviewMarkdown({ ...EMPTY, risks })).toContain('the end of the review, **including risks**');
});
