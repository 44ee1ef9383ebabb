import { shellWord } from '../../../src/codec/shell-word.ts';
import type { Identity } from '../core/chain/identity.ts';
import { withClusterContext, type Session } from '../core/chain/session.ts';
import { registeredClusters, userBindings } from '../core/chain/state-documents.ts';
import { currentUser } from '../core/cluster/current-user.ts';
import { usageError } from '../core/terminal/usage-error.ts';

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
  if (user === undefined || mapped.includes(user)) return [];
  const mismatch = `you are logged in as ${user}, but break-glass admits only ${mapped.join(' or ')}`;
  const bindings = await Promise.all((await registeredClusters(reader)).map((name) => userBindings(reader, name)));
  const isForeign =
    /^(kubernetes-|system:)?admin$/.test(user) ||
    bindings.flat().some((one) => one.user === user && one.member !== null);
  if (isForeign) return [mismatch];
  throw usageError(
    `${mismatch}. Log in under that name, or choose it with --context. If your name has changed, a vote must map the new one: ` +
      `kubectl chain propose binding --kube-user ${shellWord(user)} --member ${shellWord(`${org}/${member.name}`)}`,
  );
}
