import { at, listAt, textAt } from '../../../change/index.ts';
import type { JsonObject } from '../../../types/json.ts';
import { differingPaths } from '../templates/content.ts';
import { expectedObjects, hasOrdinal, ordinalIn } from '../templates/origins.ts';
import { added, exists, keeps, OWNERS, removed, setsOnce, type Candidate, type Entry, type Others } from './entry.ts';

/** The fields of a claim that choose its data. Mutating webhooks commonly change others. */
const SOURCE = /^\/spec\/(?:volumeName|selector|dataSource)/;
/** Those that still run in the controller manager of a supported version. All others go through the gate. */
const IN_TREE_PROVISIONERS = ['kubernetes.io/host-path', 'kubernetes.io/portworx-volume', 'kubernetes.io/rbd'];
const BINDER_ANNOTATIONS = ['pv.kubernetes.io/bound-by-controller', 'pv.kubernetes.io/migrated-to'];

export const VOLUMES: readonly Entry[] = [
  {
    kinds: ['PersistentVolumeClaim'],
    operations: ['CREATE'],
    text: 'a StatefulSet or Pod asks for a claim with this name and source of data',
    given: ({ after }, { recent }) =>
      expectedObjects(after, recent).some(
        (expected) => !differingPaths(expected, after).some((path) => SOURCE.test(path)),
      ),
  },
  {
    kinds: ['PersistentVolumeClaim'],
    operations: ['UPDATE'],
    changes: {
      fields: ['spec.volumeName', 'spec.storageClassName'],
      annotations: [
        ...BINDER_ANNOTATIONS,
        'pv.kubernetes.io/bind-completed',
        'volume.kubernetes.io/selected-node',
        'volume.kubernetes.io/storage-provisioner',
        'volume.beta.kubernetes.io/storage-provisioner',
      ],
      finalizers: ['kubernetes.io/pvc-protection'],
    },
    text: 'each field is set once, and the volume names this claim',
    when: (claim) => setsOnce(claim, 'spec', 'volumeName') && setsOnce(claim, 'spec', 'storageClassName'),
    given: (claim, { recent }) =>
      keeps(claim, 'spec', 'volumeName') ||
      recent
        .named('persistentvolumes', '', textAt(claim.after, 'spec', 'volumeName'))
        .some((volume) => claimRef(volume, 'uid') === uidOf(claim.after)),
  },
  {
    kinds: ['PersistentVolumeClaim'],
    operations: ['UPDATE'],
    changes: { fields: ['metadata.ownerReferences'] },
    text: 'it follows the retention policy of its StatefulSet',
    given: (claim, { recent }) =>
      recent.all('statefulsets', claim.namespace).some((set) => followsRetention(claim, set)),
  },
  {
    kinds: ['PersistentVolume'],
    operations: ['UPDATE'],
    changes: {
      fields: ['spec.claimRef', 'spec.capacity'],
      annotations: [...BINDER_ANNOTATIONS, 'volume.alpha.kubernetes.io/pre-resize-capacity'],
      finalizers: [
        'kubernetes.io/pv-protection',
        'kubernetes.io/pv-controller',
        'external-provisioner.volume.kubernetes.io/finalizer',
      ],
    },
    text: 'a free volume is bound to a waiting claim; or it is freed because it is recycled, or its claim has another volume',
    given: (volume, others) =>
      keeps(volume, 'spec', 'claimRef') || isVolumeBinding(volume, others) || isVolumeUnbinding(volume, others),
  },
  {
    kinds: ['PersistentVolume'],
    operations: ['CREATE'],
    text: 'its claim waits for an in-tree provisioner',
    given: ({ after, name }, others) =>
      claimsOf(after, others).some(
        (claim) =>
          name === `pvc-${uidOf(claim)}` &&
          others.recent
            .named('storageclasses', '', textAt(claim, 'spec', 'storageClassName'))
            .some((one) => IN_TREE_PROVISIONERS.includes(textAt(one, 'provisioner'))),
      ),
  },
  {
    kinds: ['PersistentVolume'],
    operations: ['DELETE'],
    text: 'its reclaim policy is `Delete`, and its claim is gone or has another volume',
    when: ({ before }) => reclaimPolicyOf(before) === 'Delete' && claimRef(before, 'uid') !== '',
    given: (volume, others) => isClaimGone(volume.before, others) || isClaimBoundElsewhere(volume, others),
  },
  {
    kinds: ['VolumeAttachment'],
    operations: ['CREATE', 'DELETE'],
    text: 'a new one is for a Node that exists',
    given: ({ write, after }, { recent }) =>
      write.operation === 'DELETE' || exists(recent.named('minions', '', textAt(after, 'spec', 'nodeName'))),
  },
  {
    kinds: ['VolumeAttributesClass', 'ResourceClaim'],
    operations: ['UPDATE'],
    changes: { finalizers: ['kubernetes.io/vac-protection', 'resource.kubernetes.io/delete-protection'] },
    text: 'always',
  },
];

