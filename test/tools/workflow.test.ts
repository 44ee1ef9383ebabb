import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ensurePackage } from '../../tools/control-plane/conda.ts';
import { ROOT } from '../../tools/playground/paths.ts';
import { runCommand } from '../../tools/playground/run-command.ts';

test('actionlint accepts the workflow', async () => {
  const actionlint = join(await ensurePackage('actionlint', '1.7.12'), 'bin', 'actionlint');
  const linted = await runCommand(actionlint, ['.github/workflows/ci.yaml'], { cwd: ROOT });
  expect(linted).toMatchObject({ code: 0, shown: '' });
});
