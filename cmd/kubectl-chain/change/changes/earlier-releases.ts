import { changeTitle } from '../../../../src/codec/change-title.ts';
import { isLive } from '../../../../src/governance/transitions.ts';
import { RELEASES_KEY } from '../../../../src/modules/proposals/state-keys.ts';
import type { Proposal } from '../../../../src/modules/proposals/types.ts';
import { auditKey } from '../../../../src/schema/audit-keys.ts';
import type { ClusterId } from '../../../../src/types/brand.ts';
import { clusterNameOf } from '../../core/chain/session.ts';
import { readDocument } from '../../../../src/review/chain/state-documents.ts';
import type { ClusterRequests } from '../../core/prediction/cluster-requests.ts';
import { loadProposals } from '../../../../src/review/proposal/proposal.ts';

interface Earlier {
  readonly proposal: Proposal;
  /** Changes that can still be applied, of objects that the new release does not contain. */
  readonly others: readonly string[];
}

interface EarlierReleases {
  /** In the clusters of the new proposals. */
  readonly here: readonly Earlier[];
  /** In other clusters, which nobody named, for example because they are unreachable. */
  readonly elsewhere: readonly Earlier[];
}

/** Proposals of earlier releases for the same objects, if something of them can still be applied. */
export async function earlierReleases(wanted: readonly ClusterRequests[]): Promise<EarlierReleases> {
  const { reader } = (wanted[0] as ClusterRequests).session;
  const listed = (await readDocument(reader, RELEASES_KEY)) ?? [];
  if (listed.length === 0) return { here: [], elsewhere: [] };
  /** As the cluster in keys of objects that are compared without it. */
  const any: ClusterId = '' as ClusterId;
  const objects = new Set<string>();
  const clusters = new Set<string>();
  for (const { session, requests } of wanted) {
    const cluster = await clusterNameOf(session);
    clusters.add(cluster);
    for (const { resource, namespace, name } of requests) {
      const object = { group: resource.group, resource: resource.resource, namespace, name };
      for (const place of [cluster, any]) objects.add(auditKey.object({ cluster: place, ...object }));
    }
  }
  const ids = listed.map(({ proposal }) => proposal);
  const live = (await loadProposals(reader, ids, false)).flatMap(({ proposal }) =>
    isLive(proposal) ? [proposal.id] : [],
  );
  const found: Earlier[] = [];
  for (const { proposal, details, uses } of await loadProposals(reader, live, true)) {
    const { cluster } = proposal;
    const place = cluster !== '' && clusters.has(cluster) ? cluster : any;
    const changes = details?.changes ?? [];
    const isSame = changes.map((change) => objects.has(auditKey.object({ ...change, cluster: place })));
    const others = changes.filter((_, i) => !isSame[i] && uses[i] === undefined).map(changeTitle);
    if (isSame.includes(true)) found.push({ proposal, others });
  }
  const { here = [], elsewhere = [] } = Object.groupBy(found, ({ proposal: { cluster } }) =>
    clusters.has(cluster) ? 'here' : 'elsewhere',
  );
  return { here, elsewhere };
}
