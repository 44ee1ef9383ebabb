import { at, difference, isList, isObject, jsonEqual, listAt, pathsOfChanges, textAt } from '../../../change/index.ts';
import type { Json, JsonObject } from '../../../types/json.ts';

/** An object in which undefined stands for an absent field. */
export type Draft = { readonly [field: string]: Json | Draft | readonly (Json | Draft)[] | undefined };

/** The member if it is a map, otherwise empty. */
export function fieldsAt(value: Json | undefined, ...keys: readonly string[]): JsonObject {
  const found = at(value, ...keys);
  return isObject(found) ? found : {};
}

export const only = (fields: JsonObject, keys: readonly string[]): JsonObject =>
  Object.fromEntries(Object.entries(fields).filter(([key]) => keys.includes(key)));

/** The metadata of a template, with those of the listed keys and finalizers that the created object has. */
export function expectedMetadata(
  template: Json | undefined,
  made: JsonObject,
  added: Partial<Readonly<Record<'labels' | 'annotations' | 'finalizers', readonly string[]>>>,
): Draft {
  const merged = (part: 'labels' | 'annotations'): JsonObject => ({
    ...fieldsAt(template, 'metadata', part),
    ...only(fieldsAt(made, 'metadata', part), added[part] ?? []),
  });
  const allowed = [...listAt(template, 'metadata', 'finalizers'), ...(added.finalizers ?? [])];
  const finalizers = listAt(made, 'metadata', 'finalizers').filter((one) => allowed.includes(one));
  return { labels: merged('labels'), annotations: merged('annotations'), finalizers };
}

/** The fields that differ, as the `paths` of a policy name them. A field that nobody here knows counts too. */
export function differingPaths(expected: Draft, made: Draft): readonly string[] {
  // One entry at a time: a long list would be cut to its parents, which no voted path fits.
  return difference(contentOf(expected), contentOf(made)).flatMap((change) => pathsOfChanges([change]).paths);
}

export function contentOf(draft: Draft): JsonObject {
  const object = draft as JsonObject;
  const metadata = only(fieldsAt(object, 'metadata'), ['labels', 'annotations', 'finalizers']);
  // The StatefulSet controller lists claims in the random order of a Go map.
  const volumes = listAt(object, 'spec', 'volumes').toSorted((a, b) =>
    textAt(a, 'name') < textAt(b, 'name') ? -1 : 1,
  );
  const spec = { ...fieldsAt(object, 'spec'), volumes };
  return withoutEmpty({ metadata, spec, data: object['data'] ?? null }) as JsonObject;
}

/** Whether Go encodes an empty field depends on its type, and on the version of Kubernetes. */
function withoutEmpty(value: Json): Json {
  if (isList(value)) return value.map(withoutEmpty);
  if (!isObject(value)) return value;
  const fields = Object.entries(value).map(([key, field]) => [key, withoutEmpty(field ?? null)] as const);
  return Object.fromEntries(fields.filter(([, field]) => ![null, [], {}].some((empty) => jsonEqual(field, empty))));
}
