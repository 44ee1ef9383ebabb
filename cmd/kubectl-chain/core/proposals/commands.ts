import type { CommandDefinition } from '../terminal/command-definition.ts';
import { collect, keyFlags, outputFlags } from '../terminal/flags.ts';

export const proposalCommands: readonly CommandDefinition[] = [
  {
    usage: 'proposals [id]',
    alias: 'proposal',
    description: 'list open and past proposals',
    examples: [
      ['List the proposals that are waiting for your vote', 'proposals --awaiting-me'],
      ['Watch the open proposals', 'proposals --state OPEN --watch'],
      ['Print proposal 7 as JSON', 'proposals 7 -o json'],
    ],
    flags: (command) =>
      keyFlags(outputFlags(command))
        .option(
          '--state <states>',
          'only proposals in these states, separated by commas: OPEN, APPROVED, EXECUTED, REJECTED, ...',
          collect,
        )
        .option('--mine', 'only proposals that I opened or claimed')
        .option('--awaiting-me', 'only proposals that are waiting for my vote')
        .option('--limit <n>', 'maximum number of lines (default 50)')
        .option('-w, --watch', 'print changes as they happen, until interrupted'),
    run: async (terminal, words, options) => (await import('./list-proposals.ts')).proposals(terminal, words, options),
  },
  {
    usage: 'wait <proposal...>',
    description:
      'wait until proposals reach a state; a proposal counts as approved only once its time window has opened',
    examples: [
      ['In a pipeline: wait up to a day until two proposals are approved', 'wait 7 8 --for=approved --timeout=24h'],
    ],
    flags: (command) =>
      outputFlags(command)
        .requiredOption('--for <state>', 'state to wait for: approved, executed, rejected, ...')
        .option('--timeout <duration>', 'timeout, such as 90s or 5m (default 30s)'),
    run: async (terminal, words, options) => (await import('./wait.ts')).wait(terminal, words, options),
  },
];
