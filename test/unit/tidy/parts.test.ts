import { globSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { EXCLUSIVE_FILES, filesOf, LONG_FILES, PARTS } from '../../tiers.ts';

const all = globSync('{cmd,manifests,src,test,tools,webhook}/**/*.test.ts', {
  cwd: join(import.meta.dirname, '..', '..', '..'),
});
const jobs = Object.values(PARTS).flat(2);
const batches = jobs.filter((job) => typeof job !== 'string');

test('every test file is in exactly one part', () => {
  expect(batches.flatMap(filesOf).sort()).toEqual(all.toSorted());
});

test('so are the static checks and the planted faults', () => {
  expect(jobs.filter((job) => typeof job === 'string')).toEqual(['static checks', 'planted faults']);
});

test('no batch is empty, because vitest would then run all files of its tiers', () => {
  expect(batches.filter((batch) => filesOf(batch).length === 0)).toEqual([]);
});

test('the files that must run alone exist', () => {
  expect([...EXCLUSIVE_FILES, ...LONG_FILES].filter((file) => !all.includes(file))).toEqual([]);
});

test('the tests that build a Go verifier are not in `npm test`', () => {
  const quick = PARTS.quick.flat().flatMap((job) => (typeof job === 'string' ? [] : filesOf(job)));
  expect(quick.filter((file) => file.startsWith('test/vectors/go/'))).toEqual([]);
});
