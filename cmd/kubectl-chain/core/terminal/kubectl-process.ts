import { spawn, type StdioOptions } from 'node:child_process';
import { statSync } from 'node:fs';
import { basename, delimiter, dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { pipeline, type Writable } from 'node:stream';
import { isatty } from 'node:tty';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { CredentialPluginOutput } from './credential-plugin-output.ts';
import { withoutUserDefaults } from './kuberc.ts';
import type { KubectlResult, Terminal } from './terminal.ts';

/**
 * KUBECTL_CHAIN_KUBECTL, the PATH, the kubectl that started this plugin (a shell stores its path in `_`), or one in the directory of the plugin. Throws
 * CLI_KUBECTL_MISSING.
 */
export function findKubectl(env: Terminal['env']): string {
  const named = env['KUBECTL_CHAIN_KUBECTL'];
  const onPath = (env['PATH'] ?? '')
    .split(delimiter)
    .filter((folder) => folder !== '')
    .map((folder) => join(folder, 'kubectl'));
  const starter = env['_'];
  const candidates = [
    ...(named === undefined || named === '' ? [] : [named]),
    ...onPath,
    ...(starter !== undefined && basename(starter) === 'kubectl' ? [starter] : []),
    join(dirname(process.argv[1] ?? ''), 'kubectl'),
  ];
  const found = candidates.find((file) => statSync(file, { throwIfNoEntry: false })?.isFile() === true);
  if (found === undefined) throw new ChainError('CLI_KUBECTL_MISSING', {});
  return found;
}

/** `show` gets the output of a credential plugin while kubectl waits for it. */
export function runKubectl(
  env: Terminal['env'],
  [args, stdin, hasCredentialPlugin, files]: Parameters<Terminal['kubectl']>,
  show: (text: string) => void,
): Promise<KubectlResult> {
  const file = findKubectl(env);
  // `kubectl exec --stdin` can read its input from nowhere else.
  const needsStdin = files?.stdin !== undefined || (stdin !== undefined && !args.includes('--filename=-'));
  const [command, given, stdio] =
    hasCredentialPlugin && !needsStdin && isatty(0) && process.platform !== 'win32'
      ? withTerminalAsStdin(file, args, stdin)
      : [file, args, 'pipe' as StdioOptions];
  return new Promise((resolve, reject) => {
    const child = spawn(command, given, { stdio, env: { ...env, ...withoutUserDefaults(env) } });
    const out: Buffer[] = [];
    const messages = new CredentialPluginOutput(hasCredentialPlugin ? show : undefined);
    if (child.stdout && files?.stdout) pipeline(child.stdout, files.stdout, (error) => error && child.kill());
    else child.stdout?.on('data', (chunk: Buffer) => out.push(chunk));
    if (child.stdout && files?.onLine) createInterface({ input: child.stdout }).on('line', files.onLine);
    child.stderr?.on('data', (chunk: Buffer) => messages.add(chunk));
    child.on('error', reject);
    child.on('close', (code) =>
      resolve({ code: code ?? 1, stdout: Buffer.concat(out), stderr: messages.end(), hasPrompted: messages.isShown }),
    );
    const input = child.stdin ?? (child.stdio[3] as Writable | undefined);
    // kubectl may end before it has read its input.
    input?.on('error', () => undefined);
    if (input && files?.stdin) pipeline(files.stdin, input, () => undefined);
    else input?.end(stdin ?? '');
  });
}

/**
 * The credential plugin reads the terminal, so kubectl must read its input from another file. That is a pipe made by the shell, because Node.js makes
 * a socket, which cannot be opened by name.
 */
function withTerminalAsStdin(
  file: string,
  args: readonly string[],
  stdin: string | undefined,
): [command: string, args: readonly string[], stdio: StdioOptions] {
  if (stdin === undefined) return [file, args, ['inherit', 'pipe', 'pipe']];
  const script = 'exec 4<&0; cat <&3 4<&- | "$0" "$@" 3<&0 <&4 4<&-';
  const named = args.map((arg) => (arg === '--filename=-' ? '--filename=/dev/fd/3' : arg));
  return ['/bin/sh', ['-c', script, file, ...named], ['inherit', 'pipe', 'pipe', 'pipe']];
}
