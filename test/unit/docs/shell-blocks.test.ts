/** People paste whole blocks, and a shell goes on after a line that fails. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ROOT } from '../../../tools/playground/paths.ts';

const DESTROYS =
  /^(sudo )?(rm|mv|kubectl delete|helm uninstall|tofu apply|rclone (sync|move|delete|purge)|(kubectl chain node|chain-node) restore)\b/;

/** The destructive commands that run even if an earlier line of their block has failed. */
function unguarded(page: string): string[] {
  return [...page.matchAll(/^ *```(\w*)\n(.*?)^ *```/gms)].flatMap(([, language = '', block = '']) => {
    if (!['', 'sh', 'bash'].includes(language) || /^\s*(set -e|Examples:)/.test(block)) return [];
    const lines = block
      .replaceAll('\\\n', '')
      .split('\n')
      .map((line) => line.replace(/(^| )#.*/, '').trim())
      .filter(Boolean);
    return lines.filter(
      (line, i) =>
        line.split(' && ').some((one) => DESTROYS.test(one)) &&
        !lines.slice(0, i).every((earlier) => earlier.endsWith('&&')),
    );
  });
}

test('a deletion must depend on all lines before it', () => {
  expect(unguarded('```\nsave\ncheck &&\nkubectl delete pvc/a\n```')).toEqual(['kubectl delete pvc/a']);
  expect(unguarded('```\nsave && # first\nkubectl delete pvc/a\n```')).toEqual([]);
});

test('no block of the manual destroys data after a line that failed', () => {
  const pages = globSync(['README.md', '{docs,examples,manifests}/**/*.md'], {
    cwd: ROOT,
    exclude: ['**/node_modules'],
  });
  expect(
    pages.flatMap((page) => unguarded(readFileSync(join(ROOT, page), 'utf8')).map((line) => `${page}: ${line}`)),
  ).toEqual([]);
});
