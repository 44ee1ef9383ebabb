/**
 * Which watches one resource needs. A watch of the API server reads one namespace or all of them: its *scope*. Reading
 * all downloads the objects of others, and reading each by itself takes a watch for each resource and namespace.
 */
import { matchesAnyGlob } from '../../governance/pattern.ts';
import type { ApiResource } from '../../kube/discovery.ts';

/** The scope of a watch that reads the whole cluster. Any other scope is the name of a namespace. */
export const ALL_NAMESPACES = '';
/** Up to this many namespaces, each resource is read in each by itself. A cluster can have hundreds of resources. */
const FEW_NAMESPACES = 3;
/** With Secrets and ConfigMaps, these are most of a cluster's bytes and events. */
const NUMEROUS = ['/pods', 'apps/replicasets'];
/** A policy may name a namespace that cannot exist, and the API server would refuse its path for ever. */
const NAMESPACE_NAME = /^[a-z0-9-]{1,63}$/;

export interface WatchNeeds {
  /** Globs of the namespaces whose objects are compared with the log. */
  readonly governed: readonly string[];
  /** The only namespaces that the gate covers; undefined: the whole cluster. */
  readonly gated: readonly string[] | undefined;
  /** The namespaces of changes that wait for their outcome. */
  readonly awaited: readonly string[];
  /** The scopes that have a watch already. */
  readonly running: readonly string[];
}

export const isWildcard = (glob: string): boolean => glob.includes('*');

export const holdsData = ({ group, resource }: ApiResource): boolean =>
  group === '' && (resource === 'secrets' || resource === 'configmaps');

/** By scope: globs of the namespaces that its watch compares. A namespace with its own watch is left to that one. */
export function planWatches(resource: ApiResource, needs: WatchNeeds): ReadonlyMap<string, readonly string[]> {
  const { governed, gated, awaited, running } = needs;
  const plan = new Map<string, readonly string[]>();
  if (!resource.namespaced) {
    const isNeeded = gated === undefined && governed.length + awaited.length > 0;
    return isNeeded ? plan.set(ALL_NAMESPACES, governed.length > 0 ? governed : ['*']) : plan;
  }
  const globs = gated?.filter((name) => matchesAnyGlob(governed, name)) ?? governed;
  const wildcards = globs.filter(isWildcard);
  const names = globs.filter((glob) => NAMESPACE_NAME.test(glob));
  const isBulky = holdsData(resource) || NUMEROUS.includes(`${resource.group}/${resource.resource}`);
  // A namespace that matches a wildcard can appear at any time, and only a watch of all sees its first object.
  const isSplit = wildcards.length === 0 && (isBulky || names.length <= FEW_NAMESPACES);
  // A running watch keeps its namespace: the watch of all is at another position, and could skip a version.
  const own = isSplit ? names : running.filter((scope) => scope !== ALL_NAMESPACES && matchesAnyGlob(globs, scope));
  for (const name of own) plan.set(name, [name]);
  const rest = [...wildcards, ...names.filter((name) => !plan.has(name))];
  if (rest.length > 0) plan.set(ALL_NAMESPACES, rest);
  for (const name of awaited) {
    const hasAll = plan.has(ALL_NAMESPACES) || running.includes(ALL_NAMESPACES);
    const scope = plan.has(name) || running.includes(name) || !hasAll ? name : ALL_NAMESPACES;
    if (!plan.has(scope)) plan.set(scope, []);
  }
  return plan;
}
