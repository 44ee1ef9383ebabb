import { clusterRecord, organisations, userBindingOf } from '../../execution/active-config.ts';
import type { ChainView } from '../../execution/execution.ts';
import { voters } from '../../governance/electors.ts';
import { idOf } from '../../governance/teams/roster.ts';
import type { ConfigChanges } from '../../types/config-change.ts';
import { scopeHistoryOf } from './scope-periods.ts';
import { findingKey, scopePeriodKey } from './state-keys.ts';
import type { FindingKind, ScopePeriod } from './types.ts';

/** What a repair during an outage leaves behind. */
const OF_REPAIRS: readonly FindingKind[] = ['unattributed', 'failed-open'];

/** The members who may have caused this finding by a repair while the chain was down. No record says which of them did. */
export function possibleRepairers(
  x: ChainView,
  { cluster, finding: id }: ConfigChanges['finding-ratify'],
): readonly string[] {
  const finding = x.docs.get(findingKey(cluster, id));
  if (finding === undefined || !OF_REPAIRS.includes(finding.kind)) return [];
  const users = [...(clusterRecord(x.docs, cluster)?.recoveryUsers ?? [])];
  // Giving up the right after the repair must not give a member his ballot back.
  for (let n = scopeHistoryOf(x.docs, cluster).periods - 1; n >= 0; n -= 1) {
    const { scope, isInstalled, sinceMs } = x.docs.get(scopePeriodKey(cluster, n)) as ScopePeriod;
    users.push(...(scope.zone?.recoveryUsers ?? []));
    // A revoked right stays in the gate until `install`.
    if (isInstalled && sinceMs < finding.openedMs) break;
  }
  return users.flatMap((user) => {
    const binding = userBindingOf(x.docs, x.chain, cluster, user);
    if (binding !== undefined && binding.member !== null) return [idOf({ org: binding.org, member: binding.member })];
    // Neither must the removal of his user mapping.
    return organisations(x.docs).flatMap((org) => voters(org).map(({ name }) => idOf({ org: org.name, member: name })));
  });
}
