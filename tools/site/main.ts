/** `npm run site [-- --serve]`: builds the manual as a static site with search. */
import { spawnSync } from 'node:child_process';
import { cpSync, globSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { ROOT } from '../playground/paths.ts';

/** Each page imports Vue, which it finds only below this package. */
const PAGES = join(import.meta.dirname, 'dist');

function npm(...args: readonly string[]): void {
  const { status } = spawnSync('npm', args, { cwd: import.meta.dirname, stdio: 'inherit' });
  if (status !== 0) process.exit(status ?? 1);
}

const { serve } = parseArgs({ options: { serve: { type: 'boolean' } } }).values;
rmSync(PAGES, { recursive: true, force: true });
for (const file of globSync(['*.md', '{docs,examples}/**/*.{md,svg,png}'], { cwd: ROOT }))
  cpSync(join(ROOT, file), join(PAGES, file));
npm('ci', '--ignore-scripts', '--loglevel=error');
npm('run', '--silent', 'build');
process.stdout.write('dist/site\n');
if (serve === true) npm('run', '--silent', 'preview');
