import type { Command } from 'commander';
import { governFlags } from '../../configuration/govern/commands.ts';
import type { CommandDefinition } from '../../core/terminal/command-definition.ts';
import { collect, proposalFlags } from '../../core/terminal/flags.ts';

const imageFlag = (command: Command): Command =>
  command.option('--image <reference>', 'image of the pods (default: the image of this version)');

/** What an organisation says about its node and its members. */
const nodeFlags = (command: Command): Command =>
  imageFlag(command)
    .option('--me <name>', 'your name as a member; a key is generated if you have none with this name')
    .option('--member <file...>', 'descriptors of your colleagues, from `keys generate`')
    .option('--role <role>', 'role of your new key; repeat for several', collect)
    .option('--on-call <member...>', 'members who may open break-glass alone: they get the role emergency')
    .option(
      '--may-freeze <member...>',
      "members who may freeze a colleague's lost key alone: they get the role operator",
    )
    .option('--passphrase-file <file>', 'encrypt your new key with the first line of this file')
    .option(
      '--address <host[:port]>',
      'external address of the node, which listens on this port (7000) and the next three',
    )
    .option('--storage-class <name>', "storage class of the pod's volume (default: the cluster's default)")
    .option(
      '--set <key=value>',
      'a setting of the pod, as for `node set`, such as nodeSelector.pool=system; repeat for several',
      collect,
    );

export const foundingCommands: readonly CommandDefinition[] = [
  {
    usage: 'prepare <organisation>',
    description:
      "create the keys of your organisation's node, and the request to send to the organisation that creates the chain",
    examples: [
      ['Prepare a node on this host', 'prepare alpha --me alice --address chain.alpha.example'],
      ['Prepare a node as a pod of the current cluster', 'prepare alpha --me alice --pod'],
    ],
    flags: (command) =>
      nodeFlags(command)
        .option('--pod', 'run the node as a pod of the current cluster, instead of on this host')
        .option('--dir <directory>', 'directory of a node on this host (default: ./ORGANISATION)')
        .option('--votes-required <n>', "number of members who must agree for the organisation's vote", '1'),
    run: async (terminal, [org = ''], options) => (await import('./prepare.ts')).prepare(terminal, org, options),
  },
  {
    usage: 'init [organisation...]',
    description: 'create (bootstrap) a chain for the current cluster: for one company, or from the requests of several',
    examples: [
      [
        'One company: changes in shop need two people',
        'init acme --me alice --member bob.descriptor.json carol.descriptor.json --govern shop',
      ],
      [
        'Non-interactive: bob is on call, and two can freeze a lost key',
        'init acme --me alice --member bob.descriptor.json carol.descriptor.json --govern shop --kube-user bob=bob@acme.example carol=carol@acme.example --on-call bob --may-freeze alice carol --yes',
      ],
      [
        'Several companies: write the invitation for all that sent a request',
        'init --request alpha.request.json beta.request.json gamma.request.json delta.request.json --govern shop',
      ],
      ['Only write a genesis plan and Helm values, to edit them', 'init alpha beta gamma delta --dir committee'],
    ],
    flags: (command) =>
      governFlags(
        nodeFlags(command).option(
          '--govern <namespace...>',
          'everything in these namespaces needs votes, except a short list of routine writes',
        ),
      )
        .option(
          '--kube-user <member=user...>',
          "Kubernetes user of a member, which also gets access to the nodes' pods (default for --me: your user)",
        )
        .option('--may-repair <member...>', 'members on call who may change governed objects while the chain is down')
        .option('--request <file...>', 'requests of all organisations, from `prepare`')
        .option('--direct', 'for one node on a host: the API server calls it directly, so the cluster runs no pod')
        .option(
          '--protect <namespace...>',
          'only workloads in these namespaces need votes, not their configuration or Services; * is a wildcard',
        )
        .option(
          '--only-protected',
          'limit the webhooks to the protected namespaces; `propose cluster --add-namespace` adds more',
        )
        .option(
          '--fail-closed <mode>',
          'what is refused while the chain is down: governed (what a policy can reach) or all (default: all for four or more nodes on hosts, otherwise governed)',
        )
        .option(
          '--replicas <n>',
          'for one company: run the node as 4 or 7 replicas, so that one can be down (default: 1)',
        )
        .option('--heartbeat-file <file>', "for one company: file with the URL of a dead man's switch, for heartbeats")
        .option('--full', 'for one company: also show what holds for every installation, and all weakenings')
        .option('--name <name>', 'name of the chain (default: production)')
        .option('--dir <directory>', 'directory to write to', '.')
        .option('-y, --yes', 'do not ask for confirmation'),
    run: async (terminal, words, options) => (await import('./init.ts')).init(terminal, words, options),
  },
  {
    usage: 'join <invitation>',
    description: 'trust the chain of an invitation, and configure the node that you prepared',
    examples: [
      ['Check an invitation, and join its chain', 'join production.invitation.json'],
      ['Join as a new colleague, or with a new laptop', 'join production.invitation.json --me dave'],
      ['Also prepare the node for CometBFT, now or later', 'join production.invitation.json --cometbft'],
    ],
    flags: (command) =>
      imageFlag(command)
        .option('--full', "show all of the invitation, as the chain began, instead of today's rules")
        .option('--me <[org/]name>', 'also generate a key for this member, which a colleague then proposes')
        .option('--passphrase-file <file>', 'with --me: encrypt the key with the first line of this file')
        .option(
          '--cometbft',
          "enable CometBFT on the node's base port + 6; a pod needs an image that includes CometBFT",
        )
        .option('-y, --yes', 'do not ask for confirmation'),
    run: async (terminal, [file = ''], options) => (await import('./join.ts')).join(terminal, file, options),
  },
  {
    usage: 'invite <request...>',
    description: 'propose to add organisations to a running chain, and write their invitations',
    examples: [['Propose the organisation that sent this request', 'invite epsilon.request.json']],
    flags: proposalFlags,
    run: async (terminal, files, options) => (await import('./invite.ts')).invite(terminal, files, options),
  },
  {
    usage: 'enlist <organisation...>',
    description:
      'propose that organisations which joined later observe the cluster and serve its webhooks; set them up after the vote',
    examples: [
      ['Enlist three pods, as soon as the vote is in force', 'enlist beta gamma delta --wait 24h'],
      ['Enlist a node on a host; repeat this after the vote', 'enlist epsilon --request epsilon.request.json'],
    ],
    flags: (command) =>
      proposalFlags(command)
        .option('--request <file...>', 'requests of the nodes on hosts, which have the keys for their secrets')
        .option('--wait <duration>', 'wait this long for the vote, and then finish at once'),
    run: async (terminal, orgs, options) => (await import('./enlist.ts')).enlist(terminal, orgs, options),
  },
];
