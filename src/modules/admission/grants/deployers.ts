import { ACCOUNT_PREFIX } from '../../../governance/accounts.ts';
import { isAbout } from '../../../governance/match.ts';
import type { Policy } from '../../../governance/policy.ts';
import { HELM_RELEASE } from '../../../governance/rights.ts';
import type { ChangeAttributes } from '../../../types/change.ts';

/** The role `edit` may impersonate ServiceAccounts. */
export const isUser = (name: string, { user, credential }: ChangeAttributes): boolean =>
  user === name && (credential === 'token' || !user.startsWith(ACCOUNT_PREFIX));

/** The deployers of a policy are those for whom it frees, by name, every write of every release Secret. */
export function namesDeployer({ spec }: Policy, request: ChangeAttributes): boolean {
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
