import type { CommandDefinition } from '../../core/terminal/command-definition.ts';
import { collect, keyFlags, namespaceFlags, outputFlags } from '../../core/terminal/flags.ts';

export const evidenceCommands: readonly CommandDefinition[] = [
  {
    usage: 'verify [what...]',
    description:
      'verify an object (TYPE/NAME), a record (--record INDEX), a notarised file (--file FILE), or a bundle of `export` (--bundle DIR)',
    examples: [
      ['Compare a Deployment in the cluster with the log', 'verify deployment/web -n shop'],
      ['Check that record 42 is in the log', 'verify --record 42'],
      ['Show since when a file is notarised', 'verify --file contract.pdf'],
      ['Check that the log was neither cut nor rewritten', 'verify --heartbeats heartbeats.jsonl'],
      ['Verify an exported record without any node', 'verify --bundle evidence --offline --genesis genesis.json'],
    ],
    flags: (command) =>
      namespaceFlags(keyFlags(outputFlags(command)))
        .option('--record <index>', 'verify this record instead of an object')
        .option(
          '--file <file>',
          'show when and by whom this file was notarised; with --bundle: compare it with the record',
        )
        .option('--bundle <directory>', 'verify what `kubectl chain export` wrote')
        .option(
          '--heartbeats <file...>',
          'check the log against saved heartbeats: files, directories, or - for standard input',
        )
        .option(
          '--since <time>',
          'with the --bundle of a period: require that the bundle covers the period from this time',
        )
        .option(
          '--until <time>',
          'with the --bundle of a period: require that the bundle covers the period up to this time',
        )
        .option('--lines', 'with the --bundle of a period: print each approval, then the outcome, as JSON Lines')
        .option('--rows', 'with the --bundle of a period: print its report, then the outcome, as JSON Lines')
        .option('--offline', 'with --bundle: do not contact any node')
        .option(
          '--genesis <hash>',
          'with --bundle: hash of the genesis that you trust, or its file (default: your trusted chains)',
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
      ['Write a period for a verifier that follows the manual of 0.2', 'export --since 7d --layout 2 --out week'],
      ['Write the record of a notarised file', 'export --file contract.pdf --out evidence'],
    ],
    flags: (command) =>
      keyFlags(command)
        .requiredOption('--out <directory>', 'new directory for the files')
        .option('--file <file>', 'instead of INDEX: the record of this notarised file, or the proof that there is none')
        .option(
          '--approvals',
          'add the terms, ballots, keys and policies; the bundle is then the directory `record` in --out',
        )
        .option(
          '--since <time>',
          'instead of INDEX: all records since a duration ago (7d), a day (UTC) or an RFC 3339 time',
        )
        .option(
          '--until <time>',
          'instead of INDEX: all records until a duration ago, the end of a day (UTC) or an RFC 3339 time',
        )
        .option(
          '--layout <number>',
          'for an earlier verifier: 1 (single records), 2 (also approvals and periods) or 3 (default: by rules and content)',
        )
        .option('--no-body', 'leave out the content of the change, which only members may read')
        .option('-o, --output <format>', 'output format: name, json, yaml or jsonpath=TEMPLATE'),
    run: async (terminal, [word], options) => (await import('./export.ts')).exportBundle(terminal, word, options),
  },
];
