import type { Command } from 'commander';
import type { CommandDefinition } from '../../core/terminal/command-definition.ts';
import { collect, fileFlags, outputFlags, proposalFlags } from '../../core/terminal/flags.ts';

/** Of `propose cluster`, `propose govern` and `init`. */
export const roleFlags = (command: Command): Command =>
  command
    .option(
      '--scheduler <user>',
      'let this Kubernetes user schedule Pods without votes, as kube-scheduler does; repeat for several',
      collect,
    )
    .option(
      '--autoscaler <user>',
      'let this Kubernetes user scale workloads for HorizontalPodAutoscalers without votes; repeat for several',
      collect,
    );

export const clusterRecordCommands: readonly CommandDefinition[] = [
  {
    usage: 'clusters [name]',
    description: 'list the registered clusters and their gate settings; -o yaml prints a file for `propose cluster`',
    examples: [
      ['List the registered clusters', 'clusters'],
      ['Print a cluster record in the form that `propose cluster` accepts', 'clusters main -o yaml'],
    ],
    flags: outputFlags,
    run: async (terminal, [word], options) => (await import('./list-clusters.ts')).clusters(terminal, word, options),
  },
  {
    usage: 'bindings',
    description: 'list the user mappings: which member or organisation is responsible for each Kubernetes user',
    examples: [['List the user mappings of the cluster shop', 'bindings --cluster-name shop']],
    flags: outputFlags,
    run: async (terminal, _words, options) => (await import('./list-clusters.ts')).bindings(terminal, options),
  },
  {
    usage: 'propose cluster',
    description:
      "propose to change a cluster's gate settings (its cluster record): webhooks, observers, exempt operators, and what is refused during an outage",
    examples: [
      ['Propose a new or changed cluster record', 'propose cluster -f cluster.yaml'],
      ['Propose to exempt the writes of the EKS control plane', 'propose cluster --platform eks'],
      ['Propose that a scheduler with another user name may place Pods', 'propose cluster --scheduler aksService'],
      [
        'Propose that an outage of the node blocks only writes that a policy could match',
        'propose cluster --fail-closed governed',
      ],
      [
        'Propose that bob, who is on call, may change governed objects while the node is down',
        'propose cluster --may-repair bob',
      ],
    ],
    flags: (command) =>
      roleFlags(fileFlags(proposalFlags(command)))
        .option('--revoke-scheduler <user>', 'undo --scheduler for this user', collect)
        .option('--revoke-autoscaler <user>', 'undo --autoscaler for this user', collect)
        .option(
          '--platform <name>',
          "exempt the writes of this platform's control plane, which `kubectl chain install` lists",
        )
        .option(
          '--fail-closed <mode>',
          'which writes are refused while the node is down: governed (those that a policy could match) or all',
        )
        .option(
          '--add-namespace <name>',
          'add this namespace to a gate that was installed with `init --only-protected`; repeat for several',
          collect,
        )
        .option(
          '--driver-namespace <name>',
          'namespace of a network or storage driver, whose writes must pass while the node is down; repeat for several',
          collect,
        )
        .option('--may-repair <member...>', 'let these members on call change governed objects while the node is down')
        .option('--revoke-repair <member...>', 'undo --may-repair for these members or Kubernetes users'),
    run: async (terminal, _words, options) => (await import('./propose-cluster.ts')).proposeCluster(terminal, options),
  },
  {
    usage: 'propose binding',
    description: 'propose a user mapping: which member or organisation is responsible for a Kubernetes user',
    examples: [
      [
        'Make a member responsible for a Kubernetes user',
        'propose binding --kube-user alice@example.com --member alpha/alice',
      ],
      [
        'Make an organisation responsible for a service account',
        'propose binding --kube-user system:serviceaccount:ci:deployer --member alpha',
      ],
      ['Remove a user mapping', 'propose binding --kube-user alice@example.com --delete'],
    ],
    flags: (command) =>
      fileFlags(proposalFlags(command))
        .option('--kube-user <name>', 'name of the Kubernetes user')
        .option('--member <[org/]name>', 'member who is responsible for the user; for a service account, give only ORG')
        .option('--delete', 'remove the mapping of --kube-user, or the mappings in the files given with -f'),
    run: async (terminal, _words, options) =>
      (await import('./propose-binding.ts')).proposeUserBinding(terminal, options),
  },
];
