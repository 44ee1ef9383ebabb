import type { Command } from 'commander';
import type { CommandDefinition } from '../../core/terminal/command-definition.ts';
import { collect, fileFlags, outputFlags, proposalFlags } from '../../core/terminal/flags.ts';

/** Of `propose cluster`, `propose govern` and `init`. */
export const roleFlags = (command: Command): Command =>
  command
    .option('--scheduler <user>', 'Kubernetes user that may do what kube-scheduler does; repeat for several', collect)
    .option(
      '--autoscaler <user>',
      'Kubernetes user that carries out HorizontalPodAutoscalers; repeat for several',
      collect,
    );

export const clusterRecordCommands: readonly CommandDefinition[] = [
  {
    usage: 'clusters [name]',
    description:
      'list the registered clusters with webhooks, observers and operators; -o yaml prints the input of `propose cluster`',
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
    description: 'propose a cluster record: webhooks, observers, operators, and where the gate fails closed',
    examples: [
      ['Propose a new or changed cluster record', 'propose cluster -f cluster.yaml'],
      ['Propose to exempt the writes of the EKS control plane', 'propose cluster --platform eks'],
      ['Propose that a scheduler with another user name may place Pods', 'propose cluster --scheduler aksService'],
      ['Propose that only what a policy can reach depends on the chain', 'propose cluster --fail-closed governed'],
      ['Propose that bob, who is on call, may repair while the node is down', 'propose cluster --may-repair bob'],
    ],
    flags: (command) =>
      roleFlags(fileFlags(proposalFlags(command)))
        .option('--revoke-scheduler <user>', 'take back --scheduler for this user', collect)
        .option('--revoke-autoscaler <user>', 'take back --autoscaler for this user', collect)
        .option(
          '--platform <name>',
          'exempt the control plane of this platform, as `kubectl chain install` describes it',
        )
        .option(
          '--fail-closed <mode>',
          'what is refused while the chain is down: governed (what a policy can reach) or all',
        )
        .option('--add-namespace <name>', 'extend a gate from `init --only-protected`; repeat for several', collect)
        .option(
          '--driver-namespace <name>',
          'add the namespace of a network or storage driver to the recovery set; repeat for several',
          collect,
        )
        .option('--may-repair <member...>', 'members on call who may change governed objects while the chain is down')
        .option('--revoke-repair <member...>', 'take that back from these members or Kubernetes users'),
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
        .option('--member <org/member>', 'responsible member; only ORG for a service account')
        .option('--delete', 'remove the mapping of --kube-user, or those in the files'),
    run: async (terminal, _words, options) =>
      (await import('./propose-binding.ts')).proposeUserBinding(terminal, options),
  },
];
