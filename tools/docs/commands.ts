/** The reference of commands is the help of both programs, as tables. */
import { execFileSync } from 'node:child_process';
import type { Command } from 'commander';
import { buildProgram } from '../../cmd/kubectl-chain/program.ts';
import type { Terminal } from '../../cmd/kubectl-chain/core/terminal/terminal.ts';
import { CHAIN_NODE } from '../playground/paths.ts';
import { anchorOf, cell, code, page, table } from './markdown.ts';

interface Described {
  readonly name: string;
  readonly help: string;
  /** Flags that work, but that the help leaves out. */
  readonly hidden: readonly string[];
}

function pluginCommands(): Described[] {
  let printed = '';
  const stdout = (text: string): void => void (printed += text);
  const describe = (command: Command, name: string): Described[] => {
    printed = '';
    // The same text on every terminal.
    command.configureOutput({ getOutHelpWidth: () => Infinity, getOutHasColors: () => false }).outputHelp();
    const own = { name, help: printed, hidden: command.options.filter((one) => one.hidden).map((one) => one.flags) };
    const visible = command.createHelp().visibleCommands(command);
    const below = command.commands.filter((one) => visible.includes(one));
    return [own, ...below.flatMap((one) => describe(one, `${name} ${one.name()}`))];
  };
  const program = buildProgram({ stdout, stderr: stdout } as Terminal, async () => {});
  return describe(program, program.name());
}

/** `chain-node` runs when it is imported, so it is asked as a user would ask it. */
function nodeCommands(words: readonly string[] = []): Described[] {
  const help = execFileSync(process.execPath, [CHAIN_NODE, ...words, '--help'], { encoding: 'utf8' });
  const below = entriesOf(/^Commands:\n.*?(?=\n\n|\n*$(?!\n))/ms.exec(help)?.[0] ?? '')
    .map(([term]) => term.split(/[ |]/)[0] ?? '')
    .filter((name) => name !== 'help');
  const own = { name: ['chain-node', ...words].join(' '), help, hidden: [] };
  return [own, ...below.flatMap((name) => nodeCommands([...words, name]))];
}

/** Term and description of each entry of a list in the help. Lines that are indented further continue an entry. */
function entriesOf(list: string): (readonly [term: string, description: string])[] {
  return list
    .split(/\n {2}(?=\S)/)
    .slice(1)
    .map((entry) => {
      const [term = '', ...description] = entry.trim().split(/\s{2,}/);
      return [term, description.join(' ')];
    });
}

/** One paragraph of a help. Commands have sections of their own, and global flags stand once, at the program. */
function blockOf(paragraph: string, command: Described, all: readonly Described[]): string[] {
  const [, title] = /^([^\n]+):\n {2}/.exec(paragraph) ?? [];
  if (paragraph.startsWith('Usage: ')) return [code(paragraph.slice('Usage: '.length))];
  if (title === 'Global Options') return [];
  if (title === undefined && !paragraph.startsWith(' '))
    return [cell(paragraph.replace(/^[a-z]/, (first) => first.toUpperCase()).replace(/(?<=[\w)`])$/, '.'))];
  const entries = entriesOf(paragraph).filter(([term]) => !/^(?:-h, --help|help)\b/.test(term));
  if (title === 'Options' || title === 'Arguments') {
    const rows = entries.map(([term, description]) => [code(term), description]);
    return rows.length === 0 ? [] : [table([title === 'Options' ? 'flag' : 'argument', 'meaning'], rows)];
  }
  const names = entries.map(([term]) => `${command.name} ${term.split(/[ |]/)[0]}`);
  if (title !== undefined && names.every((name) => all.some((one) => one.name === name))) {
    const links = names.map((name) => `[${name.slice(command.name.length + 1)}](#${anchorOf(name)})`);
    return links.length === 0 ? [] : [`${title}: ${links.join(', ')}.`];
  }
  return [`\`\`\`\n${paragraph}\n\`\`\``];
}

function sectionsOf(all: readonly Described[]): string[] {
  return all.flatMap((command, i) => [
    `${i === 0 ? '##' : '###'} ${command.name}`,
    ...command.help
      .trim()
      .split(/\n{2,}(?=\S)/)
      .flatMap((paragraph) => blockOf(paragraph, command, all)),
    ...(command.hidden.length === 0 ? [] : [`Also, not in the help: ${command.hidden.map(code).join(', ')}.`]),
  ]);
}

export function commandsPage(): string {
  return page(
    'Commands',
    'The plugin, [`kubectl chain`](#kubectl-chain), and the node, [`chain-node`](#chain-node). The flags of `kubectl chain` itself work with all its commands.',
    ...sectionsOf(pluginCommands()),
    ...sectionsOf(nodeCommands()),
  );
}

/** The commands of both programs that have no subcommands, such as `kubectl chain keys list`. */
export function leafCommands(): string[] {
  const names = [...pluginCommands(), ...nodeCommands()].map(({ name }) => name);
  return names.filter((name) => !names.some((other) => other.startsWith(`${name} `)));
}
