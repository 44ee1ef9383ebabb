import { Option, type Command } from 'commander';
import { governFlags } from '../../configuration/govern/commands.ts';
import type { InviteOptions } from '../../configuration/committee/invite-person.ts';
import type { CommandDefinition } from '../../core/terminal/command-definition.ts';
import { collect, collectPairs, proposalFlags } from '../../core/terminal/flags.ts';

const imageFlag = (command: Command): Command =>
  command.option(
    '--image <reference>',
    "container image for the pods (default: the image that matches this plugin's version)",
  );

/** What an organisation says about its node and its members. */
const nodeFlags = (command: Command): Command =>
  imageFlag(command)
    .option('--me <name>', 'your member name; a key is generated unless you already have one with this name')
    .option(
      '--member <file...>',
      "your colleagues' descriptors: the files with their public keys, from `keys generate`",
    )
    .option('--role <role>', 'role to give your new key; repeat for several', collect)
    .option(
      '--on-call <member...>',
      'members who may make emergency changes alone, using break-glass (gives them the role emergency)',
    )
    .option(
      '--may-freeze <member...>',
      "members who may freeze a colleague's lost key without a vote (gives them the role operator)",
    )
    .option('--passphrase-file <file>', 'encrypt your new key, using the first line of this file as the passphrase')
    .option(
      '--address <host[:port]>',
      'external address of the node; it listens on this port (default 7000) and the next three',
    )
    .option('--storage-class <name>', "storage class of the pod's volume (default: the cluster's default)")
    .option(
      '--set <key=value>',
      'change a setting of the pod, as `node set` does, such as nodeSelector.pool=system; repeat for several',
      collectPairs,
    );

