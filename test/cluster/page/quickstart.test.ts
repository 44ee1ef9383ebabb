import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { ROOT } from '../../../tools/playground/paths.ts';
import { runCommand } from '../../../tools/playground/run-command.ts';
import { Browser } from '../../fault/page/browser.ts';
import { passkeySigner } from '../../unit/crypto/passkey-signer.ts';

const TIMEOUT_MS = 600_000;

test(
  "with the quickstart's link, the reader adds a passkey and approves a change that Alice can then apply",
  { timeout: TIMEOUT_MS },
  async () => {
    const quickstart = spawn(process.execPath, [join(ROOT, 'tools', 'bootstrap.mjs'), 'quickstart']);
    const ended = once(quickstart, 'exit');
    onTestFinished(async () => {
      quickstart.kill('SIGINT');
      await ended;
    }, 60_000);
    let shown = '';
    for (const stream of [quickstart.stdout, quickstart.stderr])
      stream.on('data', (part: Buffer) => (shown += part.toString()));
    await expect.poll(() => shown, { timeout: TIMEOUT_MS }).toMatch(/^\{"ok":/m);
    expect(shown).toContain('{"ok":true');
    const printed = (pattern: RegExp): string => pattern.exec(shown)?.[1] ?? '';

    const { origin, hash } = new URL(printed(/^(http:\S+)$/m));
    const carol = new Browser(origin, origin, 'carol', passkeySigner('carol', origin));
    expect(await carol.enrol(hash.slice(1))).toMatchObject({ screen: 'enrolled' });
    const id = printed(/Then approve proposal\/(\d+)/);
    await expect.poll(async () => (await carol.get('/')).text).toContain(`/proposals/${id}`);
    expect(await carol.vote(Number(id))).toMatchObject({ status: 200 });

    const apply = `${printed(/^(\. \S+env\.sh)/m)} && ${printed(/^(kubectl apply .*?) +# passes/m)}`;
    expect(await runCommand('bash', ['-c', apply], {})).toMatchObject({
      code: 0,
      stdout: 'deployment.apps/web configured\n',
    });
  },
);
