import type { AttestContext } from '../../change/index.ts';
import { pathOf } from '../../codec/object-path.ts';
import { governsObject } from '../../governance/governed-object.ts';
import { governs, policyMatches } from '../../governance/match.ts';
import { matchesAnyGlob } from '../../governance/pattern.ts';
import type { PolicySpec } from '../../governance/policy.ts';
import { withType } from '../../kube/consistent-read.ts';
import { discoverResources, type ApiResource } from '../../kube/discovery.ts';
import type { KubeHttp } from '../../kube/kube-http.ts';
import { listOnce } from '../../kube/reflector.ts';
import { revisionOf } from '../../kube/resource-version.ts';
import { baselineObject } from '../../modules/baselines/formats.ts';
import type { BaselineObject } from '../../modules/baselines/types.ts';
import type { JsonObject } from '../../types/json.ts';
import { controllerOf } from '../drift/owner-chain.ts';
import { objectNameOf, uidOf } from '../drift/tracked-object.ts';
import { needsNoRecord } from '../governed-resources.ts';
import { attestStored, inAllVersions } from './attested-content.ts';

export interface ListedObject extends BaselineObject {
  readonly uid: string;
  readonly resourceVersion: string;
}

/** What one observer listed for a baseline. It has only keyed commitments, and no contents. */
export interface Snapshot {
  readonly revision: string;
  readonly objects: readonly ListedObject[];
}

interface Deps {
  readonly http: KubeHttp;
  /** With the policy as if it were enforced, for the paths that it leaves free. */
  readonly context: AttestContext;
  /** The only ones that the gate covers; undefined: the whole cluster. */
  readonly namespaces: readonly string[] | undefined;
  /** Throws, unless the snapshot may go on without this list. */
  readonly onUnreadable: (path: string, error: Error) => void;
}

/** Lists what a policy governs, in each served version. Throws CLUSTER_REQUEST. */
export async function takeSnapshot(deps: Deps, spec: PolicySpec): Promise<Snapshot> {
  const listed: ListedObject[] = [];
  let revision = 0n;
  for (const resource of await discoverResources(deps.http))
    for (const path of pathsOf(deps, spec, resource)) {
      const read = (item: JsonObject): ListedObject | undefined =>
        listedObject(deps, spec, resource, withType(resource, item));
      const list = await listOnce(deps.http, path, read).catch((error: Error) => deps.onUnreadable(path, error));
      if (list === undefined) continue;
      for (const item of list.items) if (item !== undefined) listed.push(item);
      const version = revisionOf(list.version) ?? 0n;
      if (version > revision) revision = version;
    }
  const byObject = Map.groupBy(listed, ({ group, resource, uid }) => `${group}/${resource}/${uid}`);
  const objects = [...byObject.values()].flatMap((versions) => inAllVersions(versions) ?? []);
  return { revision: String(revision), objects };
}

/** Namespaces that the policy names literally are listed one by one, so that the size of the cluster does not matter. */
function pathsOf({ context, namespaces: gated }: Deps, spec: PolicySpec, served: ApiResource): readonly string[] {
  const { group, resource, namespaced } = served;
  const patterns = spec.match
    .filter((selector) => governs({ ...spec, match: [selector] }, context.cluster, group, resource))
    .flatMap(({ namespaces = ['*'] }) => namespaces);
  if (patterns.length === 0 || needsNoRecord(group, resource)) return [];
  if (!namespaced) {
    const isMatched = matchesAnyGlob(patterns, '') || (group === '' && resource === 'namespaces');
    return isMatched && gated === undefined ? [pathOf(served, '', '')] : [];
  }
  const hasGlob = patterns.some((pattern) => pattern.includes('*'));
  const namespaces =
    gated?.filter((name) => matchesAnyGlob(patterns, name)) ?? (hasGlob ? [''] : [...new Set(patterns)]);
  return namespaces.map((namespace) => pathOf(served, namespace, ''));
}

/** Undefined for what no release rolls back: objects of controllers, and what anybody may write. */
function listedObject(
  { context }: Deps,
  spec: PolicySpec,
  resource: ApiResource,
  object: JsonObject,
): ListedObject | undefined {
  const name = objectNameOf(resource, object);
  if (!governsObject(spec, { ...name, cluster: context.cluster })) return undefined;
  if (resource.namespaced && controllerOf(resource, name.name, object) !== undefined) return undefined;
  const attested = attestStored({ resource, object }, context);
  if (attested === undefined) return undefined;
  const { attributes, content } = attested;
  const exclude = spec.exclude.filter(
    ({ paths, traits }) => paths === undefined && !traits?.includes('harmless-mutator'),
  );
  if (!policyMatches({ ...spec, match: [{}], exclude }, attributes)) return undefined;
  // One object beyond the limits of a transaction must not keep the others off the log.
  const { data } = baselineObject.safeParse({ ...name, ...content });
  return data && { ...data, uid: uidOf(object), resourceVersion: attributes.resourceVersion };
}
