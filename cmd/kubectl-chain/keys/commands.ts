import type { CommandDefinition } from '../core/terminal/command-definition.ts';
import { collect, keyFlags, outputFlags, signingFlags } from '../core/terminal/flags.ts';

const roleFlag = [
  '--role <role>',
  'role of the member: member, proposer (does not vote), operator, auditor, emergency, directory (for `members sync`) or page (for the voting page); repeat for several; use "none" for a service broker',
  collect,
] as const;

export const keyCommands: readonly CommandDefinition[] = [
  {
    usage: 'keys',
    description: 'manage your signing keys',
    examples: [
      ['Generate your key', 'keys generate alice --org alpha'],
      ['List your keys', 'keys list'],
    ],
  },
  {
    usage: 'keys generate <name>',
    description:
      'generate a signing key, and the descriptor (a file with its public key) that is needed to register it',
    examples: [
      ['Generate a key for the member alice of alpha', 'keys generate alice --org alpha'],
      [
        'Generate a key that may also open break-glass',
        'keys generate alice --org alpha --role member --role emergency',
      ],
      ['Generate a key for a pipeline, which cannot vote', 'keys generate ci --org alpha --role proposer --out ci.pem'],
    ],
    flags: (command) =>
      outputFlags(command)
        .requiredOption('--org <org>', 'organisation of the member')
        .option('--out <file>', 'file to write the key to (default: in the keys directory)')
        .option(...roleFlag)
        .option('--passphrase-file <file>', 'encrypt the key, using the first line of this file as the passphrase'),
    run: async (terminal, [word = ''], options) =>
      (await import('./key-files.ts')).generateKey(terminal, word, options),
  },
  {
    usage: 'keys import <name>',
    description:
      'use a key in ssh-agent (Ed25519, P-256 or FIDO), and write the descriptor that is needed to register it',
    examples: [
      ['Sign as alice of alpha with a key in ssh-agent', 'keys import alice --org alpha --ssh id_ed25519.pub'],
    ],
    flags: (command) =>
      outputFlags(command)
        .requiredOption('--org <org>', 'organisation of the member')
        .requiredOption('--ssh <file>', 'public key (.pub); the agent must have its private key')
        .option('--out <file>', 'file to copy the public key to (default: in the keys directory)')
        .option(...roleFlag),
    run: async (terminal, [word = ''], options) => (await import('./key-files.ts')).importKey(terminal, word, options),
  },
  {
    usage: 'keys rotate',
    description: 'replace your own key with a new one; this needs no vote',
    examples: [
      ['Replace your default key', 'keys rotate'],
      ['Move to a key on a FIDO token', 'keys rotate --ssh id_ed25519_sk.pub'],
    ],
    flags: (command) =>
      signingFlags(command).option(
        '--ssh <file>',
        'use a key in ssh-agent as the new key; give the path of its .pub file (default: generate a key file)',
      ),
    run: async (terminal, _words, options) => (await import('./rotate-key.ts')).rotateKey(terminal, options),
  },
  {
    usage: 'keys passkey',
    description: 'add a passkey, with which you can vote on the voting page, or remove yours; this needs no vote',
    examples: [
      ['Get a link for your telephone, and confirm the passkey that you create there', 'keys passkey'],
      ['Remove the passkey of a telephone that you have lost', 'keys passkey --lost'],
    ],
    flags: (command) =>
      signingFlags(command)
        .option('--lost', 'remove your passkey, and end every approval and access that still needs its vote')
        .option('--no-wait', 'only print the link; confirm the passkey later with --code')
        .option('--code <code>', 'after --no-wait: confirm the passkey whose code your telephone shows'),
    run: async (terminal, _words, options) => (await import('./passkey.ts')).passkey(terminal, options),
  },
  {
    usage: 'keys freeze [member]',
    description:
      "suspend a lost or stolen key: your own or, if you are an operator, a colleague's; registering a new key then needs a vote",
    examples: [
      ['Freeze your own key', 'keys freeze'],
      ['As an operator, freeze the key of your colleague bob', 'keys freeze bob'],
      ['As an operator, stop all passkeys, because the voting page may be hijacked', 'keys freeze page'],
    ],
    flags: signingFlags,
    run: async (terminal, [word], options) => (await import('./freeze-key.ts')).freezeKey(terminal, word, options),
  },
  {
    usage: 'keys list',
    description: 'list the keys in the keys directory and in ssh-agent',
    examples: [['List your keys, and see which is the default', 'keys list']],
    flags: outputFlags,
    run: async (terminal, _words, options) => (await import('./key-files.ts')).listKeys(terminal, options),
  },
  {
    usage: 'keys token',
    description: 'print a bearer token with which another program can read the log at one node for a week',
    examples: [['Get a token for a monitor of the log', 'keys token --endpoint https://chain.alpha.example:7001']],
    flags: keyFlags,
    run: async (terminal, _words, options) => (await import('./read-token.ts')).printReadToken(terminal, options),
  },
  {
    usage: 'whoami',
    description: 'show which member your key belongs to, and the roles of that member',
    examples: [['Show which member your default key belongs to', 'whoami']],
    flags: (command) => keyFlags(outputFlags(command)),
    run: async (terminal, _words, options) => (await import('./whoami.ts')).whoami(terminal, options),
  },
  {
    usage: 'trust',
    description: 'manage the chains that you trust',
    examples: [
      ['Trust a chain', 'trust add production --genesis production.invitation.json'],
      ['List the chains that you trust', 'trust list'],
    ],
  },
  {
    usage: 'trust add <name>',
    description: 'trust a chain, given its invitation or genesis file',
    examples: [
      [
        'Trust a chain, and the certificate authorities of its nodes',
        'trust add production --genesis genesis.json --ca-bundle descriptors.json',
      ],
      [
        'Use the chain for the kube context of one of its clusters',
        'trust add shop --genesis genesis.json --ca-bundle descriptors.json --cluster-name shop --kube-context shop',
      ],
    ],
    flags: (command) =>
      outputFlags(command)
        .requiredOption('--genesis <file>', 'invitation or genesis file that you got from the members of the chain')
        .option('--kube-context <context>', 'use the chain for this kube context; repeat for several', collect),
    run: async (terminal, [word = ''], options) => (await import('./trust.ts')).addTrust(terminal, word, options),
  },
  {
    usage: 'trust list',
    description: 'list trusted chains',
    examples: [['List the trusted chains with their endpoints', 'trust list']],
    flags: outputFlags,
    run: async (terminal, _words, options) => (await import('./trust.ts')).listTrust(terminal, options),
  },
  {
    usage: 'trust accept-loss',
    description: 'keep using a chain that was restored from a backup and has lost blocks that this machine has seen',
    examples: [['Show the recorded loss, and accept it', 'trust accept-loss']],
    flags: (command) => command.option('-y, --yes', 'do not ask for confirmation'),
    run: async (terminal, _words, options) => (await import('./accept-loss.ts')).acceptLoss(terminal, options),
  },
  {
    usage: 'trust remove <name>',
    description: 'stop trusting a chain',
    examples: [['Stop trusting the chain staging', 'trust remove staging']],
    flags: outputFlags,
    run: async (terminal, [word = ''], options) => (await import('./trust.ts')).removeTrust(terminal, word, options),
  },
];
