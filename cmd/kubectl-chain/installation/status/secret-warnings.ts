import type { JsonObject } from '../../../../src/types/json.ts';
import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import { secretReportsIn } from '../../core/installed-gate/path-keys.ts';

/** A secret that may be known does not make the chain unhealthy: the gate works as it always has. */
export function secretWarnings(statuses: readonly JsonObject[], appVersion: number): readonly string[] {
  const reports = secretReportsIn(statuses);
  const install = 'cluster-admin must run: kubectl chain install';
  const remedy =
    appVersion < SINCE_VERSION.confirmedEntries
      ? `First vote for the newest rules (kubectl chain propose upgrade). Then a ${install}`
      : `A ${install}`;
  return [...Map.groupBy(reports, ({ cluster }) => cluster)].flatMap(([cluster, ofCluster]) => {
    if (ofCluster.some(({ isShown }) => isShown))
      return `during an outage, the API server of cluster ${cluster} shows the gate's secret to editors, who could then forge records. ${remedy}`;
    if (ofCluster.some(({ mayBeKnown }) => mayBeKnown))
      return `the gate of cluster ${cluster} uses a secret that may be known, and that would let somebody forge records. A ${install}`;
    return [];
  });
}
