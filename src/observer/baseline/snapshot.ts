import { attestRequest, textAt, isTerminating, type AttestContext } from '../../change/index.ts';
import { pathOf } from '../../codec/object-path.ts';
import { isChainError } from '../../errors/chain-error.ts';
import { governsObject } from '../../governance/governed-object.ts';
import { governs, policyMatches } from '../../governance/match.ts';
import { matchesAnyGlob } from '../../governance/pattern.ts';
import type { PolicySpec } from '../../governance/policy.ts';
import { HELM_RELEASE } from '../../governance/rights.ts';
import { withType } from '../../kube/consistent-read.ts';
import { discoverResources, type ApiResource } from '../../kube/discovery.ts';
import type { KubeHttp } from '../../kube/kube-http.ts';
import { listOnce } from '../../kube/reflector.ts';
import { revisionOf } from '../../kube/resource-version.ts';
import { baselineObject } from '../../modules/baselines/formats.ts';
import { FORMS_MAX, type BaselineObject } from '../../modules/baselines/types.ts';
import type { JsonObject } from '../../types/json.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { controllerOf } from '../drift/owner-chain.ts';
import { objectNameOf, uidOf } from '../drift/tracked-object.ts';
import { needsNoRecord } from '../governed-resources.ts';
import { requestOf } from '../watch/normalised-object.ts';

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
  const objects = [...byObject.values()].map((versions) => ({
    ...(versions.at(-1) as ListedObject),
    forms: versions
      .slice(0, FORMS_MAX)
      .flatMap(({ forms }) => forms)
      .toSorted(),
  }));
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
  if (!governsObject(spec, { ...name, cluster: context.cluster }) || isTerminating(object)) return undefined;
  if (resource.namespaced && controllerOf(resource, name.name, object) !== undefined) return undefined;
  try {
    const request = { ...(requestOf(resource, 'UPDATE', object, object) as JsonObject), namespace: name.namespace };
    const { attributes, commitment } = attestRequest(request, context).attestation;
    // Adoption would let others than the deployers restore an earlier state of a release's history.
    if (attributes.secretType === HELM_RELEASE && context.appVersion >= SINCE_VERSION.addOns) return undefined;
    const { base, replicas, ignored } = commitment;
    const isFree = !policyMatches(
      {
        ...spec,
        match: [{}],
        exclude: spec.exclude.filter(
          ({ paths, traits }) => paths === undefined && !traits?.includes('harmless-mutator'),
        ),
      },
      attributes,
    );
    if (typeof base !== 'string' || isFree) return undefined;
    const content = {
      forms: [base],
      replicas: isAutoscaled(object) ? null : (replicas?.asked ?? null),
      ...(ignored && { ignored }),
    };
    // One object beyond the limits of a transaction must not keep the others off the log.
    const { data } = baselineObject.safeParse({ ...name, ...content });
    return data && { ...data, uid: uidOf(object), resourceVersion: attributes.resourceVersion };
  } catch (error) {
    // No webhook could attest a change of it either.
    if (isChainError(error)) return undefined;
    throw error;
  }
}

/** Observers would not agree on such replicas. A writer who forges the manager only makes the baseline admit less. */
function isAutoscaled(object: JsonObject): boolean {
  const managers = ((object['metadata'] as JsonObject)['managedFields'] ?? []) as readonly JsonObject[];
  return managers.some((one) => one['subresource'] === 'scale' && !textAt(one, 'manager').startsWith('kubectl'));
}
