import type { CommandDefinition } from '../../core/terminal/command-definition.ts';
import { collect, collectPairs, outputFlags, proposalFlags } from '../../core/terminal/flags.ts';

export const gateCommands: readonly CommandDefinition[] = [
  {
    usage: 'install',
    description:
      'install or update the gate: the webhook configuration, and the RBAC that lets nodes watch the cluster',
    examples: [
      ['Update the gate; after `init --request`, wait for all nodes and install it for the first time', 'install'],
      ['Replace the secret in the URLs of the gate', 'install --new-secret'],
      [
        'Print the manifests for two webhooks',
        'install --hook a=https://hook-a.example/admit/SECRET --hook b=https://hook-b.example/admit/SECRET --webhook-ca descriptors.json --dry-run',
      ],
      [
        'Install the webhooks with the ValidatingAdmissionPolicy that protects them',
        'install --hook a=https://hook-a.example/admit/SECRET --hook b=https://hook-b.example/admit/SECRET --webhook-ca descriptors.json --guard',
      ],
    ],
    flags: (command) =>
      outputFlags(command)
        .option(
          '--hook <name=url>',
          'name and URL of each webhook; for a Service, use https://NAME.NAMESPACE.svc/PATH (default: as installed, or as `init` set them up)',
          collectPairs,
        )
        .option(
          '--webhook-ca <file>',
          'PEM file with the CA certificates of the webhooks, or the descriptors of all nodes in one file (default: as installed)',
        )
        .option('--name <name>', 'name of the webhook configuration (default: as installed, or kubectl-chain)')
        .option(
          '--node-agent <user>',
          'a user that acts on behalf of Kubernetes Nodes, and is exempt from the gate like the kubelets; repeat for several (default: as installed)',
          collect,
        )
        .option('--no-node-agent', 'remove the exemptions of all node agents')
        .option(
          '--failure-policy <policy>',
          'failurePolicy of the gate: Fail or Ignore (default: Fail; without --hook, as installed)',
        )
        .option(
          '--profile <profile>',
          'what happens to control plane writes while the webhook that records them is down: with standard they pass, with strict they fail (default: as installed, or standard)',
        )
        .option(
          '--record-hook <url>',
          "URL of the webhook that records control plane writes (default: as installed, or the first webhook's URL with /record instead of /admit)",
        )
        .option('--platform <name>', 'aks, eks, gke, k3s, kops, kubeadm, openshift or none (default: detected)')
        .option(
          '--mirrors',
          'also publish read-only copies of proposals and findings for `kubectl get`, k9s and Headlamp (default: unchanged)',
        )
        .option('--no-mirrors', 'remove these read-only copies')
        .option(
          '--guard',
          'also install the guard: a ValidatingAdmissionPolicy that protects the webhook configuration',
        )
        .option(
          '--static-guard <file>',
          'write a static webhook configuration that protects the guard itself to this file (needs Kubernetes 1.37, or 1.36 with a feature gate)',
        )
        .option(
          '--new-secret',
          "replace the secret in the webhooks' URLs (default: only if error messages may have revealed it, or the gate was removed)",
        )
        .option('--no-new-secret', 'keep the current secret, even if it may have been revealed')
        .option(
          '--probe-timeout <duration>',
          'how long to wait for the API server to reach a new webhook address (default: 45s)',
        )
        .option('--dry-run', 'print the manifests without changing anything')
        .option('-y, --yes', 'do not ask for confirmation'),
    run: async (terminal, _words, options) => (await import('./install.ts')).install(terminal, options),
  },
  {
    usage: 'uninstall',
    description: 'remove the gate: the webhook configuration, and the RBAC that lets nodes watch the cluster',
    examples: [
      ['List what would be removed', 'uninstall --dry-run'],
      ['Remove the gate from the cluster of another kube context', 'uninstall --context staging'],
    ],
    flags: (command) =>
      outputFlags(command)
        .option('--name <name>', 'name of the webhook configuration', 'kubectl-chain')
        .option('--dry-run', 'list what would be removed without changing anything')
        .option('-y, --yes', 'do not ask for confirmation'),
    run: async (terminal, _words, options) => (await import('./uninstall.ts')).uninstall(terminal, options),
  },
  {
    usage: 'check [layer...]',
    description: 'check that the gate works and the installation is ready for production, and show what needs action',
    examples: [
      ['Show what needs action', 'check'],
      ['List every layer of defence', 'check -o wide'],
      ['Exit with status 1 unless a backup is known to have worked', 'check backups'],
      ['Show one layer, and what it does not cover', 'check observers'],
      ['Show what one person can still do to governed workloads without a vote', 'check workloads'],
    ],
    flags: outputFlags,
    run: async (terminal, words, options) => (await import('./check.ts')).check(terminal, words, options),
  },
  {
    usage: 'propose authority',
    description: "propose a webhook's new CA bundle or address, before you install it",
    examples: [
      [
        'Announce a CA rotation: first the old and the new CA, then only the new one',
        'propose authority --hook a=https://hook-a.example/admit/SECRET --hook b=https://hook-b.example/admit/SECRET --webhook-ca both.pem --webhook-ca new.pem',
      ],
    ],
    flags: (command) =>
      proposalFlags(command)
        .requiredOption('--hook <name=url>', 'name and address of the webhook; repeat for several', collectPairs)
        .requiredOption(
          '--webhook-ca <file>',
          'CA bundle that will be installed; for several steps, repeat in the order of installation',
          collect,
        )
        .option('--record-hook <url>', 'address of the record webhook, as in `kubectl chain install`'),
    run: async (terminal, _words, options) =>
      (await import('./propose-authority.ts')).proposeAuthority(terminal, options),
  },
];
