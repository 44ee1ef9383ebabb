import { defaulted, pruned } from '../../../../src/change/index.ts';
import { at, isObject, listAt, member, newObject, textAt } from '../../../../src/change/json.ts';
import { parseJson, utf8Encode } from '../../../../src/codec/index.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import type { ServedResource } from '../cluster/kube-api.ts';
import { applyMergePatch } from './helm-merge.ts';

/** A kind that a CustomResourceDefinition defines. */
export interface CustomKind {
  readonly resource: ServedResource;
  /** openAPIV3Schema of its version. */
  readonly schema: Json | undefined;
}

/** The kinds that the CustomResourceDefinitions among the objects define, by `apiVersion kind`. */
export function customKinds(source: readonly JsonObject[]): ReadonlyMap<string, CustomKind> {
  const kinds = new Map<string, CustomKind>();
  for (const definition of source) {
    if (textAt(definition, 'kind') !== 'CustomResourceDefinition') continue;
    const group = textAt(definition, 'spec', 'group');
    const resource = textAt(definition, 'spec', 'names', 'plural');
    const kind = textAt(definition, 'spec', 'names', 'kind');
    const isNamespaced = textAt(definition, 'spec', 'scope') === 'Namespaced';
    for (const served of listAt(definition, 'spec', 'versions')) {
      const version = textAt(served, 'name');
      const schema = at(served, 'schema', 'openAPIV3Schema');
      kinds.set(`${group}/${version} ${kind}`, { resource: { group, version, resource, kind, isNamespaced }, schema });
    }
  }
  return kinds;
}

/** An object whose schema is not served yet, as the API server will store it: with its defaults, and without unknown fields. */
export function withDefaults(object: JsonObject, { schema }: CustomKind): JsonObject {
  return schema === undefined ? object : (defaulted(pruned(object, schema, { isRoot: true }), schema) as JsonObject);
}

/** A custom resource after `kubectl apply` with these flags: fields that the tool set last time, and sets no longer, are removed. */
export function appliedLocally(object: JsonObject, old: JsonObject, flags: readonly string[]): JsonObject {
  const manager = flags.find((flag) => flag.startsWith('--field-manager='))?.split('=')[1] ?? 'kubectl';
  const own = listAt(old, 'metadata', 'managedFields').find(
    (entry) => textAt(entry, 'manager') === manager && textAt(entry, 'operation') === 'Apply',
  );
  const last = textAt(old, 'metadata', 'annotations', 'kubectl.kubernetes.io/last-applied-configuration') || '{}';
  const former =
    flags.includes('--server-side') && own !== undefined
      ? owned(old, member(own, 'fieldsV1'))
      : (parseJson(utf8Encode(last)) as JsonObject);
  return applyMergePatch({}, object, applyMergePatch(former, object, old));
}

/** The part of an object that a set of managed fields names. A list counts as one value. */
function owned(object: JsonObject, fields: Json | undefined): JsonObject {
  const result = newObject();
  for (const [key, value] of Object.entries(object)) {
    const inner = member(fields, `f:${key}`);
    if (inner !== undefined)
      result[key] = isObject(value) && Object.keys(inner ?? {}).length > 0 ? owned(value, inner) : value;
  }
  return result;
}
