import { sameContentExcept } from './update-conditions.ts';
import { excludedBy } from './exclusion-match.ts';
import { textAt } from '../json.ts';
import { usersOf, type Exclusion } from './exclusion.ts';
import type { DecodedAdmissionReview } from '../review.ts';
import type { JsonObject } from '../../types/json.ts';
import type { ApiResource } from '../../types/api-resource.ts';

const keepsContent = sameContentExcept();

/**
 * Whether some actor of the list of exclusions could have made this change without asking the gate. The object does not
 * show whether it was that actor; the audit log shows who used its name.
 */
export function isExcludedWrite(...write: Parameters<typeof excludedWrites>): boolean {
  return excludedWrites(...write).next().done !== true;
}

/** Each entry that covers the change, with the admission request that its actor would have caused. */
export function* excludedWrites(
  exclusions: readonly Exclusion[],
  operation: 'CREATE' | 'UPDATE' | 'DELETE',
  resource: ApiResource,
  object: JsonObject | null,
  oldObject: JsonObject | null,
  subresources: readonly string[] = operation === 'UPDATE' ? ['', 'status'] : [''],
): Generator<{ readonly exclusion: Exclusion; readonly review: DecodedAdmissionReview }> {
  const shown = object ?? oldObject;
  for (const exclusion of exclusions) {
    if (!exclusion.operations.includes(operation) || exclusion.unnamed || exclusion.isBootstrap) continue;
    for (const subresource of subresources) {
      const review: DecodedAdmissionReview = {
        admissionUid: '',
        operation,
        group: resource.group,
        version: resource.version,
        resource: resource.resource,
        subresource,
        kind: resource.kind,
        namespace: textAt(shown ?? undefined, 'metadata', 'namespace'),
        name: textAt(shown ?? undefined, 'metadata', 'name'),
        ...actorFor(exclusion, resource, shown),
        hasUserUid: true,
        dryRun: false,
        object,
        oldObject,
        options: null,
        unnamed: false,
      };
      // A write to the status can change metadata, and nothing else of the object.
      if (excludedBy(review, [exclusion]) !== undefined && (subresource === '' || keepsContent.holds(review)))
        yield { exclusion, review };
    }
  }
}

function actorFor(
  { actor }: Exclusion,
  { resource }: ApiResource,
  object: JsonObject | null,
): { user: string; groups: string[] } {
  if ('anyone' in actor) return { user: '', groups: [] };
  if (!('userPrefix' in actor)) return { user: usersOf(actor)[0] ?? '', groups: [] };
  const isOnNode = resource === 'pods' || resource === 'resourceslices';
  const node = textAt(object ?? undefined, ...(isOnNode ? ['spec', 'nodeName'] : ['metadata', 'name']));
  return { user: `${actor.userPrefix}${node}`, groups: [actor.group] };
}
