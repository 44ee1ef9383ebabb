import type { CommandDefinition } from '../../core/terminal/command-definition.ts';
import { fileFlags, outputFlags, proposalFlags, signingFlags } from '../../core/terminal/flags.ts';

export const meteringCommands: readonly CommandDefinition[] = [
  {
    usage: 'tariff',
    alias: 'tariffs',
    description: 'show the prices of a cluster; -o yaml prints a file for `propose tariff`',
    examples: [['Save the tariff to a file for editing', 'tariff -o yaml > tariff.yaml']],
    flags: outputFlags,
    run: async (terminal, _words, options) => (await import('./show-tariff.ts')).showTariff(terminal, options),
  },
  {
    usage: 'usage',
    description: 'show what the current billing period has cost so far',
    examples: [['Show the cost of each account in cluster main', 'usage --cluster-name main']],
    flags: (command) => command.option('-o, --output <format>', 'output format: json, yaml or jsonpath=TEMPLATE'),
    run: async (terminal, _words, options) => (await import('./statement.ts')).usage(terminal, options),
  },
  {
    usage: 'statement [period]',
    alias: 'statements',
    description: 'show who owes what to whom for a billing period (default: the last one)',
    examples: [
      ['Show the statement for January', 'statement 2027-01'],
      ['Save the statement for a billing tool, as FOCUS 1.2', 'statement 2027-01 -o focus > 2027-01.csv'],
      ['Write an evidence bundle that anybody can verify offline', 'statement 2027-01 --out 2027-01'],
    ],
    ownOutput: ['focus'],
    flags: (command) =>
      command
        .option('-o, --output <format>', 'output format: focus (CSV), json, yaml or jsonpath=TEMPLATE')
        .option('--out <directory>', 'also write an evidence bundle for `verify --bundle` into this new directory'),
    run: async (terminal, [word], options) => (await import('./statement.ts')).statement(terminal, word, options),
  },
  {
    usage: 'dispute <period>',
    description: 'dispute a line of a statement within 14 days; the amount stays owed until a vote corrects it',
    examples: [['Dispute line 3', 'dispute 2027-01 --line 3 --reason "the GPU nodes were broken for two days"']],
    flags: (command) =>
      signingFlags(command)
        .requiredOption('--line <n>', 'number of the statement line to dispute')
        .requiredOption('--reason <text>', 'reason for the dispute'),
    run: async (terminal, [word = ''], options) => (await import('./remarks.ts')).dispute(terminal, word, options),
  },
  {
    usage: 'propose tariff',
    description:
      "propose a cluster's prices, starting with the next billing period; every payer and sponsor must approve",
    examples: [
      ['Propose a tariff', 'propose tariff -f tariff.yaml'],
      ['Propose to stop metering at the end of the current period', 'propose tariff --end --cluster-name main'],
    ],
    flags: (command) =>
      fileFlags(proposalFlags(command))
        .option('--allow-empty-pools', 'accept pools that do not yet match any Node or StorageClass in the cluster')
        .option('--end', 'end the metering of the cluster'),
    run: async (terminal, _words, options) => (await import('./propose-tariff.ts')).proposeTariff(terminal, options),
  },
  {
    usage: 'propose correction <period>',
    description:
      'propose to correct an earlier statement by adding a line to the next statement; the organisation that loses money must approve',
    examples: [
      [
        'Propose that beta pays alpha 12.50 less',
        'propose correction 2027-01 --payer beta --provider alpha --credit 12.50 --reason "broken GPU nodes"',
      ],
    ],
    flags: (command) =>
      proposalFlags(command)
        .requiredOption('--payer <org>', 'the organisation that was billed')
        .requiredOption('--provider <org>', 'the organisation that issued the charge')
        .option('--credit <amount>', 'amount to subtract from what the payer owes')
        .option('--charge <amount>', 'amount to add to what the payer owes'),
    run: async (terminal, [word = ''], options) =>
      (await import('./remarks.ts')).proposeCorrection(terminal, word, options),
  },
];
