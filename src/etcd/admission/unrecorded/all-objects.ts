import {
  at,
  excludedWrites,
  isTerminating,
  mayScale,
  referencesOf,
  withoutPartialWrites,
  type OwnerReference,
} from '../../../change/index.ts';
import { MIRROR_GROUP } from '../../../change/mirror-resources.ts';
import { approvesCertificate, differOnlyIn, replicasPathOf } from '../object-write.ts';
import { orphans, versionOf } from '../stored-object.ts';
import { added, keeps, OWNERS, removed, WRITE, type Candidate, type Entry, type Others } from './entry.ts';

export const VOTED: Entry = {
  operations: WRITE,
  text: 'the committee has exempted such a write for an operator, or the object mirrors a proposal or finding',
  when: (candidate) => candidate.write.resource.group === MIRROR_GROUP || isOfOperator(candidate),
};

export const ALL_OBJECTS: readonly Entry[] = [
  {
    operations: ['UPDATE'],
    text: 'only the status, `generation`, `managedFields`, the last applied configuration or the marks of a running deletion change, or a Pod gets its node. Not the approval of a certificate, nor the status of a custom resource that has a policy for it, or no subresource',
    when: ({ before, after, free }) => {
      const partial = { isDeleting: isTerminating(before), hasGap: false, requests: [] };
      return differOnlyIn(...withoutPartialWrites(partial, after, before), ...free);
    },
  },
  {
    operations: ['UPDATE'],
    text: 'a custom resource moves to the new storage version of its CRD. If the versions differ, any content passes this once',
    when: (candidate) => {
      const { custom, resource, before } = candidate.write;
      const isMoved =
        custom?.isStoredIn(resource.version) === true && custom.converts(versionOf(before ?? {}), resource.version);
      return isMoved && keeps(candidate, 'metadata');
    },
  },
  {
    operations: ['UPDATE'],
    text: 'only the replicas change, within the bounds of an autoscaler of the object',
    when: isScale,
    given: isAutoscaled,
  },
  {
    operations: ['DELETE'],
    text: 'the object or its CRD is terminating, even if finalizers remain',
    when: ({ before, write }) => isTerminating(before) || write.custom?.isTerminating === true,
  },
  {
    operations: ['DELETE'],
    text: 'its namespace or all its owners are terminating or gone, and no owner orphans it',
    given: async (candidate, others) => {
      const { namespace, before } = candidate;
      if (namespace !== '' && !(await others.cluster.isForged({ kind: 'namespace-deletion', namespace }))) return true;
      const owners = referencesOf(before);
      return (
        owners.length > 0 &&
        !owners.some((owner) => isOrphaning(owner, candidate, others)) &&
        areGone(owners, candidate, others)
      );
    },
  },
  {
    operations: ['UPDATE'],
    changes: { fields: ['metadata.ownerReferences'] },
    text: 'it is terminating and gains no owner; or it loses owners that are terminating or gone, the last one only if that orphans it',
    when: ({ before, after }) => {
      const identities = (object: Candidate['after']) => ({ owners: referencesOf(object).map((one) => ({ ...one })) });
      return added({ before: identities(before), after: identities(after) }, 'owners').length === 0;
    },
    given: (candidate, others) => {
      const changed = referencesOf({ metadata: { ownerReferences: removed(candidate, ...OWNERS) } });
      const mayStay =
        referencesOf(candidate.after).length > 0 || changed.some((owner) => isOrphaning(owner, candidate, others));
      return isTerminating(candidate.before) || (changed.length > 0 && mayStay && areGone(changed, candidate, others));
    },
  },
  VOTED,
];

function isScale({ write, before, after, free }: Candidate): boolean {
  const replicas = replicasPathOf(write);
  return replicas !== undefined && differOnlyIn(after, before, replicas, ...free);
}

function isAutoscaled({ write, namespace, name, after, before }: Candidate, { recent }: Others): boolean {
  const path = replicasPathOf(write) ?? [];
  const [replicas, wasZero] = [Number(at(after, ...path)), at(before, ...path) === 0];
  return recent
    .all('horizontalpodautoscalers', namespace)
    .some((autoscaler) => mayScale(autoscaler, { kind: write.resource.kind, name, replicas, wasZero }));
}

/** Once the owner is gone, the collector deletes a dependent that it has not orphaned, so a deletion asks only for the present version. */
function isOrphaning(owner: OwnerReference, { namespace, write }: Candidate, { cluster, recent }: Others): boolean {
  const key = cluster.ownerKey(owner, namespace);
  if (key === undefined) return write.operation !== 'DELETE';
  const place = [key.folder, key.namespace, key.name] as const;
  const versions = write.operation === 'DELETE' ? [cluster.get(...place)] : [...recent.named(...place)];
  return versions.some((one) => at(one, 'metadata', 'uid') === owner.uid && orphans(one));
}

async function areGone(
  owners: readonly OwnerReference[],
  { namespace, write }: Candidate,
  { cluster }: Others,
): Promise<boolean> {
  return !(await cluster.isForged({ kind: 'cascade', namespace, isDeletion: write.operation === 'DELETE', owners }));
}

function isOfOperator(candidate: Candidate): boolean {
  const { write, governance, before, after } = candidate;
  const { operation, resource } = write;
  const covers = (object: Candidate['after'] | null, subresources: readonly string[]): boolean =>
    !excludedWrites(governance.operators, operation, resource, object, write.before && before, subresources).next()
      .done;
  if (operation !== 'UPDATE') return covers(operation === 'CREATE' ? after : null, ['']);
  return (
    covers(after, approvesCertificate(write) ? ['approval'] : ['', 'status']) ||
    (isScale(candidate) && covers(before, ['scale']))
  );
}
