import { Option, type Command } from 'commander';
import type { CommandDefinition } from '../terminal/command-definition.ts';
import { collect, proposalFlags } from '../terminal/flags.ts';

/** Of `propose govern` and `init --govern`. */
export const governFlags = (command: Command): Command =>
  command
    .addOption(
      new Option('--mode <mode>', 'warn: refuse nothing, and record what would need votes (default: enforce)').choices([
        'enforce',
        'warn',
      ]),
    )
    .option(
      '--exempt <namespace:name>',
      'ServiceAccount of a listed program that shall keep working without votes; repeat for several',
      collect,
    )
    .option(
      '--cover <way>',
      'a listed way in from outside the namespace that shall need votes too, or all; repeat for several',
      collect,
    );

export const governCommands: readonly CommandDefinition[] = [
  {
    usage: 'propose govern <namespace...>',
    description: 'propose that everything in a namespace needs votes, but for a short list',
    examples: [
      ['See what is there, and which programs would stop', 'propose govern shop --dry-run'],
      ['Begin with warnings only', 'propose govern shop --mode warn'],
      ['Enforce it, and keep an autoscaler working', 'propose govern shop --exempt keda:keda-operator'],
    ],
    flags: (command) =>
      governFlags(proposalFlags(command))
        .option('--replace', "start again from the standard policy, in place of the one that has the namespace's name")
        .addOption(
          new Option(
            '--templates <mode>',
            'enforce: the store refuses Pods that follow no approved template (default for a new policy in the store)',
          ).choices(['enforce', 'observe']),
        ),
    run: async (terminal, words, options) =>
      (await import('./propose-govern.ts')).proposeGovern(terminal, words, options),
  },
];
