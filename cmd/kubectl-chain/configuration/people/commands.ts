import type { CommandDefinition } from '../../core/terminal/command-definition.ts';
import { collect, proposalFlags } from '../../core/terminal/flags.ts';
import { applyFlags } from '../committee/commands.ts';

export const peopleCommands: readonly CommandDefinition[] = [
  {
    usage: 'members export',
    description: 'print the members, users, teams and committee of an organisation as the file for `propose people`',
    examples: [['Start to keep your people in a file', 'members export > people.yaml']],
    flags: (command) => command.option('--org <org>', 'the organisation to export (default: your own)'),
    run: async (terminal, _words, options) => (await import('./export-people.ts')).exportPeople(terminal, options),
  },
  {
    usage: 'propose people',
    description: 'propose that the members, users, roles, teams, committee and chat names match a file',
    examples: [
      [
        'Propose the file, vote, wait for the others, and let its people reach the node',
        'propose people -f people.yaml --apply',
      ],
      ['In a pipeline: fail if the chain differs from the file', 'propose people -f people.yaml --check'],
    ],
    flags: (command) =>
      applyFlags(proposalFlags(command))
        .option('-f, --filename <file>', 'the file, as `members export` prints it, or - for standard input', collect)
        .option('--check', 'propose nothing: list the differences, and exit with 1 if there are any'),
    run: async (terminal, _words, options) => (await import('./propose-people.ts')).proposePeople(terminal, options),
  },
];
