import { at, coversCreation, MUTATOR_RESOURCES, mutatorObject, mutatorsOf, withMember } from '../../../change/index.ts';
import { without } from '../../../change/json.ts';
import { nativeBackend } from '../../../crypto/index.ts';
import type { JsonObject } from '../../../types/json.ts';
import { fieldsAt } from '../templates/content.ts';
import { changedKeys, isReservedKey, setsOnce, type Candidate, type Entry, type Others } from './entry.ts';

type Part = 'labels' | 'annotations';

/**
 * Usually the gate decides on a controller's write that a mutator has labelled, because it no longer fits its exclusion. The exclusions for these
 * kinds take any label, so there is no record. `passes` asks the other entries for the kind.
 */
export function mutatorMarks(passes: (write: Candidate, others: Others) => Promise<boolean>): Entry {
  return {
    kinds: [
      ...['ReplicaSet', 'ControllerRevision', 'PersistentVolume', 'ConfigMap', 'Secret', 'PriorityClass'],
      ...['ClusterRole', 'ClusterRoleBinding', 'Role', 'RoleBinding', 'FlowSchema', 'PriorityLevelConfiguration'],
    ],
    operations: ['CREATE', 'UPDATE'],
    text: 'a mutating webhook or admission policy covers the resource, and a row for its kind passes but for new labels and annotations outside `kubernetes.io` and `k8s.io`. No ClusterRole may aggregate by such a label',
    when: (object) => marksOf(object, 'labels').length + marksOf(object, 'annotations').length > 0,
    given: (object, others) =>
      hasMutator(object, others) &&
      !joinsAggregation(object, others) &&
      passes({ ...object, after: unmarked(object) }, others),
  };
}

const marksOf = (object: Candidate, part: Part): readonly string[] =>
  changedKeys(object, 'metadata', part).filter((key) => !isReservedKey(key) && setsOnce(object, 'metadata', part, key));

function unmarked(object: Candidate): JsonObject {
  const metadata = fieldsAt(object.after, 'metadata');
  const rest = (part: Part): JsonObject => without(fieldsAt(metadata, part), marksOf(object, part));
  return withMember(object.after, 'metadata', {
    ...metadata,
    labels: rest('labels'),
    annotations: rest('annotations'),
  });
}

function hasMutator({ write, name }: Candidate, { recent }: Others): boolean {
  const stored = MUTATOR_RESOURCES.flatMap((resource) =>
    Array.from(recent.all(resource, ''), (one) => mutatorObject(resource, one, nativeBackend.sha256)),
  );
  return mutatorsOf(stored).some((mutator) => coversCreation(mutator, { ...write.resource, name }));
}

function joinsAggregation(object: Candidate, { recent }: Others): boolean {
  if (object.write.resource.kind !== 'ClusterRole') return false;
  const keys = marksOf(object, 'labels').map((key) => JSON.stringify(key));
  return recent
    .all('clusterroles', '')
    .some((role) => keys.some((key) => JSON.stringify(at(role, 'aggregationRule') ?? null).includes(key)));
}
