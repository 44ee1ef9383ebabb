import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from 'commander';
import { expect, test } from 'vitest';
import { kubectlArguments } from '../../../../cmd/kubectl-chain/core/terminal/arguments.ts';
import type { Terminal } from '../../../../cmd/kubectl-chain/core/terminal/terminal.ts';
import { buildProgram } from '../../../../cmd/kubectl-chain/program.ts';
import { ROOT } from '../../../../tools/playground/paths.ts';
import { commandsIn, commandsInSource, UNKNOWN } from './printed-commands.ts';

const silent = { stdout: () => undefined, stderr: () => undefined } as unknown as Terminal;
/** What an interpolated expression may supply, or get right. */
const EXCUSED_BY_UNKNOWN = /missing required|required option|argument '[^']*§|unknown (command|option) '[^']*§/;

const isNameOf = (command: Command | undefined, [word, ...rest]: readonly string[]): boolean =>
  command !== undefined &&
  (word === undefined ||
    isNameOf(
      command.commands.find((one) => one.name() === word),
      rest,
    ));

/** Parses the arguments with the plugin's own definitions, and runs nothing. */
async function parseError(words: readonly string[]): Promise<string | undefined> {
  const program = buildProgram(silent, async () => undefined);
  // A sentence may mention a command by its name alone.
  if (isNameOf(program, words) || words.includes('--help')) return undefined;
  try {
    await program.parseAsync(kubectlArguments(words, program), { from: 'user' });
    return undefined;
  } catch (error) {
    return (error as Error).message;
  }
}

async function problemOf(words: readonly string[]): Promise<string | undefined> {
  // An expression at the end of a word adds optional flags.
  const known = words.map((word) => word.replace(/(?<=[a-z])§+$/, ''));
  const error = await parseError(known);
  if (error === undefined || !words.some((word) => word.includes(UNKNOWN))) return error;
  if (EXCUSED_BY_UNKNOWN.test(error)) return undefined;
  // An expression that is no argument stands for flags.
  const flags = known.findLastIndex((word) => /^§+$/.test(word));
  return error.includes('too many') && flags >= 0 ? problemOf(known.toSpliced(flags, 1)) : error;
}

test('every kubectl chain command that a message or an alert prints parses', async () => {
  const files = globSync(['{cmd,src,webhook}/**/*.ts', 'manifests/chart/files/*.yaml'], { cwd: ROOT });
  const printed = new Map<string, { readonly file: string; readonly words: readonly string[] }>();
  for (const file of files) {
    const text = readFileSync(join(ROOT, file), 'utf8');
    if (!text.includes('kubectl chain ')) continue;
    for (const words of file.endsWith('.ts') ? commandsInSource(text) : commandsIn(text))
      printed.set(`${file} ${words.join(' ')}`, { file, words });
  }
  const problems: string[] = [];
  for (const { file, words } of printed.values()) {
    const problem = await problemOf(words);
    if (problem !== undefined) problems.push(`${file}: kubectl chain ${words.join(' ')}: ${problem}`);
  }
  expect(printed.size).toBeGreaterThan(200);
  expect(problems).toEqual([]);
});

test.each([
  ['an unknown command', '`run kubectl chain aprove ${id}`'],
  ['an unknown flag', '`run kubectl chain approve ${id} --force, and wait`'],
  ['a wrong choice', "'kubectl chain propose govern shop --mode loud'"],
  ['a missing flag', "'kubectl chain wait 7'"],
  ['prose that a reader would copy', "'run kubectl chain install again'"],
])('%s in a message is found', async (_, literal) => {
  const [words = []] = commandsInSource(`const text: string = ${literal};`);
  expect(await problemOf(words)).toMatch(/^error: /);
});
