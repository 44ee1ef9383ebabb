import type { CommandDefinition } from '../../core/terminal/command-definition.ts';
import { proposalFlags } from '../../core/terminal/flags.ts';

export const storeCommands: readonly CommandDefinition[] = [
  {
    usage: 'propose store',
    description: "propose that the nodes store a cluster's objects, replacing etcd",
    examples: [['Keep the new cluster shop in the store', 'propose store --cluster-name shop']],
    flags: (command) =>
      proposalFlags(command).option(
        '--import-sha256 <hash>',
        'start with the objects of the file for which `chain-node store import` printed this hash',
      ),
    run: async (terminal, _words, options) => (await import('./propose-store.ts')).proposeStore(terminal, options),
  },
];
