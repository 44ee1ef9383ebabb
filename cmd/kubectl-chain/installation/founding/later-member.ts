/** `join --me`: a new colleague, or a member with a new laptop, needs a key and a vote on it. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { inline } from '../../../../src/text/terminal.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { descriptorOf } from '../../core/chain/signing-key.ts';
import { currentUser } from '../../core/cluster/current-user.ts';
import { checkedRoles, generateKey } from '../../keys/key-files.ts';
import type { GlobalOptions, KeyOptions } from '../../core/output/options.ts';
import { homeFolder, keysFolder } from '../../core/terminal/home.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import type { Invitation } from './exchange.ts';
import { withoutOutput } from './prepare.ts';

interface LaterMember {
  readonly org: string;
  readonly name: string;
  readonly descriptor: string;
}

/** `me` is NAME or ORG/NAME. Throws CLI_USAGE. */
export function laterMember(terminal: Terminal, { nodes }: Invitation, me: string): LaterMember {
  const refuse = (reason: string): ChainError => usageError(`--me ${me}: ${reason}`);
  const orgs: readonly string[] = nodes.map((node) => node.org);
  const slash = me.indexOf('/');
  const [org = '', name] =
    slash < 0 ? [orgs.length === 1 ? orgs[0] : '', me] : [me.slice(0, slash), me.slice(slash + 1)];
  if (!orgs.includes(org)) throw refuse(`must be ORG/NAME, with one of the organisations ${orgs.join(', ')}`);
  checkedRoles(name, { org });
  const descriptor = join(keysFolder(homeFolder(terminal.env)), `${name}.descriptor.json`);
  const known = descriptorOf(descriptor).org;
  if (known !== '' && known !== org) throw refuse(`your key ${name} belongs to ${known}; choose another name`);
  return { org, name, descriptor };
}

/** Generates the key unless it is there. Returns the next step. */
export async function prepareKey(
  terminal: Terminal,
  { org, name, descriptor }: LaterMember,
  options: GlobalOptions & KeyOptions,
): Promise<string> {
  if (existsSync(descriptor))
    terminal.stderr(`note: you already have a key named ${name}, so no new key is generated\n`);
  else {
    await generateKey(withoutOutput(terminal), name, { ...options, org });
    terminal.stdout(`key/${name} generated\n`);
  }
  const user = await currentUser(terminal, options);
  // A colleague pastes this line into a shell.
  const word = user !== undefined && /^[\w@][\w@.:/#+-]*$/.test(user) ? user : 'USER';
  return `Next, send ${inline(descriptor)} to a colleague, and read this key ID to them by telephone: ${descriptorOf(descriptor).keyId.slice(0, 16)}. They run:
  kubectl chain propose member -f ${name}.descriptor.json --kube-user ${word} --apply
`;
}
