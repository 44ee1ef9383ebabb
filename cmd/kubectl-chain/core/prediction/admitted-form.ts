/**
 * The answer to a dry run is the object as it would be read back from the store. The gate sees it earlier, and for a custom resource the two can differ.
 */
import { hasStatusSubresource, losesEmptyLists } from '../../../../src/change/index.ts';
import { at, isObject, jsonEqual, listAt, mapAt, textAt, without } from '../../../../src/change/json.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import { apiVersionOf, type KubeApi } from '../cluster/kube-api.ts';
import type { ServedResource } from '../../../../src/review/cluster/objects.ts';
import type { PredictedRequest } from './canonical.ts';

/** A new object without the default of its status, which Flux's kinds and a Gateway have. The API server adds it only when it reads the object. */
export async function withoutDefaultStatus(
  kube: KubeApi,
  resource: ServedResource,
  answer: JsonObject,
): Promise<JsonObject> {
  const { status } = answer;
  // The built-in kinds have an empty status from the start.
  const isBuiltIn = !resource.group.includes('.') || (resource.group.endsWith('.k8s.io') && jsonEqual(status, {}));
  if (status === undefined || isBuiltIn || hasStatusSubresource(resource)) return answer;
  const served = listAt(await kube.get(`/apis/${apiVersionOf(resource)}`), 'resources');
  const isSubresource = served.some((one) => textAt(one, 'name') === `${resource.resource}/status`);
  return isSubresource ? without(answer, ['status']) : answer;
}

/** A server-side apply passes a label or an annotation without a value on as null. Only the store makes it the empty text. */
export function withNullsInMetadata(request: PredictedRequest): PredictedRequest {
  const { resource, object, manifest } = request;
  const isTyped = losesEmptyLists(resource) || hasStatusSubresource(resource);
  if (object === null || isTyped) return request;
  const withNulls = (result: JsonObject, field: string): JsonObject => {
    const given = at(manifest?.object, 'metadata', field);
    const nulls = Object.entries(isObject(given) ? given : {}).filter(([, value]) => value === null);
    return mapAt(result, ['metadata', field], (map) => ({ ...(map as JsonObject), ...Object.fromEntries(nulls) }));
  };
  return { ...request, object: ['labels', 'annotations'].reduce(withNulls, object) };
}

/** The same holds for a key without a value in the `binaryData` of a ConfigMap, whichever tool sends it. */
export function withNullBytes(resource: ServedResource, given: JsonObject, answer: JsonObject): JsonObject {
  if (resource.group !== '' || resource.resource !== 'configmaps') return answer;
  const isNull = (key: string, bytes: Json): boolean => bytes === '' && at(given, 'binaryData', key) === null;
  return mapAt(answer, ['binaryData'], (map) =>
    Object.fromEntries(
      Object.entries(map as JsonObject).map(([key, bytes]) => [key, isNull(key, bytes) ? null : bytes]),
    ),
  );
}
