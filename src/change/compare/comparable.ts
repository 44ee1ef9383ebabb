/** The one comparison of an admitted, a stored and a read object. Observers, `verify` and the store must agree on it. */
import type { Json, JsonObject } from '../../types/json.ts';
import { at, isList, isObject, jsonEqual } from '../json.ts';
import { versionOf } from '../metadata.ts';
import type { CustomResource } from './custom-resource.ts';
import { withUniformDefaults } from './read-defaults.ts';

type Sides = readonly [later: JsonObject, earlier: JsonObject];

/** The same form for an object in its admission request, in storage, and in every later read. */
export function comparable(object: JsonObject): JsonObject {
  return withUniformDefaults(withoutNullTimestamps(object));
}

/**
 * Two states of an object in forms that differ only where somebody changed it. The later state is never pruned:
 * a field that the schema hides today would take effect as soon as the schema gains it.
 */
export function comparableSides(later: JsonObject, earlier: JsonObject, custom?: CustomResource): Sides {
  if (custom === undefined || jsonEqual(later, earlier)) return [comparable(later), comparable(earlier)];
  const decodings = custom.decodings(earlier, versionOf(later));
  const decoded = nearest(later, earlier, decodings) as JsonObject;
  return [comparable(later), comparable({ ...decoded, apiVersion: later['apiVersion'] ?? null })];
}

/** `earlier` with each value of `later` that one of its decodings has in the same place. */
function nearest(
  later: Json | undefined,
  earlier: Json | undefined,
  decodings: readonly (Json | undefined)[],
): Json | undefined {
  if (decodings.some((one) => jsonEqual(one, later))) return later;
  if (isList(later) && isList(earlier) && later.length === earlier.length) {
    const lists = decodings.filter(isList).filter(({ length }) => length === later.length);
    return later.map(
      (item, i) =>
        nearest(
          item,
          earlier[i],
          lists.map((list) => list[i]),
        ) ?? null,
    );
  }
  const maps = decodings.filter(isObject);
  const base = isObject(earlier) ? earlier : maps[0];
  if (!isObject(later) || base === undefined) return earlier;
  const fields = Object.keys({ ...base, ...later }).flatMap((key): [string, Json][] => {
    const value = nearest(
      at(later, key),
      at(base, key),
      maps.map((map) => at(map, key)),
    );
    return value === undefined ? [] : [[key, value]];
  });
  return Object.fromEntries(fields);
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
  // Every comparison comes here, and searching costs far less than copying.
  return hasNullTimestamp(object) ? (strip(object) as JsonObject) : object;
}

function hasNullTimestamp(value: Json): boolean {
  if (isList(value)) return value.some(hasNullTimestamp);
  return isObject(value) && (value['creationTimestamp'] === null || Object.values(value).some(hasNullTimestamp));
}
