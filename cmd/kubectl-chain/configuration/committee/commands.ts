import type { Command } from 'commander';
import type { CommandDefinition } from '../../core/terminal/command-definition.ts';
import {
  collect,
  collectPairs,
  fileFlags,
  outputFlags,
  proposalFlags,
  reviewFlags,
  signingFlags,
} from '../../core/terminal/flags.ts';

export const applyFlags = (command: Command): Command =>
  command
    .option(
      '--apply',
      "also add your vote, wait for the others, and update who may reach the node's pod; rerun the command to continue",
    )
    .option('--timeout <duration>', 'with --apply: how long to wait for the votes (default: no limit)');

export const committeeCommands: readonly CommandDefinition[] = [
  {
    usage: 'members',
    description: 'list organisations and their members, or the teams',
    examples: [
      ['List all members with their public keys', 'members -o wide'],
      ['List the teams, and the policies that require their approval', 'members --teams'],
    ],
    flags: (command) => outputFlags(command.option('--teams', 'list the teams')),
    run: async (terminal, _words, options) => (await import('./list-committee.ts')).members(terminal, options),
  },
  {
    usage: 'members sync',
    description: "freeze the members whom your company's directory no longer lists, and propose their removal",
    examples: [
      ['Try a list of logins, one on each line', 'members sync -f logins.txt --dry-run'],
      ['In a daily job, with a key that has the role directory', 'members sync -f - --key directory'],
    ],
    flags: (command) =>
      signingFlags(command)
        .option('-f, --filename <file>', 'the list of logins, or - for standard input', collect)
        .option(
          '--max-leavers <n>',
          'refuse the list if more members than this have left since the last run (default: 3)',
        )
        .option('--skip <name>', 'do not look for this member in the list; repeat for several', collect),
    run: async (terminal, _words, options) =>
      (await import('./leavers/sync-members.ts')).syncMembers(terminal, options),
  },
  {
    usage: 'validators',
    description: 'list the nodes that sign the log (validators), and those that are joining',
    examples: [
      ['List the current validators', 'validators'],
      ['Show how the set of validators has changed', 'validators --sets'],
    ],
    flags: (command) => outputFlags(command.option('--sets', 'list every set of validators since the chain began')),
    run: async (terminal, _words, options) => (await import('./list-committee.ts')).validators(terminal, options),
  },
  {
    usage: 'drill',
    description: 'start a voting drill: a vote that changes nothing; `status` shows which organisations respond',
    examples: [['Ask every organisation to show that it can vote', 'drill']],
    flags: (command) => reviewFlags(signingFlags(command)),
    run: async (terminal, _words, options) => (await import('./drill.ts')).drill(terminal, options),
  },
  {
    usage: 'propose member',
    description:
      "propose to add or remove a member, to replace a member's key, or to change how many members must vote",
    examples: [
      [
        'Add a colleague, put them in a team, and give them access to the node',
        'propose member -f dave.descriptor.json --kube-user dave@acme.example --team database --apply',
      ],
      ['Propose a new key for a member, who keeps their roles and teams', 'propose member -f bob.descriptor.json'],
      [
        'Remove a member, along with their team memberships, user mappings and access to the node',
        'propose member --delete bob --apply',
      ],
      [
        'Remove a member of the committee, and give the seat to a successor in the same vote',
        'propose member --delete bob -f dave.descriptor.json --committee',
      ],
      ['Give a member whom the directory froze by mistake the same key back', 'propose member --thaw bob'],
      ['Stop a member of another organisation from using break-glass', 'propose member --off-call alpha/alice'],
      ["Propose that your organisation's approval needs the votes of two members", 'propose member --votes-required 2'],
    ],
    flags: (command) =>
      applyFlags(fileFlags(proposalFlags(command)))
        .option(
          '--role <role>',
          'give the member this role instead of the roles in the descriptor; repeat for several',
          collect,
        )
        .option('--team <team>', 'add the member to this team; repeat for several', collect)
        .option('--committee', 'give the member a seat in the committee, which votes on the configuration')
        .option('--kube-user <user>', 'map this Kubernetes user to the member')
        .option('--delete <[org/]name>', 'remove this member and their user mappings; repeat for several', collect)
        .option(
          '--thaw <[org/]name>',
          'lift the freeze that `members sync` put on this key; repeat for several',
          collect,
        )
        .option(
          '--off-call <[org/]name>',
          'take this member off call: remove their role emergency, which also stops their break-glass',
        )
        .option(
          '--votes-required <[org=]n>',
          'how many members must vote for an organisation to approve (default: your own organisation); repeat for several',
          collectPairs,
        ),
    run: async (terminal, _words, options) => (await import('./propose-member.ts')).proposeMember(terminal, options),
  },
  {
    usage: 'propose committee',
    description: 'propose who is in the committee, which votes on members, teams, policies and parameters',
    examples: [
      ['Give a colleague the seat of another', 'propose committee --add dave --remove bob'],
      ['Name the first committee of an upgraded chain', 'propose committee --add alice,bob,carol'],
    ],
    flags: (command) =>
      proposalFlags(command)
        .option(
          '--add <[org/]name>',
          'give this member a seat; if no committee is named yet, only these members are in it; repeat for several',
          collect,
        )
        .option('--remove <[org/]name>', 'take this member out of the committee; repeat for several', collect),
    run: async (terminal, _words, options) =>
      (await import('./propose-committee.ts')).proposeCommittee(terminal, options),
  },
  {
    usage: 'propose page [url]',
    description: 'propose to register, move or remove the voting page, on which members vote with a passkey',
    examples: [
      ['Register the page', 'propose page https://vote.acme.example -f page.descriptor.json'],
      ['Move it to another address', 'propose page https://approve.acme.example'],
      ['Remove it', 'propose page --remove'],
    ],
    flags: (command) =>
      proposalFlags(command)
        .option('-f, --filename <file>', "descriptor of the page's key (default: keep the key)", collect)
        .option('--remove', 'remove the page, so that no passkey can vote')
        .option('--apply', 'also add your vote, and wait for the others; rerun the command to continue')
        .option('--timeout <duration>', 'with --apply: how long to wait for the votes (default: no limit)'),
    run: async (terminal, [url], options) => (await import('./propose-page.ts')).proposePage(terminal, url, options),
  },
  {
    usage: 'propose team <name>',
    description: 'propose to create, change or delete a team, which can own namespaces or approve under a policy',
    examples: [
      ['Propose a new team, or more members for a team', 'propose team pay --add ian,joy,kim'],
      ['Propose to replace a member', 'propose team pay --remove kim --add dave'],
      ['Propose a team whose members belong to several companies', 'propose team database --add alpha/alice,beta/bob'],
    ],
    flags: (command) =>
      proposalFlags(command)
        .option(
          '--add <[org/]name>',
          'add this member to the team (ORG defaults to your own organisation); repeat for several',
          collect,
        )
        .option('--remove <[org/]name>', 'remove this member from the team; repeat for several', collect)
        .option('--delete', 'delete the team'),
    run: async (terminal, [name = ''], options) =>
      (await import('../teams/propose-team.ts')).proposeTeam(terminal, name, options),
  },
  {
    usage: 'propose validator',
    description: 'propose to add an organisation and its node (-f descriptor.json), or to remove one',
    examples: [
      [
        'Propose to add an organisation, using the descriptor from `chain-node keygen`',
        'propose validator -f descriptor.json',
      ],
      ['Propose to remove an organisation', 'propose validator --remove delta'],
    ],
    flags: (command) => fileFlags(proposalFlags(command)).option('--remove <org>', 'remove this organisation', collect),
    run: async (terminal, _words, options) =>
      (await import('./propose-validator.ts')).proposeValidator(terminal, options),
  },
];
