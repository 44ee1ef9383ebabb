/** The parts of a brake that can stop nothing. A brake stops only changes that need votes. If in doubt, a part counts as effective. */
import { scopeText } from '../../client/sentences/scope.ts';
import { clusterRecord, readPolicies } from '../../execution/active-config.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import { listOf } from '../../execution/lists.ts';
import { KEY } from '../../execution/state-keys.ts';
import { CLUSTER_SCOPED, deletesDependents } from '../../governance/contents.ts';
import { partsOf } from '../../governance/match.ts';
import { globsOverlap, matchesAnyGlob, matchesGlob } from '../../governance/pattern.ts';
import type { Policy, ResourcePattern, Selector } from '../../governance/policy.ts';
import { ownerOf } from '../../governance/teams/owners.ts';
import type { Brake, Scope } from '../../modules/emergency/types.ts';
import type { ClusterRecord } from '../../types/chain.ts';
import { overlaps } from './selectors.ts';

type Reach = Pick<Brake, 'clusters' | 'match' | 'team'>;
type BrakeKind = 'planned' | 'engaged';

/**
 * One sentence for each namespace and each type that the brake names in vain. A type need not be governed in all of its namespaces:
 * the command line cannot say which type belongs to which.
 */
export function idleParts(docs: ReadDocuments, brake: Reach, kind: BrakeKind): readonly string[] {
  const parts = judgedParts(docs, brake, kind);
  const effective = parts.filter(({ reason }) => reason === undefined);
  const inVain = parts.filter(
    ({ scope, namespace }) =>
      !effective.some((one) => one.scope === scope) || !effective.some((one) => one.namespace === namespace),
  );
  return [...new Set(inVain.flatMap(({ reason }) => reason ?? []))];
}

/** Whether at least one part of the brake is effective. */
export const stopsSomething = (docs: ReadDocuments, brake: Reach, kind: BrakeKind): boolean =>
  judgedParts(docs, brake, kind).some(({ reason }) => reason === undefined);

/** Each scope in each of its namespaces. An idle one has a reason. */
function judgedParts(docs: ReadDocuments, brake: Reach, kind: BrakeKind) {
  const clusters = listOf(docs, KEY.clusters)
    .filter((name) => matchesAnyGlob(brake.clusters, name))
    .flatMap((name) => clusterRecord(docs, name) ?? []);
  const noCluster = `this chain has no cluster ${brake.clusters.join(', ')}`;
  const policies = readPolicies(docs);
  return brake.match.flatMap((scope) =>
    (scope.namespaces ?? [undefined]).map((namespace) => {
      const part = { ...scope, ...(namespace !== undefined && { namespaces: [namespace] }) };
      const reasons = clusters.map((cluster) => whyIdle(policies, cluster, part, brake.team, kind));
      return { scope, namespace, reason: reasons.includes(undefined) ? undefined : (reasons[0] ?? noCluster) };
    }),
  );
}

/** `part` has at most one namespace. */
function whyIdle(
  policies: readonly Policy[],
  cluster: ClusterRecord,
  part: Scope,
  team: string | undefined,
  kind: BrakeKind,
): string | undefined {
  const [namespace] = part.namespaces ?? [];
  const what = part.resources === undefined && namespace !== undefined ? `anything in ${namespace}` : scopeText([part]);
  const about = policies.filter(
    ({ spec }) =>
      matchesAnyGlob(spec.clusters, cluster.name) &&
      spec.match.some((entry) => meets(entry, part) && (kind === 'engaged' || !isForConnections(entry))) &&
      !spec.exclude.some((entry) => excludesWhole(entry, part)),
  );
  if (kind === 'planned' && namespace !== undefined && namespace === cluster.chainNamespace)
    return `${namespace} is the chain's own namespace, where a planned brake never holds`;
  if (about.length === 0) return `no policy requires votes for ${what.replace(/^everything$/, 'anything')}`;
  if (about.every(({ spec }) => spec.mode === 'warn'))
    return `policy ${about[0]?.name} only warns about changes to ${what}, and requires no votes`;
  if (namespace === undefined || namespace === '*') return undefined;
  if (cluster.namespaces?.some((covered) => globsOverlap(covered, namespace)) === false)
    return `the gate does not cover ${namespace}`;
  if (team !== undefined && ownerOf(policies, cluster.name, namespace) !== team)
    return `team ${team} does not own ${namespace}, and its brake holds only in its own namespaces`;
  return undefined;
}

/** A change of these reaches objects that a policy may govern, so it needs votes although no policy names it. */
const reachesOthers = ({ group, resource }: ResourcePattern): boolean =>
  deletesDependents(group, partsOf(resource)[0]) || ['nodes', 'bindings'].includes(partsOf(resource)[0]);

function meets(entry: Selector, part: Scope): boolean {
  const { resources, namespaces } = part;
  if (resources?.some(reachesOthers) === true) return true;
  const isClusterWide =
    namespaces === undefined && resources?.every(({ resource }) => CLUSTER_SCOPED.includes(partsOf(resource)[0]));
  return overlaps(entry, isClusterWide ? { ...part, namespaces: [''] } : part);
}

/** A planned brake keeps nobody from looking into a Pod or draining a machine. */
const isForConnections = ({ operations, resources }: Selector): boolean =>
  operations?.every((operation) => operation === 'CONNECT') === true ||
  resources?.every(({ resource }) => /\/(exec|attach|portforward|proxy|eviction)$/.test(resource)) === true;

/** Whether the entry frees every write of this part, by anybody. */
function excludesWhole({ namespaces, names, resources, ...narrowing }: Selector, part: Scope): boolean {
  const covers = (patterns: readonly string[] | undefined, globs: readonly string[] = ['*']): boolean =>
    patterns === undefined || globs.every((glob) => matchesAnyGlob(patterns, glob));
  const coversType = (type: ResourcePattern): boolean =>
    resources?.some(
      ({ group, resource }) =>
        resource.endsWith('/*') && matchesGlob(group, type.group) && matchesGlob(resource, type.resource),
    ) ?? true;
  return (
    Object.keys(narrowing).length === 0 &&
    covers(namespaces, part.namespaces) &&
    covers(names, part.names) &&
    (part.resources ?? [{ group: '*', resource: '*/*' }]).every(coversType)
  );
}
