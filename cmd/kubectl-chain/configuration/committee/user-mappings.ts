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

/** In the cluster of the session. Throws CLI_USAGE. */
export async function mapUser(session: Session, person: Person, user: string): Promise<readonly ConfigChange[]> {
  const refuse = (reason: string): ChainError => usageError(`--kube-user ${user}: ${reason}`);
  // `init` takes MEMBER=USER.
  const isName = /^\P{Cc}+$/u.test(user) && user === user.trim() && !user.startsWith(`${person.member}=`);
  if (!isName || user.length > USER_MAX) throw refuse('must be the user name that `kubectl auth whoami` shows');
  if (user === 'system:anonymous') throw refuse('Kubernetes gives this name to anybody who has no credentials');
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
  return mappingsOf(await userMappings(session), people).map((binding) => ({
    type: 'binding-delete',
    cluster: binding.cluster,
    user: binding.user,
    replaces: versionOf(binding),
  }));
}
