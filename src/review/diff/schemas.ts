import { isList, isObject, mapAt } from '../../change/json.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import { leavesOf } from '../risks/fact.ts';
import type { Place } from './defaults.ts';

/** A shorter schema is shown. */
const LEAVES_MAX = 40;

/** A CRD in which each long schema is replaced by its defaults, the only part that puts values into objects. Any other object as it is. */
export function withoutSchemas({ group, resource }: Place, object: JsonObject): JsonObject {
  if (group !== 'apiextensions.k8s.io' || resource !== 'customresourcedefinitions') return object;
  const fold = (schema: Json): Json =>
    leavesOf(schema).length <= LEAVES_MAX
      ? schema
      : { '~ folded, except for these defaults; see --full': defaultsIn(schema, []) };
  const inVersion = (version: Json): Json =>
    isObject(version) ? mapAt(version, ['schema', 'openAPIV3Schema'], fold) : version;
  return mapAt(object, ['spec', 'versions'], (versions) => (isList(versions) ? versions.map(inVersion) : versions));
}

function defaultsIn(schema: Json, path: readonly string[]): readonly Json[] {
  if (!isList(schema) && !isObject(schema)) return [];
  return Object.entries(schema).flatMap(([key, inner]) =>
    key === 'default' ? [{ [path.join('.')]: inner }] : defaultsIn(inner, key === 'properties' ? path : [...path, key]),
  );
}
