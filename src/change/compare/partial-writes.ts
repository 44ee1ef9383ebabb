import { at, isList, isObject, jsonEqual, mapAt, textAt, withMember } from '../json.ts';
import type { Json, JsonObject } from '../../types/json.ts';

/**
 * A deletion, a scale and a binding change an object, but their records do not contain it. Each explains only the fields that it writes. So the observer
 * takes these back, and what remains must be the object as it was before.
 */
export interface PartialWrites {
  /** The object is terminating, and may be. */
  readonly isDeleting: boolean;
  /** Versions may have been missed. */
  readonly hasGap: boolean;
  /** Admitted Scale and Binding objects. */
  readonly requests: readonly JsonObject[];
}

/** The API server adds or removes these when it begins to delete (k8s.io/apiserver, registry/generic/registry/store.go; the storage of CRDs). */
const DELETION_FINALIZERS: readonly Json[] = [
  'orphan',
  'foregroundDeletion',
  'customresourcecleanup.apiextensions.k8s.io',
];

/** The API server copies these from the node into a Binding (kubernetes, plugin/pkg/admission/podtopologylabels). */
const TOPOLOGY_LABELS = ['topology.kubernetes.io/region', 'topology.kubernetes.io/zone'];

/** Both objects without the differences that these writes explain. */
export function withoutPartialWrites(
  { isDeleting, hasGap, requests }: PartialWrites,
  after: JsonObject,
  before: JsonObject,
): readonly [after: JsonObject, before: JsonObject] {
  const undo = (object: JsonObject, request: JsonObject): JsonObject =>
    request['kind'] === 'Binding' ? unbound(object, before, request) : unscaled(object, before, request);
  const undone = [...requests, ...schedulerBinding(after)].reduce(undo, after);
  if (!isDeleting) return [undone, before];
  return [withoutDeletionMarks(undone), withoutDeletionMarks(hasGap ? withoutRemovedHolders(before, after) : before)];
}

/** The object without what the API server and the namespace controller write to delete it. */
export function withoutDeletionMarks(object: JsonObject): JsonObject {
  // The order of the finalizers of a Namespace changes with its deletion.
  const finalizers = listAt(object, 'metadata', 'finalizers')
    .filter((name) => !DELETION_FINALIZERS.includes(name))
    .toSorted((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1));
  let result = withList(object, ['metadata', 'finalizers'], finalizers);
  for (const mark of ['deletionTimestamp', 'deletionGracePeriodSeconds'])
    result = withValue(result, ['metadata', mark], undefined);
  if (object['kind'] !== 'Namespace' || object['apiVersion'] !== 'v1') return result;
  const others = listAt(object, 'spec', 'finalizers').filter((name) => name !== 'kubernetes');
  return withList(result, ['spec', 'finalizers'], others);
}

/** The earlier object without the finalizers and owners that are gone since. Several controllers take them from a terminating object, one after the other. */
function withoutRemovedHolders(before: JsonObject, after: JsonObject): JsonObject {
  return ['finalizers', 'ownerReferences'].reduce((result, field) => {
    const now = listAt(after, 'metadata', field);
    const stopped = listAt(before, 'metadata', field).filter((one) => now.some((other) => jsonEqual(one, other)));
    return withList(result, ['metadata', field], stopped);
  }, before);
}

/** A Scale leaves out zero. */
export function requestedReplicas(scale: JsonObject): Json {
  return at(scale, 'spec', 'replicas') ?? 0;
}

/** A CRD may keep the replicas anywhere in `spec`, and an observer may not be allowed to read it. So there it is one field that has the number now. */
function unscaled(after: JsonObject, before: JsonObject, scale: JsonObject): JsonObject {
  const isBuiltIn = ['v1', 'apps/v1'].includes(textAt(after, 'apiVersion'));
  const paths = isBuiltIn ? [['spec', 'replicas']] : changedFields(after, before, ['spec']);
  const [path] = paths;
  if (path === undefined || paths.length > 1 || at(after, ...path) !== requestedReplicas(scale)) return after;
  return restored(after, before, path);
}

/** Paths of the values below `path` that differ. */
function changedFields(after: JsonObject, before: JsonObject, path: readonly string[]): readonly (readonly string[])[] {
  const [now, then = {}] = [at(after, ...path), at(before, ...path)];
  if (!isObject(now) || !isObject(then)) return jsonEqual(now, at(before, ...path)) ? [] : [path];
  const keys = new Set([...Object.keys(now), ...Object.keys(then)]);
  return [...keys].flatMap((key) => changedFields(after, before, [...path, key]));
}

/** The scheduler needs no record to place a pod: this is what it would have sent. */
function schedulerBinding(pod: JsonObject): readonly JsonObject[] {
  if (pod['kind'] !== 'Pod' || pod['apiVersion'] !== 'v1') return [];
  const name = textAt(pod, 'spec', 'nodeName');
  const labels = Object.fromEntries(TOPOLOGY_LABELS.map((key) => [key, textAt(pod, 'metadata', 'labels', key)]));
  return name === '' ? [] : [{ kind: 'Binding', metadata: { labels }, target: { name } }];
}

/** A Binding gives a pod without a node its node, and its own annotations and labels (kubernetes, pkg/registry/core/pod/storage/storage.go). */
function unbound(after: JsonObject, before: JsonObject, binding: JsonObject): JsonObject {
  const node = ['spec', 'nodeName'];
  if (textAt(before, ...node) !== '' || textAt(after, ...node) !== textAt(binding, 'target', 'name')) return after;
  const copied = ['annotations', 'labels'].flatMap((field) => {
    const given = at(binding, 'metadata', field);
    return Object.keys(isObject(given) ? given : {}).map((key) => ['metadata', field, key]);
  });
  return [node, ...copied.filter((path) => at(after, ...path) === at(binding, ...path))].reduce(
    (result, path) => restored(result, before, path),
    after,
  );
}

/** `after` with the earlier value at this path. Maps that were made only for this value go with it. */
function restored(after: JsonObject, before: JsonObject, path: readonly string[]): JsonObject {
  const result = withValue(after, path, at(before, ...path));
  const parent = path.slice(0, -1);
  const isMade = parent.length > 0 && at(before, ...parent) === undefined && jsonEqual(at(result, ...parent), {});
  return isMade ? restored(result, before, parent) : result;
}

/** Undefined removes the value. */
function withValue(object: JsonObject, path: readonly string[], value: Json | undefined): JsonObject {
  const key = path.at(-1) as string;
  if (path.length === 1) return withMember(object, key, value);
  return mapAt(object, path.slice(0, -1), (map) => (isObject(map) ? withMember(map, key, value) : map));
}

function withList(object: JsonObject, path: readonly string[], list: readonly Json[]): JsonObject {
  return withValue(object, path, list.length === 0 ? undefined : list);
}

function listAt(object: JsonObject, ...path: readonly string[]): readonly Json[] {
  const list = at(object, ...path);
  return isList(list) ? list : [];
}
