import { callerOf } from '../../../../src/codec/caller.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { deadlinesOf } from '../../../../src/governance/requirement.ts';
import { grantsOf } from '../../../../src/modules/admission/grants/list.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import type { GrantList } from '../../../../src/types/grant.ts';
import { policiesInForce } from '../../../../src/review/chain/policies-in-force.ts';
import type { Session } from '../../core/chain/session.ts';
import { PHASES } from '../../core/prediction/helm-aftermath.ts';
import { bodyOf, type ProposalPlan } from './submit-proposal.ts';
import type { Granting } from '../../../../src/review/rights/held.ts';

/** The list of grants that the chain will store for a plan. */
export function plannedList(plan: ProposalPlan): GrantList {
  const [caller] = plan.fresh.map(({ change }) => callerOf(change.attributes));
  return { ...grantsOf(bodyOf(plan), nativeBackend.sha256), ...(caller !== undefined && { applier: caller }) };
}

/** The terms that the chain will store for a plan. Its author reads the rights that follow from them, because an author's signature can be a vote too. */
export async function plannedTerms(session: Session, plan: ProposalPlan, org: OrgId): Promise<Granting> {
  const stated = new Set([...plan.fresh, ...(plan.followUps ?? [])].flatMap(({ policies }) => policies));
  const deadlines = deadlinesOf((await policiesInForce(session)).filter(({ digest }) => stated.has(digest)));
  return { ...deadlines, grants: plannedList(plan), requester: { org }, details: bodyOf(plan), uses: [] };
}

export function deadlineWarnings({ grants, executionMs, rollbackMs = executionMs }: Granting): readonly string[] {
  if (!grants?.release || (grants.helm?.finishMs ?? 0) / PHASES < rollbackMs) return [];
  return [
    "the rollback deadline may pass while Helm is still waiting; lower Helm's --timeout, or raise deadlines.rollback in the policy",
  ];
}
