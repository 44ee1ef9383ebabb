import {
  at,
  isList,
  jsonEqual,
  normalise,
  textAt,
  withMember,
  comparableSides,
  type Review,
  type CustomResource,
} from '../../change/index.ts';
import type { ApiResource } from '../../kube/discovery.ts';
import type { ObjectPlace, Operation } from '../../types/change.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import type { ObjectKey } from './keys.ts';
import { inVersion } from './stored-object.ts';

/** A write to a governed object, in the terms of Kubernetes. */
export interface ObjectWrite {
  readonly key: ObjectKey;
  /** In the version in which it is stored. */
  readonly resource: ApiResource;
  readonly custom: CustomResource | undefined;
  /** `DELETE` also for the write that begins a deletion by setting its marks. */
  readonly operation: Exclude<Operation, 'CONNECT'>;
  /** Null for a creation. */
  readonly before: JsonObject | null;
  /** Null if the key is deleted. */
  readonly after: JsonObject | null;
  /** The compared revision, which is the resourceVersion of `before`. */
  readonly revision: number;
}

const SCALABLE = ['apps/deployments', 'apps/replicasets', 'apps/statefulsets', '/replicationcontrollers'];

/** The name under which policies and records know it. The admission request of a Namespace has its name as the namespace. */
export function placeOf(
  { group, resource }: Pick<ApiResource, 'group' | 'resource'>,
  { namespace, name }: ObjectKey,
): Omit<ObjectPlace, 'cluster'> {
  return { group, resource, namespace: group === '' && resource === 'namespaces' ? name : namespace, name };
}

/** The admission request that the API server would have sent for this write, if it was asked for in this version. */
export function reviewOf({ key, resource, operation, before, after }: ObjectWrite, version: string): Review {
  const shown = (object: JsonObject | null): JsonObject | null => object && inVersion(object, resource.group, version);
  return {
    ...placeOf(resource, key),
    admissionUid: '',
    operation,
    version,
    subresource: '',
    kind: resource.kind,
    user: '',
    groups: [],
    dryRun: false,
    object: operation === 'DELETE' ? null : shown(after),
    oldObject: shown(before),
    options: null,
  };
}

/** Both sides of an update as the gate normalises them, but with their status. */
export function normalSides(write: ObjectWrite): readonly [after: JsonObject, before: JsonObject] {
  const { resource, custom, after, before } = write;
  const review = { ...reviewOf(write, resource.version), operation: 'UPDATE' as const };
  const normal = (object: JsonObject): JsonObject =>
    withMember(normalise(inVersion(object, resource.group, resource.version), review), 'status', object['status']);
  const sides = comparableSides(after ?? {}, before ?? {}, custom);
  return [normal(sides[0]), normal(sides[1])];
}

/** Whether two objects are equal but for these paths. */
export function differOnlyIn(after: JsonObject, before: JsonObject, ...paths: readonly (readonly string[])[]): boolean {
  return jsonEqual(paths.reduce<Json>(withoutPath, after), paths.reduce<Json>(withoutPath, before));
}

/** A path continues in every element of a list. A map that becomes empty goes too, because a write may have made it for this path. */
function withoutPath(value: Json, path: readonly string[]): Json {
  if (isList(value)) return value.map((element) => withoutPath(element, path));
  const [key = '', ...rest] = path;
  const inner = at(value, key);
  if (inner === undefined) return value;
  const left = rest.length === 0 ? {} : withoutPath(inner, rest);
  return withMember(value as JsonObject, key, jsonEqual(left, {}) ? undefined : left);
}

/** Where the subresource `scale` writes; undefined if the object has none. */
export function replicasPathOf({ resource, custom }: ObjectWrite): readonly string[] | undefined {
  if (custom !== undefined) return custom.replicasPath(resource.version);
  return SCALABLE.includes(`${resource.group}/${resource.resource}`) ? ['spec', 'replicas'] : undefined;
}

/** The approval of a certificate is in its status, but only the subresource `approval` can write it. */
export function approvesCertificate({ resource, before, after }: ObjectWrite): boolean {
  const isApproved = (object: JsonObject | null): boolean => {
    const conditions = at(object ?? undefined, 'status', 'conditions');
    return isList(conditions) && conditions.some((condition) => textAt(condition, 'type') === 'Approved');
  };
  return resource.group === 'certificates.k8s.io' && isApproved(after) && !isApproved(before);
}
