import { spawn } from 'node:child_process';

/** Exit code of a shell if the command does not exist. */
const notFound = 127;
/** Less shows colours, exits if the text fits on the screen, and leaves the text on the screen. */
const lessFlags = 'FRX';

/** Shows a text in $PAGER, or less; false if there is none. The user may close it before the end. */
export function runPager(
  env: Readonly<Record<string, string | undefined>>,
  text: string,
  to: 'stdout' | 'stderr',
): Promise<boolean> {
  const command = env['PAGER'] ?? 'less';
  if (command === '' || command === 'cat' || env['TERM'] === 'dumb') return Promise.resolve(false);
  return new Promise((resolve) => {
    const pager = spawn(command, {
      shell: true,
      stdio: ['pipe', to === 'stdout' ? 'inherit' : 2, 'ignore'],
      env: { LESS: lessFlags, ...env },
    });
    // While the pager runs, Ctrl-C is for the pager.
    const ignore = (): void => undefined;
    process.on('SIGINT', ignore);
    const end = (isShown: boolean): void => {
      process.off('SIGINT', ignore);
      resolve(isShown);
    };
    pager.stdin?.on('error', () => undefined);
    pager.once('error', () => end(false));
    pager.once('close', (code) => end(code !== notFound));
    pager.stdin?.end(text);
  });
}
