import { EXCLUSIONS, type Exclusion } from '../change/index.ts';
import { deletesDependents } from '../governance/contents.ts';
import { governs } from '../governance/match.ts';
import type { Policy, Selector } from '../governance/policy.ts';
import type { ApiResource } from '../kube/discovery.ts';
import type { ClusterId } from '../types/brand.ts';
import { isOwnedBy, OWNED_RESOURCES } from './drift/owner-chain.ts';
import { holdsData, isWildcard } from './watch/watch-plan.ts';

/** Globs of the namespaces in which a resource is compared with the log; none if no policy may match its objects, or those that they own. */
export type GovernedIn = (resource: ApiResource) => readonly string[];

interface Rules {
  readonly policies: readonly Policy[];
  readonly cluster: ClusterId;
  /** Ungoverned writes may pass without a record. */
  readonly hasOpenZone: boolean;
}

/** Returns the same function until the rules change, so that the caller can skip its work after most blocks. */
export function governedBy(current: () => Rules): () => GovernedIn {
  let known: (Rules & { readonly governedIn: GovernedIn }) | undefined;
  return () => {
    const rules = current();
    if (known?.policies === rules.policies && known.hasOpenZone === rules.hasOpenZone) return known.governedIn;
    const answers = new Map<string, readonly string[]>();
    const governedIn: GovernedIn = (served) => {
      const key = `${served.group}/${served.resource}/${served.namespaced}`;
      const answer = answers.get(key) ?? comparedNamespaces(rules, served);
      answers.set(key, answer);
      return answer;
    };
    known = { ...rules, governedIn };
    return governedIn;
  };
}

function comparedNamespaces({ policies, cluster, hasOpenZone }: Rules, served: ApiResource): readonly string[] {
  const { group, resource, namespaced } = served;
  if (needsNoRecord(group, resource)) return [];
  const reached = [[group, resource] as const, ...OWNED_RESOURCES.filter((owned) => isOwnedBy(...owned, served))];
  const globs = policies.flatMap(({ spec }) =>
    spec.match
      .filter((entry) => reached.some((one) => governs({ ...spec, match: [entry] }, cluster, ...one)))
      .flatMap((entry) => namespacesOf(entry, served, hasOpenZone)),
  );
  if (globs.includes('*')) return ['*'];
  // A change of a CRD or an APIService needs votes too, and only a watch that began before it sees its outcome.
  return namespaced || deletesDependents(group, resource) ? [...new Set(globs)] : [];
}

/**
 * Without an open zone every write has a record, so a resource that an entry names is compared everywhere. That is no
 * reason to download the Secrets and ConfigMaps of others.
 */
function namespacesOf(entry: Selector, served: ApiResource, hasOpenZone: boolean): readonly string[] {
  const { resources, namespaces = ['*'] } = entry;
  if (resources === undefined || (served.namespaced && hasOpenZone)) return namespaces;
  return holdsData(served) && !namespaces.some(isWildcard) ? namespaces : ['*'];
}

/** Anybody may write these without a record: there is nothing to compare. */
export function needsNoRecord(group: string, resource: string): boolean {
  const isOf = (other: Exclusion): boolean =>
    'anyone' in other.actor && other.group === group && other.resources.includes(resource) && other.names === undefined;
  return EXCLUSIONS.some(isOf);
}
