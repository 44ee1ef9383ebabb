import type { PolicySpec } from '../../../governance/policy.ts';
import { containsRule, type ZoneRequest } from '../../../governance/zone-rules.ts';
import { isClosed, recoveryNamespaces, recoveryReach, requiredScope } from '../../../governance/zone.ts';
import type { ClusterRecord } from '../../../types/chain.ts';
import { when, type Remarks } from '../change-review.ts';

/** Stands for any cluster-scoped custom resource, such as an address block. */
const DRIVER_WRITE: ZoneRequest = {
  operation: 'UPDATE',
  group: '*',
  resource: '*',
  subresource: '',
  namespace: '',
  name: '*',
};

export function recoverySetText(cluster: ClusterRecord): string {
  return `Nodes, volumes and the namespaces ${recoveryNamespaces(cluster).join(', ')}`;
}

/** What a policy means for the recovery set of each cluster with `failClosed: governed`. */
export function zoneNotes(clusters: readonly ClusterRecord[], spec: PolicySpec): Remarks {
  const zoned = clusters.filter(({ failClosed }) => failClosed === 'governed');
  const reaches = zoned.map((cluster) => ({
    name: cluster.name,
    ...recoveryReach(cluster, spec),
    closesDrivers: isClosed(requiredScope(cluster, [{ spec }]).zone, DRIVER_WRITE),
  }));
  return {
    warnings: reaches.flatMap(({ name, closed, closesDrivers }) => [
      ...when(
        closed.length > 0,
        `the policy names ${closed.join(', ')}: cluster ${name} refuses these writes while the node is down, which can keep the node's own pods from starting`,
      ),
      ...when(
        closesDrivers,
        `the policy matches the cluster-scoped objects of network drivers: unless cluster ${name} exempts those drivers as operators, no Pod can start while the node is down`,
      ),
    ]),
    notes: reaches.flatMap(({ name, open }) =>
      when(
        open.length > 0,
        `the policy matches ${open.join(', ')} only by a wildcard: cluster ${name} allows these writes while the node is down, so that the node can recover; to refuse them, name them explicitly`,
      ),
    ),
  };
}

/** A wildcard in place of a name matches more, and yet opens that part of the recovery set. */
export function reopened(clusters: readonly ClusterRecord[], before: PolicySpec, after: PolicySpec): readonly string[] {
  return clusters
    .filter(({ failClosed }) => failClosed === 'governed')
    .flatMap((cluster) => {
      const [was = [], is = []] = [before, after].map((spec) => requiredScope(cluster, [{ spec }]).zone?.always);
      const isNarrower = was.some((rule) => !containsRule(is, rule));
      const { open } = recoveryReach(cluster, after);
      const parts = recoveryReach(cluster, before).closed.filter((part) => open.includes(part));
      return when(
        isNarrower && parts.length > 0,
        `while the node is down, cluster ${cluster.name} refuses fewer writes to ${parts.join(', ')}`,
      );
    });
}
