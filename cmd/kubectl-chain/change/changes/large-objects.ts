/** A client-side apply keeps a copy of the object in an annotation, so it works only for objects that fit into one. */
import { at, isObject, textAt, without } from '../../../../src/change/json.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { nameOf } from '../../../../src/review/cluster/objects.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { LAST_APPLIED } from '../../core/prediction/exported.ts';
import type { ObjectWithLive } from '../../core/prediction/predict-request.ts';

/** The API server's limit for all keys and values together. */
const ANNOTATIONS_BYTES_MAX = 256 * 1024;

function annotationsOf(object: JsonObject | null): JsonObject {
  const annotations = at(object, 'metadata', 'annotations');
  return isObject(annotations) ? without(annotations, [LAST_APPLIED]) : {};
}

export function isTooLargeForClientSide({ object, old }: Pick<ObjectWithLive, 'object' | 'old'>): boolean {
  // An object without a name is created, not applied.
  if (nameOf(object) === '') return false;
  const annotations = annotationsOf(object);
  const copy = JSON.stringify({ ...object, metadata: { ...(object['metadata'] as JsonObject), annotations } });
  // Go writes each of these characters as an escape of six bytes.
  const all = {
    ...annotationsOf(old),
    ...annotations,
    [LAST_APPLIED]: `${copy.replace(/[<>&\u2028\u2029]/g, '\\u0000')}\n`,
  };
  const bytes = Object.keys(all).reduce((sum, key) => sum + Buffer.byteLength(key + textAt(all, key)), 0);
  return bytes > ANNOTATIONS_BYTES_MAX;
}

/** No dry run would show this for an object of a kind that the same source defines. Throws CLI_OBJECT_TOO_LARGE. */
export function checkClientSide(objects: readonly ObjectWithLive[]): void {
  const large = objects.find(isTooLargeForClientSide);
  if (large !== undefined)
    throw new ChainError('CLI_OBJECT_TOO_LARGE', { object: `${large.resource.resource}/${nameOf(large.object)}` });
}
