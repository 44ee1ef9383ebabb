import { at, keepsPrograms, mutatorsOf, requestedLabels, selectsCreation, textAt } from '../../change/index.ts';
import type { Json } from '../../types/json.ts';
import type { MutatedObject } from '../drift/template-match.ts';
import type { Edition, MutatorHistory } from './history.ts';

/** A request that began before a mutator ended can be stored for this long. */
const lingerMs = 65_000;

/**
 * An accepted mutator excuses the objects that it selects. But nobody can tell which of two mutators made a difference, so nothing is excused that an
 * unapproved one selected too: those are the suspects. `namespaceLabels`: the present ones; undefined if the namespace is gone.
 */
export function excuseOf(
  history: MutatorHistory,
  { name, object, owners, version: { resourceVersion, isNew } }: MutatedObject,
  namespaceLabels: Json | undefined,
): { readonly isExcused: boolean; readonly suspects: readonly Edition[] } {
  const createdMs = Date.parse(textAt(object, 'metadata', 'creationTimestamp'));
  const mayHaveActed = (edition: Edition, afterEndMs: number): boolean => {
    const { sinceVersion, end, governed } = edition;
    // Content that is older than every policy may also be older than the version in which it was first seen.
    const hasBegun = governed.length === 0 || BigInt(sinceVersion) < resourceVersion;
    if (!hasBegun || (!isNew && governed.length > 0 && edition.createdMs > createdMs)) return false;
    return end === undefined || BigInt(end.version) > resourceVersion || end.atMs + afterEndMs > createdMs;
  };
  const isAccepted = (edition: Edition): boolean => history.isAccepted(edition, name.namespace);
  const labels = owners.map((owner) => requestedLabels(object, owner));

  // The namespace of an older object may have had other labels.
  const requested = { ...name, labels, namespaceLabels: isNew ? namespaceLabels : undefined };
  const accepted = history.editions.filter((edition) => isAccepted(edition) && mayHaveActed(edition, lingerMs));
  const isSelected = mutatorsOf(accepted).some((mutator) => selectsCreation(mutator, requested));

  // A repair deletes the mutator, and its Pods right after that. The sidecars of their replacements are no new problem.
  const isLikeInjection = isNew && isSelected && owners.some((owner) => keepsPrograms(object, owner));
  const active = history.editions.filter((edition) => mayHaveActed(edition, isLikeInjection ? -Infinity : lingerMs));
  // A mutator also sees the labels that an earlier one has added.
  const stored = { ...name, labels: [...labels, at(object, 'metadata', 'labels') ?? {}], namespaceLabels };
  const suspects = mutatorsOf(active)
    .filter((mutator) => selectsCreation(mutator, stored))
    .flatMap(({ objects }) => objects.filter((edition) => !isAccepted(edition)));
  return { isExcused: isSelected && suspects.length === 0, suspects: [...new Set(suspects)] };
}
