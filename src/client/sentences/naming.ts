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

/** `id` is ORG/MEMBER, or a Kubernetes user. `orgs` are those of the chain, or the electors of a proposal. */
export const nameAmong = (orgs: readonly string[], id: string): string =>
  orgs.length === 1 && id.startsWith(`${orgs[0]}/`) ? id.slice(id.indexOf('/') + 1) : id;

export interface Staffed {
  readonly name: string;
  readonly members: readonly { readonly name: string }[];
}

/**
 * Shortens `acme/alice` and `alice of acme` to `alice`, if acme is the only organisation and alice is its member. Use it for sentences about people.
 * Never use it for a diff or a list of objects, where a namespace and an object may have the same two names.
 */
export function withoutOrg(text: string, [org, ...others]: readonly Staffed[]): string {
  if (org === undefined || others.length > 0) return text;
  // A command would take the bare name of a member who is called like the company for the company.
  const names = org.members.map(({ name }) => name).filter((name) => name !== org.name);
  const [company, member] = [RegExp.escape(org.name), names.map((name) => RegExp.escape(name)).join('|')];
  const person = `(?<![\\w./:@-])(?:${company}/(${member})|(${member}) of ${company})(?![\\w/@-]|\\.\\w)`;
  return member === '' ? text : text.replace(new RegExp(person, 'g'), '$1$2');
}

/** Empty, or with a leading space. The names may be globs. */
export function clustersText(clusters: readonly string[], n: Naming): Sentence {
  if (!n.namesClusters) return say``;
  return clusters.includes('*') ? say` on all clusters` : say` on ${named(clusters.join(', '))}`;
}

/** Empty, or with a leading space. */
export const ofCluster = (cluster: string, n: Naming): Sentence =>
  n.namesClusters ? say` of cluster ${named(cluster)}` : say``;

/** The quotes keep somebody's words from passing for ours. A single word, such as INC-7, needs none. */
export const quoted = (text: string): Sentence =>
  /^[a-z\d]+(?:[-_][a-z\d]+)*$/i.test(text) ? say`${text}` : say`"${text}"`;
