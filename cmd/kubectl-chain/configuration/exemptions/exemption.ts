/** The entries that exempt one controller in one namespace. */
import { isDeployer, shortUser } from '../../../../src/governance/accounts.ts';
import type { Selector } from '../../../../src/governance/policy.ts';
import { rightFor, RIGHTS, type Right } from '../../../../src/governance/rights.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import { isCopied } from '../../../../src/review/coverage/powers.ts';
import { inGroup, isOutsideNamespaces } from '../../../../src/review/coverage/selectors.ts';
import { didYouMean } from '../../../../src/text/nearest.ts';
import { boundTo } from '../../../../src/review/controllers/writer.ts';
import { deployerError, type Allowance } from './arguments.ts';
import { candidateOf } from '../../../../src/review/controllers/candidates.ts';
import { copiedEntries, grantedRights } from '../../../../src/review/controllers/copy-rbac.ts';
import { covering, profileEntries, profileOf } from '../../../../src/review/controllers/narrowest.ts';
import type { Profile } from '../../../../src/review/controllers/profiles.ts';
import type { Site, Survey } from '../../../../src/review/cluster/survey.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { isDeployersWrite } from '../../../../src/governance/controllers/refused.ts';
import { isPodBinding } from '../../../../src/governance/effects.ts';

export interface Wish {
  readonly user: string;
  readonly allowed: readonly Allowance[];
  /** Refused requests, which must pass. */
  readonly writes?: readonly ChangeAttributes[];
  readonly profile?: Profile | undefined;
  /** The entries of `exclude` that hold there today. */
  readonly inForce?: readonly Selector[];
}

export interface Exemption {
  /** Empty if nothing says what the user writes. */
  readonly entries: readonly Selector[];
  /** Where they come from. */
  readonly note: string;
}

/** A copy of its RBAC. Only where that is unknown or unlimited, a profile and the refused writes take its place. Throws CLI_USAGE for a deployer. */
export function exemptionOf(site: Site, wish: Wish): Exemption {
  const { user, allowed, writes = [], inForce = [] } = wish;
  const { namespace } = site.inventory;
  const profile = wish.profile ?? profileOf(site, user, writes);
  if ((wish.profile === undefined && isDeployer(user)) || (profile === undefined && writes.some(isDeployersWrite)))
    throw deployerError(user);

  const sort = candidateOf(site, user, namespace)?.sort;
  const isTelling = sort !== undefined && sort !== 'unlimited';
  const isUnknown = !isTelling && profile === undefined && writes.length === 0;
  // A repetition must not widen a narrow exemption to a wildcard.
  const kept = isUnknown
    ? inForce.filter(
        (entry) => !isCopied(entry) && entry.users?.join() === user && entry.namespaces?.join() === namespace,
      )
    : [];
  const copies = wish.profile === undefined && (isTelling || (isUnknown && kept.length === 0));
  const refused =
    wish.profile === undefined ? writes.filter((write) => isTelling || !isRevocation(write)).map(rightFor) : [];
  const isGranted = (right: Right): boolean =>
    right === 'objects' ? copies : allowed.includes(right) || refused.includes(right);
  const entries = [
    ...kept,
    ...(writes.some(isPodBinding) ? [PLACING] : []),
    ...copiedEntries(site, user, namespace, RIGHTS.filter(isGranted)),
    ...(copies || profile === undefined ? [] : profileEntries(site, user, profile, writes)),
  ];

  const name = shortUser(user);
  const narrow =
    profile === undefined
      ? `the RBAC of ${name} is unknown or unlimited, so the exemption covers only ${kept.length > 0 ? 'the writes that are already exempt' : 'writes like the refused ones'}; if it needs more, give --profile or --resource`
      : `the exemption of ${name} covers the writes of the profile ${profile.name}`;
  return {
    entries: covering(entries, writes).map((entry) =>
      boundTo(entry, wish, isCopied(entry) && isOutsideNamespaces(entry) ? '' : namespace),
    ),
    note: copies
      ? `the exemption of ${name} covers all that its RBAC allows in ${namespace} today, which may be more than it has written so far; to narrow it, use propose exemption with --resource or --profile`
      : narrow,
  };
}

/** Taking a permission away is no reason to copy an unlimited right to give one. */
const isRevocation = (write: ChangeAttributes): boolean => write.operation === 'DELETE' && rightFor(write) === 'roles';

const PLACING: Selector = {
  operations: ['CREATE'],
  resources: inGroup('', 'pods/binding', 'bindings'),
  rights: ['objects'],
};

/** A Binding also counts as an update of its Pod. An entry with `rights` admits it without freeing other updates. */
export const withPlacing = (entry: Selector): Selector =>
  entry.resources?.[0]?.resource === 'pods/binding' ? { ...entry, ...PLACING } : entry;

/** The copied entries of a user that a new copy for this namespace replaces. */
export const copiesFor = (exclude: readonly Selector[], user: string, namespace: string): readonly Selector[] =>
  exclude.filter(
    (entry) =>
      isCopied(entry) &&
      entry.users?.join() === user &&
      (entry.namespaces === undefined ? isOutsideNamespaces(entry) : entry.namespaces.join() === namespace),
  );

/** What earlier votes have allowed, and a new copy keeps. */
export const allowedBy = (copies: readonly Selector[]): readonly Allowance[] => [
  ...grantedRights(copies),
  ...(copies.some(({ credentials }) => credentials === undefined) ? ['impersonation' as const] : []),
];

export function unknownControllerError({ rbac }: Survey, user: string, namespaces: readonly string[]): Error {
  const name = shortUser(user);
  const hint = rbac.users.includes(user) ? '' : didYouMean(name, rbac.users.map(shortUser));
  const remedy =
    rbac.unread.length > 0
      ? `you may not list ${rbac.unread.join(', ')}. Ask somebody who can list them`
      : 'check the names and its RBAC (connections and tokens need --allow)';
  return usageError(
    `found no writes to exempt for ${name}${hint} in ${namespaces.join(', ')}: ${remedy}, or say what it writes with --profile or --resource of kubectl chain propose exemption`,
  );
}
