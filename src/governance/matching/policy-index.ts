/** Finds the few policies that can concern a write, so that a write does not get slower with the number of governed namespaces. */
import type { ObjectPlace } from '../../types/change.ts';
import { deletesDependents } from '../contents.ts';
import type { Policy, Selector } from '../policy.ts';

type Spec = Pick<Policy, 'spec'>;
type Target = Pick<ObjectPlace, 'group' | 'resource' | 'namespace'> & { readonly subresource?: string };

interface Index {
  /** The policies that may match in a namespace which no policy names. */
  readonly anywhere: readonly Spec[];
  /** The same together with those that name the namespace. */
  readonly byNamespace: ReadonlyMap<string, readonly Spec[]>;
}

/** The policy of a namespace may also name mutators, which would otherwise make it a candidate for every write. */
const ADMISSION_GROUP = 'admissionregistration.k8s.io';
/** Callers make many short lists for one use, and searching them is quicker than indexing them. */
const UNINDEXED_MAX = 8;

const indexes = new WeakMap<readonly Spec[], Index>();

/**
 * Leaves out policies whose `match` fits neither this object nor anything that a write to it can reach, and keeps the order of the others. Blocks of all
 * versions use it, so it must never leave out a policy that matches. The index is built once for each list: pass the same list each time.
 */
export function candidatePolicies<P extends Spec>(policies: readonly P[], target: Target): readonly P[] {
  return reachesOtherNamespaces(target) ? policies : policiesIn(policies, target.namespace);
}

/** The same for the ordinary objects of a namespace. */
export function policiesIn<P extends Spec>(policies: readonly P[], namespace: string): readonly P[] {
  if (policies.length <= UNINDEXED_MAX) return policies;
  const { anywhere, byNamespace } = indexes.getOrInsertComputed(policies, indexOf);
  return (byNamespace.get(namespace) ?? anywhere) as readonly P[];
}

/** It covers every write for which `contentsOf` finds something. */
export const reachesOtherNamespaces = ({ group, resource, subresource }: Omit<Target, 'namespace'>): boolean =>
  group === ADMISSION_GROUP || deletesDependents(group, resource) || (resource === 'nodes' && subresource === 'proxy');

function indexOf(policies: readonly Spec[]): Index {
  const anywhere: Spec[] = [];
  const byNamespace = new Map<string, Spec[]>();
  for (const policy of policies) {
    const namespaces = [...new Set(policy.spec.match.flatMap(namespacesOf))];
    const lists = namespaces.some((glob) => glob.includes('*'))
      ? [anywhere, ...byNamespace.values()]
      : namespaces.map((name) => byNamespace.getOrInsertComputed(name, () => [...anywhere]));
    for (const list of lists) list.push(policy);
  }
  return { anywhere, byNamespace };
}

const namespacesOf = ({ resources, namespaces = ['*'] }: Selector): readonly string[] =>
  resources?.every(({ group }) => group === ADMISSION_GROUP) ? [] : namespaces;
