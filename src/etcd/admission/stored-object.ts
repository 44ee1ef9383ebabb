import { versionOf, isObject, listAt, textAt } from '../../change/index.ts';
import { parseJson } from '../../codec/index.ts';
import { isChainError } from '../../errors/chain-error.ts';
import type { JsonObject } from '../../types/json.ts';
import type { ObjectKey, StoredResource } from './keys.ts';

/** The API server finds these two with Go's encoding/json, which folds case as this pattern does. All other fields it reads by their exact names. */
const TYPE_FIELD = /^(?:kind|apiVersion)$/iu;

/** The object, or why the API server might read the value in another way. The reason never quotes the value, which may be a Secret. */
export function readObject(value: Uint8Array): JsonObject | string {
  try {
    const json = parseJson(value);
    if (!isObject(json)) return 'its value is no JSON object';
    const isAmbiguous = Object.keys(json).some((key) => key !== 'kind' && key !== 'apiVersion' && TYPE_FIELD.test(key));
    return isAmbiguous ? 'its value has `kind` or `apiVersion` in another spelling' : json;
  } catch (error) {
    if (!isChainError(error)) throw error;
    if (error.code === 'CODEC_JSON_DUPLICATE_KEY') return 'its value has a field twice';
    return 'its value is no JSON: run the API server with --storage-media-type=application/json and without an encryption provider';
  }
}

/** Lists and watches go by what a value calls itself, and would show it in place of the object with that name. */
export function isInPlace(object: JsonObject, { namespace, name }: ObjectKey, resource: StoredResource): boolean {
  return (
    resource.namespaced === (namespace !== '') &&
    textAt(object, 'kind') === resource.kind &&
    groupOf(textAt(object, 'apiVersion')) === resource.group &&
    versionOf(object) !== '' &&
    textAt(object, 'metadata', 'namespace') === namespace &&
    textAt(object, 'metadata', 'name') === name
  );
}

/** Its deletion leaves its dependents without an owner. */
export const orphans = (object: JsonObject | null | undefined): boolean =>
  listAt(object, 'metadata', 'finalizers').includes('orphan');

export const groupOf = (apiVersion: string): string => apiVersion.slice(0, Math.max(0, apiVersion.lastIndexOf('/')));

export { versionOf };

export function inVersion(object: JsonObject, group: string, version: string): JsonObject {
  return { ...object, apiVersion: group === '' ? version : `${group}/${version}` };
}
