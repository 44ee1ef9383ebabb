import { CommanderError } from 'commander';
import { buildProgram } from './program.ts';
import { kubectlArguments } from './core/terminal/arguments.ts';
import { exitCode } from './core/terminal/exit-code.ts';
import type { Terminal } from './core/terminal/terminal.ts';

/**
 * One run of the plugin. Never rejects; returns the exit code. Code that only errors need, such as their texts, is loaded only after an error, so
 * that help is fast.
 */
export async function main(terminal: Terminal, args: readonly string[]): Promise<number> {
  let code: number = exitCode.ok;
  const isCompletion = args[0] === '__complete';
  const given: Terminal = isCompletion
    ? { ...terminal, completionWords: args.slice(1) }
    : { ...terminal, ...countingWaits(terminal), warnings: [], known: { orgs: [] } };
  const run: Parameters<typeof buildProgram>[1] = async (handler) => {
    code = (await handler()) ?? exitCode.ok;
  };
  const program = buildProgram(given, run, args[0]);
  try {
    const typed = args[0] === '--version' ? ['version', '--client', ...args.slice(1)] : args;
    const words = isCompletion ? ['__complete'] : kubectlArguments(typed, program);
    if (words.length === 0) {
      program.outputHelp();
      return exitCode.ok;
    }
    await program.parseAsync(words, { from: 'user' });
    return code;
  } catch (error) {
    const isParsing = error instanceof CommanderError;
    if (isParsing && error.exitCode === 0) return exitCode.ok;
    code = isParsing
      ? exitCode.refused
      : (await import('./core/terminal/failure.ts')).reportFailure(given, error, args);
    if (isParsing || (error as { readonly code?: unknown }).code === 'CLI_USAGE')
      terminal.stderr((await import('./shell/near-miss.ts')).nearMissHint(args));
    return code;
  }
}

function countingWaits(terminal: Terminal): Pick<Terminal, 'waits' | 'sleep' | 'ask' | 'page'> {
  let waits = 0;
  const counted = <T>(wait: Promise<T>): Promise<T> => wait.finally(() => (waits += 1));
  return {
    waits: () => waits,
    sleep: (ms) => counted(terminal.sleep(ms)),
    ask: (...question) => counted(terminal.ask(...question)),
    page: (...text) => counted(terminal.page(...text)),
  };
}
