/** The one comparison of an admitted, a stored and a read object. Observers, `verify` and the store must agree on it. */
import type { Json, JsonObject } from '../../types/json.ts';
import { isList, isObject, jsonEqual } from '../json.ts';
import { versionOf } from '../metadata.ts';
import type { CustomResource } from './custom-resource.ts';
import { withUniformDefaults } from './read-defaults.ts';

export type Sides = readonly [later: JsonObject, earlier: JsonObject];

/** The same form for an object in its review, in storage, and in every later read. */
export function comparable(object: JsonObject): JsonObject {
  return withUniformDefaults(withoutNullTimestamps(object));
}

/**
 * Two states of an object in forms that differ only where somebody changed it. `custom`: its present CRD. The later state is never pruned: a field
 * that the schema hides today would take effect as soon as the schema gains it.
 */
export function comparableSides(later: JsonObject, earlier: JsonObject, custom?: CustomResource): Sides {
  if (custom === undefined || jsonEqual(later, earlier)) return [comparable(later), comparable(earlier)];
  const read = custom.asRead(custom.asStored(earlier), versionOf(later));
  return [comparable(custom.withDefaults(later)), comparable(custom.withDefaults(read))];
}

/** Until 1.33, Kubernetes shows `creationTimestamp: null` in the metadata of every template; later versions show the same object without it. */
export function withoutNullTimestamps(object: JsonObject): JsonObject {
  const strip = (value: Json, key?: string): Json => {
    if (isList(value)) return value.map((item) => strip(item));
    if (!isObject(value)) return value;
    const isUnset = (name: string): boolean =>
      key === 'metadata' && name === 'creationTimestamp' && value[name] === null;
    return Object.fromEntries(
      Object.entries(value).flatMap(([name, field]) => (isUnset(name) ? [] : [[name, strip(field, name)]])),
    );
  };
  return strip(object) as JsonObject;
}
