import { firstOf } from '../../codec/english.ts';
import { ACCOUNT_PREFIX, accountOf, isDeployer, shortUser } from '../../governance/accounts.ts';
import { matchesAnyGlob } from '../../governance/pattern.ts';
import type { Selector } from '../../governance/policy.ts';
import { registeredClusters } from '../chain/state-documents.ts';
import { listerOf } from '../cluster/list-of.ts';
import { Rbac } from '../cluster/rbac.ts';
import { exemptUsersIn } from '../coverage/deployers.ts';
import { didYouMean } from '../../text/nearest.ts';
import {
  when,
  withRemarks,
  type PartialReview,
  type ChangeReview,
  uncheckedIf,
} from '../configuration/change-review.ts';
import type { ReviewContext } from '../configuration/review-context.ts';
import { orUndefined } from '../../errors/or-undefined.ts';
import { byRbacAlone, standInsOf } from './stand-ins.ts';
import { SUBJECTS_MAX } from './summary.ts';
import type { ClusterReader } from '../cluster/reader.ts';

/** Adds who can act as the users that a change exempts in these clusters. Each voter asks the API server: the proposer states nothing of it. */
export async function withStandIns(
  context: ReviewContext,
  review: PartialReview,
  exempted: readonly Selector[],
  clusters: readonly string[],
): Promise<PartialReview> {
  const users = exemptUsersIn(exempted).filter((user) => !context.describedUsers.has(user));
  if (!context.isPending || users.length === 0) return review;
  for (const user of users) context.describedUsers.add(user);
  const { sources } = context;
  const here = await sources.clusters?.current();
  const all = (await registeredClusters(sources.reader)).filter((name) => matchesAnyGlob(clusters, name));
  const others = all.filter((name) => name !== here);
  const kube = others.length < all.length ? sources.clusters?.open() : undefined;
  const { unchecked, ...remarks } = await standInReview(kube, exempted, users);
  const elsewhere = `the exemption applies in the clusters ${others.join(', ')}, whose RBAC was not checked; to check one, use --cluster-name`;
  return withRemarks(review, {
    ...remarks,
    unchecked: [...unchecked, ...uncheckedIf(others.length > 0, 'other-clusters', elsewhere)],
  });
}

export async function standInReview(
  kube: ClusterReader | undefined,
  exempted: readonly Selector[],
  users = exemptUsersIn(exempted),
): Promise<Pick<ChangeReview, 'warnings' | 'notes' | 'unchecked'>> {
  if (users.length === 0) return { warnings: [], notes: [], unchecked: [] };
  const read = kube && (await Rbac.read(listerOf(kube)).catch(orUndefined));
  const rbac = read?.unread.length === 0 ? read : undefined;
  const known = (rbac?.users ?? []).map(shortUser);
  const warnings: string[] = [];
  for (const user of users) {
    const name = shortUser(user);
    if (kube !== undefined && (await isMissing(kube, user)))
      warnings.push(
        `the ServiceAccount ${name} does not exist${didYouMean(name, known)}: whoever creates it gets the exemption`,
      );
    if (rbac !== undefined && !accountOf(user) && !user.includes('*') && !rbac.users.includes(user))
      warnings.push(
        `no role binding mentions the user ${user}: check the spelling, unless a group or the platform gives it its rights. A ServiceAccount is ${ACCOUNT_PREFIX}NAMESPACE:NAME`,
      );
    if (accountOf(user)?.name === 'default')
      warnings.push(`every Pod in that namespace that does not specify a ServiceAccount runs as ${name}`);
    if (isDeployer(user))
      warnings.push(`${name} looks like a deployer: whoever can change its repository or pipeline gets the exemption`);
  }
  const linesOf = (user: string): readonly string[] =>
    standInLines(
      rbac,
      user,
      exempted.every((entry) => entry.users?.includes(user) !== true || entry.credentials !== undefined),
    );
  // The same people can act as most controllers.
  const notes = [...Map.groupBy(users, (user) => JSON.stringify(linesOf(user))).values()].flatMap((same) => {
    const [first, ...others] = linesOf(same[0] as string);
    return [`who can act as ${same.map(shortUser).join(', ')}: ${first}`, ...others];
  });
  const unread = 'RBAC could not be read, so those who can act as these users are not listed';
  return { warnings, notes, unchecked: uncheckedIf(rbac === undefined, 'rbac-unread', unread) };
}

/** False if the API server does not tell. */
async function isMissing(kube: ClusterReader, user: string): Promise<boolean> {
  const account = accountOf(user);
  if (account === undefined) return false;
  const read = kube.get(`/api/v1/namespaces/${account.namespace}/serviceaccounts/${account.name}`);
  return (await read.then((found) => found === undefined, orUndefined)) === true;
}

function standInLines(rbac: Rbac | undefined, user: string, needsToken: boolean): readonly string[] {
  const isAccount = user.startsWith(ACCOUNT_PREFIX);
  if (rbac === undefined)
    return [
      `whoever may impersonate it${needsToken ? ' with a uid' : ''}, or ${isAccount ? 'create tokens, Pods or Secrets in its namespace' : 'has its credentials'}`,
    ];
  const standIns = standInsOf(byRbacAlone(rbac), user, needsToken ? 'uid' : 'name');
  const byWays = Map.groupBy(new Set(standIns.flatMap(({ subjects }) => subjects)), (subject) =>
    standIns.flatMap(({ way, subjects }) => (subjects.includes(subject) ? [way] : [])).join(', '),
  );
  return [
    `system:masters, the control plane, whoever has its credentials, and ${byWays.size === 0 ? 'nobody else according to RBAC' : 'according to RBAC:'}`,
    ...[...byWays].map(
      ([ways, subjects]) => `  ${firstOf(subjects.toSorted(), SUBJECTS_MAX).join(', ')} (through ${ways})`,
    ),
    ...when(
      isAccount && byWays.size > 0,
      '  new tokens, Pods and Secrets need votes only if a policy governs its namespace',
    ),
  ];
}
