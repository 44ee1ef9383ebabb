import { ChainError } from '../../../../src/errors/chain-error.ts';
import { isSamePerson, type Person } from '../../../../src/governance/author.ts';
import { USER_MAX } from '../../../../src/schema/limits.ts';
import type { UserBinding } from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { clusterNameOf, type Session } from '../../core/chain/session.ts';
import { registeredClusters, userBindings } from '../../../../src/review/chain/state-documents.ts';
import { refuseWildcard } from '../../../../src/review/cluster/user-names.ts';
import { versionOf } from '../../../../src/review/configuration/comparison.ts';
import { putIfChanged } from '../../core/config/propose-config.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';

/** Of all clusters. */
export async function userMappings({ reader }: Pick<Session, 'reader'>): Promise<readonly UserBinding[]> {
  const clusters = await registeredClusters(reader);
  return (await Promise.all(clusters.map((cluster) => userBindings(reader, cluster)))).flat();
}

const mappingsOf = (all: readonly UserBinding[], people: readonly Person[]): readonly UserBinding[] =>
  all.filter((binding) => people.some((person) => isSamePerson(binding, person)));

/** Undefined if this can be the Kubernetes user of a member. */
export function userProblem(user: string, member: string): string | undefined {
  // `init` takes MEMBER=USER.
  const isName = /^\P{Cc}+$/u.test(user) && user === user.trim() && !user.startsWith(`${member}=`);
  if (!isName || user.length > USER_MAX) return 'must be the user name that `kubectl auth whoami` shows';
  return user === 'system:anonymous' ? 'Kubernetes gives this name to anybody who has no credentials' : undefined;
}

export const unmapping = (binding: UserBinding): ConfigChange => ({
  type: 'binding-delete',
  cluster: binding.cluster,
  user: binding.user,
  replaces: versionOf(binding),
});

/** In the cluster of the session. Throws CLI_USAGE. */
export async function mapUser(session: Session, person: Person, user: string): Promise<readonly ConfigChange[]> {
  const refuse = (reason: string): ChainError => usageError(`--kube-user ${user}: ${reason}`);
  const problem = userProblem(user, person.member);
  if (problem !== undefined) throw refuse(problem);
  refuseWildcard(user);
  const cluster = await clusterNameOf(session);
  const before = (await userMappings(session)).find((one) => one.cluster === cluster && one.user === user);
  if (before !== undefined && before.member !== null && !isSamePerson(before, person))
    throw refuse(
      `this user is already mapped to ${before.org}/${before.member}; to change that, use kubectl chain propose binding`,
    );
  const binding = { cluster, user, ...person };
  return putIfChanged(before, binding, (replaces) => ({ type: 'binding-put', binding, replaces }));
}

export async function unmapUsers(session: Session, people: readonly Person[]): Promise<readonly ConfigChange[]> {
  if (people.length === 0) return [];
  return mappingsOf(await userMappings(session), people).map(unmapping);
}
