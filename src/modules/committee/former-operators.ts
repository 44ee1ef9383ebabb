import type { ClusterRecord, OperatorWrites } from '../../types/chain.ts';
import { canonicalText } from '../../codec/index.ts';
import type { Execution } from '../../execution/execution.ts';
import { putExpiring } from '../../execution/expiry.ts';
import { formerOperatorsKey, type FormerOperators } from './state-keys.ts';

/** The time to install the result of a vote. */
const INSTALL_MS = 3_600_000;

/**
 * A vote changes the record of the cluster at once, but the webhook configuration only changes when somebody installs
 * it again. Until then the API server sends writes that are no longer left to operators only to the record webhook. For
 * this time they are recorded as before, and cause no finding.
 */
export function keepFormerOperators(x: Execution, cluster: ClusterRecord, before: readonly OperatorWrites[]): void {
  const key = formerOperatorsKey(cluster.name);
  const present = new Set(cluster.operators?.map((writes) => canonicalText(writes)));
  const taken = before.filter((writes) => !present.has(canonicalText(writes)));
  if (taken.length === 0) return;
  const earlier = x.docs.get(key)?.operators ?? [];
  const former: FormerOperators = { untilMs: x.timeMs + INSTALL_MS, operators: [...earlier, ...taken] };
  putExpiring(x, key, former);
}
