import type { Execution } from '../../../execution/execution.ts';
import type { Policy } from '../../../governance/policy.ts';
import type { ChangeAttributes } from '../../../types/change.ts';
import { FOLLOW_UP_GRANTS, type UsedGrant } from '../../../types/grant.ts';
import { readProposal } from '../../proposals/proposals.ts';
import type { Proposal } from '../../proposals/types.ts';
import { isGrantee } from './grantees.ts';
import { beginRelease, countFollowUp } from './helm.ts';
import { noteFirstUse, noteLaterUse } from './rollout.ts';
import { withTimeToFinish } from './window.ts';

/** Call this before the first use of a change is reserved. Returns the proposal as it is stored now. */
export function startGrants(
  x: Execution,
  approved: Proposal,
  request: ChangeAttributes,
  matched: readonly Policy[],
): Proposal {
  const { grants } = approved;
  if (grants === undefined) return approved;
  const proposal = withTimeToFinish(x, approved);
  const hasLaterGrants = grants.followUps !== undefined || grants.groups.some(({ names }) => names.length > 1);
  if (hasLaterGrants) noteFirstUse(x, proposal, grants, request);
  // Otherwise a bystander could end the grants of a release that is still rolling back.
  if (isGrantee('named-deployer', grants, request, matched)) beginRelease(x, proposal, grants);
  return proposal;
}

/** Call this when any later grant admits a request. */
export function useGrant(x: Execution, grant: UsedGrant, request: ChangeAttributes): void {
  noteLaterUse(x, grant, request);
  if (FOLLOW_UP_GRANTS.some((name) => name === grant.name)) countFollowUp(x, request);
  const proposal = grant.name === 'helm-storage' ? readProposal(x.docs, grant.proposal) : undefined;
  if (proposal !== undefined && request.operation === 'CREATE') withTimeToFinish(x, proposal);
}
