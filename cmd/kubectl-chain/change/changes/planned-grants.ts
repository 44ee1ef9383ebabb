import { callerOf } from '../../../../src/codec/caller.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { deadlinesOf } from '../../../../src/governance/requirement.ts';
import { grantsOf } from '../../../../src/modules/admission/grants/list.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import type { GrantList } from '../../../../src/types/grant.ts';
import { policiesInForce } from '../../../../src/review/chain/policies-in-force.ts';
import type { Session } from '../../core/chain/session.ts';
import { PHASES } from '../../core/prediction/helm-aftermath.ts';
import { loadRights } from '../../../../src/review/rights/load.ts';
import { brakeWarningsText, rightsOf } from '../../../../src/review/rights/rows.ts';
import { rightsLines } from '../../../../src/review/terminal/rights.ts';
import { bodyOf, type ProposalPlan } from './submit-proposal.ts';

/** The list of grants that the chain will store for a plan. */
export function plannedList(plan: ProposalPlan): GrantList {
  const [caller] = plan.fresh.map(({ change }) => callerOf(change.attributes));
  return { ...grantsOf(bodyOf(plan), nativeBackend.sha256), ...(caller !== undefined && { applier: caller }) };
}

/** The lines that the voters will read, because an author's signature can be a vote too. */
export async function plannedGrants(
  session: Session,
  plan: ProposalPlan,
  org: OrgId,
  isFull: boolean,
): Promise<string> {
  const stated = new Set([...plan.fresh, ...(plan.followUps ?? [])].flatMap(({ policies }) => policies));
  const deadlines = deadlinesOf((await policiesInForce(session)).filter(({ digest }) => stated.has(digest)));
  const grants = plannedList(plan);
  const { executionMs, rollbackMs = executionMs } = deadlines;
  const warning =
    grants.release && (grants.helm?.finishMs ?? 0) / PHASES >= rollbackMs
      ? "warning: the rollback deadline may pass while Helm is still waiting; lower Helm's --timeout, or raise deadlines.rollback in the policy\n"
      : '';
  const draft = { ...deadlines, grants, requester: { org }, details: bodyOf(plan), uses: [] };
  const [admits] = await loadRights(session.reader, [draft]);
  return `\n${rightsLines(rightsOf({ admits }, isFull)).join('\n')}\n${brakeWarningsText(admits ?? {})}${warning}`;
}
