import { textAt } from '../change/index.ts';
import type { JsonObject } from '../types/json.ts';
import type { KubeHttp } from './kube-http.ts';
import type { ApiResource } from '../types/api-resource.ts';

export type { ApiResource };

/** One answer with all groups. An API server without this format lists the groups instead. */
const aggregated = ['v2', 'v2beta1']
  .map((version) => `application/json;g=apidiscovery.k8s.io;v=${version};as=APIGroupDiscoveryList`)
  .concat('application/json')
  .join(',');

/** Every resource, in each served version, that can be listed and watched; subresources are left out. Throws CLUSTER_REQUEST. */
export async function discoverResources(http: Pick<KubeHttp, 'get'>): Promise<ApiResource[]> {
  const found: ApiResource[] = [];
  for (const path of ['/api', '/apis']) {
    const answer = ((await http.get(path, { accept: aggregated })) ?? {}) as JsonObject;
    if (answer['kind'] === 'APIGroupDiscoveryList') found.push(...allIn(answer));
    else found.push(...(await eachOf(http, path, answer)));
  }
  return found;
}

/** The resource of an owner reference, whose version may no longer be served. Throws CLUSTER_REQUEST. */
export async function discoverKind(
  http: Pick<KubeHttp, 'get'>,
  apiVersion: string,
  kind: string,
): Promise<ApiResource | undefined> {
  const group = apiVersion.split('/').at(-2) ?? '';
  return (await discoverResources(http)).find((resource) => resource.group === group && resource.kind === kind);
}

function allIn(list: JsonObject): ApiResource[] {
  return ((list['items'] ?? []) as JsonObject[]).flatMap((group) =>
    ((group['versions'] ?? []) as JsonObject[]).flatMap((version) =>
      ((version['resources'] ?? []) as JsonObject[]).filter(isWatchable).map((resource) => ({
        group: textAt(group, 'metadata', 'name'),
        version: textAt(version, 'version'),
        resource: textAt(resource, 'resource'),
        kind: textAt(resource, 'responseKind', 'kind'),
        namespaced: resource['scope'] === 'Namespaced',
      })),
    ),
  );
}

async function eachOf(http: Pick<KubeHttp, 'get'>, path: string, answer: JsonObject): Promise<ApiResource[]> {
  const found: ApiResource[] = [];
  const versions =
    path === '/api'
      ? [{ group: '', version: 'v1', at: '/api/v1' }]
      : ((answer['groups'] ?? []) as JsonObject[]).flatMap((group) =>
          ((group['versions'] ?? []) as JsonObject[]).map((version) => ({
            group: textAt(group, 'name'),
            version: textAt(version, 'version'),
            at: `/apis/${textAt(version, 'groupVersion')}`,
          })),
        );
  for (const { group, version, at } of versions) {
    // An aggregated API whose server is away must not stop the others from being watched.
    const list = (await http.get(at).catch(() => undefined)) as JsonObject | undefined;
    for (const resource of (list?.['resources'] ?? []) as JsonObject[]) {
      const name = textAt(resource, 'name');
      if (name.includes('/') || !isWatchable(resource)) continue;
      const namespaced = resource['namespaced'] === true;
      found.push({ group, version, resource: name, kind: textAt(resource, 'kind'), namespaced });
    }
  }
  return found;
}

function isWatchable({ verbs }: JsonObject): boolean {
  return ['list', 'watch'].every((verb) => ((verbs ?? []) as string[]).includes(verb));
}
