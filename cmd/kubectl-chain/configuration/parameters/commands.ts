import type { CommandDefinition } from '../../core/terminal/command-definition.ts';
import { collect, fileFlags, outputFlags, proposalFlags } from '../../core/terminal/flags.ts';

export const parameterCommands: readonly CommandDefinition[] = [
  {
    usage: 'params',
    description: 'show the parameters of the chain, and the votes that a configuration change needs',
    examples: [
      ['Show the parameters', 'params'],
      ['Print the parameters in the form that `propose params` accepts', 'params -o yaml'],
    ],
    flags: outputFlags,
    run: async (terminal, _words, options) => (await import('./list-params.ts')).params(terminal, options),
  },
  {
    usage: 'propose params',
    description:
      "propose to change the chain's parameters (ChainParams), or the votes that a configuration change needs (ConfigPolicy)",
    examples: [['Propose the edited output of `params -o yaml`', 'propose params -f params.yaml']],
    flags: (command) => fileFlags(proposalFlags(command)),
    run: async (terminal, _words, options) => (await import('./propose-params.ts')).proposeParams(terminal, options),
  },
  {
    usage: 'propose upgrade',
    description: 'propose to upgrade the chain to the newest version of its rules, which every node must support',
    examples: [
      ['Propose the newest version of the chain rules', 'propose upgrade'],
      ['Propose it even though the node of delta does not answer', 'propose upgrade --without delta'],
    ],
    flags: (command) =>
      proposalFlags(command)
        .option('--to <version>', 'propose this version instead of the newest')
        .option(
          '--without <org>',
          "go ahead even if this organisation's node is unreachable or too old; repeat for several",
          collect,
        ),
    run: async (terminal, _words, options) => (await import('./propose-upgrade.ts')).proposeUpgrade(terminal, options),
  },
  {
    usage: 'propose receipts',
    description: 'propose to turn on receipts permanently, which speeds up changes that no policy matches',
    examples: [['Propose to turn receipts on', 'propose receipts --reason "shorter admission latency"']],
    flags: proposalFlags,
    run: async (terminal, _words, options) => (await import('./propose-params.ts')).proposeReceipts(terminal, options),
  },
];
