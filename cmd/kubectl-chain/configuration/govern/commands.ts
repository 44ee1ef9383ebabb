import { Option, type Command } from 'commander';
import type { CommandDefinition } from '../../core/terminal/command-definition.ts';
import { collect, proposalFlags } from '../../core/terminal/flags.ts';
import { allowFlag } from '../exemptions/commands.ts';
import { roleFlags } from '../cluster-records/commands.ts';

/** Of `propose govern` and `init --govern`. */
export const governFlags = (command: Command): Command =>
  roleFlags(allowFlag(command))
    .addOption(
      new Option(
        '--mode <mode>',
        'with warn, refuse nothing and only record which changes would need votes (default: enforce)',
      ).choices(['enforce', 'warn']),
    )
    .option(
      '--exempt <namespace:name>',
      'let this controller (a ServiceAccount or user) make the writes that its RBAC allows today without votes; repeat for several',
      collect,
    )
    .option(
      '--deployer <user>',
      "Kubernetes user who may roll back approved changes, correct drift and write Helm's release Secrets; repeat for several (default: you, if the policy is new and there is one company). With several companies, this user can undo any company's release alone",
      collect,
    )
    .option(
      '--require-reason <pattern>',
      'require each change to give a reason that contains a match of this regular expression, such as a ticket number',
    )
    .option(
      '--cover <way>',
      'also require votes for this way into the namespace from outside (the command lists the ways), or `all` for every one; repeat for several',
      collect,
    );

export const governCommands: readonly CommandDefinition[] = [
  {
    usage: 'propose govern <namespace...>',
    description: 'propose that every change in a namespace needs votes, except for a few routine writes',
    examples: [
      ['Show what the namespace contains, and which controllers would be refused', 'propose govern shop --dry-run'],
      ['Begin with warnings only', 'propose govern shop --mode warn'],
      ['Enforce the policy, and keep an autoscaler working', 'propose govern shop --exempt keda:keda-operator'],
      ['Let a pipeline run Helm in the namespace', 'propose govern shop --deployer system:serviceaccount:ci:release'],
      ['Require a ticket number in the reason of each change', "propose govern shop --require-reason 'SHOP-[0-9]+'"],
      ['Give a namespace to a team', 'propose govern pay --team pay'],
      ['Let one approval come from a telephone', 'propose govern shop --passkeys 1'],
      ['Remove a deployer', 'propose govern shop --remove-deployer bob@example.com'],
    ],
    takesSeveralClusters: true,
    flags: (command) =>
      governFlags(proposalFlags(command))
        .option(
          '--team <name>',
          'give the namespace to this team, which then approves its changes (default: keep the owner)',
        )
        .option('--no-team', 'take the namespace back from its team, so that any members approve its changes')
        .option(
          '--remove-deployer <user>',
          'remove this deployer from every policy that covers the namespace; repeat for several',
          collect,
        )
        .option(
          '--passkeys <n>',
          'let this many approvals of a change come from passkeys on the voting page, or 0 for none (default: as before, or 0)',
        )
        .option('--no-require-reason', 'no longer require a reason')
        // Scripts of the last release may give this flag. What it asked for is now the only behaviour.
        .addOption(new Option('--keep-rules').hideHelp())
        .option('--replace', 'replace the existing policy that is named after the namespace with the standard policy')
        .addOption(
          new Option(
            '--templates <mode>',
            'with enforce, the store (the etcd replacement) refuses Pods that match no approved template (default for a new policy if the cluster uses the store)',
          ).choices(['enforce', 'observe']),
        ),
    run: async (terminal, words, options) =>
      (await import('./propose-govern.ts')).proposeGovern(terminal, words, options),
  },
  {
    usage: 'propose ungovern <namespace...>',
    description: 'propose to stop governing a namespace, so that changes in it no longer need votes',
    examples: [['Propose, vote, wait for the others, and update the gate', 'propose ungovern shop --apply']],
    flags: (command) =>
      proposalFlags(command)
        .option('--apply', 'also add your vote, wait for the others, and update the gate')
        .option('--timeout <duration>', 'with --apply: how long to wait for the votes (default: no limit)'),
    run: async (terminal, words, options) =>
      (await import('./propose-ungovern.ts')).proposeUngovern(terminal, words, options),
  },
  {
    usage: 'propose step-in <team>',
    description: 'propose that the committee acts for a team that cannot, for a limited time',
    examples: [
      ['Act for a team for four hours', 'propose step-in pay --for 4h --reason INC-42'],
      ['Stop earlier', 'propose step-in pay --end --reason INC-42'],
    ],
    flags: (command) =>
      proposalFlags(command)
        .option('--for <duration>', 'how long, counted from the deciding vote, such as 4h (at most 7d)')
        .option('--end', 'stop acting for the team before that time is over'),
    run: async (terminal, [team = ''], options) =>
      (await import('./propose-step-in.ts')).proposeStepIn(terminal, team, options),
  },
];
