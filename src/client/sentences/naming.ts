import { named, say, type Sentence } from '../../text/sentence.ts';

/** Which names a sentence needs. The name of the only organisation, or of the only cluster, would tell the reader nothing. */
export interface Naming {
  readonly namesOrgs: boolean;
  readonly namesClusters: boolean;
}

/** A count of 0 means that it is unknown. */
export const namingOf = (orgs: number, clusters: number): Naming => ({
  namesOrgs: orgs !== 1,
  namesClusters: clusters !== 1,
});

export const personText = ({ org, member }: { readonly org: string; readonly member: string }, n: Naming): Sentence =>
  named(n.namesOrgs ? `${org}/${member}` : member);

/** Empty, or with a leading space. The names may be globs. */
export function clustersText(clusters: readonly string[], n: Naming): Sentence {
  if (!n.namesClusters) return say``;
  return clusters.includes('*') ? say` on all clusters` : say` on ${named(clusters.join(', '))}`;
}

/** Empty, or with a leading space. */
export const ofCluster = (cluster: string, n: Naming): Sentence =>
  n.namesClusters ? say` of cluster ${named(cluster)}` : say``;

/** The quotes keep somebody's words from passing for ours. A single word, such as INC-7, needs none. */
export const quoted = (text: string): Sentence => (/^[\w-]+$/.test(text) ? say`${text}` : say`"${text}"`);
