import { PassThrough } from 'node:stream';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { Progress } from '../../../../cmd/kubectl-chain/core/terminal/progress.ts';
import type { Terminal } from '../../../../cmd/kubectl-chain/core/terminal/terminal.ts';

let screen: string;
let progress: Progress;
const write = (text: string): void => void (screen += text);
const never = (): Promise<never> => new Promise(() => undefined);
const slow = { kubectl: never, ask: never, page: never, readStdin: never } as unknown as Terminal;
const lastLine = (): string | undefined => screen.split('\u001b[2K\r').at(-1);

beforeEach(() => {
  vi.useFakeTimers();
  screen = '';
  progress = new Progress(write);
});
afterEach(() => {
  progress.stop();
  vi.useRealTimers();
});

test('after two quiet seconds a line says what takes the time, and output erases it', () => {
  void progress.watch(slow).kubectl(['--token=secret', 'apply', '--dry-run=server'], undefined, false);
  vi.advanceTimersByTime(1_900);
  expect(screen).toBe('');
  vi.advanceTimersByTime(1_200);
  expect(lastLine()).toMatch(/^. 3s kubectl apply \(dry run\), call 1$/);
  progress.output(write)('done\n');
  vi.advanceTimersByTime(1_900);
  expect(lastLine()).toBe('done\n');
  vi.advanceTimersByTime(1_000);
  progress.stop();
  expect(lastLine()).toBe('');
});

test.each<[string, (calls: ReturnType<Progress['watch']>) => unknown]>([
  ['a question', ({ ask }) => ask('?', false)],
  ['the pager', ({ page }) => page('', 'stderr')],
  ['standard input', ({ readStdin }) => readStdin()],
  ['a login', ({ kubectl }) => kubectl(['get'], undefined, true)],
  ['an unfinished line', () => progress.output(() => undefined)('Code: ')],
])('it does not disturb %s', (_what, begin) => {
  begin(progress.watch(slow));
  vi.advanceTimersByTime(5_000);
  expect(screen).toBe('');
});

test('kubectl gets the whole request, with the files that carry a backup', () => {
  const kubectl = vi.fn<Terminal['kubectl']>(never);
  const files = { stdin: new PassThrough(), stdout: new PassThrough() };
  void progress.watch({ ...slow, kubectl }).kubectl(['exec'], 'input', false, files);
  expect(kubectl).toHaveBeenCalledExactlyOnceWith(['exec'], 'input', false, files);
});