const uidOf = (object: JsonObject | undefined): string => textAt(object, 'metadata', 'uid');
const claimRef = (volume: JsonObject, field: string): string => textAt(volume, 'spec', 'claimRef', field);
const reclaimPolicyOf = (volume: JsonObject): string => textAt(volume, 'spec', 'persistentVolumeReclaimPolicy');
const claimPlace = (volume: JsonObject) =>
  ['persistentvolumeclaims', claimRef(volume, 'namespace'), claimRef(volume, 'name')] as const;

const claimsOf = (volume: JsonObject, { recent }: Others): IteratorObject<JsonObject> =>
  recent.named(...claimPlace(volume)).filter((claim) => uidOf(claim) === claimRef(volume, 'uid'));

const isClaimGone = (volume: JsonObject, { cluster }: Others): boolean =>
  uidOf(cluster.get(...claimPlace(volume))) !== claimRef(volume, 'uid');

const isClaimBoundElsewhere = ({ before, name }: Candidate, others: Others): boolean =>
  claimsOf(before, others).some((claim) => !['', name].includes(textAt(claim, 'spec', 'volumeName')));

/** A volume may be reserved for a claim by name. */
function isVolumeBinding(volume: Candidate, others: Others): boolean {
  return (
    ['namespace', 'name', 'uid'].every((field) => setsOnce(volume, 'spec', 'claimRef', field)) &&
    claimsOf(volume.after, others).some((claim) => ['', volume.name].includes(textAt(claim, 'spec', 'volumeName')))
  );
}

/** A retained volume keeps the uid of its deleted claim, so that nobody else gets its data. */
function isVolumeUnbinding(volume: Candidate, others: Others): boolean {
  const { before, after } = volume;
  if (claimRef(before, 'uid') === '' || claimRef(after, 'uid') !== '') return false;
  return (
    isClaimBoundElsewhere(volume, others) || (reclaimPolicyOf(before) === 'Recycle' && isClaimGone(before, others))
  );
}

/** A new owner means deletion with that owner, and anybody can delete a Pod (kubernetes, pkg/controller/statefulset/stateful_set_utils.go). */
function followsRetention(claim: Candidate, set: JsonObject): boolean {
  const setName = textAt(set, 'metadata', 'name');
  const ordinal = listAt(set, 'spec', 'volumeClaimTemplates')
    .map((template) => ordinalIn(claim.before, `${textAt(template, 'metadata', 'name')}-${setName}`))
    .find((found) => found >= 0);
  if (ordinal === undefined) return false;
  const deletes = (event: string): boolean =>
    at(set, 'spec', 'persistentVolumeClaimRetentionPolicy', event) === 'Delete';
  const setReference = ['apps/v1', 'StatefulSet', setName, uidOf(set)];
  return (
    removed(claim, ...OWNERS).every((owner) => ['Pod', 'StatefulSet'].includes(textAt(owner, 'kind'))) &&
    added(claim, ...OWNERS).every((owner) =>
      textAt(owner, 'kind') === 'Pod'
        ? deletes('whenScaled') && !hasOrdinal(set, ordinal)
        : deletes('whenDeleted') &&
          ['apiVersion', 'kind', 'name', 'uid'].every((field, i) => at(owner, field) === setReference[i]),
    )
  );
}
