import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';

const WAIT = { timeout: 30_000 };
const ASK = new URL('../../../../cmd/kubectl-chain/core/terminal/ask.ts', import.meta.url).href;
/** Asks each question as soon as a file with its name exists, so the test decides what is typed before. */
const PROGRAM = `
import { existsSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import { ask } from '${ASK}';
console.log('started');
for (const name of ['first', 'second']) {
  while (!existsSync(name)) await setTimeout(10);
  console.log(name, 'answer', JSON.stringify(await ask(name + '? ', process.argv[2] === 'secret')));
}`;

/** Runs the program on a pseudo-terminal, which `script` (util-linux) creates. */
async function started(mode = 'plain') {
  const cwd = mkdtempSync(join(tmpdir(), 'ask-'));
  writeFileSync(join(cwd, 'program.mjs'), PROGRAM);
  const command = `exec '${process.execPath}' program.mjs ${mode}`;
  const child = spawn('script', ['--quiet', '--return', '--command', command, '/dev/null'], { cwd });
  const closed = once(child, 'close');
  onTestFinished(async () => {
    child.kill();
    await closed;
    rmSync(cwd, { recursive: true });
  });
  let shown = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => (shown += text));
  const shows = (text: string) => vi.waitFor(() => expect(shown).toContain(text), WAIT);
  await shows('started');
  return {
    shows,
    shown: () => shown,
    type: (text: string) => child.stdin.write(text),
    asks: async (name: string) => {
      writeFileSync(join(cwd, name), '');
      await shows(`${name}? `);
    },
  };
}

test.each([
  ['a whole line', 'y\n', 'y\r\n'],
  ['a half-typed line', 'y', '\ny'],
  ['a paste of many lines', `${'y\n'.repeat(500)}yes`, 'yes'],
])('%s that was typed before the question is not its answer', WAIT, async (_title, early, echo) => {
  const terminal = await started();
  terminal.type(early);
  await terminal.shows(echo);
  await terminal.asks('first');
  terminal.type('\n');
  await terminal.shows('first answer ""');
});

test.each(['plain', 'secret'])('a doubled %s answer does not answer the next question', WAIT, async (mode) => {
  const terminal = await started(mode);
  await terminal.asks('first');
  terminal.type('one\none\n');
  await terminal.shows('first answer "one"');
  terminal.type('early\n');
  await terminal.shows('early');
  await terminal.asks('second');
  terminal.type('two\n');
  await terminal.shows('second answer "two"');
  expect(terminal.shown().includes('second? two')).toBe(mode === 'plain');
});

test('an input that has ended before the question gives an empty answer, and does not hang', WAIT, async () => {
  const terminal = await started();
  terminal.type('y\n\u0004');
  await terminal.shows('y\r\n');
  await terminal.asks('first');
  await terminal.shows('first answer ""');
});
