import { spawn } from 'node:child_process';
import { stripVTControlCharacters } from 'node:util';

export interface OnTerminal {
  readonly cwd: string;
  /** Added to the environment of this process. */
  readonly env: Readonly<Record<string, string | undefined>>;
  /** The text to type after the program has shown a text. */
  readonly replies: Readonly<Record<string, string>>;
  /** Gets all that the terminal has shown so far. */
  readonly onShown?: ((shown: string) => void) | undefined;
  /** Closes the terminal, which ends its program. */
  readonly signal?: AbortSignal;
}

const ERASE_LINE = '\u001b[2K';

/** What stays on a screen: no colours, and no line that was overwritten. */
export const screenOf = (shown: string): string =>
  shown
    .split('\n')
    .map((line) => stripVTControlCharacters(line.split(ERASE_LINE).at(-1) ?? ''))
    .map((line) => line.split('\r').findLast((written) => written !== '') ?? '')
    .join('\n');

/** Runs a program on its own terminal, which `script` (util-linux) creates. `shown` is everything that a person would see. */
export function onTerminal(
  command: readonly string[],
  { cwd, env, replies, onShown, signal }: OnTerminal,
): Promise<{ readonly code: number | null; readonly shown: string }> {
  const line = command.map((word) => `'${word.replaceAll("'", `'\\''`)}'`).join(' ');
  // `script` signals only its child. Without `exec`, dash would be that child, and a program that handles SIGHUP would outlive it.
  const child = spawn('script', ['--quiet', '--return', '--command', `exec ${line}`, '/dev/null'], {
    cwd,
    env: { ...process.env, SHELL: '/bin/sh', ...env },
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  signal?.addEventListener('abort', () => child.kill());
  let shown = '';
  let answered = 0;
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    shown += text;
    onShown?.(shown);
    for (const [question, reply] of Object.entries(replies)) {
      const at = shown.indexOf(question, answered);
      if (at < 0) continue;
      answered = at + question.length;
      child.stdin.write(`${reply}\n`);
    }
  });
  return new Promise((resolve, reject) => {
    child.once('error', reject);
    child.once('close', (code) => resolve({ code, shown }));
  });
}
