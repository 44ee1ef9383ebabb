import { existsSync, globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Command } from 'commander';
import { expect, test } from 'vitest';
import { buildProgram } from '../../../cmd/kubectl-chain/program.ts';
import { kubectlArguments } from '../../../cmd/kubectl-chain/core/terminal/arguments.ts';
import type { Terminal } from '../../../cmd/kubectl-chain/core/terminal/terminal.ts';
import { importsOf } from '../tidy/rules.ts';

const silent = { stdout: () => undefined, stderr: () => undefined } as unknown as Terminal;
/** It parses, and runs nothing. */
const newProgram = (): Command => buildProgram(silent, async () => undefined);

const pathOf = (command: Command): string => (command.parent ? `${pathOf(command.parent)} ` : '') + command.name();
const descendants = (command: Command): readonly Command[] =>
  command.commands.flatMap((sub) => [sub, ...descendants(sub)]);
const commands = descendants(newProgram()).filter((command) => command.name() !== '__complete');

/** The command that a line of the shell runs. Throws if its arguments or flags are wrong. */
async function commandOf(line: string): Promise<string> {
  const unredirected = line.replace(/ > \S+$/, '');
  const words = [...unredirected.matchAll(/"([^"]*)"|\S+/g)].map(([word, quoted]) => quoted ?? word).slice(2);
  let path = '';
  const program = newProgram().hook('preAction', (_program, command) => {
    path = pathOf(command);
  });
  await program.parseAsync(kubectlArguments(words, program), { from: 'user' });
  return path;
}

test.each(commands.map((command) => [pathOf(command), command] as const))(
  'the help of %s has examples of it, and each parses',
  async (path, command) => {
    const help = command.helpInformation();
    expect(help).toMatch(/^Usage: .*\n\n(?:.+\n)+\nExamples:\n {2}# /);
    const lines = [...help.matchAll(/^ {2}# .+\n {2}(.+)$/gm)].map(([, line = '']) => line);
    expect(lines).not.toEqual([]);
    for (const line of lines) expect(`${await commandOf(line)} `).toMatch(new RegExp(`^${path} `));
  },
);

test.each(['vote 7 --aprove', 'approve', 'wait 7', 'apply 7 8'])('an example such as %s would fail', (words) =>
  expect(commandOf(`kubectl chain ${words}`)).rejects.toThrow(/^error: /),
);

test('the top-level help lists every command under a heading, before the flags', () => {
  const program = newProgram();
  const [listed = '', flags] = program.helpInformation().split(/^Options:$/m);
  expect(flags).toContain('--kubeconfig');
  expect(listed).not.toMatch(/^Commands:|^ {2}tariff/m);
  expect(listed).toMatch(/^Emergency Commands:\n {2}brake /m);
  for (const command of commands.filter(({ parent }) => parent?.parent === null))
    expect(listed).toMatch(new RegExp(`^( {2}|Optional features:.* )${command.name()}\\b`, 'm'));
});

test('the top-level help begins with the daily commands, which fit on one screen and parse', async () => {
  const [first = ''] = newProgram()
    .helpInformation()
    .split(/^Change Commands:$/m);
  expect(first.split('\n').length).toBeLessThanOrEqual(24);
  expect(first.split('\n').filter((row) => row.length > 80)).toEqual([]);
  const lines = [...first.matchAll(/^ {2}(\S.*?) {2}/gm)].map(([, words]) => `kubectl chain ${words}`);
  const daily = await Promise.all(lines.map(commandOf));
  expect(daily).toEqual(
    expect.arrayContaining(['kubectl chain propose change', 'kubectl chain approve', 'kubectl chain breakglass open']),
  );
});

test('notarize is an alias of notarise, with its flags', async () => {
  expect(await commandOf('kubectl chain notarize contract.pdf -o=json --yes')).toBe('kubectl chain notarise');
});

test('the help loads commander and the definitions, and the code of no command', () => {
  const root = join(import.meta.dirname, '../../../cmd/kubectl-chain');
  const loaded = new Set([join(root, 'main.ts')]);
  for (const file of loaded) {
    if (!existsSync(file)) continue;
    const eager = readFileSync(file, 'utf8').replaceAll(/^import type [^;]*;|await import\([^)]*\)/gm, '');
    for (const target of importsOf(eager)) loaded.add(target.startsWith('.') ? join(dirname(file), target) : target);
  }
  const base = [
    'main.ts',
    'program.ts',
    'core/terminal/arguments.ts',
    'core/terminal/exit-code.ts',
    'core/terminal/flags.ts',
    'core/terminal/repeated-flags.ts',
  ];
  const expected = [...base, ...globSync('**/commands.ts', { cwd: root })].map((file) => join(root, file));
  expect(loaded).toEqual(new Set([...expected, 'commander']));
});
