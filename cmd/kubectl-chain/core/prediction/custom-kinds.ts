import { defaulted, pruned } from '../../../../src/change/index.ts';
import { at, isList, isObject, listAt, mapAt, textAt, withMember } from '../../../../src/change/json.ts';
import { parseJson, utf8Encode } from '../../../../src/codec/index.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import type { ServedResource } from '../../../../src/review/cluster/objects.ts';
import {
  clientSideEntries,
  isEntryOf,
  KUBECTL_MANAGER,
  managedFieldsOf,
  withoutReleasedFields,
} from './field-ownership.ts';
import { applyMergePatch } from './helm-merge.ts';

/** A kind that a CustomResourceDefinition defines. */
export interface CustomKind {
  readonly resource: ServedResource;
  /** openAPIV3Schema of its version. */
  readonly schema: Json | undefined;
  /** Whether that version has a subresource for the status. */
  readonly hasStatus: boolean;
}

/** How a tool writes objects. */
export interface ApplyMethod {
  /** Flags of `kubectl apply`: --server-side, --force-conflicts, --field-manager and others. */
  readonly flags: readonly string[];
  /** `create` for a tool without a last-applied-configuration, which objects of more than 256 KiB cannot have. */
  readonly creates: 'apply' | 'create';
  /** The field manager of a server-side apply by kubectl, which takes over the fields of client-side apply. */
  readonly migratesTo?: string | undefined;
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
      const hasStatus = isObject(at(served, 'subresources', 'status'));
      kinds.set(`${group}/${version} ${kind}`, {
        resource: { group, version, resource, kind, isNamespaced },
        schema,
        hasStatus,
      });
    }
  }
  return kinds;
}

/** The fields of Go's ObjectMeta. The API server drops all others. */
const METADATA = new Set([
  'name', 'generateName', 'namespace', 'uid', 'resourceVersion', 'generation', 'creationTimestamp', 'deletionTimestamp',
  'deletionGracePeriodSeconds', 'labels', 'annotations', 'ownerReferences', 'finalizers', 'managedFields',
]); // prettier-ignore

/** An object whose schema is not served yet, as the API server will store it: with its defaults, and without unknown fields. */
export function withDefaults(object: JsonObject, { schema }: CustomKind): JsonObject {
  const known = mapAt(object, ['metadata'], (metadata) =>
    Object.fromEntries(
      Object.entries(metadata as JsonObject)
        .filter(([key]) => METADATA.has(key))
        .map(([key, value]) => [key, isObject(value) ? withEmptyTexts(value) : value]),
    ),
  );
  return schema === undefined ? known : (defaulted(pruned(known, schema, { isRoot: true }), schema) as JsonObject);
}

/** Go reads a label or an annotation without a value as the empty text. */
const withEmptyTexts = (map: JsonObject): JsonObject =>
  Object.fromEntries(Object.entries(map).map(([key, text]) => [key, text ?? '']));

/** The same for a request that writes it. If the kind has a subresource for the status, no other request changes the status. */
export function asWritten(object: JsonObject, old: JsonObject | null, kind: CustomKind): JsonObject {
  const stored = withDefaults(object, kind);
  return kind.hasStatus ? withMember(stored, 'status', old?.['status']) : stored;
}

/** A custom resource after a tool has created or applied it: fields that the tool set last time, and sets no longer, are removed. */
export function appliedLocally(
  { flags, creates, migratesTo }: ApplyMethod,
  given: JsonObject,
  old: JsonObject | null,
  kind: CustomKind,
): JsonObject {
  // kubectl reads the annotations as texts when it adds its own, so these are the only nulls that it does not drop.
  const object = mapAt(given, ['metadata', 'annotations'], (map) => (isObject(map) ? withEmptyTexts(map) : map));
  const isServerSide = flags.includes('--server-side');
  if (old === null) return asWritten(isServerSide || creates === 'create' ? object : withoutNulls(object), old, kind);
  const manager = flags.find((flag) => flag.startsWith('--field-manager='))?.split('=')[1] ?? KUBECTL_MANAGER;
  const entries = managedFieldsOf(old);
  const released = [
    ...entries.filter((one) => isEntryOf(one, manager, 'Apply')),
    ...(migratesTo === undefined ? [] : clientSideEntries(entries)),
  ];
  const kept = entries.filter((one) => !released.includes(one));
  const last = textAt(old, 'metadata', 'annotations', 'kubectl.kubernetes.io/last-applied-configuration') || '{}';
  const rest = isServerSide
    ? withoutReleasedFields(old, released, kept)
    : applyMergePatch(parseJson(utf8Encode(last)) as JsonObject, object, old);
  return asWritten(applyMergePatch({}, object, rest), old, kind);
}

/** Client-side apply sends no field that is null, even where the schema allows it. */
function withoutNulls<T extends Json>(value: T): T;
function withoutNulls(value: Json): Json {
  if (isList(value)) return value.map((one) => withoutNulls(one));
  if (!isObject(value)) return value;
  return Object.fromEntries(
    Object.entries(value).flatMap(([key, one]) => (one === null ? [] : [[key, withoutNulls(one)] as const])),
  );
}
