import type { JsonObject } from '../../../../src/types/json.ts';
import { secretReportsIn } from '../../core/installed-gate/path-keys.ts';

/** A secret that may be known does not make the chain unhealthy: the gate works as it always has. */
export function secretWarnings(statuses: readonly JsonObject[]): readonly string[] {
  const reports = secretReportsIn(statuses);
  const remedy = 'A cluster-admin must run: kubectl chain install';
  return [...Map.groupBy(reports, ({ cluster }) => cluster)].flatMap(([cluster, ofCluster]) => {
    if (ofCluster.some(({ isShown }) => isShown))
      return `during an outage, the API server of cluster ${cluster} shows the gate's secret to editors, who could then forge records. ${remedy}`;
    if (ofCluster.some(({ mayBeKnown }) => mayBeKnown))
      return `the gate of cluster ${cluster} uses a secret that may be known, and that would let somebody forge records. ${remedy}`;
    return [];
  });
}
