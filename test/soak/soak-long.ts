/** The test files that `.ci/run` has no time for pass. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { LONG_FILES } from '../tiers.ts';

export async function soak(): Promise<Readonly<Record<string, number>>> {
  const run = join(import.meta.dirname, '..', 'run.ts');
  // Standard output is reserved for the JSON line.
  execFileSync(process.execPath, [run, 'long'], { stdio: ['ignore', process.stderr, process.stderr] });
  return { files: LONG_FILES.length };
}
