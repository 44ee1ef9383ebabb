import { passkeyCode } from '../../../src/client/passkey-link.ts';
import { keyIdOf } from '../../../src/crypto/index.ts';
import { pageOf, passkeyOfMember } from '../../../src/governance/members/passkeys.ts';
import { ownOrganisation } from './passkey-link.ts';
import { identityOf, type Identity } from '../core/chain/identity.ts';
import { clusterNameOf, withSession, type Session } from '../core/chain/session.ts';
import { userBindings } from '../../../src/review/chain/state-documents.ts';
import { currentUser } from '../core/cluster/current-user.ts';
import { userNameNote, userNameWarning } from '../../../src/review/cluster/user-names.ts';
import type { KeyOptions, ListOptions } from '../core/output/options.ts';
import { isForPerson, isTable, printOne, type View } from '../core/output/print.ts';
import { orUndefined } from '../../../src/errors/or-undefined.ts';
import { shellWord } from '../../../src/errors/shell-word.ts';
import type { Terminal } from '../core/terminal/terminal.ts';
import { command, say, type Text } from '../../../src/text/sentence.ts';
import { hanging } from '../../../src/text/terminal.ts';
import { plainly, tell } from '../core/terminal/tell.ts';

interface IdentityJson {
  readonly chain: string;
  readonly org: string;
  readonly member: string;
  readonly roles: readonly string[];
  readonly keyId: string;
  /** A file, or a key of ssh-agent. */
  readonly source: string;
  readonly frozen: boolean;
  /** Only if the member has a passkey. */
  readonly passkeyCode?: string;
}

const view = (nameOf: (id: string) => string): View<IdentityJson> => ({
  kind: 'Identity',
  name: ({ org, member }) => `member/${org}/${member}`,
  columns: [
    { header: 'MEMBER', cell: ({ org, member }) => nameOf(`${org}/${member}`) },
    { header: 'ROLES', cell: ({ roles }) => roles.join(',') },
    { header: 'CHAIN', cell: ({ chain }) => chain },
    { header: 'KEY', cell: ({ keyId, frozen }) => `${keyId.slice(0, 16)}${frozen ? ' (frozen)' : ''}` },
    { header: 'SOURCE', cell: ({ source }) => source },
  ],
});

export function whoami(terminal: Terminal, options: KeyOptions & ListOptions): Promise<void> {
  return withSession(terminal, options, async (session) => {
    const identity = await identityOf(session, options);
    const { org, member, key } = identity;
    const nameOf = (id: string): string => (isForPerson(terminal, options) ? plainly(terminal, id) : id);
    const own = await ownOrganisation(session, identity);
    const passkey = passkeyOfMember(own, member);
    await printOne(terminal, options, view(nameOf), {
      chain: session.chain.name,
      org,
      member: member.name,
      roles: member.roles,
      keyId: keyIdOf(key.publicKey),
      source: key.origin,
      frozen: member.frozen === true,
      ...(passkey && { passkeyCode: passkeyCode(passkey) }),
    });
    // A script asks only for the key, and must not wait for a login.
    if (!isTable(options)) return;
    const page = pageOf(own);
    if (page !== undefined && member.roles.includes('member') && member.frozen !== true)
      tell(
        terminal,
        passkey === undefined
          ? say`note: to vote at ${page.url}, add a passkey: ${command('kubectl chain keys passkey')}`
          : say`note: your passkey for ${page.url} has the code ${passkeyCode(passkey)}`,
      );
    tell(terminal, ...((await userWarnings(session, identity).catch(orUndefined)) ?? []));
  });
}

/** What keeps the Kubernetes user of the kube context from standing for this member. */
async function userWarnings(session: Session, { org, member }: Identity): Promise<readonly string[]> {
  const bindings = await userBindings(session.reader, await clusterNameOf(session));
  const mapped = bindings.filter((one) => one.org === org && one.member === member.name).map(({ user }) => user);
  const user = await currentUser(session.terminal, session.options);
  const lines = (label: string, texts: readonly (Text | undefined)[]): readonly string[] =>
    texts.flatMap((text) => (text === undefined ? [] : hanging(label, text)));
  if (user === undefined) return lines('warning: ', mapped.map(userNameWarning));
  if (mapped.includes(user))
    return [...lines('warning: ', mapped.map(userNameWarning)), ...lines('note: ', [userNameNote(user)])];
  const who = plainly(session.terminal, `${org}/${member.name}`);
  const warning = userNameWarning(user);
  const canMap = warning === undefined && !bindings.some((one) => one.user === user);
  const mapping = command(`kubectl chain propose binding --kube-user ${shellWord(user)} --member ${who}`);
  const remedy = say`. If that user is yours, map it with: ${mapping}`;
  const other = say`your Kubernetes user is ${user}, but ${who} is mapped to ${mapped.join(', ')}${canMap ? remedy : ''}`;
  return lines('warning: ', [mapped.length === 0 ? undefined : other, warning]);
}
