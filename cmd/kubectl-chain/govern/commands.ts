import type { CommandDefinition } from '../terminal/command-definition.ts';
import { proposalFlags } from '../terminal/flags.ts';

export const governCommands: readonly CommandDefinition[] = [
  {
    usage: 'propose govern <namespace...>',
    description: 'propose that everything in a namespace needs votes, but for a short list',
    examples: [['Govern a namespace', 'propose govern shop']],
    flags: proposalFlags,
    run: async (terminal, words, options) =>
      (await import('./propose-govern.ts')).proposeGovern(terminal, words, options),
  },
];
