import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { pictureOf } from '../../tools/docs/picture.ts';
import { ROOT } from '../../tools/playground/paths.ts';
import { mustRun } from '../../tools/playground/run-command.ts';
import { patternOf, stepsOf } from '../transcript.ts';

const TIMEOUT_MS = 390_000;

test('the quickstart prints what the README shows, and ends with a summary', { timeout: TIMEOUT_MS }, async () => {
  const command = [join(ROOT, 'tools', 'bootstrap.mjs'), 'quickstart', '--exit'];
  const { stdout } = await mustRun(process.execPath, command, { timeoutMs: TIMEOUT_MS - 20_000 });
  const example = stepsOf(readFileSync(join(ROOT, 'README.md'), 'utf8'));
  expect(example).not.toEqual([]);
  for (const step of example) expect(stdout).toMatch(patternOf([`$ ${step.command} ...`, ...step.shown]));
  expect(pictureOf(stdout)).toContain('SHOP-7');
  const { ok, steps } = JSON.parse(stdout.trimEnd().split('\n').at(-1) ?? '') as {
    ok: boolean;
    steps: { ok: boolean }[];
  };
  expect([ok, steps.filter((step) => step.ok).length]).toEqual([true, 5]);
});
