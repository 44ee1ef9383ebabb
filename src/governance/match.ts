import type { BindingMode, ChangeAttributes, Trait } from '../types/change.ts';
import { CLUSTER_SCOPED, contentsOf, deletesDependents, type Contents } from './contents.ts';
import { effectsOf, namesOf } from './effects.ts';
import { pathsFit, type PathRule } from './matching/changed-paths.ts';
import { matchesAnyGlob, matchesGlob } from './pattern.ts';
import type { Policy, PolicySpec, ResourcePattern, Selector } from './policy.ts';
import { haveSameTerms, strictest } from './requirement.ts';
import { deployersOf, entryOf, forAnybody, HELM_SECRET_NAMES } from './deployers/entries.ts';
import { HELM_RELEASE, rightFor } from './rights.ts';
import { candidatePolicies } from './matching/policy-index.ts';

/**
 * Groups whose objects decide who may do what. A patch of them is always approved against exactly one base version
 * (src/governance/README.md).
 */
export const STRICT_GROUPS: readonly string[] = [
  'rbac.authorization.k8s.io',
  'admissionregistration.k8s.io',
  'apiextensions.k8s.io',
];

/** The parts of a policy that say which changes it is about. */
type Matching = Pick<PolicySpec, 'clusters' | 'match' | 'exclude' | 'deployers' | 'owner' | 'indirectChanges'>;

/** The policies that hold for a change with the attested attributes, in the given order. */
export function matchedPolicies(policies: readonly Policy[], change: ChangeAttributes): readonly Policy[] {
  const matched = candidatePolicies(policies, change).filter(
    (policy) => policyMatches(policy.spec, change) && isMet(policy, change),
  );
  if (change.group !== 'admissionregistration.k8s.io') return matched;
  return matched.filter((policy) => !matched.some((other) => yieldsTo(policy, other)));
}

/** This entry also chooses the other rules for mutators of app version 9, so that older policies grant nothing more. */
export const freesHarmlessMutators = ({ spec }: Pick<Policy, 'spec'>): boolean =>
  spec.exclude.some(({ traits }) => traits?.includes('harmless-mutator'));

/**
 * The policy of every namespace governs the cluster's mutators. One that asks for the same votes as an older one adds nothing, and would only end the
 * approvals that name the older one alone.
 */
function yieldsTo({ spec, sinceHeight = 0, firstHeight = sinceHeight }: Policy, older: Policy): boolean {
  return (
    freesHarmlessMutators({ spec }) &&
    (older.firstHeight ?? older.sinceHeight ?? Infinity) < firstHeight &&
    haveSameTerms(spec, older.spec)
  );
}

/** Policies whose condition decides whether they hold for the change. */
export function conditionalPolicies<P extends Pick<Policy, 'spec'>>(
  policies: readonly P[],
  change: ChangeAttributes,
): readonly P[] {
  // A condition is about the object of the request. If others are affected too, or the object in another way or in another form, nobody can judge it.
  const isInOtherForm = isOldForm(change) || change.subresource === 'scale';
  if (isInOtherForm || effectsOf(change).length > 1 || contentsOf(change).length > 0) return [];
  return candidatePolicies(policies, change).filter(({ spec }) => spec.when !== undefined && isAbout(spec, change));
}

/** A condition that nobody attested as false counts as met, also if the policy has changed since. */
const isMet = ({ spec, digest }: Policy, { unmet = [] }: ChangeAttributes): boolean =>
  spec.when === undefined || !unmet.includes(digest);

/** Those that would hold for it if they were enforced, and only warn. */
export function warningPolicies(policies: readonly Policy[], change: ChangeAttributes): readonly Policy[] {
  return candidatePolicies(policies, change).filter(
    (policy) => policy.spec.mode === 'warn' && isAbout(policy.spec, change) && isMet(policy, change),
  );
}

export function policyMatches(spec: PolicySpec, change: ChangeAttributes): boolean {
  return spec.mode !== 'warn' && isAbout(spec, change);
}

/**
 * True if some `match` entry fits and no `exclude` entry does, for the change itself or for anything else that it
 * amounts to, and for what is inside of that: a namespace that gets an owner which does not exist is deleted, too.
 */
export function isAbout(spec: Matching, change: ChangeAttributes): boolean {
  if (!matchesAnyGlob(spec.clusters, change.cluster)) return false;
  const isRevision = change.secretType === HELM_RELEASE && matchesGlob(HELM_SECRET_NAMES, change.name);
  if (isRevision && spec.deployers?.some((one) => actorFits(entryOf(one), change))) return false;
  const isExcludedWhole = (entry: Selector): boolean => excludesEffects(entry) && selects(entry, change, 'all paths');
  // As in Kubernetes' OwnerReferencesPermissionEnforcement, only those who may delete an object may set its owners.
  if (change.trait !== 'new-owners' && spec.exclude.some(isExcludedWhole)) return false;
  return effectsOf(change).some((effect) => {
    const names = namesOf(effect);
    if (isExcluded(spec, names)) return false;
    return names.some((name) => isMatched(spec, name)) || reachesContents(spec, effect);
  });
}

