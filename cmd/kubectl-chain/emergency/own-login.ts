import { anyOf } from '../../../src/codec/english.ts';
import { shellWord } from '../../../src/errors/shell-word.ts';
import type { Identity } from '../core/chain/identity.ts';
import { withClusterContext, type Session } from '../core/chain/session.ts';
import { registeredClusters, userBindings } from '../../../src/review/chain/state-documents.ts';
import { currentUser } from '../core/cluster/current-user.ts';
import { changesAtEachLogin, isInstallerUser, userNameWarning } from '../../../src/review/cluster/user-names.ts';
import { inline } from '../../../src/text/terminal.ts';
import { usageError } from '../../../src/errors/usage-error.ts';

/**
 * Break-glass admits only the users that a vote has mapped to its member. So it must not open for a member who now logs in under another name. A login
 * that is known to be somebody else's says nothing about the member's own, and only gets a warning. Throws CLI_USAGE.
 */
export async function checkLogin(
  session: Session,
  cluster: string,
  { org, member }: Identity,
  mapped: readonly string[],
): Promise<readonly string[]> {
  const { terminal, reader, options } = withClusterContext(session, cluster);
  const user = await currentUser(terminal, options);
  const flaws = (users: readonly string[]): readonly string[] => users.flatMap((one) => userNameWarning(one) ?? []);
  if (user === undefined && mapped.every(changesAtEachLogin))
    throw usageError(
      inline(
        `cannot tell which Kubernetes user you are, and ${anyOf(mapped)} may be left over from an earlier login. Log in, and check that this command works: kubectl auth whoami`,
      ),
    );
  if (user === undefined) return flaws(mapped);
  if (mapped.includes(user)) return flaws([user]);
  const mismatch = `you are logged in as ${user}, but break-glass admits only ${anyOf(mapped)}`;
  const bindings = await Promise.all((await registeredClusters(reader)).map((name) => userBindings(reader, name)));
  const isForeign = isInstallerUser(user) || bindings.flat().some((one) => one.user === user && one.member !== null);
  if (isForeign && !mapped.every(changesAtEachLogin)) return [mismatch];
  const name = isForeign ? 'USER' : shellWord(user);
  const lines = [
    `${mismatch}.`,
    ...flaws(mapped).map((flaw) => `Note that ${flaw}.`),
    'Log in under that name, or choose it with --context. Otherwise, propose to map your new name to you:',
    `kubectl chain propose binding --kube-user ${name} --member ${shellWord(`${org}/${member.name}`)}`,
  ];
  throw usageError(lines.map(inline).join('\n'));
}
