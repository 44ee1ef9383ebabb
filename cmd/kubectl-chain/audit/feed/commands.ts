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
      ['Print what came after the line with this cursor', 'feed --after b8a551406cd10372:42:0'],
    ],
    flags: (command) =>
      command
        .option('--out <directory>', 'append to files in this directory, after the last line that they have')
        .option('--after <cursor>', 'begin after the line with this cursor, unless --out has lines')
        .option(
          '--since <time>',
          'begin at a duration ago (30m, 7d), a day (UTC) or an RFC 3339 time, unless --out has lines',
        )
        .option('-f, --follow', 'wait for new records, until interrupted'),
    run: async (terminal, _words, options) => (await import('./feed.ts')).feed(terminal, options),
  },
];
