import type { CommandDefinition } from '../../core/terminal/command-definition.ts';
import { keyFlags, namespaceFlags } from '../../core/terminal/flags.ts';

export const reportCommands: readonly CommandDefinition[] = [
  {
    usage: 'report',
    description:
      'list every change in a period with its author and approvers, exceptions first, and prove that no record is missing',
    examples: [
      ['Write an HTML page for an auditor', 'report --since 2026-01-01 --until 2026-03-31 -A -o html > report.html'],
      ['Write the changes in a namespace as CSV, for a spreadsheet', 'report --since 30d -n shop -o csv > report.csv'],
      [
        'Check a saved page against the log; the page shows the exact command',
        'report --since 2026-01-01 --until 2026-03-31 --as-of 2026-04-02T09:00:00Z -A -o html --verify report.html',
      ],
    ],
    checksOutput: true,
    flags: (command) =>
      keyFlags(namespaceFlags(command))
        .option('--team <team>', 'only the namespaces that this team owned at the time')
        .option(
          '--since <time>',
          'start of the period: a duration before now (30d), a day or a time, local unless you add a time zone (default: the start of the log)',
        )
        .option(
          '--until <time>',
          'end of the period: a duration before now, a day (inclusive) or a time, local unless you add a time zone (default: now)',
        )
        .option('-o, --output <format>', 'output format: table, csv, html or jsonl')
        .option('--no-headers', 'print the table or CSV without headers')
        .option(
          '--all',
          'also list ungoverned writes (CSV and JSON Lines always do), those of the control plane, and recorded connections to the nodes',
        )
        .option('--max-diffs <n>', 'with -o html and a key: maximum number of diffs in the page (default 2000)')
        .option(
          '--ungoverned-diffs',
          "with -o html and an auditor's key: also include the kept values of ungoverned writes; implies --all",
        )
        .option('--as-of <time>', 'use only the records that the log had at this time, to reproduce an earlier report')
        .option('--verify <file>', 'instead of printing the report, compare it with this file'),
    run: async (terminal, _words, options) => (await import('./report.ts')).report(terminal, options),
  },
];
