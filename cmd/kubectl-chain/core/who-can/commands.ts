import type { CommandDefinition } from '../terminal/command-definition.ts';
import { outputFlags } from '../terminal/flags.ts';

export const whoCanCommands: readonly CommandDefinition[] = [
  {
    usage: 'who-can [namespace]',
    description: 'list who can change a namespace alone, with the shortest way and its remedy',
    examples: [
      ['Who needs no second person in shop', 'who-can shop'],
      ['Also show their other ways', 'who-can shop -o wide'],
    ],
    flags: (command) =>
      outputFlags(command).option('-n, --namespace <namespace>', 'the namespace (default: that of the kube context)'),
    run: async (terminal, words, options) => (await import('./who-can.ts')).whoCan(terminal, words, options),
  },
];