export const foundingCommands: readonly CommandDefinition[] = [
  {
    usage: 'prepare <organisation>',
    description:
      "create the keys for your organisation's node, and a request file to send to the organisation that creates the chain",
    examples: [
      ['Prepare a node on this host', 'prepare alpha --me alice --address chain.alpha.example'],
      ['Prepare a node as a pod of the current cluster', 'prepare alpha --me alice --pod'],
    ],
    flags: (command) =>
      nodeFlags(command)
        .option('--pod', 'run the node as a pod of the current cluster, instead of on this host')
        .option('--dir <directory>', 'directory for the files of a node on this host (default: ./ORGANISATION)')
        .option(
          '--votes-required <n>',
          "how many of your members must agree before the organisation's vote counts",
          '1',
        ),
    run: async (terminal, [org = ''], options) => (await import('./prepare.ts')).prepare(terminal, org, options),
  },
  {
    usage: 'init [organisation...]',
    description:
      'set up (bootstrap) kubectl-chain in the current cluster, for one company or from the requests of several',
    examples: [
      [
        'One company: require two people for every change in the namespace shop',
        'init acme --me alice --member bob.descriptor.json carol.descriptor.json --govern shop',
      ],
      [
        'The same without questions: Bob is on call, and Alice and Carol may freeze a lost key',
        'init acme --me alice --member bob.descriptor.json carol.descriptor.json --govern shop --kube-user bob=bob@acme.example carol=carol@acme.example --on-call bob --may-freeze alice carol --yes',
      ],
      [
        'Several companies: write one invitation for all the companies that sent a request',
        'init --request alpha.request.json beta.request.json gamma.request.json delta.request.json --govern shop',
      ],
      [
        'Install nothing: only write a genesis plan and Helm values that you can edit',
        'init alpha beta gamma delta --dir committee',
      ],
    ],
    flags: (command) =>
      governFlags(
        nodeFlags(command).option(
          '--govern <namespace...>',
          'require votes for every change in these namespaces, except a short list of routine writes',
        ),
      )
        .option(
          '--kube-user <member=user...>',
          "map a member to their Kubernetes user, and give that user access to the node's pod (default for --me: your current user)",
        )
        .option(
          '--may-repair <member...>',
          'members on call who may also change governed objects while the node is down, without votes',
        )
        .option('--request <file...>', 'the request files of all organisations, written by `prepare`')
        .option(
          '--direct',
          'for a single node on a host: let the API server call it directly, so that no pod is needed in the cluster',
        )
        .addOption(new Option('--protect <namespace...>').hideHelp())
        .option(
          '--only-protected',
          'limit the webhooks to the namespaces given to --govern; you can add more later with `propose cluster --add-namespace`',
        )
        .option(
          '--fail-closed <mode>',
          'which writes are refused while the node is down: governed (those that a policy could match) or all (default: all for four or more nodes on hosts, otherwise governed)',
        )
        .option(
          '--replicas <n>',
          'for one company: run the node as 4 or 7 replicas, so that it keeps working while one is down (default: 1)',
        )
        .option(
          '--heartbeat-file <file>',
          "for one company: send heartbeats to the monitoring service (dead man's switch) whose URL is in this file",
        )
        .option(
          '--page <url>',
          'for one company: also run the page on which members vote with a passkey, for this address',
        )
        .option(
          '--full',
          'for one company: show the full summary, including the limits that apply to every installation',
        )
        .option('--name <name>', 'name of the chain (default: production)')
        .option('--dir <directory>', 'directory to write to', '.')
        .option('-y, --yes', 'do not ask for confirmation'),
    run: async (terminal, words, options) => (await import('./init.ts')).init(terminal, words, options),
  },
  {
    usage: 'join <invitation>',
    description:
      'check an invitation and trust its chain on this machine; also configures your node, if you prepared one',
    examples: [
      ['Check an invitation and join its chain', 'join production.invitation.json'],
      ['Join as a new colleague, or from a new laptop', 'join production.invitation.json --me dave'],
      [
        'Also prepare the node for CometBFT (you can run this again later to add it)',
        'join production.invitation.json --cometbft',
      ],
    ],
    flags: (command) =>
      imageFlag(command)
        .option(
          '--full',
          'show the whole invitation, with the rules that the chain started with, instead of the current rules',
        )
        .option('--me <[org/]name>', 'also generate a key for this member; a colleague must then propose adding it')
        .option(
          '--passphrase-file <file>',
          'with --me: encrypt the key, using the first line of this file as the passphrase',
        )
        .option(
          '--cometbft',
          "enable CometBFT on the node's base port + 6; a pod needs an image that includes CometBFT",
        )
        .option('-y, --yes', 'do not ask for confirmation'),
    run: async (terminal, [file = ''], options) => (await import('./join.ts')).join(terminal, file, options),
  },
  {
    usage: 'invite <request...>',
    description:
      'propose adding organisations to a running chain, and write their invitations; or invite a person without a terminal',
    examples: [
      ['Propose adding the organisation that sent this request', 'invite epsilon.request.json'],
      ['Invite dave, who will vote with a passkey on the voting page', 'invite dave --link --team product'],
    ],
    flags: (command) =>
      proposalFlags(command)
        .option('--link', 'the argument is the name of a person: print a link with which they ask to join')
        .option('--team <team>', 'with --link: add the person to this team; repeat for several', collect),
    run: async (terminal, words, options: InviteOptions) =>
      (options.link ?? options.team) === undefined
        ? (await import('./invite.ts')).invite(terminal, words, options)
        : (await import('../../configuration/committee/invite-person.ts')).invitePerson(terminal, words, options),
  },
  {
    usage: 'enlist <organisation...>',
    description:
      'propose that organisations which joined later also observe the cluster and answer its webhooks, and set their nodes up after the vote',
    examples: [
      [
        'Enlist three nodes that run as pods, and finish as soon as the vote takes effect',
        'enlist beta gamma delta --wait 24h',
      ],
      ['Enlist a node on a host; run this again after the vote', 'enlist epsilon --request epsilon.request.json'],
    ],
    flags: (command) =>
      proposalFlags(command)
        .option(
          '--request <file...>',
          'request files of the nodes that run on hosts; their secrets are encrypted with the keys in these files',
        )
        .option('--wait <duration>', 'wait up to this long for the vote, and finish as soon as it takes effect'),
    run: async (terminal, orgs, options) => (await import('./enlist.ts')).enlist(terminal, orgs, options),
  },
];
