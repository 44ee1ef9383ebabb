import { attestRequest, isTerminating, textAt, type AttestContext } from '../../change/index.ts';
import { isChainError } from '../../errors/chain-error.ts';
import { HELM_RELEASE } from '../../governance/rights.ts';
import { FORMS_MAX } from '../../schema/limits.ts';
import type { AttestedContent, ChangeAttributes } from '../../types/change.ts';
import type { JsonObject } from '../../types/json.ts';
import { objectNameOf, type WatchedObject } from '../drift/tracked-object.ts';
import { requestOf } from '../watch/normalised-object.ts';

/** One served version of a stored object. Undefined if it can have no accepted state. */
export function attestStored(
  { resource, object }: WatchedObject,
  context: AttestContext,
): { readonly attributes: ChangeAttributes; readonly content: AttestedContent } | undefined {
  const { namespace } = objectNameOf(resource, object);
  if (isTerminating(object)) return undefined;
  try {
    const request = { ...(requestOf(resource, 'UPDATE', object, object) as JsonObject), namespace };
    const { attributes, commitment } = attestRequest(request, context).attestation;
    // Others than the deployers could then restore an earlier state of a release's history.
    if (attributes.secretType === HELM_RELEASE) return undefined;
    const { base, replicas, ignored } = commitment;
    if (typeof base !== 'string') return undefined;
    const content = {
      forms: [base],
      replicas: isAutoscaled(object) ? null : (replicas?.asked ?? null),
      ...(ignored && { ignored }),
    };
    return { attributes, content };
  } catch (error) {
    // No webhook could attest a change of it either.
    if (isChainError(error)) return undefined;
    throw error;
  }
}

/** Joins the served versions of one object; undefined if there is none. */
export function inAllVersions<T extends AttestedContent>(versions: readonly T[]): T | undefined {
  const last = versions.at(-1);
  const forms = versions.slice(0, FORMS_MAX).flatMap((version) => version.forms);
  return last && { ...last, forms: forms.toSorted() };
}

/** Observers would not agree on such replicas. A writer who forges the manager only makes the content admit less. */
function isAutoscaled(object: JsonObject): boolean {
  const managers = ((object['metadata'] as JsonObject)['managedFields'] ?? []) as readonly JsonObject[];
  return managers.some((one) => one['subresource'] === 'scale' && !textAt(one, 'manager').startsWith('kubectl'));
}
