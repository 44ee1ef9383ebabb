import { textAt, isExcludedWrite, type Exclusion } from '../../change/index.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import type { AdmittedRecord } from './admitted-record.ts';
import { revisionOf } from '../../kube/resource-version.ts';
import type { ApiResource } from '../../kube/discovery.ts';
import type { NeedsNoRecord } from './open-writes.ts';
import type { ObjectName } from './tracked-object.ts';

/** Controllers of a cluster do not nest deeper than Pod, ReplicaSet, Deployment. */
const depthMax = 5;

export interface TraceDeps {
  /**
   * Admitted records of an object, newest first, read only as far as they are needed. A null at the end says that there
   * are more than can be read.
   */
  readonly records: (name: ObjectName) => AsyncIterable<AdmittedRecord | null> | Iterable<AdmittedRecord | null>;
  readonly exclusions: readonly Exclusion[];
  readonly acceptedThrough: (uid?: string) => bigint | undefined;
  /** What a kind of this apiVersion is served as. */
  readonly resourceOf: (apiVersion: string, kind: string) => ApiResource | undefined;
  /** What this observer knows of a watched object, even if it was deleted recently. */
  readonly known: (uid: string) => 'judged' | 'waiting' | undefined;
  readonly needsNoRecord?: NeedsNoRecord;
  /** The object as it is now; undefined if there is none. */
  readonly live: (resource: ApiResource, name: ObjectName) => Promise<JsonObject | undefined>;
}

/** `absent`: the owner does not exist and was not seen; it may still appear. */
export type Trace = 'traced' | 'waiting' | 'absent' | 'untraced';

/**
 * Whether an object that a controller made leads back to something that was admitted. That is so if its owner has a
 * record, or existed before any webhook was expected, or itself leads back in this way. An owner that is itself a finding
 * counts too, because that finding covers what was made from it.
 */
export async function trace(
  deps: TraceDeps,
  { namespace, name }: Pick<ObjectName, 'namespace' | 'name'>,
  resource: ApiResource,
  object: JsonObject,
  depth = 0,
): Promise<Trace> {
  const controller = controllerOf(resource, name, object);
  if (controller === undefined || (namespace === 'default' && name === 'kubernetes')) return 'traced';
  if (depth === depthMax) return 'untraced';
  const known = controller.uid === undefined ? undefined : deps.known(controller.uid);
  if (known !== undefined) return known === 'judged' ? 'traced' : 'waiting';
  const served = deps.resourceOf(controller.apiVersion, controller.kind);
  if (served === undefined) return 'absent';
  const { group, resource: plural } = served;
  const owner = { group, resource: plural, namespace: served.namespaced ? namespace : '', name: controller.name };
  for await (const record of deps.records(owner)) {
    if (record === null) return 'traced';
    const { uid, operation, subresource } = record.attestation.attributes;
    const isMaking = subresource === '' && (operation === 'CREATE' || operation === 'UPDATE');
    if (isMaking && (controller.uid === undefined || uid === controller.uid)) return 'traced';
  }
  const live = await deps.live(served, owner);
  if (live === undefined || (controller.uid !== undefined && textAt(live, 'metadata', 'uid') !== controller.uid))
    return 'absent';
  const version = revisionOf(textAt(live, 'metadata', 'resourceVersion'));
  if (version !== undefined && version <= (deps.acceptedThrough() ?? 0n)) return 'traced';
  if (deps.needsNoRecord?.({ ...owner, operation: 'CREATE', subresource: '' }) === true) return 'traced';
  if (!isExcludedWrite(deps.exclusions, 'CREATE', served, live, null)) return 'untraced';
  return trace(deps, owner, served, live, depth + 1);
}

/** The claims of a StatefulSet have no owner, but are named `TEMPLATE-SET-ORDINAL`. True for a claim whose name fits no set that may have existed. */
export async function isStrayClaim(
  deps: TraceDeps & { readonly operators: readonly Exclusion[] },
  { namespace, name }: ObjectName,
  resource: ApiResource,
  object: JsonObject,
): Promise<boolean> {
  const sets = deps.resourceOf('apps/v1', 'StatefulSet');
  if (
    resource.kind !== 'PersistentVolumeClaim' ||
    sets === undefined ||
    controllerOf(resource, name, object) !== undefined
  )
    return false;
  const words = /-\d+$/.test(name) ? name.split('-').slice(1, -1) : [];
  for (const first of words.keys()) {
    const set = { group: sets.group, resource: sets.resource, namespace, name: words.slice(first).join('-') };
    const mayLackRecords =
      deps.needsNoRecord?.({ ...set, operation: 'CREATE', subresource: '' }) === true ||
      deps.operators.some(({ resources }) => resources.includes(sets.resource) || resources.includes('*'));
    if (mayLackRecords || (await deps.live(sets, set)) !== undefined) return false;
    for await (const record of deps.records(set))
      if (record === null || record.attestation.attributes.subresource === '') return false;
  }
  return true;
}

