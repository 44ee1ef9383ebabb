import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { buildPlugin } from '../../../cmd/build.ts';

test('the bundled plugin writes YAML as its sources do', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'kubectl-chain-build-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const plugin = await buildPlugin(join(folder, 'plugin'));
  const out = execFileSync(process.execPath, [plugin, 'version', '--client', '-o', 'yaml'], { encoding: 'utf8' });
  expect(out).toContain('clientVersion:\n  version: ');
});
