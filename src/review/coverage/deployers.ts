/** The deployers of a policy, in words. Helm trusts its release Secrets, so a writer steers the next Helm command, with the rights of whoever runs it. */
import { ACCOUNT_PREFIX, shortUser } from '../../governance/accounts.ts';
import { deployersOf, freesAllHelmSecrets, type DeployerEntry } from '../../governance/deployers/entries.ts';
import { usersIn } from '../../governance/exemptions.ts';
import { matchesWholeNamespaces } from '../../governance/match.ts';
import type { PolicySpec, Selector } from '../../governance/policy.ts';
import { HELM_RELEASE } from '../../governance/rights.ts';
import { distinct, isOutsideNamespaces, overlaps } from './selectors.ts';

/** An entry of `exclude` that frees nothing but Helm's Secrets. */
export const isForHelm = ({ secretTypes }: Selector): boolean =>
  secretTypes?.every((type) => type === HELM_RELEASE) === true;

/** An entry of `exclude` of which `deployersOf` says everything. */
export const onlyNamesDeployers = (entry: Selector): boolean => isForHelm(entry) && freesAllHelmSecrets(entry);

/** A deployer is not exempt: its releases need votes. */
export const exemptUsersIn = (entries: readonly Selector[]): readonly string[] =>
  usersIn(entries.filter((entry) => !isForHelm(entry)));

/** An exemption that asks for no credential also serves those who can use the account's name. */
export const holderText = (user: string, isByName: boolean): string =>
  `${shortUser(user)}${isByName && user.startsWith(ACCOUNT_PREFIX) ? ', and whoever impersonates it,' : ''}`;

/** The namespaces and patterns that a policy is about. Beside whole namespaces, the single objects that it protects elsewhere do not count. */
export function governedPlaces({ match }: PolicySpec): readonly string[] {
  const inside = match.filter((entry) => !isOutsideNamespaces(entry));
  const whole = inside.filter((entry) => matchesWholeNamespaces(entry) || entry.secretTypes?.includes(HELM_RELEASE));
  return distinct((whole.length > 0 ? whole : inside).flatMap(({ namespaces = ['*'] }) => namespaces));
}

/** An entry for each deployer, with its namespaces. Those of the field `deployers` have the namespaces of `match`. */
export function placedDeployers(spec: PolicySpec): readonly DeployerEntry[] {
  const places = governedPlaces(spec);
  return deployersOf(spec).flatMap(({ users, groups, credentials, namespaces = places, anyCompany }) =>
    (users?.map((user) => ({ users: [user] })) ?? [{}]).map((who) => ({
      ...who,
      namespaces: namespaces.length === 0 ? ['*'] : namespaces,
      ...(groups && { groups }),
      ...(credentials && { credentials }),
      ...(anyCompany && { anyCompany }),
    })),
  );
}

/** Those who hold their rights in this namespace. */
export const deployersIn = (spec: PolicySpec, namespace: string): readonly DeployerEntry[] =>
  deployersOf(spec).filter((entry) => overlaps(entry, { namespaces: [namespace] }));

/** `ann`, `ci:release`, `group ops`. */
export const deployerNames = (entries: readonly DeployerEntry[]): readonly string[] =>
  distinct(entries.flatMap(({ users, groups = [] }) => users?.map(shortUser) ?? groups.map((one) => `group ${one}`)));

export const placeText = ({ namespaces = ['*'] }: DeployerEntry): string =>
  namespaces.includes('*') ? 'any namespace' : namespaces.join(', ');

const whoText = (entry: DeployerEntry): string =>
  entry.users?.map((user) => holderText(user, entry.credentials === undefined)).join(', ') ??
  deployerNames([entry]).join(', ');

/** What each of these `placedDeployers` can do. */
export const deployerLines = (entries: readonly DeployerEntry[]): readonly string[] =>
  entries.map(
    (entry) =>
      `the deployer ${whoText(entry)} can write Helm's release Secrets in ${placeText(entry)} without votes, and so influence what the next Helm command does`,
  );

export const anyCompanyLines = (entries: readonly DeployerEntry[]): readonly string[] =>
  entries
    .filter(({ anyCompany }) => anyCompany)
    .map((entry) => `the deployer ${whoText(entry)} can undo any company's release alone, by rolling it back`);
