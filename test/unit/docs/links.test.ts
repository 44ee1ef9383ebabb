import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { anchorOf } from '../../../tools/docs/markdown.ts';
import { ROOT } from '../../../tools/playground/paths.ts';

const files = execFileSync('git', ['ls-files'], { cwd: ROOT, encoding: 'utf8' })
  .split('\n')
  .filter((path) => path !== '' && existsSync(join(ROOT, path)));
const pages = files.filter((path) => path.endsWith('.md'));
const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8');
const found = (text: string, pattern: RegExp): string[] => [...text.matchAll(pattern)].map(([, one = '']) => one);
const prose = (text: string): string => text.replaceAll(/^ *(`{3,}).*?^ *\1$/gms, '');

function brokenLinks(page: string, text: string): string[] {
  return found(prose(text).replaceAll(/`[^`\n]*`/g, ''), /\]\((?!https?:)([^)\s]+)\)/g).filter((link) => {
    const [file = '', anchor] = link.split('#');
    const target = file === '' ? page : join(dirname(page), file);
    if (!existsSync(join(ROOT, target))) return true;
    return anchor !== undefined && !found(prose(read(target)), /^#+ (.*)$/gm).some((one) => anchorOf(one) === anchor);
  });
}

/** A path from the root must exist there, or below the page. Any other name of a source file must be the end of some path. */
function missingPaths(page: string, text: string): string[] {
  const paths = found(text, /`((?:src|cmd|webhook|test|tools|manifests|examples|docs)\/[\w./-]*)`/g);
  const names = found(text, /`(?:\.\.\/)*(\w[\w./-]*\.(?:ts|mjs|go))`/g).filter((name) => !paths.includes(name));
  return [
    ...paths.filter((path) => !['', dirname(page)].some((folder) => existsSync(join(ROOT, folder, path)))),
    ...names.filter((name) => !files.some((file) => `/${file}`.endsWith(`/${name}`))),
  ];
}

const inAllPages = (check: (page: string, text: string) => string[]): string[] =>
  pages.flatMap((page) => check(page, read(page)).map((wrong) => `${page}: ${wrong}`));

test('relative links and their anchors resolve', () => {
  expect(inAllPages(brokenLinks)).toEqual([]);
  const planted = '[a](use.md) [b](gone.md) [c](use.md#daily-use) [d](use.md#gone) [e](#gone)';
  expect(brokenLinks('docs/guides/use.md', planted)).toEqual(['gone.md', 'use.md#gone', '#gone']);
});

test('every source path that a page names exists', () => {
  // The changelog also names the files that a release has removed.
  expect(inAllPages((page, text) => (page === 'CHANGELOG.md' ? [] : missingPaths(page, text)))).toEqual([]);
  const planted = '`tools/docs` `tools/gone` `docs/gone.ts` `picture.ts` `gone.ts`';
  expect(missingPaths('README.md', planted)).toEqual(['tools/gone', 'docs/gone.ts', 'gone.ts']);
});

test('every page that code or a manifest names exists', () => {
  const missing = files
    .filter((path) => /\.(?:ts|go|yaml|txt|tpl)$/.test(path) && !path.startsWith('test/unit/docs/'))
    .flatMap((path) =>
      found(read(path), /\b(docs\/[\w/-]+\.md)/g)
        .filter((page) => !pages.includes(page))
        .map((page) => `${path}: ${page}`),
    );
  expect(missing).toEqual([]);
});

test('the index or the architecture links to every page of the manual', () => {
  const linked = ['docs/README.md', 'docs/internals/architecture.md'].flatMap((index) =>
    found(read(index), /\]\(([^)#]+)/g).map((link) => join(dirname(index), link)),
  );
  expect(pages.filter((page) => page.startsWith('docs/') && !linked.includes(page))).toEqual(['docs/README.md']);
});
