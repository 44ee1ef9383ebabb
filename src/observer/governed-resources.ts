import { EXCLUSIONS, type Exclusion } from '../change/index.ts';
import { deletesDependents } from '../governance/contents.ts';
import { governs } from '../governance/match.ts';
import type { Policy } from '../governance/policy.ts';
import type { ApiResource } from '../kube/discovery.ts';
import type { ClusterId } from '../types/brand.ts';
import { isOwnedBy, OWNED_RESOURCES } from './drift/owner-chain.ts';

/**
 * Globs of the namespaces in which the objects of a resource are compared with the log; none if no policy may match them, or the objects that they own.
 * Asked for all resources after each block, and worked out when a policy changes.
 */
export function governedBy(
  policies: () => readonly Policy[],
  cluster: ClusterId,
): () => (resource: ApiResource) => readonly string[] {
  let cachedFor: readonly Policy[] | undefined;
  const answers = new Map<string, readonly string[]>();
  return () => {
    const current = policies();
    if (current !== cachedFor) answers.clear();
    cachedFor = current;
    return (served) => {
      const key = `${served.group}/${served.resource}/${served.namespaced}`;
      const known = answers.get(key) ?? comparedNamespaces(current, cluster, served);
      answers.set(key, known);
      return known;
    };
  };
}

/** A resource that a policy names is compared everywhere. An entry for all resources would then make each observer hold the whole cluster. */
function comparedNamespaces(policies: readonly Policy[], cluster: ClusterId, served: ApiResource): readonly string[] {
  const { group, resource, namespaced } = served;
  if (needsNoRecord(group, resource)) return [];
  const reached = [[group, resource] as const, ...OWNED_RESOURCES.filter((owned) => isOwnedBy(...owned, served))];
  const globs = policies.flatMap(({ spec }) =>
    spec.match
      .filter((entry) => reached.some((one) => governs({ ...spec, match: [entry] }, cluster, ...one)))
      .flatMap(({ resources, namespaces = ['*'] }) => (resources === undefined ? namespaces : ['*'])),
  );
  if (globs.includes('*')) return ['*'];
  // A change of a CRD or an APIService needs votes too, and only a watch that began before it sees its outcome.
  return namespaced || deletesDependents(group, resource) ? globs : [];
}

/** Anybody may write these without a record: there is nothing to compare. */
export function needsNoRecord(group: string, resource: string): boolean {
  const isOf = (other: Exclusion): boolean =>
    'anyone' in other.actor && other.group === group && other.resources.includes(resource) && other.names === undefined;
  return EXCLUSIONS.some(isOf);
}
