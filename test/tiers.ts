import { globSync } from 'node:fs';
import { dirname } from 'node:path';

/** The folders of each tier. */
export const TIERS = {
  unit: ['unit', 'datadriven', 'vectors'],
  sim: ['sim'],
  released: ['released'],
  smoke: ['smoke'],
  cluster: ['tools', 'cluster'],
  cli: ['cli'],
  fault: ['fault'],
  install: ['install'],
} as const;

export type Tier = keyof typeof TIERS;

/** `npm run test:store` sets it. */
export const isOnStore = process.env['PLAYGROUND_STORE'] === 'chain';

/**
 * The test files that match globs such as `cluster/store*`, as paths from the root of the repository.
 * @throws Error if a glob matches none.
 */
export function testFiles(...globs: readonly string[]): readonly string[] {
  return globs.flatMap((glob) => {
    const files = globSync(`test/${glob}.test.ts`, { cwd: dirname(import.meta.dirname) });
    if (files.length === 0) throw new Error(`no test file matches test/${glob}.test.ts`);
    return files.sort();
  });
}

export const filesOf = (...tiers: readonly Tier[]): readonly string[] =>
  testFiles(...tiers.flatMap((tier) => TIERS[tier].map((folder) => `${folder}/**/*`)));

export const without = (files: readonly string[], others: readonly string[]): readonly string[] =>
  files.filter((file) => !others.includes(file));
