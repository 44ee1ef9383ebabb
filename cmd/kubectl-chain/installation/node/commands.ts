import type { Command } from 'commander';
import type { CommandDefinition } from '../../core/terminal/command-definition.ts';
import { collect, collectPairs, outputFlags, proposalFlags } from '../../core/terminal/flags.ts';

const nodeFlag = (command: Command): Command =>
  command.option('--node <name>', 'name of the node, if the cluster has several');

const changeFlags = (command: Command): Command =>
  nodeFlag(command)
    .option('--timeout <duration>', 'roll back if the pod is not ready after this time (default 5m)')
    .option('--no-wait', 'do not wait for the pod to become ready, and never roll back')
    .option(
      '--bypass-gate',
      'if the gate is down and refuses this change, bypass it for these writes, as a rollback does',
    )
    .option('--dry-run', 'show and validate the change without making it')
    .option('-y, --yes', 'do not ask for confirmation');

export const nodeCommands: readonly CommandDefinition[] = [
  {
    usage: 'node',
    description: 'manage the node (the kubectl-chain server) when it runs as a pod; needs only a kubeconfig',
    examples: [
      ['Show the settings of the node', 'node settings'],
      ['Upgrade the node to the version of this plugin', 'node upgrade'],
    ],
  },
  {
    usage: 'node list',
    description: 'list the kubectl-chain nodes that run as pods in this cluster',
    examples: [['List the nodes with their images and duties', 'node list']],
    flags: outputFlags,
    run: async (terminal, _words, options) => (await import('./show.ts')).listNodes(terminal, options),
  },
  {
    usage: 'node settings',
    description: 'show the settings of a node, as values of the Helm chart',
    examples: [
      ['Show what differs from the defaults', 'node settings'],
      ['Print the values that Helm needs to take over the node alpha', 'node settings --node alpha --export'],
    ],
    flags: (command) =>
      nodeFlag(command)
        .option('--all', 'also show the defaults')
        .option('--export', 'also show the genesis (the initial state of the chain) and the members, which Helm needs')
        .option('-o, --output <format>', 'output format: yaml, json or jsonpath=TEMPLATE', 'yaml'),
    run: async (terminal, _words, options) => (await import('./show.ts')).showSettings(terminal, options),
  },
  {
    usage: 'node set [key=value...]',
    description: 'change settings of a node, and roll back if it does not become ready',
    examples: [
      ["Raise the node's memory limit", 'node set resources.limits.memory=2Gi'],
      ['Add metrics and alerts for the Prometheus Operator', 'node set monitoring.enabled=true monitoring.alerts=true'],
      ['Grow the volume of the node', 'node set --volume-size 50Gi'],
      ['Post notifications to the chat whose URL is in a file', 'node set --receiver chat=chat.url'],
      [
        'Limit that receiver to the namespace shop, and mention Bob when his vote is needed',
        'node set --receiver chat --only-namespaces shop --chat-name bob=U024BE7LH',
      ],
      ['Run the page on which members vote with a passkey', 'node set --page https://vote.acme.example'],
      ['Apply the settings in a file', 'node set -f notify.yaml'],
      ['Reset a setting to its default', 'node set logLevel=null'],
    ],
    flags: (command) =>
      changeFlags(
        command
          .option(
            '-f, --values <file>',
            'YAML file with settings, or - for standard input; repeat for several',
            collect,
          )
          .option('--set-file <key=file>', 'set a setting to the contents of a file; repeat for several', collectPairs)
          .option(
            '--receiver <name=file>',
            'add a receiver of notifications, or change its URL; the file contains the URL; repeat for several',
            collect,
          )
          .option(
            '--format <format>',
            "for --receiver: text, teams, discord, json, cloudevents or heartbeat; default: that of the URL's chat, or text",
          )
          .option(
            '--only-namespaces <names>',
            "for --receiver: send only events about these namespaces, such as shop,cart-*; '' for all",
          )
          .option(
            '--only-teams <names>',
            "for --receiver: send only events about these teams and the namespaces that they own; '' for all",
          )
          .option(
            '--only-events <kinds>',
            "for --receiver: send only these kinds of events, such as finding,proposal.waiting; '' for all",
          )
          .option(
            '--chat-name <member=name>',
            'for --receiver: the chat name with which to mention a member whose vote is needed; repeat for several',
            collectPairs,
          )
          .option(
            '--heartbeat-file <file>',
            "send heartbeats to the monitoring service (dead man's switch) whose URL is in this file",
          )
          .option('--remove-receiver <name>', 'remove a receiver, such as heartbeat; repeat for several', collect)
          .option(
            '--page <url>',
            'run the voting page for this address, and write its descriptor, page.descriptor.json',
          )
          .option('--no-page', 'stop the voting page; its key is kept')
          .option('--volume-size <size>', 'grow the volume to this size, such as 50Gi; the node keeps running'),
      ),
    run: async (terminal, words, options) => (await import('./set.ts')).setValues(terminal, words, options),
  },
  {
    usage: 'node try [item]',
    description:
      "test that backups, notifications, the heartbeat and the restriction of the webhook's port really work",
    examples: [
      ['Try everything that is set up', 'node try'],
      ['Upload a backup now', 'node try backups'],
    ],
    flags: (command) =>
      nodeFlag(command).option('--timeout <duration>', 'give up on an item after this time (default 5m)'),
    run: async (terminal, [item], options) => (await import('./trials/run.ts')).tryItems(terminal, item, options),
  },
  {
    usage: 'node upgrade',
    description: "change a node's image, and roll back if the node does not become ready",
    examples: [
      ['Upgrade to the version of this plugin', 'node upgrade'],
      [
        'Upgrade alpha to an image in your registry',
        'node upgrade --node alpha --image registry.example/kubectl-chain:0.7.0',
      ],
    ],
    flags: (command) =>
      changeFlags(
        command.option('--image <reference>', "new image (default: this plugin's version, from the node's repository)"),
      ),
    run: async (terminal, _words, options) => (await import('./set.ts')).upgrade(terminal, options),
  },
  {
    usage: 'node scale <replicas>',
    description:
      "propose running one company's node as 4 or 7 replicas, or as 1 again, and make the change after the vote",
    examples: [
      ['Scale to four replicas as soon as the vote takes effect', 'node scale 4 --wait 24h'],
      ['Go back to a single pod; run this again after the vote', 'node scale 1'],
    ],
    flags: (command) =>
      proposalFlags(nodeFlag(command)).option(
        '--wait <duration>',
        'wait up to this long for the vote, and finish as soon as it takes effect',
      ),
    run: async (terminal, [count = ''], options) =>
      (await import('./replicas/scale.ts')).scaleNode(terminal, count, options),
  },
  {
    usage: 'node rebuild <pod>',
    description: 'replace the volume of a replica with a new one, and fill it with a copy of another replica',
    examples: [['Bring back a replica whose volume is lost or damaged', 'node rebuild acme-2']],
    flags: (command) =>
      command
        .option('--dry-run', 'only check that enough other replicas are ready, without changing anything')
        .option('-y, --yes', 'do not ask for confirmation'),
    run: async (terminal, [pod = ''], options) =>
      (await import('./replicas/rebuild.ts')).rebuild(terminal, pod, options),
  },
  {
    usage: 'node move',
    description: 'move a node to a larger volume or another storage class; the old volume is kept',
    examples: [
      ['Replace a volume that cannot grow', 'node move --volume-size 50Gi'],
      ['Move to another storage class', 'node move --storage-class fast'],
    ],
    flags: (command) =>
      nodeFlag(command)
        .option('--volume-size <size>', 'size of the new volume, such as 50Gi (default: the same as the old volume)')
        .option('--storage-class <name>', 'class of the new volume (default: the same as the old volume)')
        .option('--image <reference>', "image of the pod that copies the files (default: the node's image)")
        .option('--dry-run', 'check the move and show what would happen')
        .option('-y, --yes', 'do not ask for confirmation'),
    run: async (terminal, _words, options) => (await import('./volume/move.ts')).move(terminal, options),
  },
  {
    usage: 'node backup <file>',
    description:
      "write a node's database, settings and private keys to a new file, or to standard output if the file is -",
    examples: [
      ['Back up the node, even if it is stopped or keeps crashing', 'node backup acme.tar.gz'],
      ['Fetch the newest scheduled backup', 'node backup acme.tar.gz --from-claim backups'],
    ],
    flags: (command) =>
      nodeFlag(command)
        .option(
          '--recipient <key>',
          'encrypt to this public age key; repeat for several (default: backup.recipients)',
          collect,
        )
        .option(
          '--from-volume <claim>',
          "back up this PersistentVolumeClaim instead of the node's current one, such as the old claim that `node move` kept",
        )
        .option(
          '--from-claim <name>',
          'fetch a scheduled backup from this PersistentVolumeClaim; works even if the node is gone',
        )
        .option(
          '--archive <name>',
          'with --from-claim: the file to fetch, or the start of its name (default: the newest)',
        )
        .option('--image <reference>', "image of the pod that reads the volume (default: the node's image)")
        .option(
          '--bypass-gate',
          'if the gate is down and refuses the pod that reads the volume, bypass the gate for this backup',
        ),
    run: async (terminal, [file = ''], options) => (await import('./backup/backup.ts')).backUp(terminal, file, options),
  },
  {
    usage: 'node restore <file>',
    description: 'restore a node from a backup, even if its volume or namespace is gone',
    examples: [
      ['Restore one node of a chain that has several', 'node restore alpha.tar.gz'],
      [
        'Restore the only node, and accept that everything after the backup is lost',
        'node restore acme.tar.gz --accept-data-loss INC-42',
      ],
      [
        'Check an encrypted backup, and change nothing',
        'node restore acme.tar.gz.age --identity backup.key --accept-data-loss drill --dry-run',
      ],
    ],
    flags: (command) =>
      nodeFlag(command)
        .option(
          '--accept-data-loss <reason>',
          'accept that records made after the backup are lost if no other node has them; the reason is recorded in the log',
        )
        .option('--identity <file>', 'private age key that decrypts the backup, or - for standard input')
        .option(
          '--signer <key>',
          "the node's tlsKey, to verify who wrote the backup; needed if that key is not in the genesis and no running node can confirm it",
        )
        .option(
          '--through <height>',
          'only if all nodes are lost: the block height of the newest backup that any node has',
        )
        .option('--new-cluster', 'restore into another cluster; the old node must be permanently gone')
        .option('--set <key=value>', 'change a setting, as `node set` does; repeat for several', collectPairs)
        .option('--dry-run', 'check the file and show what would happen')
        .option('-y, --yes', 'do not ask for confirmation'),
    run: async (terminal, [file = ''], options) =>
      (await import('./backup/restore.ts')).restore(terminal, file, options),
  },
];
