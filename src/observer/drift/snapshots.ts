import { attestRequest, type AttestContext } from '../../change/index.ts';
import { without } from '../../change/json.ts';
import { isChainError } from '../../errors/chain-error.ts';
import type { JsonObject } from '../../types/json.ts';
import { requestOf } from '../watch/normalised-object.ts';
import { objectNameOf, type WatchedObject } from './tracked-object.ts';

/**
 * One version of an object without its status, as the body of an update that changes nothing. So its secrets are
 * redacted, its hash is salted, and all observers compute the same bytes. Undefined if no webhook could attest it.
 */
export function snapshotOf(
  served: ReadonlyMap<string, WatchedObject>,
  context: AttestContext | undefined,
): Uint8Array | undefined {
  const shown = served.get([...served.keys()].toSorted()[0] ?? '');
  if (shown === undefined || context === undefined) return undefined;
  const object = without(shown.object, ['status']);
  const { namespace } = objectNameOf(shown.resource, object);
  const request = { ...(requestOf(shown.resource, 'UPDATE', object, object) as JsonObject), namespace };
  try {
    return attestRequest(request, { ...context, policies: [] }).body;
  } catch (error) {
    if (isChainError(error)) return undefined;
    throw error;
  }
}
