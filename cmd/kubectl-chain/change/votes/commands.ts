import type { SigningOptions } from '../../core/output/options.ts';
import type { SourceFlags } from '../../../../src/review/proposal/source.ts';
import type { CommandDefinition, Example } from '../../core/terminal/command-definition.ts';
import { collect, reviewFlags, signingFlags } from '../../core/terminal/flags.ts';

const reasonFlag = [
  '-m, --reason <text>',
  'reason for your vote, stored in the log; if you are the author and the proposal still needs a reason, it is also used for that',
] as const;

const codeFlag = [
  '--code <code>',
  "to approve an invitation: the code on the newcomer's screen (default: ask for it); repeat for several",
  collect,
] as const;

const ballotCommand = (choice: 'approve' | 'reject', ...examples: [Example, ...Example[]]): CommandDefinition => ({
  usage: `${choice} <proposal...>`,
  description: `review proposals and ${choice} them; the same as vote --${choice}`,
  examples,
  flags: (command) => {
    signingFlags(command).option(...reasonFlag);
    return reviewFlags(choice === 'approve' ? command.option(...codeFlag) : command);
  },
  run: async (terminal, words, options: object) =>
    (await import('./vote.ts')).vote(terminal, words, { ...options, [choice]: true }),
});

export const voteCommands: readonly CommandDefinition[] = [
  {
    usage: 'vote [proposal...]',
    description:
      'review and vote on every proposal that is waiting for you, or on the given ones with --approve, --reject or --abstain',
    examples: [
      ['Go through the proposals that are waiting for your vote', 'vote'],
      ['Review proposal 7 and approve it', 'vote 7 --approve'],
      ['Reject two proposals, and say why', 'vote 7 8 --reject --reason "the image is not pinned"'],
    ],
    flags: (command) =>
      reviewFlags(
        signingFlags(command)
          .option('--approve', 'vote for the proposal')
          .option('--reject', 'vote against the proposal')
          .option('--abstain', 'vote neither for nor against')
          .option(...reasonFlag)
          .option(...codeFlag),
      ),
    run: async (terminal, words, options) =>
      words.length === 0
        ? (await import('./vote-in-turn.ts')).voteInTurn(terminal, options)
        : (await import('./vote.ts')).vote(terminal, words, options),
  },
  ballotCommand(
    'approve',
    ['Review proposal 7 and approve it', 'approve 7'],
    [
      'Approve your own refused change, and add the reason that its policy requires',
      'approve 7 --reason "SHOP-7: new prices"',
    ],
  ),
  ballotCommand(
    'reject',
    ['Reject proposal 7, and tell its author why', 'reject 7 -m "the image is not pinned"'],
    ['Vote to stop proposal 8, which is being applied', 'reject 8 -m "the image is bad"'],
  ),
  {
    usage: 'comment <proposal>',
    description: 'ask or answer a question about a proposal; the comment is signed and stays in the log permanently',
    examples: [['Ask the author of proposal 7', 'comment 7 -m "Why two replicas?"']],
    flags: (command) =>
      signingFlags(command).requiredOption('-m, --message <text>', 'the comment, up to 2,000 characters'),
    run: async (terminal, [word = ''], options) => (await import('./comment.ts')).comment(terminal, word, options),
  },
  {
    usage: 'claim <proposal...>',
    description: 'become the author of changes requested by CI, or by a Kubernetes user who is not mapped to a member',
    examples: [
      ['Become the author of a change that CI requested', 'claim 7'],
      ['Also give the reason that its policy requires', 'claim 7 --reason "SHOP-7: new prices"'],
      ['Withdraw the claim', 'claim 7 --withdraw'],
    ],
    flags: (command) =>
      reviewFlags(
        signingFlags(command)
          .option('--reason <text>', 'reason for the change, shown to the voters')
          .option('--withdraw', 'withdraw your claim'),
      ),
    run: async (terminal, words, options) => (await import('./claim.ts')).claim(terminal, words, options),
  },
  {
    usage: 'withdraw [proposal]',
    description:
      'withdraw your proposal, cancel the unused part of its approval, or end the access that a proposal granted',
    examples: [
      ['Withdraw your own proposal 7', 'withdraw 7'],
      ['Withdraw what you proposed for a pull request', 'withdraw --source https://git.example.org/shop/pull/12'],
    ],
    flags: (command) =>
      signingFlags(command).option('--source <url>', 'withdraw all your proposals that were made with this --source'),
    run: async (terminal, words, options: SigningOptions & SourceFlags) =>
      words[0] === undefined || options.source !== undefined
        ? (await import('./withdraw-source.ts')).withdrawSource(terminal, words, options)
        : (await import('./claim.ts')).withdraw(terminal, words[0], options),
  },
];
