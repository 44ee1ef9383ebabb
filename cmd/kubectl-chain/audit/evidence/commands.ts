import type { CommandDefinition } from '../../core/terminal/command-definition.ts';
import { collect, keyFlags, namespaceFlags, outputFlags } from '../../core/terminal/flags.ts';

export const evidenceCommands: readonly CommandDefinition[] = [
  {
    usage: 'verify [what...]',
    description:
      'verify an object (TYPE/NAME), a record (--record INDEX), a notarised file (--file FILE), or a bundle that `export` wrote (--bundle DIR)',
    examples: [
      ['Compare a Deployment in the cluster with the log', 'verify deployment/web -n shop'],
      ['Check that record 42 is in the log', 'verify --record 42'],
      ['Show when a file was notarised', 'verify --file contract.pdf'],
      ['Check that the log has not been truncated or rewritten', 'verify --heartbeats heartbeats.jsonl'],
      [
        'Verify an exported record without contacting a node',
        'verify --bundle evidence --offline --genesis genesis.json',
      ],
    ],
    flags: (command) =>
      namespaceFlags(keyFlags(outputFlags(command)))
        .option('--record <index>', 'verify this record instead of an object')
        .option(
          '--file <file>',
          'show when and by whom this file was notarised; with --bundle, compare the file with the exported record',
        )
        .option('--bundle <directory>', 'verify the bundle that `kubectl chain export` wrote to this directory')
        .option(
          '--heartbeats <file...>',
          'check the log against saved heartbeats: files, directories, or - for standard input',
        )
        .option('--since <time>', 'with the --bundle of a period: require that it covers everything from this time')
        .option('--until <time>', 'with the --bundle of a period: require that it covers everything up to this time')
        .option('--lines', 'with the --bundle of a period: print each approval, then the outcome, as JSON Lines')
        .option('--rows', 'with the --bundle of a period: print its report, then the outcome, as JSON Lines')
        .option('--offline', 'with --bundle: do not contact any node')
        .option(
          '--genesis <hash>',
          'with --bundle: the chain that you trust, given as its genesis hash or genesis file (default: your trusted chains)',
          collect,
        ),
    run: async (terminal, words, options) => (await import('./verify.ts')).verify(terminal, words, options),
  },
  {
    usage: 'export [index]',
    description: 'export a record or a period as a bundle that can be verified offline',
    examples: [
      ['Write record 42 and its proofs into ./evidence', 'export 42 --out evidence'],
      ['Also export the proof of who approved the record', 'export 42 --approvals --out evidence'],
      ['Write all records of a quarter, with their approvals', 'export --since 2026-01-01 --until 2026-03-31 --out q1'],
      ['Write the record of a notarised file', 'export --file contract.pdf --out evidence'],
    ],
    flags: (command) =>
      keyFlags(command)
        .requiredOption('--out <directory>', 'new directory for the files')
        .option(
          '--file <file>',
          'instead of INDEX: export the record of this notarised file, or the proof that it has none',
        )
        .option(
          '--approvals',
          'also export the proof of the approval (terms, votes, keys and policies); the record itself then goes into the subdirectory `record` of --out',
        )
        .option(
          '--since <time>',
          'instead of INDEX: export all records since this time: a duration before now (7d), a day or a time, local unless you add a time zone',
        )
        .option(
          '--until <time>',
          'instead of INDEX: export all records up to this time: a duration before now, a day (inclusive) or a time, local unless you add a time zone',
        )
        .option('--no-body', 'leave out the content of the change, which only members may read')
        .option('-o, --output <format>', 'output format: name, json, yaml or jsonpath=TEMPLATE'),
    run: async (terminal, [word], options) => (await import('./export.ts')).exportBundle(terminal, word, options),
  },
];
