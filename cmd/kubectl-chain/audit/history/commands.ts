import type { CommandDefinition } from '../../core/terminal/command-definition.ts';
import { keyFlags, namespaceFlags, outputFlags, proposalFlags, reviewFlags } from '../../core/terminal/flags.ts';

export const auditCommands: readonly CommandDefinition[] = [
  {
    usage: 'audit [what...]',
    description:
      'show who changed what, who approved it and why; narrow the list to a TYPE, a TYPE/NAME or the INDEX of one record',
    examples: [
      ['Show the history of a Deployment, with proof that nothing is missing', 'audit deployment/web -n shop'],
      ['List what was done for a ticket, in all namespaces', 'audit --reason SHOP-7'],
      ['List what a member approved or ratified this month', 'audit --approver bob --since 30d'],
      ['Show the latest changes in a namespace with their diffs', 'audit -n shop --diff --limit 5'],
      ['List what was refused in the last day', 'audit --decision REFUSED --since 24h'],
      ['List what a member and their Kubernetes users did', 'audit --actor alpha/alice'],
      ['Print new findings as they are reported', 'audit --findings --follow'],
    ],
    flags: (command) =>
      keyFlags(namespaceFlags(outputFlags(command)))
        .option('--diff', "add the diff of each change; needs a member's key")
        .option('--no-pager', 'do not page the diffs through $PAGER')
        .option('--actor <user>', 'only records of this Kubernetes user, or of [ORG/]MEMBER and the users mapped to it')
        .option('--operation <operation>', 'only this operation: CREATE, UPDATE, DELETE, CONNECT, APPROVE, ...')
        .option(
          '--decision <decision>',
          'only this decision: ADMITTED, REFUSED, WARNED (a policy in mode warn would refuse it), ...',
        )
        .option('--reason <text>', 'only what was done for a reason with these whole words, in any case')
        .option('--approver <member>', 'only what this [ORG/]MEMBER approved or ratified')
        .option('--proposal <id>', 'only the records of this proposal, its rollbacks, and what it ratified')
        .option(
          '--persisted <answer>',
          'filter changes by whether a node saw them stored in the cluster: yes, no or unknown',
        )
        .option(
          '--findings',
          'only findings, such as changes that bypassed the log, nodes that signed conflicting votes, and approved changes that were never stored',
        )
        .option(
          '--since <time>',
          'only records since this time: a duration before now (30m, 7d), a day or a time, local unless you add a time zone',
        )
        .option(
          '--until <time>',
          'only records up to this time: a duration before now, a day (inclusive) or a time, local unless you add a time zone',
        )
        .option('--limit <n>', 'maximum number of lines (default 50)')
        .option('--raw', 'show the unprocessed records of the log')
        .option('--all', 'include the routine writes of controllers')
        .option('-f, --follow', 'print new records as they arrive, until interrupted')
        .option('-w, --watch', 'the same as --follow'),
    run: async (terminal, words, options) => (await import('./audit.ts')).audit(terminal, words, options),
  },
  {
    usage: 'show <what>',
    description: 'show a record (INDEX) or a proposal (proposal/ID) in full, with its diff',
    examples: [
      ['Show record 42 with its diff', 'show 42'],
      ['Show proposal 7 with every diff in full', 'show proposal/7 --full'],
      ['Show a finding', 'show finding/3'],
      ['Print proposal 7 as a comment for a pull request', 'show proposal/7 -o markdown'],
    ],
    ownOutput: ['markdown', 'html'],
    flags: (command) =>
      keyFlags(outputFlags(reviewFlags(command))).option('--no-diff', 'with -o markdown: leave out the diffs'),
    run: async (terminal, [word = ''], options) => (await import('./show.ts')).show(terminal, word, options),
  },
  {
    usage: 'blocks [height]',
    description: 'list the blocks of the log, newest first',
    examples: [
      ['List the five newest blocks', 'blocks --limit 5'],
      ['Print block 100 as JSON', 'blocks 100 -o json'],
    ],
    flags: (command) => outputFlags(command).option('--limit <n>', 'maximum number of blocks (default 20)'),
    run: async (terminal, [word], options) => (await import('./list-blocks.ts')).blocks(terminal, word, options),
  },
  {
    usage: 'propose amendment <record>',
    description: 'propose an annotation, correction or retraction of a record; the record itself never changes',
    examples: [
      ['Propose a correction that is shown next to record 42', 'propose amendment 42 --correct "CHG-7, not CHG-1"'],
    ],
    flags: (command) =>
      proposalFlags(command)
        .option('--annotate <text>', 'add a remark')
        .option('--correct <text>', 'correct the record with this statement')
        .option('--retract <text>', 'retract the record, and say why nobody should rely on it'),
    run: async (terminal, [word = ''], options) =>
      (await import('./propose-amendment.ts')).proposeAmendment(terminal, word, options),
  },
  {
    usage: 'propose erasure <record...>',
    description: 'propose that all nodes delete the content of these records; the proofs remain',
    examples: [
      ['Propose to delete the content of two records on all nodes', 'propose erasure 42 43 --reason "personal data"'],
    ],
    flags: proposalFlags,
    run: async (terminal, words, options) =>
      (await import('./propose-erasure.ts')).proposeErasure(terminal, words, options),
  },
];
