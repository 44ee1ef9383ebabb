/** Every question of the plugin goes through this file, so that only an answer that is typed after its question counts. */
import { createInterface } from 'node:readline/promises';
import { Writable } from 'node:stream';
import { setImmediate, setTimeout } from 'node:timers/promises';

/** Longer than the pauses within a paste, or between the repeats of a key that is held down. */
const QUIET_MS = 50;
const CTRL_C = 0x03;
/** Ctrl-D, and the zero byte as which Linux keeps a Ctrl-D that was typed before raw mode began. */
const END_OF_INPUT = [0x04, 0x00];

/** Reads one line from the terminal, without echo for a secret. The end of the input is an empty answer. */
export async function ask(question: string, isSecret: boolean): Promise<string> {
  const early = await takeTypedAhead();
  if (early.includes(CTRL_C)) return interrupt();
  // A program that has closed its terminal's input would otherwise wait for ever.
  if (END_OF_INPUT.some((key) => early.at(-1) === key)) {
    process.stderr.write(`${question}\n`);
    return '';
  }
  const silent = new Writable({ write: (_chunk, _encoding, done) => done() });
  const lines = createInterface({
    input: process.stdin,
    output: isSecret ? silent : process.stderr,
    terminal: isSecret,
  });
  // Only now is the echo off: a password manager types as soon as it sees the question.
  process.stderr.write(question);
  try {
    return await new Promise((resolve) => {
      lines.once('line', resolve);
      lines.once('close', () => resolve(''));
      lines.once('SIGINT', () => resolve(interrupt()));
    });
  } finally {
    lines.close();
    if (isSecret) process.stderr.write('\n');
  }
}

/** Empties the terminal's input. Node.js has no `tcflush`, so this reads it in raw mode, in which a half-typed line can be read too. */
async function takeTypedAhead(): Promise<Buffer> {
  const chunks: Buffer[] = [];
  const take = (chunk: Buffer): void => void chunks.push(chunk);
  process.stdin.setRawMode(true).on('data', take).resume();
  for (let seen = -1; seen < chunks.length && chunks.at(-1)?.includes(CTRL_C) !== true;) {
    seen = chunks.length;
    await setTimeout(QUIET_MS);
    // On a busy machine, the timer can fire before Node.js has looked for input.
    await setImmediate();
  }
  process.stdin.off('data', take).pause().setRawMode(false);
  return Buffer.concat(chunks);
}

/** In raw mode, the terminal does not turn Ctrl-C into a signal. */
function interrupt(): Promise<never> {
  process.exitCode = 130;
  process.kill(process.pid, 'SIGINT');
  return Promise.reject(new Error('interrupted'));
}
