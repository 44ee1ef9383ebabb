import type { Execution } from '../../../execution/execution.ts';
import type { ChangeAttributes } from '../../../types/change.ts';
import { FOLLOW_UP_GRANTS, type UsedGrant } from '../../../types/grant.ts';
import { readProposal } from '../../proposals/proposals.ts';
import type { Proposal } from '../../proposals/types.ts';
import { countFollowUp, listFollowUps } from './helm.ts';
import { noteFirstUse, noteLaterUse, rolloutOf } from './rollout.ts';
import { withTimeToFinish } from './window.ts';

/** Call this before the grant `apply` reserves a change. Returns the proposal as it is stored now. */
export function startGrants(x: Execution, approved: Proposal, request: ChangeAttributes): Proposal {
  const { grants } = approved;
  if (grants === undefined) return approved;
  const proposal = withTimeToFinish(x, approved);
  if (rolloutOf(x.docs, proposal.id) === undefined) listFollowUps(x, proposal.id, grants);
  const hasLaterGrants = grants.helm !== undefined || grants.groups.some(({ names }) => names.length > 1);
  if (hasLaterGrants) noteFirstUse(x, proposal, grants, request);
  return proposal;
}

/** Call this when any later grant admits a request. */
export function useGrant(x: Execution, grant: UsedGrant, request: ChangeAttributes): void {
  noteLaterUse(x, grant, request);
  if (FOLLOW_UP_GRANTS.some((name) => name === grant.name)) countFollowUp(x, grant.proposal, request);
  const proposal = grant.name === 'helm-storage' ? readProposal(x.docs, grant.proposal) : undefined;
  if (proposal !== undefined && request.operation === 'CREATE') withTimeToFinish(x, proposal);
}
