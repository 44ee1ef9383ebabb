import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { NODE, ROOT } from '../../../tools/playground/paths.ts';
import { runCommand } from '../../../tools/playground/run-command.ts';

const AS_MACOS = '--import=data:text/javascript,Object.defineProperty(process,"platform",{value:"darwin"})';

test('on macOS, step 1 of the README builds nothing, and names the container command of the docs', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-macos-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const args = [AS_MACOS, 'tools/release/main.ts', '--only', 'image', 'npm', `--out=${join(dir, 'dist', 'release')}`];
  const { code, stderr } = await runCommand(NODE, args, { cwd: ROOT });
  const [command = ''] = /docker run .*/.exec(stderr) ?? [];
  expect(code).toBe(1);
  expect(readdirSync(dir)).toEqual([]);
  expect(command).toMatch(/ npm run release -- --only image npm$/);
  for (const page of ['README.md', 'docs/install/packages.md'])
    expect(readFileSync(join(ROOT, page), 'utf8')).toContain(command);
});
