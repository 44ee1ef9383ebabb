import { expect, test } from 'vitest';
import { proposalMarkdown } from '../../../../src/review/proposal/markdown.ts';

const GITHUB_COMMENT_MAX = 65_536;
const missing = { approvals: 2, requiredOrgs: [], notVoted: [], people: ['acme/bob'], claim: false, body: false };
const proposal = { id: 7, state: 'OPEN', execution: 'OPEN', missing } as const;

/** A title for each object, as in a review. */
const markdownOf = (diffs: readonly (readonly string[])[], hasDiffs = true): string =>
  proposalMarkdown(proposal, hasDiffs ? diffs : undefined, (shown) =>
    diffs.flatMap((_, i) => [`UPDATE configmaps shop/settings-${i}`, ...(shown[i] ?? [])]).join('\n'),
  );

const linesOf = (count: number): readonly string[] => Array.from({ length: count }, (_, i) => `+ größe-${i}: 大`);

test('it names the voters and their command', () => {
  expect(markdownOf([['+ a: 1']])).toMatchInlineSnapshot(`
    "### proposal/7 is waiting for votes

    Can still vote: \`acme/bob\`.

    This comment is not signed. Vote in your terminal, which shows exactly what you sign:

    \`\`\`sh
    kubectl chain approve 7
    \`\`\`

    \`\`\`diff
    UPDATE configmaps shop/settings-0
    + a: 1
    \`\`\`
    "
  `);
});

test.each(['```', '   ````', '`'.repeat(300), '/merge', '>>>', 'a\r```', 'a\u2028/close'])(
  'the line %j neither leaves the code block nor is a quick action',
  (line) => {
    const lines = markdownOf([[line, '@everyone <b>']]).split(/\r|\n|\u2028/);
    expect(lines.filter((one) => /^ {0,3}(```|\/|>>>)/.test(one))).toEqual(['```sh', '```', '```diff', '```']);
    expect(lines.slice(-3)).toEqual(['@everyone <b>', '```', '']);
  },
);

test('a long diff is cut, and pushes no other out', () => {
  const text = markdownOf([linesOf(10_000), ['+ privileged: true']]);
  expect(Buffer.byteLength(text)).toBeLessThan(GITHUB_COMMENT_MAX);
  expect(text).toMatch(/~ cut: \d+ of 10000 lines\n.*settings-1\n\+ privileged: true\n```\n\n.*end of 1 of 2 diffs/);
});

test.each([
  [500, 'all diffs. See'],
  [2_000, 'all diffs, and the end of the review. See'],
])('with %i objects it says that it cut %s', (length, remark) => {
  const text = markdownOf(Array.from({ length }, () => linesOf(20)));
  expect(Buffer.byteLength(text)).toBeLessThan(GITHUB_COMMENT_MAX);
  expect(text).toContain(`\`\`\`\n\n**Cut to fit:** ${remark}`);
});

test('the diffs can be left out', () => {
  expect(markdownOf([['+ a: 1']], false)).toMatch(/settings-0\n```\n\nThe diffs are left out/);
});
