/** Who may write Helm's release Secrets. Helm trusts their content, so a writer steers the next Helm command, with the rights of whoever runs it. */
import { ACCOUNT_PREFIX, shortUser } from '../../../../src/governance/accounts.ts';
import { usersIn } from '../../../../src/governance/exemptions.ts';
import type { Selector } from '../../../../src/governance/policy.ts';
import { HELM_RELEASE } from '../../../../src/governance/rights.ts';

export const HELM_SECRET_NAMES = 'sh.helm.release.v1.*';

export const isForHelm = ({ secretTypes }: Selector): boolean =>
  secretTypes?.every((type) => type === HELM_RELEASE) === true;

export const namesDeployers = (entry: Selector): boolean => isForHelm(entry) && entry.users !== undefined;

export const deployersIn = (entries: readonly Selector[]): readonly string[] => usersIn(entries.filter(isForHelm));

/** A deployer is not exempt: its releases need votes. */
export const exemptUsersIn = (entries: readonly Selector[]): readonly string[] =>
  usersIn(entries.filter((entry) => !isForHelm(entry)));

/** An exemption that asks for no credential also serves those who can use the account's name. */
export const holderText = (user: string, isByName: boolean): string =>
  `${shortUser(user)}${isByName && user.startsWith(ACCOUNT_PREFIX) ? ', and whoever impersonates it,' : ''}`;

/** One line for each deployer. */
export function deployerLines(entries: readonly Selector[]): readonly string[] {
  return entries
    .filter(isForHelm)
    .flatMap(({ users = [], namespaces = ['any namespace'], credentials }) =>
      users.map(
        (user) =>
          `the deployer ${holderText(user, credentials === undefined)} can write Helm's release Secrets in ${namespaces.join(', ')} without votes, which steers the next Helm command`,
      ),
    );
}