/**
 * `kubectl create job --from` names the CronJob as the owner, as its controller does. But the controller names each
 * Job after its scheduled minute, and kubectl marks its own.
 */
export function isManualRun(resource: ApiResource, job: JsonObject): boolean {
  const name = textAt(job, 'metadata', 'name');
  const owner = controllerOf(resource, name, job);
  if (resource.resource !== 'jobs' || owner?.kind !== 'CronJob') return false;
  const annotation = (key: string): string => textAt(job, 'metadata', 'annotations', key);
  // A template that was copied from a manual Job gives the mark to scheduled ones too.
  const isMarked =
    annotation('cronjob.kubernetes.io/instantiate') === 'manual' &&
    annotation('batch.kubernetes.io/cronjob-scheduled-timestamp') === '';
  return isMarked || /^(.*)-\d+$/.exec(name)?.[1] !== owner.name;
}

export interface ControllerRef {
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
  /** Undefined if there is no explicit owner: Endpoints belong to the Service with their name. */
  readonly uid?: string;
}

export function controllerOf(
  { group, resource }: ApiResource,
  name: string,
  object: JsonObject,
): ControllerRef | undefined {
  const owners = (object['metadata'] as JsonObject | undefined)?.['ownerReferences'];
  const list = Array.isArray(owners) ? (owners as Json[]) : [];
  const owner = list.find(
    (one) => one !== null && typeof one === 'object' && (one as JsonObject)['controller'] === true,
  );
  if (owner !== undefined) {
    const shown = owner as JsonObject;
    return {
      apiVersion: textAt(shown, 'apiVersion'),
      kind: textAt(shown, 'kind'),
      name: textAt(shown, 'name'),
      uid: textAt(shown, 'uid'),
    };
  }
  const service = { apiVersion: 'v1', kind: 'Service' };
  if (group === '' && resource === 'endpoints') return { ...service, name };
  if (group === 'discovery.k8s.io' && resource === 'endpointslices')
    return { ...service, name: textAt(object, 'metadata', 'labels', 'kubernetes.io/service-name') };
  return undefined;
}

/** The resources from which the objects of a resource are made. They are watched too, so that the observer knows an owner that was created and deleted. */
const OWNER_RESOURCES: Readonly<Record<string, readonly string[]>> = {
  '/pods': ['apps/replicasets', 'apps/statefulsets', 'apps/daemonsets', 'batch/jobs', '/replicationcontrollers'],
  'apps/replicasets': ['apps/deployments'],
  'apps/controllerrevisions': ['apps/statefulsets', 'apps/daemonsets'],
  'batch/jobs': ['batch/cronjobs'],
  'discovery.k8s.io/endpointslices': ['/services'],
  '/endpoints': ['/services'],
  'resource.k8s.io/resourceclaims': ['/pods'],
  '/persistentvolumeclaims': ['/pods', 'apps/statefulsets'],
};

/** Group and resource of the objects that controllers make. */
export const OWNED_RESOURCES: readonly (readonly [group: string, resource: string])[] = Object.keys(
  OWNER_RESOURCES,
).map((key) => {
  const slash = key.indexOf('/');
  return [key.slice(0, slash), key.slice(slash + 1)];
});

/** True if objects of the first resource may be made from objects of the second, directly or not. */
export function isOwnedBy(group: string, resource: string, controller: { group: string; resource: string }): boolean {
  const wanted = `${controller.group}/${controller.resource}`;
  const seen = new Set<string>();
  const check = (key: string): boolean => {
    if (seen.has(key)) return false;
    seen.add(key);
    return (OWNER_RESOURCES[key] ?? []).some((made) => made === wanted || check(made));
  };
  return check(`${group}/${resource}`);
}
