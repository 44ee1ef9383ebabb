import { RBAC_GROUP } from '../../../../src/governance/rights.ts';
import { CHANGES_MAX } from '../../../../src/schema/limits.ts';
import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import { appVersionInForce } from '../../core/chain/app-version.ts';
import { validatorsNow } from '../../core/chain/committee-nodes.ts';
import { counted } from '../../core/config/change-review.ts';
import type { ClusterRequests } from '../../core/prediction/cluster-requests.ts';
import type { ProposalPlan, ShownChange } from './submit-proposal.ts';

/** Adds the changes of the same release that need no vote, so that voters see all of it. */
export async function withUngoverned(
  { session, helm }: ClusterRequests,
  changes: readonly ShownChange[],
  plan: ProposalPlan,
): Promise<ProposalPlan> {
  if (changes.length === 0 || plan.fresh.length === 0) return plan;
  // Voters may read all that a proposal lists. Loose files can include objects that are no other company's business.
  if (helm === undefined && (await validatorsNow(session)).length > 1) return plan;
  if ((await appVersionInForce(session.reader)) < SINCE_VERSION.ungovernedChanges) {
    const warning = `voters do not see ${counted(changes.length, 'ungoverned change')} until the rules are upgraded: kubectl chain propose upgrade`;
    return { ...plan, warnings: [...(plan.warnings ?? []), warning] };
  }
  const listed = changes.toSorted((a, b) => rankOf(a) - rankOf(b)).slice(0, CHANGES_MAX);
  return { ...plan, ungoverned: { changes: listed, omitted: changes.length - listed.length } };
}

/** If not all fit, permissions come first, and then what affects the whole cluster. */
function rankOf({ change: { attributes } }: ShownChange): number {
  if (attributes.group === RBAC_GROUP) return 0;
  return attributes.namespace === '' ? 1 : 2;
}
