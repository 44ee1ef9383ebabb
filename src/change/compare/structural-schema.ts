/** What the API server does to a custom resource whenever it decodes one: k8s.io/apiextensions-apiserver, pkg/apiserver/schema/{pruning,defaulting}. */
import type { Json } from '../../types/json.ts';
import { at, isList, isObject, jsonEqual } from '../json.ts';

type Schema = Json | undefined;

const OBJECT_FIELDS = ['apiVersion', 'kind', 'metadata'];

const schemaOf = (key: string, parent: Schema): Schema =>
  at(parent, 'properties', key) ?? at(parent, 'additionalProperties');

const isInvalidNull = (value: Json, schema: Schema): boolean =>
  value === null && isObject(schema) && at(schema, 'nullable') !== true;

/** Without unknown fields, and without nulls that are neither allowed nor replaced by a default. The items of an open list are open too. */
export function pruned(value: Json, schema: Schema, { isRoot = false, isInOpenList = false } = {}): Json {
  const isOpen = isInOpenList || at(schema, 'x-kubernetes-preserve-unknown-fields') === true;
  if (isList(value)) return value.map((item) => pruned(item, at(schema, 'items'), { isInOpenList: isOpen }));
  if (!isObject(value)) return value;
  const isResource = isRoot || at(schema, 'x-kubernetes-embedded-resource') === true;
  const fields = Object.entries(value).flatMap(([key, given]): [string, Json][] => {
    if (isResource && OBJECT_FIELDS.includes(key))
      return [[key, key === 'metadata' ? withoutEmptyFields(given ?? {}) : given]];
    const field = schemaOf(key, schema);
    if (field === undefined) return isOpen ? [[key, given]] : [];
    return isInvalidNull(given, field) && at(field, 'default') === undefined ? [] : [[key, pruned(given, field)]];
  });
  return Object.fromEntries(fields);
}

/** Metadata passes through Go's ObjectMeta. After a server-side apply, which leaves null for an emptied map, that happens only on the way to storage. */
function withoutEmptyFields(metadata: Json): Json {
  if (!isObject(metadata)) return metadata;
  const isEmpty = (value: Json): boolean => [null, '', [], {}].some((empty) => jsonEqual(value, empty));
  return Object.fromEntries(Object.entries(metadata).filter(([, value]) => !isEmpty(value)));
}

export function defaulted(given: Json, schema: Schema): Json {
  if (!isObject(schema)) return given;
  const value = isInvalidNull(given, schema) ? (at(schema, 'default') ?? null) : given;
  if (isList(value)) return value.map((item) => defaulted(item, at(schema, 'items')));
  if (!isObject(value)) return value;
  const properties = at(schema, 'properties');
  const missing = Object.entries(isObject(properties) ? properties : {}).flatMap(([key, field]): [string, Json][] => {
    const fallback = at(field, 'default') ?? null;
    return fallback === null || Object.hasOwn(value, key) ? [] : [[key, fallback]];
  });
  return Object.fromEntries(
    [...Object.entries(value), ...missing].map(([key, field]) => [key, defaulted(field, schemaOf(key, schema))]),
  );
}
