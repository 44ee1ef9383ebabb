import type { Json, JsonObject } from '../../types/json.ts';
import { at, isList, isObject, textAt } from '../json.ts';
import { OWNERS_MAX } from '../limits.ts';
import type { Review } from '../review.ts';

/** An entry of ownerReferences, with the fields that the garbage collector uses. */
export interface OwnerReference {
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
  readonly uid: string;
}

/**
 * A fact that a controller has read in the cluster before it writes. Somebody who only uses its name has not, and everybody who can read the cluster
 * can check it. Each fact stays true, or does no harm if it has just become false.
 */
export type ControllerPrecondition =
  /** The owners of the deleted or released object are deleted or being deleted. */
  | {
      readonly kind: 'cascade';
      /** Empty for a cluster-scoped object. */
      readonly namespace: string;
      readonly isDeletion: boolean;
      readonly owners: readonly OwnerReference[];
    }
  /** The new owners exist, and the adopted object belongs to them: by its labels, or by its name if the labels are null. */
  | {
      readonly kind: 'adoption';
      readonly namespace: string;
      readonly owners: readonly OwnerReference[];
      readonly name: string;
      readonly labels: Readonly<Record<string, string>> | null;
    }
  /** The namespace is being deleted. */
  | { readonly kind: 'namespace-deletion'; readonly namespace: string };

/** Undefined if the admission request contains nothing that needs this precondition. */
export function preconditionFor(
  kind: ControllerPrecondition['kind'],
  review: Review,
): ControllerPrecondition | undefined {
  const { object, oldObject, operation, namespace, name, group, resource } = review;
  if (kind === 'namespace-deletion') return { kind, namespace };
  const [after, before] = [referencesOf(object), referencesOf(oldObject)];
  const owners = (kind === 'cascade' ? without(before, after) : without(after, before)).slice(0, OWNERS_MAX);
  if (owners.length === 0) return undefined;
  // The admission request of a Namespace has the Namespace's own name as its namespace.
  const within = group === '' && resource === 'namespaces' ? '' : namespace;
  if (kind === 'cascade') return { kind, namespace: within, isDeletion: operation === 'DELETE', owners };
  return { kind, namespace, owners, name, labels: resource === 'persistentvolumeclaims' ? null : labelsOf(oldObject) };
}

/** The labels before the change: somebody who can also change them could choose the owner. */
function labelsOf(oldObject: JsonObject | null): Readonly<Record<string, string>> {
  const labels = at(oldObject ?? undefined, 'metadata', 'labels');
  return Object.fromEntries(Object.keys(isObject(labels) ? labels : {}).map((key) => [key, textAt(labels, key)]));
}

/** Its ownerReferences. */
export function referencesOf(object: JsonObject | null): readonly OwnerReference[] {
  const references = at(object ?? undefined, 'metadata', 'ownerReferences');
  if (!isList(references)) return [];
  return references.map((reference: Json) => ({
    apiVersion: textAt(reference, 'apiVersion'),
    kind: textAt(reference, 'kind'),
    name: textAt(reference, 'name'),
    uid: textAt(reference, 'uid'),
  }));
}

function without(some: readonly OwnerReference[], others: readonly OwnerReference[]): readonly OwnerReference[] {
  return some.filter(
    (one) =>
      !others.some(
        ({ apiVersion, kind, name, uid }) =>
          apiVersion === one.apiVersion && kind === one.kind && name === one.name && uid === one.uid,
      ),
  );
}
