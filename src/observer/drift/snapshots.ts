import { attestRequest, type AttestContext } from '../../change/index.ts';
import { without } from '../../change/json.ts';
import { isChainError } from '../../errors/chain-error.ts';
import type { JsonObject } from '../../types/json.ts';
import { requestOf, storedText } from '../watch/normalised-object.ts';
import { objectNameOf, type ObjectVersion, type WatchedObject } from './tracked-object.ts';

/**
 * One version of an object without its status, as the body of an update that changes nothing. So its secrets are
 * redacted, its hash is salted, and all observers compute the same bytes. Undefined if no webhook could attest it.
 */
export function snapshotOf(
  served: ReadonlyMap<string, WatchedObject>,
  context: AttestContext | undefined,
  version = [...served.keys()].toSorted()[0] ?? '',
): Uint8Array | undefined {
  const shown = served.get(version);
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

/** The first served version that shows a change. Another one may lack the changed field. */
export function changedVersion(
  base: ReadonlyMap<string, WatchedObject>,
  { objects }: ObjectVersion,
  context: AttestContext | undefined,
): string | undefined {
  const textOf = (shown: WatchedObject | undefined): string | undefined =>
    shown && storedText({ context: () => context }, shown);
  return [...objects.keys()]
    .toSorted()
    .find((served) => base.has(served) && textOf(base.get(served)) !== textOf(objects.get(served)));
}
