/** `npm run site [-- --serve]`: builds the manual as a static site with search. */
import { spawnSync } from 'node:child_process';
import { parseArgs } from 'node:util';

function npm(...args: readonly string[]): void {
  const { status } = spawnSync('npm', args, { cwd: import.meta.dirname, stdio: 'inherit' });
  if (status !== 0) process.exit(status ?? 1);
}

const { serve } = parseArgs({ options: { serve: { type: 'boolean' } } }).values;
npm('ci', '--ignore-scripts', '--loglevel=error');
npm('run', '--silent', 'build');
process.stdout.write('dist/site\n');
if (serve === true) npm('run', '--silent', 'preview');
