import type { CommandDefinition } from '../../core/terminal/command-definition.ts';

export const feedCommands: readonly CommandDefinition[] = [
  {
    usage: 'feed',
    description: 'write all records as JSON Lines for a SIEM, oldest first, each exactly once',
    examples: [
      [
        'Keep files up to date for a log collector; the feed resumes after a restart',
        'feed --out /var/log/kubectl-chain --follow',
      ],
      ['Print the records of the last day', 'feed --since 24h'],
      ['Print the records after the line with this cursor', 'feed --after b8a551406cd10372:42:0'],
    ],
    flags: (command) =>
      command
        .option('--out <directory>', 'append to the files in this directory, continuing after their last line')
        .option(
          '--after <cursor>',
          'start after the line with this cursor; ignored if the files in --out already have lines',
        )
        .option(
          '--since <time>',
          'start at this time: a duration before now (30m, 7d), a day or a time, local unless you add a time zone; ignored if the files in --out already have lines',
        )
        .option('-f, --follow', 'wait for new records, until interrupted'),
    run: async (terminal, _words, options) => (await import('./feed.ts')).feed(terminal, options),
  },
];
