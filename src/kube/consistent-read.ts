import { textAt } from '../change/index.ts';
import { pathOf } from '../codec/object-path.ts';
import type { JsonObject } from '../types/json.ts';
import type { KubeHttp } from './kube-http.ts';
import { revisionOf } from './resource-version.ts';
import type { ApiResource } from './discovery.ts';

/**
 * Reads that include everything stored before them, because they ask for no resourceVersion. Even a single object is read as a list: then a role with
 * `list` and `watch` is enough, while `get` would also allow subresources (`pods/exec`, `nodes/proxy`).
 */

interface Name {
  readonly namespace: string;
  readonly name: string;
}

/** With `revision`: the object as it was stored then, which the API server can read for about five minutes. */
export async function readObject(
  http: KubeHttp,
  resource: ApiResource,
  name: Name,
  revision?: bigint,
): Promise<JsonObject | undefined> {
  const list = await listOne(http, resource, name, revision);
  const [found] = (list?.['items'] ?? []) as JsonObject[];
  return found === undefined ? undefined : withType(resource, found);
}

/** A version of the resource that includes everything stored before the call; undefined if it cannot be compared. */
export async function readRevision(http: KubeHttp, resource: ApiResource, name: Name): Promise<bigint | undefined> {
  return revisionOf(textAt(await listOne(http, resource, name), 'metadata', 'resourceVersion'));
}

async function listOne(
  http: KubeHttp,
  resource: ApiResource,
  { namespace, name }: Name,
  revision?: bigint,
): Promise<JsonObject | undefined> {
  const path = pathOf(resource, resource.namespaced ? namespace : '', '');
  const exact = revision === undefined ? '' : `&resourceVersion=${revision}&resourceVersionMatch=Exact`;
  return (await http.get(`${path}?fieldSelector=metadata.name%3D${encodeURIComponent(name)}${exact}`)) as
    JsonObject | undefined;
}

/** Items of a list come without apiVersion and kind. */
export function withType({ group, version, kind }: ApiResource, item: JsonObject): JsonObject {
  return Object.assign(
    Object.create(null) as object,
    { apiVersion: group === '' ? version : `${group}/${version}`, kind },
    item,
  ) as JsonObject;
}
