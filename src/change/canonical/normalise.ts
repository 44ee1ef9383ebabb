import { isEviction } from '../../governance/effects.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import { hasStatusSubresource, losesEmptyLists } from './built-in-resources.ts';
import { isList, isObject, mapAt, member, newObject, without, withMember } from '../json.ts';
import type { Review } from '../review.ts';

export const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';
export const LAST_APPLIED_PATH = `/metadata/annotations/${LAST_APPLIED.replace('/', '~1')}`;
/** Bookkeeping fields that the server sets at each attempt. Never add finalizers, ownerReferences, labels or annotations here. */
const BOOKKEEPING = ['resourceVersion', 'generation', 'managedFields', 'creationTimestamp'];
/** Fields that the server adds when it begins to delete: of the two admission requests of a forced deletion, only the second has them. */
const DELETION_MARKS = ['deletionTimestamp', 'deletionGracePeriodSeconds'];
const COLLECTIONS = ['labels', 'annotations', 'finalizers', 'ownerReferences'];
/** Subresources whose writes cannot change the status. Others (status, approval, resize ...) may change only the status. */
const STATUS_UNTOUCHED_BY = ['', 'ephemeralcontainers'];

/** An object of the admission request without the parts that differ between two attempts at the same change (src/change/README.md). */
export function normalise(object: JsonObject, review: Review): JsonObject {
  if (review.operation === 'CONNECT') return object;
  let result: JsonObject = stripsStatus(review) ? without(object, ['status']) : object;
  const metadata = member(object, 'metadata');
  if (isObject(metadata)) result = withMember(result, 'metadata', normaliseMetadata(metadata, review));
  if (losesEmptyLists(review)) result = withoutEmptyLists(result) as JsonObject;
  return isEviction(review) ? normaliseEviction(result) : result;
}

/**
 * True if the request stores nothing. The flag is that of the API server, or that of an eviction, which has it in the object. A TokenRequest is never
 * a dry run: the API server creates the token and returns it, whatever the flag says (registry/core/serviceaccount/storage/token.go reads no
 * options).
 */
export function isDryRun(review: Review): boolean {
  if (review.resource === 'serviceaccounts' && review.subresource === 'token') return false;
  if (review.dryRun) return true;
  if (!isEviction(review)) return false;
  const dryRun = member(member(review.object ?? undefined, 'deleteOptions'), 'dryRun');
  return Array.isArray(dryRun) && dryRun.length > 0 && dryRun.every((stage: Json) => stage === 'All');
}

/** DeleteOptions without dry run and preconditions, which never allow more than was approved. */
export function normaliseDeleteOptions(options: JsonObject): JsonObject {
  return without(options, ['apiVersion', 'kind', 'dryRun', 'preconditions']);
}

function normaliseMetadata(metadata: JsonObject, review: Review): JsonObject {
  const dropped = [...BOOKKEEPING];
  if (review.operation === 'CREATE') dropped.push('uid');
  if (review.operation === 'DELETE') dropped.push(...DELETION_MARKS);
  return dropLastApplied(without(metadata, dropped));
}

/**
 * A server-side apply shows the gate a custom resource's `labels: null` as it was sent. The API server drops such
 * fields afterwards, so neither a dry run nor the stored object has them.
 */
export function withoutUnsetMetadata(object: JsonObject): JsonObject {
  const isUnset = (value: Json | undefined): boolean =>
    value === null || (typeof value === 'object' && Object.keys(value).length === 0);
  return mapAt(object, ['metadata'], (metadata) => {
    if (!isObject(metadata)) return metadata;
    const unset = COLLECTIONS.filter((field) => isUnset(member(metadata, field)));
    return without(metadata, unset);
  });
}

export function withoutLastApplied(object: JsonObject): JsonObject {
  const metadata = member(object, 'metadata');
  return isObject(metadata) ? withMember(object, 'metadata', dropLastApplied(metadata)) : object;
}

function dropLastApplied(metadata: JsonObject): JsonObject {
  const annotations = member(metadata, 'annotations');
  if (!isObject(annotations) || !Object.hasOwn(annotations, LAST_APPLIED)) return metadata;
  const kept = without(annotations, [LAST_APPLIED]);
  // If the map contained only this annotation, remove the map too. An empty map that was sent stays.
  return withMember(metadata, 'annotations', Object.keys(kept).length === 0 ? undefined : kept);
}

/** Empty lists in the form in which they are read back: `rules: []` of a Role becomes null in the store. */
function withoutEmptyLists(value: Json): Json {
  if (isList(value)) return value.length === 0 ? null : value.map(withoutEmptyLists);
  if (!isObject(value)) return value;
  const result = newObject();
  for (const key of Object.keys(value)) result[key] = withoutEmptyLists(value[key] as Json);
  return result;
}

/** A key without a value in a map of bytes is null in its admission request, and empty when it is read back from protobuf. */
export function withEmptyBytes(object: JsonObject, field: string): JsonObject {
  return mapAt(object, [field], (map) =>
    isObject(map) ? Object.fromEntries(Object.entries(map).map(([key, bytes]) => [key, bytes ?? ''])) : map,
  );
}

function stripsStatus(review: Review): boolean {
  // The status of a Scale is a report of its parent; a write to the Scale cannot change it.
  if (review.subresource === 'scale') return review.kind === 'Scale';
  if (!STATUS_UNTOUCHED_BY.includes(review.subresource) || !hasStatusSubresource(review)) return false;
  // The creation of a node sets all its fields, including its status.
  return !(review.operation === 'CREATE' && review.resource === 'nodes');
}

function normaliseEviction(eviction: JsonObject): JsonObject {
  const options = member(eviction, 'deleteOptions');
  if (!isObject(options)) return eviction;
  const kept = normaliseDeleteOptions(options);
  return withMember(eviction, 'deleteOptions', Object.keys(kept).length === 0 ? undefined : kept);
}
