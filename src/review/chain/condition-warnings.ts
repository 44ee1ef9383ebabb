import { toPropose } from '../../client/problems/problem.ts';
import { say, type Sentence } from '../../text/sentence.ts';
import { checkCondition } from '../../change/index.ts';
import { isChainError } from '../../errors/chain-error.ts';
import type { Policy } from '../../governance/policy.ts';
import { APP_VERSION_NEWEST } from '../../ledger/app-version.ts';

/** One for each policy whose condition does not compile. Earlier versions accepted such conditions. */
export function conditionWarnings(policies: readonly Pick<Policy, 'name' | 'spec'>[]): readonly Sentence[] {
  return policies.flatMap(({ name, spec }) => {
    try {
      checkCondition(spec.when, APP_VERSION_NEWEST);
      return [];
    } catch (error) {
      if (!isChainError(error, 'GOVERNANCE_POLICY_WHEN')) throw error;
      return say`the condition of policy ${name} does not compile (${error.payload.problem}): the policy applies as if it had no condition. To correct it, ${toPropose('policy', 'run')}`;
    }
  });
}
