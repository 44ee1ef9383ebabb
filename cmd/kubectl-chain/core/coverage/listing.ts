import { at } from '../../../../src/change/json.ts';
import { matchesAnyGlob } from '../../../../src/governance/pattern.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import type { KubeApi } from '../cluster/kube-api.ts';
import { listOf } from '../../../../src/review/cluster/list-of.ts';
import { namespaceOf } from '../../../../src/review/cluster/objects.ts';

export const objectsAt = (value: Json | undefined, ...keys: readonly string[]): readonly JsonObject[] =>
  (at(value, ...keys) ?? []) as JsonObject[];

/** The objects in some namespaces or patterns, with one request; undefined if they cannot be listed. */
export async function listedIn(
  kube: KubeApi,
  api: string,
  resource: string,
  namespaces: readonly string[],
): Promise<readonly JsonObject[] | undefined> {
  const [only = '*'] = namespaces.length === 1 ? namespaces : [];
  const objects = await listOf(kube, `${api}${/^[-a-z0-9]+$/.test(only) ? `/namespaces/${only}` : ''}/${resource}`);
  return objects?.filter((object) => matchesAnyGlob(namespaces, namespaceOf(object)));
}

export async function workloadsIn(
  kube: KubeApi,
  namespaces: readonly string[],
): Promise<readonly JsonObject[] | undefined> {
  const lists = await Promise.all(
    ['deployments', 'statefulsets'].map((resource) => listedIn(kube, '/apis/apps/v1', resource, namespaces)),
  );
  return lists.includes(undefined) ? undefined : lists.flatMap((objects) => objects ?? []);
}
