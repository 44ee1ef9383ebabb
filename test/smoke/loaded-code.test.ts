import { globSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { NODE } from '../../tools/playground/paths.ts';
import { shippedPrograms } from '../../tools/playground/programs.ts';
import { runCommand } from '../../tools/playground/run-command.ts';

test('the released node does not load undici, which would take 12 MB of its memory', async () => {
  const parts = globSync(join(await shippedPrograms(), 'chain-node', '{run,observer}-*.mjs'));
  const code = `for (const part of ${JSON.stringify(parts)}) await import(part); console.log(process.moduleLoadList.join())`;
  const { stdout } = await runCommand(NODE, ['--input-type=module', '-e', code]);
  expect(stdout).toContain('NativeModule _http_server');
  expect(stdout).not.toContain('undici');
});
