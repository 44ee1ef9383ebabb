/** An account that writes on its own, such as a hook or an operator, and which of its writes need votes. */
import { accountOf, isDeployer } from '../../governance/accounts.ts';
import type { Selector } from '../../governance/policy.ts';
import { TOKEN_SECRET, type Right } from '../../governance/rights.ts';
import { groupsOf, subjectOf } from '../cluster/rbac.ts';
import type { Survey } from '../cluster/survey.ts';
import { uncovered } from '../configuration/policies/policy-weakenings.ts';
import { matching, operatorEntries, requestOf, type NamedSpec, type Rules } from '../coverage/requests.ts';
import { isOutsideNamespaces } from '../coverage/selectors.ts';
import { isUnlimited } from './candidates.ts';
import { singleEntries } from './copy-rbac.ts';

/** A ServiceAccount under which a release runs Pods. */
export interface ReleaseAccount {
  readonly user: string;
  /** The first object that uses it: `job/keygen`. Empty if it is not among those of the release. */
  readonly workload: string;
  readonly isHook: boolean;
  /** The release creates its workload, or changes permissions. */
  readonly isNew: boolean;
}

/** An account whose writes the gate may refuse. */
export interface Writer extends ReleaseAccount {
  readonly survey: ReleaseSurvey;
  /** Those in which it gets its exemption. */
  readonly namespaces: readonly string[];
  /** The custom resources of the proposal that it controls. */
  readonly controls?: readonly string[];
}

export type ReleaseSurvey = Survey & Rules;

export function boundTo(
  entry: Selector,
  { user, allowed }: { readonly user: string; readonly allowed: readonly (Right | 'impersonation')[] },
  namespace: string,
): Selector {
  const needsToken = accountOf(user) && !allowed.includes('impersonation');
  return {
    ...entry,
    ...(namespace !== '' && { namespaces: [namespace] }),
    users: [user],
    ...(needsToken && { credentials: ['token'] }),
  };
}

/** Each write that its RBAC allows in a namespace and that needs votes, with the policies that ask for them. */
export function refusedWrites(
  survey: ReleaseSurvey,
  user: string,
  namespace: string,
  rights: readonly Right[],
): readonly { readonly entry: Selector; readonly policies: readonly NamedSpec[] }[] {
  return singleEntries(survey, user, namespace, rights).flatMap((entry) => {
    const { operations: [operation] = [], resources: [pattern] = [], names: [name] = [] } = entry;
    if (operation === undefined || pattern === undefined) return [];
    const home = isOutsideNamespaces(entry) ? '' : namespace;
    const request = requestOf(survey, home, {
      ...pattern,
      operation,
      user,
      groups: groupsOf(subjectOf(user)).map((group) => group.replace('Group ', '')),
      credential: 'token',
      paths: ['/spec'],
      ...(name !== undefined && { name }),
      ...(pattern.resource === 'secrets' && { secretType: entry.rights?.[0] === 'tokens' ? TOKEN_SECRET : 'Opaque' }),
      ...(pattern.resource.endsWith('/status') && { trait: 'status-report', paths: ['/status'] }),
    });
    const bound = boundTo(entry, { user, allowed: [] }, home);
    const policies = matching(survey, request).filter(
      ({ spec }) => uncovered([bound], [...spec.exclude, ...operatorEntries(survey.cluster)]).length > 0,
    );
    return policies.length === 0 ? [] : [{ entry, policies }];
  });
}

/** Why a copy of its RBAC would be no narrow exemption. */
export function obstacleTo(
  survey: ReleaseSurvey,
  { user, isHook }: ReleaseAccount,
  namespaces: readonly string[],
): string | undefined {
  const { name = '' } = accountOf(user) ?? {};
  if (name === 'default') return 'every Pod without an account of its own would get the exemption';
  if (namespaces.some((namespace) => isUnlimited(survey, user, namespace))) return 'its RBAC allows nearly everything';
  return !isHook && isDeployer(name)
    ? "it seems to be a deployment tool that applies other people's changes"
    : undefined;
}
