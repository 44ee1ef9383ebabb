import type { Ruled } from '../execution/users.ts';
import { matchedPolicies } from '../governance/match.ts';
import type { Policy } from '../governance/policy.ts';
import { holdersOf } from '../modules/admission/grants/holders.ts';
import { fitsHolder } from '../modules/admission/grants/rights.ts';
import { acceptedStatesOf, historyOf } from '../modules/admission/results/history.ts';
import type { ChangeAttributes } from '../types/change.ts';

/** Whether the user of a request may correct the drift of its object without an approval of their own. No block calls this. */
export function deploysObject(
  { docs, sha256, appVersion }: Ruled,
  policies: readonly Policy[],
  attributes: ChangeAttributes,
  timeMs: number,
): boolean {
  const rules = { docs, sha256, appVersion };
  const results = acceptedStatesOf(historyOf(docs, sha256, attributes));
  const matched = matchedPolicies(policies, attributes);
  return holdersOf({ ...rules, attributes, matched, results, approval: undefined, stage: 'stored' }, 'keep').some(
    (one) => timeMs <= one.untilMs && fitsHolder(rules, attributes, one),
  );
}
