import { isObservedOnly } from '../../../change/index.ts';
import { ACCOUNT_PREFIX } from '../../../governance/accounts.ts';
import { isAbout } from '../../../governance/match.ts';
import type { Policy } from '../../../governance/policy.ts';
import { HELM_RELEASE } from '../../../governance/rights.ts';
import type { ChangeAttributes } from '../../../types/change.ts';
import type { GrantList } from '../../../types/grant.ts';
import type { GrantRule } from './rules.ts';

export interface Grantees extends Pick<GrantList, 'applier' | 'deployer' | 'helm'> {
  /** Who made all first uses so far; null if there were several users. */
  readonly appliedBy?: Pick<ChangeAttributes, 'user' | 'credential'> | null | undefined;
}

/**
 * - `applier`: the user whom the terms name, or else anybody;
 * - `named-deployer`: the deployer of the proposal, or one of its policies;
 * - `deployer`: without a named applier, also the user who made all first uses so far, until another user makes one.
 */
export function isGrantee(
  wanted: GrantRule['user'],
  { applier, deployer, appliedBy, helm }: Grantees,
  request: ChangeAttributes,
  matched: readonly Policy[],
): boolean {
  // Observers attest these kinds afterwards, and cannot know who wrote them.
  if (wanted === 'anybody' || isObservedOnly(request.group)) return true;
  if (wanted === 'applier') return (applier ?? request.user) === request.user;
  if (isUser(deployer, request)) return true;
  // A cluster-scoped object belongs to the namespace of its release.
  const inNamespace = { ...request, namespace: request.namespace || (helm?.namespace ?? '') };
  if (matched.length > 0 && matched.every((policy) => namesDeployer(policy, inNamespace))) return true;
  return (
    wanted === 'deployer' &&
    applier === undefined &&
    appliedBy?.user === request.user &&
    appliedBy.credential === request.credential
  );
}

/** The role `edit` may impersonate ServiceAccounts. */
export const isUser = (name: string, { user, credential }: ChangeAttributes): boolean =>
  user === name && (credential === 'token' || !user.startsWith(ACCOUNT_PREFIX));

/** The deployers of a policy are those for whom it frees, by name, every write of every release Secret. */
function namesDeployer({ spec }: Policy, request: ChangeAttributes): boolean {
  const exclude = spec.exclude.filter(
    ({ secretTypes, users, groups, operations, paths }) => secretTypes && (users ?? groups) && !operations && !paths,
  );
  const { owner: _owner, trait: _trait, ...sent } = request;
  // A `*` is matched as a character, which only another `*` covers.
  const secret = { group: '', resource: 'secrets', name: 'sh.helm.release.v1.*', secretType: HELM_RELEASE };
  return !isAbout(
    { clusters: ['*'], match: [{}], exclude },
    { ...sent, ...secret, operation: 'CREATE', subresource: '' },
  );
}
