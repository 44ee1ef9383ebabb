import type { CommandDefinition } from '../../core/terminal/command-definition.ts';
import { collect, fileFlags, outputFlags, proposalFlags } from '../../core/terminal/flags.ts';

export const policyCommands: readonly CommandDefinition[] = [
  {
    usage: 'policies [name]',
    alias: 'policy',
    description: 'list the policies: which changes need which votes',
    examples: [
      ['List all policies', 'policies'],
      ['Print a policy in the form that `propose policy` accepts', 'policies production -o yaml'],
    ],
    flags: outputFlags,
    run: async (terminal, [word], options) => (await import('./list-policies.ts')).policies(terminal, word, options),
  },
  {
    usage: 'propose policy',
    description: 'propose to add or change a ChangePolicy (-f), or to remove one (--delete NAME)',
    examples: [
      ['Propose a new or changed policy', 'propose policy -f policy.yaml'],
      ['Propose to remove a policy', 'propose policy --delete staging'],
    ],
    flags: (command) =>
      fileFlags(proposalFlags(command)).option('--delete <name>', 'remove this policy; repeat for several', collect),
    run: async (terminal, _words, options) => (await import('./propose-policy.ts')).proposePolicy(terminal, options),
  },
];
