/** Nobody reads a long manual. To make room for a new subject, remove another one, or something that is said twice. */
import { globSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, test } from 'vitest';
import { ROOT } from '../../../tools/playground/paths.ts';

const PAGES_MAX = 70;
const WORDS_OUTSIDE_REFERENCE_MAX = 55_000;

const pages = globSync('docs/**/*.md', { cwd: ROOT });

/** Counts as `wc -w` does. */
const wordsOf = (page: string): number => readFileSync(join(ROOT, page), 'utf8').match(/\S+/g)?.length ?? 0;

test(`the manual has at most ${PAGES_MAX} pages`, () => {
  expect(pages).toContain('docs/reference/commands.md');
  expect(pages.length).toBeLessThanOrEqual(PAGES_MAX);
});

test(`the manual has at most ${WORDS_OUTSIDE_REFERENCE_MAX} words outside its reference`, () => {
  const words = pages.filter((page) => !page.startsWith('docs/reference/')).map(wordsOf);
  expect(words.reduce((sum, count) => sum + count)).toBeLessThanOrEqual(WORDS_OUTSIDE_REFERENCE_MAX);
});

test('no concept or guide has a second page of the same name in the reference', () => {
  const twins = pages.filter(
    (page) => /^docs\/(?:concepts|guides)\//.test(page) && pages.includes(`docs/reference/${basename(page)}`),
  );
  expect(twins).toEqual([]);
});
