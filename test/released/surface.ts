import type { Command } from 'commander';
import { buildProgram } from '../../cmd/kubectl-chain/program.ts';
import type { Terminal } from '../../cmd/kubectl-chain/core/terminal/terminal.ts';
import { NODE } from '../../tools/playground/paths.ts';
import { shippedNode } from '../../tools/playground/programs.ts';
import { mustRun } from '../../tools/playground/run-command.ts';

/** Flags by command; the program itself is the command ''. */
export type Surface = Readonly<Record<string, readonly string[]>>;

export function pluginSurface(): Surface {
  const silent = { stdout: () => undefined, stderr: () => undefined } as unknown as Terminal;
  const surface: Record<string, readonly string[]> = {};
  const add = (command: Command, name: string): void => {
    surface[name] = ['--help', ...command.options.flatMap(({ long }) => long ?? [])];
    for (const sub of command.commands) add(sub, `${name} ${sub.name()}`.trim());
  };
  add(
    buildProgram(silent, async () => undefined),
    '',
  );
  return surface;
}

/** As the help shows them, because the program cannot be loaded without running it. */
export async function nodeSurface(...words: readonly string[]): Promise<Surface> {
  const help = (await mustRun(NODE, [await shippedNode(), ...words, '--help'])).stdout;
  const names = (text: string, pattern: RegExp): string[] => [...text.matchAll(pattern)].map(([, name = '']) => name);
  const commands = names(help.split(/^Commands:\n/m)[1]?.split('\n\n')[0] ?? '', /^ {2}(?!help\b)([a-z][a-z-]*)/gm);
  const below = await Promise.all(commands.map((name) => nodeSurface(...words, name)));
  return Object.assign({ [words.join(' ')]: names(help, /^ +(?:-\w, )?(--[a-z][a-z\d-]+)/gm) }, ...below) as Surface;
}
