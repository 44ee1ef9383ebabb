import { mkdirSync } from 'node:fs';
import { join } from 'node:path';

/** The manifest of the default StorageClass `local`, and of volumes that need no provisioner, for the machine in `dir`. */
export function localVolumes(dir: string, count: number): string {
  const storageClass = {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name: 'local', annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
    provisioner: 'kubernetes.io/no-provisioner',
    allowVolumeExpansion: true,
    volumeBindingMode: 'WaitForFirstConsumer',
  };
  const node = { key: 'kubernetes.io/hostname', operator: 'In', values: ['node1'] };
  const volumes = Array.from({ length: count }, (_, i) => {
    const name = `volume${i}`;
    mkdirSync(join(dir, 'lib', 'volumes', name), { recursive: true });
    return {
      apiVersion: 'v1',
      kind: 'PersistentVolume',
      metadata: { name },
      spec: {
        // More than a node asks for, so that its claim can grow without a driver.
        capacity: { storage: '20Gi' },
        accessModes: ['ReadWriteOnce'],
        storageClassName: 'local',
        local: { path: `/var/lib/volumes/${name}` },
        nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [node] }] } },
      },
    };
  });
  return JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [storageClass, ...volumes] });
}
