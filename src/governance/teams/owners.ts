/** Which team owns a namespace. An enforced policy says so with `owner`. From app version 12 on. */
import { ChainError } from '../../errors/chain-error.ts';
import { matchesWholeNamespaces } from '../match.ts';
import { globsOverlap, matchesAnyGlob } from '../pattern.ts';
import { badValue, LABEL, needed, text, type Fields } from '../policy-values.ts';
import type { Policy, PolicySpec, Selector } from '../policy.ts';
import { namesIn } from './roster.ts';
import { policiesIn } from '../matching/policy-index.ts';

type Named = Pick<Policy, 'name' | 'spec'>;

/** A pattern gives nothing away, or a team would own every namespace that somebody creates with a fitting name. */
export const wholeNamespaces = ({ match }: PolicySpec): readonly string[] =>
  match.filter(matchesWholeNamespaces).flatMap(({ namespaces = [] }) => namespaces.filter((one) => LABEL.test(one)));

/** The namespaces that the policy gives to its owner. */
export const ownedNamespaces = (spec: PolicySpec): readonly string[] =>
  spec.owner === undefined || spec.mode === 'warn' ? [] : wholeNamespaces(spec);

/** The policies that give this namespace to a team. They all name the same one. */
export const owningPolicies = <P extends Pick<Policy, 'spec'>>(
  policies: readonly P[],
  cluster: string,
  namespace: string,
): readonly P[] =>
  policiesIn(policies, namespace).filter(
    ({ spec }) => ownedNamespaces(spec).includes(namespace) && matchesAnyGlob(spec.clusters, cluster),
  );

export const ownerOf = (
  policies: readonly Pick<Policy, 'spec'>[],
  cluster: string,
  namespace: string,
): string | undefined => owningPolicies(policies, cluster, namespace)[0]?.spec.owner;

type OfTeams = readonly { readonly team?: string | undefined }[];

/**
 * Whether a vote with these requirements asks every team that the others ask. A proposer states the policies, so one
 * team could otherwise replace, reject or overrule the change of another, by naming its digest under their own policy.
 */
export const asksSameTeams = (requirements: OfTeams, others: OfTeams): boolean =>
  others.every(({ team }) => team === undefined || requirements.some((one) => one.team === team));

/** The entries of `match` that reach beyond the namespaces which an owner of this policy would get. */
export function entriesOutside(spec: PolicySpec): readonly Selector[] {
  const own = wholeNamespaces(spec);
  return spec.match.filter(({ namespaces = ['*'] }) => namespaces.some((name) => !own.includes(name)));
}

/** Two different people: the author of a change and a member of the team, or two members. */
export const teamRule = (team: string): PolicySpec['require'] => ({
  approvals: 0,
  approvers: [
    { teams: [team], members: [], count: 1 },
    { teams: [team], members: [], author: true, count: 1 },
  ],
  requiredOrgs: [],
  veto: [],
  excludeAuthor: 'none',
  signedAuthor: false,
});

/** `require` as it is written. A policy with an owner has the team's rule, unless it says who approves. */
export function writtenRequirement(spec: Fields): unknown {
  if (spec['owner'] === undefined) return needed(spec, 'require', 'spec');
  const written = spec['require'] ?? {};
  if (typeof written !== 'object' || Array.isArray(written) || 'approvals' in written || 'approvers' in written)
    return written;
  const { approvers, excludeAuthor } = teamRule(ownerName(spec['owner']));
  return { approvers, excludeAuthor, ...written };
}

function ownerName(value: unknown): string {
  const owner = text(value, 'spec.owner');
  if (!LABEL.test(owner)) throw badValue('spec.owner', 'the name of a team');
  return owner;
}

/** Reads `owner` for a policy whose other fields are read. Throws as `parsePolicySpec` does. */
export function parseOwner(value: unknown, spec: PolicySpec): Pick<PolicySpec, 'owner'> {
  if (value === undefined) return {};
  const owner = ownerName(value);
  if (wholeNamespaces(spec).length === 0)
    throw badValue(
      'spec.match',
      'a list with an entry for whole namespaces, such as {namespaces: [shop]}, to have an owner',
    );
  const [outside] = entriesOutside(spec);
  if (outside !== undefined)
    throw badValue(
      `spec.match[${spec.match.indexOf(outside)}]`,
      `an entry that names only the namespaces of team ${owner}; put any other into the policy cluster-wide`,
    );
  if (spec.indirectChanges) throw badValue('spec.indirectChanges', 'false in a policy that has an owner');
  if (!spec.require.approvers?.some((group) => namesIn(group).join() === owner))
    throw badValue(
      'spec.require.approvers',
      `a list with the entry {teams: [${owner}]}, because that team is the owner`,
    );
  return { owner };
}

/** Throws GOVERNANCE_NAMESPACE_OWNED if the policy gives a namespace to a second team. */
export function checkOneOwner({ name, spec }: Named, inForce: readonly Named[]): void {
  const own = ownedNamespaces(spec);
  for (const other of inForce) {
    const team = other.spec.owner;
    if (other.name === name || team === undefined || team === spec.owner) continue;
    const namespace = ownedNamespaces(other.spec).find((one) => own.includes(one));
    const sharesCluster = spec.clusters.some((glob) => other.spec.clusters.some((one) => globsOverlap(glob, one)));
    if (namespace !== undefined && sharesCluster)
      throw new ChainError('GOVERNANCE_NAMESPACE_OWNED', { namespace, team, policy: other.name });
  }
}

/**
 * A policy with an owner does not match CRDs, APIServices and the proxy of Nodes, so anybody could reach the team's
 * namespaces through those unless another policy does. Throws GOVERNANCE_OWNER_UNGUARDED.
 */
export function checkOwnersGuarded(policies: readonly Named[]): void {
  const guarded = policies.flatMap(({ spec }) => (spec.indirectChanges && spec.mode !== 'warn' ? spec.clusters : []));
  for (const { name, spec } of policies) {
    const [namespace] = ownedNamespaces(spec);
    if (namespace !== undefined && !spec.clusters.every((cluster) => matchesAnyGlob(guarded, cluster)))
      throw new ChainError('GOVERNANCE_OWNER_UNGUARDED', { namespace, policy: name });
  }
}
