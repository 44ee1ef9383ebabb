import { beforeEach, test } from 'vitest';
import { objectOf, withMetadata, withSpec } from '../signer.ts';
import {
  claim,
  deletionOf,
  needsRecord,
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
