import { canonicalText } from '../../codec/index.ts';
import type { ApiResource } from '../../types/api-resource.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import { withoutNullTimestamps } from '../compare/comparable.ts';

/**
 * Controllers do not change what runs: neither that of their pods (apart from the node), nor the template of what they
 * made.
 */
export function keepsWorkload({ group, resource }: ApiResource, after: JsonObject, before: JsonObject): boolean {
  const isPod = group === '' && resource === 'pods';
  const work = (object: JsonObject): Json => {
    const { nodeName: _nodeName, ...pod } = (withoutNullTimestamps(object)['spec'] ?? {}) as Record<string, Json>;
    return isPod ? pod : (pod['template'] ?? null);
  };
  return (
    (!isPod && group !== 'apps' && group !== 'batch') || canonicalText(work(after)) === canonicalText(work(before))
  );
}
