import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { version } from '../../../src/version.ts';
import { root } from '../../../tools/release/sources.ts';

test.each([
  ['CHANGELOG.md', /^## (\S+)/m],
  ['package.json', /"version": "(.+)"/],
  ['manifests/chart/Chart.yaml', /^appVersion: (.+)/m],
])('%s has the version of the programs', (file, pattern) => {
  expect(pattern.exec(readFileSync(join(root, file), 'utf8'))?.[1]).toBe(version);
});
