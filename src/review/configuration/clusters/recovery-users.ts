/** Who may repair governed objects while the chain is down: flags name members, and the cluster record has their Kubernetes users. */
import { ChainError } from '../../../errors/chain-error.ts';
import { gateScopeShape } from '../../../schema/chain.ts';
import type { ClusterRecord } from '../../../types/chain.ts';
import { usageError } from '../../../errors/usage-error.ts';
import type { People } from '../../who-can/facts.ts';

export interface RepairOptions {
  readonly mayRepair?: readonly string[];
  readonly revokeRepair?: readonly string[];
}

const usersOf = ({ bindings }: People, name: string): readonly string[] =>
  bindings.filter(({ org, member }) => member === name || `${org}/${member}` === name).map(({ user }) => user);

/** The list after the flags. Throws CLI_USAGE. */
export function chosenRecoveryUsers(
  { failClosed, recoveryUsers = [] }: Pick<ClusterRecord, 'failClosed' | 'recoveryUsers'>,
  people: People,
  { mayRepair = [], revokeRepair = [] }: RepairOptions,
): readonly string[] {
  if (mayRepair.length > 0 && failClosed !== 'governed')
    throw usageError(
      '--may-repair needs --fail-closed governed, because --fail-closed all refuses every write while the node is down',
    );
  const revoked = revokeRepair.flatMap((name) => {
    // The member of a listed user may have left.
    const users = [name, ...usersOf(people, name)].filter((user) => recoveryUsers.includes(user));
    if (users.length > 0) return users;
    throw usageError(
      `--revoke-repair ${name}: this user has no right to repair. Users who have it: ${recoveryUsers.join(', ') || 'none'}`,
    );
  });
  const added = mayRepair.flatMap((name) => onCallUsers(people, name));
  return [...new Set([...recoveryUsers, ...added])].filter((user) => !revoked.includes(user)).sort();
}

function onCallUsers(people: People, name: string): readonly string[] {
  const refuse = (reason: string): ChainError => usageError(`--may-repair ${name}: ${reason}`);
  const all = people.orgs.flatMap((org) => org.members.map((one) => ({ ...one, title: `${org.name}/${one.name}` })));
  const [member, ...others] = all.filter((one) => one.name === name || one.title === name);
  if (member === undefined || others.length > 0)
    throw refuse(`must name one of ${all.map(({ title }) => title).join(', ')}`);
  if (!member.roles.includes('emergency'))
    throw refuse('this member is not on call: give them the role emergency first (init --on-call, or propose member)');
  const users = usersOf(people, member.title);
  if (users.length === 0)
    throw refuse('this member has no Kubernetes user: map one first (init --kube-user, or propose binding)');
  if (!gateScopeShape.recoveryUsers.safeParse(users).success)
    throw refuse(
      `${users.join(', ')} is not a personal user: other people can act under a name that begins with system:`,
    );
  return users;
}

/** The price, for those who agree to it. */
export const recoveryUserWeakening = (user: string): string =>
  `while the node is down, ${user} can change governed objects without votes, within the limits of RBAC and break-glass. This user can also bypass the vote by making the webhook time out. A change that is quickly undone may go unnoticed`;
