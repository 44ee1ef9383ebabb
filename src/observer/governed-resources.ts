import { EXCLUSIONS, type Exclusion } from '../change/index.ts';
import { governs } from '../governance/match.ts';
import type { Policy } from '../governance/policy.ts';
import type { ClusterId } from '../types/brand.ts';
import { isOwnedBy, OWNED_RESOURCES } from './drift/owner-chain.ts';

/** Whether a policy may match a resource, or the objects that it owns. Asked for all resources after each block, and worked out when a policy changes. */
export function governedBy(
  policies: () => readonly Policy[],
  cluster: ClusterId,
): () => (group: string, resource: string) => boolean {
  let cachedFor: readonly Policy[] | undefined;
  const answers = new Map<string, boolean>();
  const matches = (group: string, resource: string): boolean =>
    cachedFor?.some(({ spec }) => governs(spec, cluster, group, resource)) ?? false;
  const isGoverned = (group: string, resource: string): boolean =>
    !needsNoRecord(group, resource) &&
    (matches(group, resource) ||
      OWNED_RESOURCES.some(
        ([ownedGroup, owned]) => isOwnedBy(ownedGroup, owned, { group, resource }) && matches(ownedGroup, owned),
      ));
  return () => {
    const current = policies();
    if (current !== cachedFor) answers.clear();
    cachedFor = current;
    return (group, resource) => {
      const key = `${group}/${resource}`;
      const known = answers.get(key) ?? isGoverned(group, resource);
      answers.set(key, known);
      return known;
    };
  };
}

/** Anybody may write these without a record: there is nothing to compare. */
export function needsNoRecord(group: string, resource: string): boolean {
  const isOf = (other: Exclusion): boolean =>
    'anyone' in other.actor && other.group === group && other.resources.includes(resource) && other.names === undefined;
  return EXCLUSIONS.some(isOf);
}