/** What reaches into every namespace is not for one team to allow or to refuse. */
function reachesContents({ match, owner, indirectChanges }: Matching, change: ChangeAttributes): boolean {
  const isEverywhere = contentsOf(change).some(({ namespace }) => namespace === undefined);
  if (isEverywhere && owner !== undefined) return false;
  if (isEverywhere && indirectChanges === true && change.trait !== 'no-namespaced-objects') return true;
  return match.some((entry) => selectsContents(entry, change));
}

/** The eviction of a replaced Pod is no deletion to vote on, and neither is a trusted controller's report that a Pod has ended. */
export const excludesEffects = ({ traits, rights }: Selector): boolean => (traits ?? rights) !== undefined;

/**
 * Whether a policy holds for the change although nobody knows who made it: an entry for certain users or groups neither
 * matches nor excludes it then.
 */
export function holdsForAnybody(policies: readonly Policy[], change: ChangeAttributes): boolean {
  const isForAll = ({ users, groups }: Selector): boolean => users === undefined && groups === undefined;
  return candidatePolicies(policies, change).some((policy) => {
    const spec = { ...forAnybody(policy.spec), match: policy.spec.match.filter(isForAll) };
    return policyMatches(spec, change) && isMet(policy, change);
  });
}

/**
 * The first policy that would apply if `writer` had asked for this change in its own name, and does not apply under the
 * name that was used.
 */
export function escapedPolicy(
  policies: readonly Policy[],
  change: ChangeAttributes,
  writer: Pick<ChangeAttributes, 'user' | 'groups'>,
): Policy | undefined {
  return candidatePolicies(policies, change).find(
    (policy) =>
      !policyMatches(policy.spec, change) &&
      policyMatches(policy.spec, { ...change, ...writer }) &&
      isMet(policy, change),
  );
}

/** Whether the policy could match a change of some object of this resource. */
export function governs(spec: PolicySpec, cluster: string, group: string, resource: string): boolean {
  if (!isEnforcedIn(spec, cluster)) return false;
  return spec.match.some(
    (selector) =>
      selectedResources(selector)?.some(
        (pattern) => matchesGlob(pattern.group, group) && matchesGlob(partsOf(pattern.resource)[0], resource),
      ) ?? true,
  );
}

/** Whether something that the policy governs could go with such an object: itself, or what is inside. */
export function governsDeletion(spec: PolicySpec, cluster: string, group: string, resource: string): boolean {
  return governs(spec, cluster, group, resource) || (isEnforcedIn(spec, cluster) && deletesDependents(group, resource));
}

export function isEnforcedIn(spec: PolicySpec, cluster: string): boolean {
  return spec.mode !== 'warn' && matchesAnyGlob(spec.clusters, cluster);
}

/** Under a narrower entry, anybody could write a workload without votes, and lead a Pod back to it. */
export function matchesWholeNamespaces({ namespaces: _namespaces, resources, ...narrowing }: Selector): boolean {
  const hasAll = resources?.some(({ group, resource }) => group === '*' && resource === '*/*') ?? true;
  return hasAll && Object.keys(narrowing).length === 0;
}

export function enforcesTemplates(spec: PolicySpec, cluster: string, namespace: string): boolean {
  return (
    spec.templates === 'enforce' &&
    isEnforcedIn(spec, cluster) &&
    spec.match.some((entry) => matchesWholeNamespaces(entry) && matchesAnyGlob(entry.namespaces ?? ['*'], namespace))
  );
}

function isMatched(spec: Matching, change: ChangeAttributes): boolean {
  return spec.match.some((selector) => selects(selector, change, 'some path'));
}

function isExcluded(spec: Matching, names: readonly ChangeAttributes[]): boolean {
  return names.some((change) => spec.exclude.some((selector) => selects(selector, change, 'all paths')));
}

/**
 * The stricter mode wins. `hasResult`: a change that leads to nothing that could be approved is approved itself. Patches
 * of RBAC, admission and CRD objects are always strict.
 */
export function bindingOf(matched: readonly Policy[], change: ChangeAttributes, hasResult: boolean): BindingMode {
  const strictestMode = strictest(matched.map(({ spec }) => spec.binding));
  if (strictestMode === 'result' && hasResult) return 'result';
  return strictestMode === 'strict' || STRICT_GROUPS.includes(change.group) ? 'strict' : 'diff';
}

