import { at, isList, isObject, jsonEqual, member, textAt, without } from '../../../../src/change/json.ts';
import { pathOf } from '../../../../src/codec/object-path.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import type { KubeApi } from '../cluster/kube-api.ts';
import { customKinds, withDefaults, type CustomKind } from './custom-kinds.ts';
import type { ObjectWithLive } from './predict-request.ts';

/**
 * For a release that changes a CRD together with its objects. A dry run would use the old schema, so the objects that the change concerns get the new
 * `kind`, and their old form becomes the one that the API server will read under it.
 */
export function underNewSchemas(kube: KubeApi, objects: readonly ObjectWithLive[]): Promise<readonly ObjectWithLive[]> {
  const inSource = customKinds(objects.map(({ object }) => object));
  const served = customKinds(objects.flatMap(({ old }) => (old === null ? [] : [old])));
  return Promise.all(
    objects.map(async (one) => {
      const apiVersion = textAt(one.object, 'apiVersion');
      const key = `${apiVersion} ${one.resource.kind}`;
      const [kind, before] = [inSource.get(key), served.get(key)];
      if (kind === undefined) return one;
      const old = one.kind === undefined ? one.old : await inOtherVersion(kube, one, [...served.values()]);
      const isConcerned = [one.object, old].some((value) => differs(value, before?.schema, kind.schema));
      if (one.kind === undefined && !isConcerned) return one;
      return { ...one, kind, old: old && withDefaults({ ...old, apiVersion }, kind) };
    }),
  );
}

/** The release adds the version of this object. Without a conversion webhook, versions differ only in `apiVersion`. */
async function inOtherVersion(
  kube: KubeApi,
  one: ObjectWithLive,
  served: readonly CustomKind[],
): Promise<JsonObject | null> {
  const name = textAt(one.object, 'metadata', 'name');
  for (const { resource } of served) {
    if (name === '' || resource.group !== one.resource.group || resource.resource !== one.resource.resource) continue;
    const found = await kube.get(pathOf(resource, one.namespace, name));
    if (found !== undefined) return found;
  }
  return null;
}

const NOT_OWN = ['properties', 'items', 'additionalProperties', 'description'];
const keysOf = (value: Json | undefined): readonly string[] => (isObject(value) ? Object.keys(value) : []);

/** Whether two schemas say different things about the fields that a value has, or gets by default. */
function differs(value: Json | undefined, a: Json | undefined, b: Json | undefined): boolean {
  if (!isObject(a) || !isObject(b)) return !jsonEqual(a, b);
  if (!jsonEqual(without(a, NOT_OWN), without(b, NOT_OWN))) return true;
  if (isList(value)) return value.some((one) => differs(one, a['items'], b['items']));
  if (!isObject(value)) return false;
  return [...new Set([value, a['properties'], b['properties']].flatMap(keysOf))].some((key) => {
    const [was, is] = [a, b].map((schema) => at(schema, 'properties', key) ?? schema['additionalProperties']);
    const inner = member(value, key) ?? member(is, 'default') ?? member(was, 'default');
    return inner !== undefined && differs(inner, was, is);
  });
}
