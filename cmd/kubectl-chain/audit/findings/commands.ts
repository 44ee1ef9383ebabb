import type { CommandDefinition } from '../../core/terminal/command-definition.ts';
import { proposalFlags } from '../../core/terminal/flags.ts';

export const findingCommands: readonly CommandDefinition[] = [
  {
    usage: 'propose ratify <what...>',
    description: 'propose to accept the current state that a finding reports, or what breakglass/ID changed',
    examples: [
      ['Propose to accept what finding 3 reports', 'propose ratify finding/3'],
      ['Vote again on the changes of a break-glass', 'propose ratify breakglass/58'],
    ],
    flags: proposalFlags,
    run: async (terminal, words, options) =>
      (await import('./propose-ratify.ts')).proposeRatification(terminal, words, options),
  },
];