function selects(selector: Selector, change: ChangeAttributes, pathRule: PathRule): boolean {
  return (
    (selector.operations?.includes(change.operation) ?? true) &&
    actorFits(selector, change) &&
    (selector.resources?.some((pattern) => resourceFits(pattern, change)) ?? true) &&
    (selector.namespaces === undefined || matchesAnyGlob(selector.namespaces, change.namespace)) &&
    (selector.names === undefined || matchesAnyGlob(selector.names, change.name)) &&
    (selector.scopes === undefined || change.namespace === '' || isCore(change, 'namespaces')) &&
    (selector.traits?.some((trait) => hasTrait(change, trait)) ?? true) &&
    (selector.owners === undefined || (change.owner !== undefined && matchesAnyGlob(selector.owners, change.owner))) &&
    (selector.secretTypes === undefined || secretFits(selector.secretTypes, change, pathRule === 'some path')) &&
    (selector.rights?.some((right) => right === rightFor(change)) ?? true) &&
    (selector.paths === undefined ||
      (isOldForm(change) ? pathRule === 'some path' : pathsFit(selector.paths, change, pathRule)))
  );
}

const hasTrait = ({ trait }: ChangeAttributes, wanted: Trait): boolean =>
  trait === wanted || (trait === 'drain' && wanted === 'replaced-pod');

/** A Secret whose type nobody attested is matched, and never excluded. */
function secretFits(types: readonly string[], change: ChangeAttributes, isMatch: boolean): boolean {
  if (!isCore(change, 'secrets')) return false;
  return change.secretType === undefined ? isMatch : matchesAnyGlob(types, change.secretType);
}

const isCore = ({ group, resource }: ChangeAttributes, name: string): boolean => group === '' && resource === name;

/**
 * `autoscaling/v1` keeps in annotations and in fields of its own what v2 has in `spec.metrics` and `spec.behavior`: its
 * paths do not tell which of these changed. No other built-in kind has two forms by default.
 */
function isOldForm({ group, version, resource }: ChangeAttributes): boolean {
  return group === 'autoscaling' && version === 'v1' && resource === 'horizontalpodautoscalers';
}

export const namesDeployer = ({ spec }: Pick<Policy, 'spec'>, change: ChangeAttributes): boolean =>
  deployersOf(spec).some(
    (entry) => actorFits(entry, change) && matchesAnyGlob(entry.namespaces ?? ['*'], change.namespace),
  );

export function actorFits(selector: Selector, change: ChangeAttributes): boolean {
  const { users, groups, credentials } = selector;
  return (
    (credentials === undefined || change.credential === 'token') &&
    (users === undefined || matchesAnyGlob(users, change.user)) &&
    (groups === undefined || change.groups.some((group) => matchesAnyGlob(groups, group)))
  );
}

/** As in a webhook rule: `pods` is not `pods/exec`; `pods/*` is pods with all subresources, `*` every resource without them. */
function resourceFits(pattern: ResourcePattern, change: ChangeAttributes): boolean {
  const [resource, subresource] = partsOf(pattern.resource);
  return (
    matchesGlob(pattern.group, change.group) &&
    matchesGlob(resource, change.resource) &&
    fitsSubresource(subresource, change.subresource)
  );
}

export function partsOf(resource: string): readonly [string, string | undefined] {
  const slash = resource.indexOf('/');
  return slash < 0 ? [resource, undefined] : [resource.slice(0, slash), resource.slice(slash + 1)];
}

/** Whether the entry protects anything inside of what the change is about. */
function selectsContents(selector: Selector, change: ChangeAttributes): boolean {
  if (!actorFits(selector, change)) return false;
  const { operations, namespaces } = selector;
  const resources = selectedResources(selector);
  if (change.trait === 'no-namespaced-objects' && !matchesAnyGlob(namespaces ?? ['*'], '')) return false;
  return contentsOf(change).some(
    (contents) =>
      (operations === undefined || contents.operations.some((operation) => operations.includes(operation))) &&
      (contents.namespace === undefined ||
        (!isClusterScoped(selector) && (namespaces === undefined || matchesAnyGlob(namespaces, contents.namespace)))) &&
      (resources?.some((pattern) => holdsResource(contents, pattern)) ?? true),
  );
}

function holdsResource({ group, resource }: Contents, pattern: ResourcePattern): boolean {
  if (group !== undefined && !matchesGlob(pattern.group, group)) return false;
  if (resource === undefined) return true;
  const [name, subresource] = partsOf(pattern.resource);
  return matchesGlob(name, resource.name) && resource.subresources.some((sub) => fitsSubresource(subresource, sub));
}

function fitsSubresource(pattern: string | undefined, subresource: string): boolean {
  if (subresource === '*') return true;
  return pattern === undefined ? subresource === '' : matchesGlob(pattern, subresource);
}

/** Undefined: all. */
export function selectedResources({ resources, secretTypes }: Selector): readonly ResourcePattern[] | undefined {
  return resources ?? (secretTypes && [{ group: '', resource: 'secrets' }]);
}

export function isClusterScoped(selector: Selector): boolean {
  if (selector.scopes !== undefined) return true;
  return selector.resources?.every((pattern) => CLUSTER_SCOPED.includes(partsOf(pattern.resource)[0])) ?? false;
}
