/** The tutorial starts and stops its own playground, and prints the numbers of its proposals: it cannot share one with other tests. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished, test } from 'vitest';
import { NODE, ROOT } from '../../tools/playground/paths.ts';
import { stopPlayground } from '../../tools/playground/playground.ts';
import { onTerminal, screenOf } from '../cli/on-terminal.ts';
import { section } from '../install/pages.ts';
import { expectAsPrinted, scriptOf } from '../transcript.ts';

const TIMEOUT_MS = 390_000;

const TUTORIALS = [
  { name: 'one company', page: readFileSync(join(ROOT, 'docs/start/tutorial.md'), 'utf8') },
  { name: 'four companies', page: section('several-companies', 'Try it') },
];

test.each(TUTORIALS)('the tutorial for $name shows what is printed', { timeout: TIMEOUT_MS }, async ({ page }) => {
  const folder = mkdtempSync(join(tmpdir(), 'kubectl-chain-tutorial-'));
  const dir = join(folder, 'p');
  onTestFinished(async () => {
    await stopPlayground(dir);
    rmSync(folder, { recursive: true, force: true });
  }, 90_000);
  const script = scriptOf(page)
    .replaceAll('/tmp/tutorial', dir)
    // npm could install the packages again, under the other tests.
    .replaceAll('npm run --silent playground --', `'${NODE}' tools/playground/main.ts`);
  const { shown } = await onTerminal(['sh', '-c', script], {
    cwd: ROOT,
    // If the playground does not start, kubectl must not find the cluster of the developer.
    env: { KUBECONFIG: join(folder, 'none'), KUBECTL_CHAIN_HOME: join(folder, 'none'), PAGER: 'cat' },
    replies: { '[y/N] ': 'y' },
    signal: AbortSignal.timeout(TIMEOUT_MS - 20_000),
  });

  expectAsPrinted(page, screenOf(shown));
});
