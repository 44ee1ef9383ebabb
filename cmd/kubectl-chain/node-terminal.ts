import { isatty } from 'node:tty';
import { main } from './main.ts';
import { withKubercFlag } from './core/terminal/arguments.ts';
import { Progress } from './core/terminal/progress.ts';
import type { Terminal } from './core/terminal/terminal.ts';

export { isCommand } from './program.ts';

/** Runs the plugin on the terminal of this process; returns its exit code. */
export async function runOnTerminal(args: readonly string[]): Promise<number> {
  const stdout = (text: string): void => void process.stdout.write(text);
  const stderr = (text: string): void => void process.stderr.write(text);
  const env = withKubercFlag(process.env, args);
  if (!showsProgress(args)) return main(nodeTerminal(env, stdout, stderr), args);
  const progress = new Progress(stderr);
  // Also after Ctrl-C.
  process.once('exit', () => progress.stop());
  const terminal = nodeTerminal(env, progress.output(stdout), progress.output(stderr));
  return main({ ...terminal, ...progress.watch(terminal) }, args).finally(() => progress.stop());
}

/** A watch is quiet by design, and a completion writes into the line of the shell. */
function showsProgress(args: readonly string[]): boolean {
  const quiet = ['-w', '--watch', '--follow', '__complete', ...(args.includes('audit') ? ['-f'] : [])];
  return process.stderr.isTTY === true && process.env['TERM'] !== 'dumb' && !args.some((arg) => quiet.includes(arg));
}

/** What a command uses of the machine, in this environment: the clock, kubectl, Helm and the network. `show` writes to the user. */
export function machine(
  env: Terminal['env'],
  show: (text: string) => void,
): Pick<Terminal, 'env' | 'nowMs' | 'sleep' | 'kubectl' | 'helm' | 'transport'> {
  return {
    env,
    nowMs: () => Date.now(),
    sleep: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
    kubectl: async (...request) => (await import('./core/terminal/kubectl-process.ts')).runKubectl(env, request, show),
    helm: async (call) => (await import('./core/terminal/helm-process.ts')).runHelm(env, call),
    transport: async (options, kubectlFlags, mayLogIn = false) => {
      const [{ httpsTransport }, { PortForwards }] = await Promise.all([
        import('../../src/client/transport.ts'),
        import('./core/cluster/port-forwards.ts'),
      ]);
      const route = new PortForwards(env, kubectlFlags, options.timeoutMs, mayLogIn ? show : undefined);
      route.mayConnectDirectly = options.credential !== undefined;
      return httpsTransport({ ...options, route });
    },
  };
}

function nodeTerminal(env: Terminal['env'], stdout: Terminal['stdout'], stderr: Terminal['stderr']): Terminal {
  return {
    ...machine(env, stderr),
    stdout,
    stdoutStream: () => process.stdout,
    drained: async () => {
      if (process.stdout.writableNeedDrain) await new Promise((resolve) => process.stdout.once('drain', resolve));
    },
    limitHeapGrowth: async () => (await import('../../src/heap.ts')).limitHeapGrowth(),
    stderr,
    // Reading `process.stdin` would open the stream, which few commands need.
    isInteractive: isatty(0) && isatty(2),
    isStdoutTerminal: process.stdout.isTTY === true,
    columns: process.stdout.columns || undefined,
    get rows() {
      return process.stderr.rows ?? process.stdout.rows ?? 24;
    },
    page: async (text, to) => (await import('./core/terminal/pager-process.ts')).runPager(process.env, text, to),
    readStdin: async () => (await import('./core/terminal/files.ts')).readStream(process.stdin),
    ask: async (...question) => (await import('./core/terminal/ask.ts')).ask(...question),
  };
}
