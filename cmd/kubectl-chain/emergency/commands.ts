import type { CommandDefinition } from '../core/terminal/command-definition.ts';
import { collect, proposalFlags, reviewFlags, signingFlags } from '../core/terminal/flags.ts';

export const emergencyCommands: readonly CommandDefinition[] = [
  {
    usage: 'brake [what...]',
    description:
      'emergency: block even approved changes for up to 1h, without a vote; TYPE or TYPE/NAME limits what is blocked',
    examples: [
      ['Stop all approved changes on this cluster for an hour', 'brake --reason "unknown images"'],
      [
        'Stop only changes to Deployments in one namespace, for 20 minutes',
        'brake deployment -n shop --for 20m --reason "unknown images"',
      ],
    ],
    flags: (command) =>
      signingFlags(command)
        .option('-n, --namespace <namespace>', 'only in this namespace; repeat for several (default: all)', collect)
        .option('--all-clusters', 'on all clusters of the chain')
        .option('--for <duration>', 'how long to block changes, such as 30m (default 1h)')
        .option('--reason <text>', 'required: the reason, shown to everybody whose change is refused'),
    run: async (terminal, words, options) => (await import('./brake.ts')).brake(terminal, words, options),
  },
  {
    usage: 'propose brake [what...]',
    description:
      'propose a brake that blocks changes during a change freeze or every week, or release, extend or skip a brake; no delay follows the vote',
    examples: [
      [
        'Propose to block new changes in shop for three days',
        'propose brake -n shop --from 2027-12-24 --until 2027-12-26 --reason holidays',
      ],
      [
        'Propose to block them every weekend, for a year',
        'propose brake -n shop --weekly "Fri 16:00 to Mon 08:00" --time-zone Europe/Berlin --reason weekends',
      ],
      ['Propose to skip one weekend of that brake', 'propose brake --skip 12 --on 2027-11-27'],
      ['Propose to end or cancel the planned brake/12', 'propose brake --release 12'],
      ['Propose to release the brake that the organisation alpha engaged', 'propose brake --release alpha'],
      ['Propose to extend that brake by four hours', 'propose brake --extend alpha --for 4h'],
    ],
    flags: (command) =>
      proposalFlags(command)
        .showHelpAfterError('For a brake that recurs, use --weekly. See `kubectl chain propose brake --help`.')
        .option(
          '-n, --namespace <namespace>',
          'plan the brake only for this namespace; repeat for several (default: all)',
          collect,
        )
        .option('--all-clusters', 'plan the brake for all clusters of the chain')
        .option(
          '--from <time>',
          'when the brake starts, such as 2027-12-24, "2027-12-24 18:00" or 7d; local time unless you add a time zone (default: as soon as it is approved)',
        )
        .option(
          '--until <time>',
          'when the brake ends, at most 90d after its start, or 366d with --weekly; a date without a time includes that whole day. With --release or --extend: the new end',
        )
        .option(
          '--weekly <rule>',
          'hold only at these times of each week, such as "Fri 16:00 to Mon 08:00" or "Mon-Thu 18:00 to 08:00"; for a year, unless you give --until or --for',
        )
        .option(
          '--time-zone <name>',
          'the time zone of --weekly and of its --from and --until, such as Europe/Berlin (default: that of this machine)',
        )
        .option('--skip <id>', 'skip the running or next period of the weekly brake with this number')
        .option('--on <day>', 'with --skip: skip the period that begins or holds on this day instead')
        .option(
          '--release <org>',
          'the brake to release: ORG for all brakes of an organisation, [ORG/]MEMBER for the brake of one member, TEAM for those of a team, or the number of a planned brake',
        )
        .option(
          '--extend <org>',
          'the brake to extend: ORG, [ORG/]MEMBER or TEAM (to at most 24h from now), or the number of a planned brake',
        )
        .option(
          '--for <duration>',
          'how long a planned brake lasts; with --extend, how much time to add (default 1h, or a year for a weekly brake)',
        ),
    run: async (terminal, words, options) => (await import('./brake.ts')).proposeBrake(terminal, words, options),
  },
  {
    usage: 'propose access',
    description: 'request temporary access for an incident: exec, port-forward, delete Pods, restart and scale',
    examples: [
      ['Request all of these actions in one namespace, for an hour', 'propose access -n shop --for 1h --reason INC-7'],
      [
        'Ask only to restart and scale one workload',
        'propose access -n shop --allow restart,scale --name web --replicas 0-20 --reason INC-7',
      ],
    ],
    flags: (command) =>
      reviewFlags(signingFlags(command))
        .option(
          '-n, --namespace <namespace>',
          'required: the namespace that you need access to; repeat for several',
          collect,
        )
        .option('--reason <text>', 'required: the incident, such as INC-7; everybody can see it')
        .option(
          '--for <duration>',
          'how long the access lasts once it is approved, at most 8h (default 1h); `withdraw` ends it early',
        )
        .option(
          '--allow <verbs>',
          'actions to allow, any of exec,port-forward,delete-pod,restart,scale (default: all)',
          collect,
        )
        .option(
          '--name <pattern>',
          "limit the access to Pods and workloads with this name, such as 'web*'; repeat for several",
          collect,
        )
        .option('--replicas <min-max>', 'range of replica counts that you may scale to (default 1-10)')
        .option('--kube-user <name>', 'your Kubernetes user, if several are mapped to you'),
    run: async (terminal, _words, options) => (await import('./access.ts')).proposeAccess(terminal, options),
  },
  {
    usage: 'breakglass',
    description: 'emergency: make changes without votes; each is recorded and voted on afterwards',
    examples: [
      ['Make changes in one namespace without waiting for votes', 'breakglass open -n shop --incident INC-7'],
      ['Close the break-glass when you are done', 'breakglass close'],
    ],
  },
  {
    usage: 'breakglass open [what...]',
    description:
      'change the workloads, Pods, ConfigMaps and Secrets of a namespace (or only TYPE or TYPE/NAME) at once; the others vote afterwards',
    examples: [
      ['Allow yourself 20 changes in shop within an hour', 'breakglass open -n shop --incident INC-7'],
      [
        'Add Services to the same incident, and keep it open for two hours from now',
        'breakglass open service -n shop --incident INC-7 --for 2h',
      ],
      [
        'Allow yourself three changes to a Deployment within an hour',
        'breakglass open deployment/web -n shop --incident INC-7',
      ],
    ],
    flags: (command) =>
      signingFlags(command)
        .option(
          '-n, --namespace <namespace>',
          'namespace in which to allow changes; repeat for several (default if you give a TYPE: all)',
          collect,
        )
        .option(
          '--incident <reference>',
          'required: the incident, such as INC-7; give the same incident again to widen or extend its break-glass',
        )
        .option(
          '--for <duration>',
          'how long break-glass stays open from now, at most 4h for the whole incident (default 1h)',
        )
        .option(
          '--uses <n>',
          'how many changes to allow from now on, at most 50 for the whole incident (default 20, or 3 if you give a TYPE)',
        ),
    run: async (terminal, words, options) =>
      (await import('./break-glass.ts')).openBreakGlass(terminal, words, options),
  },
  {
    usage: 'breakglass tickets <what...>',
    description:
      'between companies: propose emergency tickets, each of which allows one change to TYPE or TYPE/NAME while too many nodes are down',
    examples: [
      [
        'Propose five tickets for Deployments and ConfigMaps',
        'breakglass tickets deployment configmap -n shop --count 5 --for 90d',
      ],
    ],
    flags: (command) =>
      reviewFlags(signingFlags(command))
        .option(
          '-n, --namespace <namespace>',
          'namespace in which the tickets are valid; repeat for several (default: all)',
          collect,
        )
        .option('--member <org/name>', 'member who may use the tickets (default: the signer)')
        .option('--for <duration>', 'how long the tickets are valid, such as 30d (default 90d, at most 365d)')
        .option(
          '--count <n>',
          'number of tickets, at most 20 (default: two for each node of the first webhook, at least 3)',
        )
        .option('--reason <text>', 'reason, shown to the voters'),
    run: async (terminal, words, options) => (await import('./tickets.ts')).issueTickets(terminal, words, options),
  },
  {
    usage: 'breakglass use',
    description: 'between companies: activate an emergency ticket for your next change, while too many nodes are down',
    examples: [['Activate a ticket, then run your kubectl command within a minute', 'breakglass use -n shop']],
    flags: (command) =>
      signingFlags(command).option(
        '-n, --namespace <namespace>',
        'a namespace in which you may create ConfigMaps; the ticket is requested by a dry run there, so nothing is created',
      ),
    run: async (terminal, _words, options) => (await import('./tickets.ts')).useTicket(terminal, options),
  },
  {
    usage: 'breakglass close [id]',
    description: 'close the break-glass that you or a colleague opened',
    examples: [
      ['Close the break-glass before it expires', 'breakglass close'],
      ['Close one of several that are open', 'breakglass close 58'],
    ],
    flags: signingFlags,
    run: async (terminal, [id], options) => (await import('./break-glass.ts')).closeBreakGlass(terminal, id, options),
  },
];
