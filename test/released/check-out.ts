import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../../tools/playground/paths.ts';
import { mustRun } from '../../tools/playground/run-command.ts';

/** Creates `dir` with the sources of a commit and its own dependencies, some of which the working tree no longer has. Needs the git history. */
export async function checkOut(commit: string, dir: string): Promise<void> {
  mkdirSync(dir);
  await mustRun('git', ['archive', `--output=${join(dir, 'sources.tar')}`, commit, ':!test'], { cwd: ROOT });
  await mustRun('tar', ['-xf', 'sources.tar'], { cwd: dir });
  await mustRun('npm', ['ci', '--prefer-offline', '--no-audit', '--no-fund'], { cwd: dir, timeoutMs: 600_000 });
}
