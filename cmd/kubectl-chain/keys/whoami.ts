import { keyIdOf } from '../../../src/crypto/index.ts';
import { identityOf } from '../core/chain/identity.ts';
import { withSession } from '../core/chain/session.ts';
import type { KeyOptions, ListOptions } from '../core/output/options.ts';
import { printOne, type View } from '../core/output/print.ts';
import type { Terminal } from '../core/terminal/terminal.ts';

interface IdentityJson {
  readonly chain: string;
  readonly org: string;
  readonly member: string;
  readonly roles: readonly string[];
  readonly keyId: string;
  /** A file, or a key of ssh-agent. */
  readonly source: string;
  readonly frozen: boolean;
}

const view: View<IdentityJson> = {
  kind: 'Identity',
  name: ({ org, member }) => `member/${org}/${member}`,
  columns: [
    { header: 'MEMBER', cell: ({ org, member }) => `${org}/${member}` },
    { header: 'ROLES', cell: ({ roles }) => roles.join(',') },
    { header: 'CHAIN', cell: ({ chain }) => chain },
    { header: 'KEY', cell: ({ keyId, frozen }) => `${keyId.slice(0, 16)}${frozen ? ' (frozen)' : ''}` },
    { header: 'SOURCE', cell: ({ source }) => source },
  ],
};

export function whoami(terminal: Terminal, options: KeyOptions & ListOptions): Promise<void> {
  return withSession(terminal, options, async (session) => {
    const { org, member, key } = await identityOf(session, options);
    await printOne(terminal, options, view, {
      chain: session.chain.name,
      org,
      member: member.name,
      roles: member.roles,
      keyId: keyIdOf(key.publicKey),
      source: key.origin,
      frozen: member.frozen === true,
    });
  });
}
