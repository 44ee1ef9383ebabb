import type { PolicySpec } from '../../../src/governance/policy.ts';
import { recoveryNamespaces, recoveryReach } from '../../../src/governance/zone.ts';
import type { ClusterRecord } from '../../../src/types/chain.ts';
import { when, type ChangeReview } from '../config/change-review.ts';

export function recoverySetText(cluster: ClusterRecord): string {
  return `Nodes, volumes and the namespaces ${recoveryNamespaces(cluster).join(', ')}`;
}

/** What a policy means for the recovery set of each cluster with `failClosed: governed`. */
export function zoneNotes(
  clusters: readonly ClusterRecord[],
  spec: PolicySpec,
): Pick<ChangeReview, 'warnings' | 'notes'> {
  const zoned = clusters.filter(({ failClosed }) => failClosed === 'governed');
  const reaches = zoned.map((cluster) => ({ name: cluster.name, ...recoveryReach(cluster, spec) }));
  return {
    warnings: reaches.flatMap(({ name, closed }) =>
      when(
        closed.length > 0,
        `it names ${closed.join(', ')}: cluster ${name} refuses these writes while the chain is down, which can keep the chain's own pods from starting`,
      ),
    ),
    notes: reaches.flatMap(({ name, open }) =>
      when(
        open.length > 0,
        `it matches ${open.join(', ')} only by a wildcard: cluster ${name} admits these writes while the chain is down, so that it can recover; name them to close them`,
      ),
    ),
  };
}

/** A wildcard in place of a name matches more, and yet opens that part of the recovery set. */
export function reopened(clusters: readonly ClusterRecord[], before: PolicySpec, after: PolicySpec): readonly string[] {
  return clusters
    .filter(({ failClosed }) => failClosed === 'governed')
    .flatMap((cluster) => {
      const { open } = recoveryReach(cluster, after);
      const parts = recoveryReach(cluster, before).closed.filter((part) => open.includes(part));
      return when(parts.length > 0, `cluster ${cluster.name} no longer fails closed for ${parts.join(', ')}`);
    });
}
