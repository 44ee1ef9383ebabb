/** Everybody whom RBAC lets write in a namespace. Names and roles only sort them: people choose. */
import { accountOf, isDeployer } from '../../governance/accounts.ts';
import { RIGHTS, type Right } from '../../governance/rights.ts';
import { subjectOf, userOf } from '../cluster/rbac.ts';
import { observerRole } from '../cluster/observer-rbac.ts';
import { remembered } from '../remembered.ts';
import { allowedWrites, type Write } from './copy-rbac.ts';
import type { Survey } from '../cluster/survey.ts';

export interface Candidate {
  readonly user: string;
  /** `reporter`: it writes only status. `unlimited`: its RBAC does not say what it needs. Only a `controller` is suggested. */
  readonly sort: 'controller' | 'reporter' | 'deployer' | 'unlimited' | 'person';
  /** The further rights that its RBAC suggests it needs. */
  readonly extras: readonly Right[];
}

const PLATFORM_USER = /^(system:|eks:|aks|gke|kubelet|k3s-|openshift)[^@]*$/;
const ROLES_OF_PEOPLE = ['edit', 'admin', 'cluster-admin'];

export const isProgram = (user: string): boolean => accountOf(user) !== undefined || PLATFORM_USER.test(user);

export function candidatesIn(survey: Survey, namespace: string): readonly Candidate[] {
  const subjects = survey.rbac
    .grantsIn(namespace)
    // Observers send only dry runs.
    .flatMap((grant) => (grant.role === observerRole ? [] : grant.subjects));
  return [...new Set(subjects)]
    .sort()
    .flatMap((subject) => userOf(subject) ?? [])
    .flatMap((user) => candidateOf(survey, user, namespace) ?? []);
}

/** Undefined if RBAC lets the user write nothing there. */
export function candidateOf(survey: Survey, user: string, namespace: string): Candidate | undefined {
  const hasLocalRole = survey.rbac.grantsTo(subjectOf(user), namespace).some((grant) => grant.namespace !== '');
  return candidateIn(survey, user, hasLocalRole ? namespace : '');
}

const candidateIn = remembered((survey: Survey, user: string, namespace: string): Candidate | undefined => {
  const writes = allowedWrites(survey, user, namespace);
  if (writes.length === 0) return undefined;
  // Few of those who write Secrets write tokens.
  const needs = (right: Right): boolean => writes.some((one) => one.right === right && one.resource !== 'secrets');
  return {
    user,
    sort: sortOf(user, writes, isUnlimited(survey, user, namespace, writes)),
    extras: RIGHTS.slice(1).filter(needs),
  };
});

/** Whether its RBAC does not say what it needs. */
export function isUnlimited(
  survey: Survey,
  user: string,
  namespace: string,
  writes = allowedWrites(survey, user, namespace),
): boolean {
  return (
    survey.rbac.grantsTo(subjectOf(user), namespace).some(({ role }) => ROLES_OF_PEOPLE.includes(role)) ||
    writes.some(({ group, resource }) => ['*', ''].includes(group) && resource === '*/*')
  );
}

function sortOf(user: string, writes: readonly Write[], hasNoLimit: boolean): Candidate['sort'] {
  if (isDeployer(user)) return 'deployer';
  if (writes.every(({ resource }) => resource.endsWith('/status'))) return 'reporter';
  if (hasNoLimit) return 'unlimited';
  return isProgram(user) ? 'controller' : 'person';
}
