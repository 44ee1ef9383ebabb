import { beforeEach, test } from 'vitest';
import type { Plain } from '../../../change/reviews.ts';
import { objectOf, withMetadata, withSpec } from '../signer.ts';
import {
  claim,
  deletionOf,
  expectVerdicts,
  FREE,
  needsRecord,
  NEEDS_RECORD,
  node,
  owned,
  passes,
  pathOf,
  pod,
  signer,
  startSigner,
  store,
  workload,
} from './stored-objects.ts';

beforeEach(() => startSigner());

test('a claim is created for its StatefulSet, and gets an owner only by its retention policy', async () => {
  const set = workload('StatefulSet', { volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: {} }] });
  await needsRecord(claim);
  store(set, pod);
  await passes(claim);
  await needsRecord(withMetadata(claim, { name: 'data-web-1' }), withSpec(claim, { volumeName: 'other' }));
  store(claim);
  await needsRecord(owned(claim, set), owned(claim, pod));
  const deleting = withSpec(set, {
    persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete', whenScaled: 'Delete' },
  });
  store(deleting);
  await passes(owned(claim, set));
  await needsRecord(owned(claim, pod), owned(claim, withMetadata(set, { uid: 'gone' })));
  store(withSpec(deleting, { replicas: 0 }));
  await passes(owned(claim, pod));
});

test('a volume is bound once, and deleted only after its claim', async () => {
  const volume = objectOf('v1', 'PersistentVolume', 'disk', { spec: { persistentVolumeReclaimPolicy: 'Delete' } });
  const [bound, other] = [
    withSpec(volume, { claimRef: claim['metadata'] }),
    withMetadata(claim, { name: 'other', uid: 'other' }),
  ];
  store(claim, other);
  await needsRecord(bound);
  store(volume);
  await passes(bound);
  store(bound);
  await passes(withSpec(claim, { volumeName: 'disk' }));
  await needsRecord(
    volume,
    deletionOf(bound),
    withSpec(other, { volumeName: 'disk' }),
    withSpec(bound, { claimRef: other['metadata'] }),
    withSpec(bound, { hostPath: { path: '/' } }),
  );
  signer.lost(pathOf(claim), 0);
  await passes(deletionOf(bound));
  await needsRecord(volume);
});

const volumeWith = (persistentVolumeReclaimPolicy: string, claimRef?: Plain): Plain =>
  objectOf('v1', 'PersistentVolume', 'disk', { spec: { persistentVolumeReclaimPolicy, claimRef } });
const toClaim: Plain = claim['metadata'];
const boundElsewhere = withSpec(claim, { volumeName: 'other' });

test('a claim gets its class once', async () => {
  const ofClass = (storageClassName: string) => withSpec(claim, { storageClassName });
  await expectVerdicts([claim], {
    'the first class': [FREE, ofClass('fast')],
    'another class': [NEEDS_RECORD, ofClass('slow'), ofClass('fast')],
  });
});

test('a volume is bound only to a claim that waits for it', async () => {
  const bound = volumeWith('Retain', toClaim);
  await expectVerdicts([volumeWith('Retain')], {
    'a claim that names it': [FREE, bound, withSpec(claim, { volumeName: 'disk' })],
    'a claim that has another volume': [NEEDS_RECORD, bound, boundElsewhere],
    'a claim that does not exist': [NEEDS_RECORD, bound],
    'a claim with another uid': [NEEDS_RECORD, bound, withMetadata(claim, { uid: 'other' })],
  });
});

test('P1 a volume is freed or deleted only if its claim cannot need the data', async () => {
  const [recycled, retained] = [volumeWith('Recycle', toClaim), volumeWith('Retain', toClaim)];
  const reserved = volumeWith('Recycle', { ...toClaim, uid: undefined });
  // prettier-ignore
  await expectVerdicts([], {
    'recycled after its claim': [FREE, volumeWith('Recycle'), recycled],
    'recycled while its claim exists': [NEEDS_RECORD, volumeWith('Recycle'), recycled, claim],
    'recycled straight to another claim': [NEEDS_RECORD, volumeWith('Recycle', { ...toClaim, uid: 'other' }), recycled],
    'freed of a reservation': [NEEDS_RECORD, volumeWith('Recycle'), reserved, claim],
    'freed although it is retained': [NEEDS_RECORD, volumeWith('Retain'), retained],
    'freed because its claim has another volume': [FREE, volumeWith('Retain'), retained, boundElsewhere],
    'deleted because its claim has another volume': [FREE, deletionOf(volumeWith('Delete', toClaim)), boundElsewhere],
    'deleted while it is reserved': [NEEDS_RECORD, deletionOf(withSpec(reserved, { persistentVolumeReclaimPolicy: 'Delete' })), claim],
    'deleted although it is retained': [NEEDS_RECORD, deletionOf(retained)],
  });
});

test('only an in-tree provisioner creates a volume, and a volume is attached only to a Node that exists', async () => {
  const provisioned = withMetadata(volumeWith('Delete', toClaim), { name: `pvc-${toClaim['uid']}` });
  const classOf = (provisioner: string) => objectOf('storage.k8s.io/v1', 'StorageClass', 'fast', { provisioner });
  const attachment = (nodeName: string) =>
    objectOf('storage.k8s.io/v1', 'VolumeAttachment', 'a', { spec: { nodeName } });
  await expectVerdicts([node, withSpec(claim, { storageClassName: 'fast' }), classOf('kubernetes.io/host-path')], {
    'a provisioned volume': [FREE, provisioned],
    'with another name': [NEEDS_RECORD, volumeWith('Delete', toClaim)],
    'of an external provisioner': [NEEDS_RECORD, provisioned, classOf('csi.example.com')],
    'an attachment': [FREE, attachment('n')],
    'to an unknown Node': [NEEDS_RECORD, attachment('other')],
    'the deletion of any attachment': [FREE, deletionOf(attachment('other'))],
  });
});
