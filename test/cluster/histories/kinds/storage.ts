import { bytes, maybe, word, type Contents, type Draw } from './kind.ts';
import { CLAIM } from './workloads.ts';

const DRIVER = 'driver.example.com';

const devices = ({ fixed }: Draw) => ({
  devices: { requests: [{ name: 'one', exactly: { deviceClassName: word(fixed), count: maybe(fixed, 2) } }] },
});

/** Volumes and devices. */
export const STORAGE: Contents = {
  PersistentVolumeClaim: ({ fixed, namespace }) => ({ spec: { ...CLAIM, storageClassName: maybe(fixed, namespace) } }),
  PersistentVolume: ({ random, fixed, name, namespace }) => ({
    spec: {
      accessModes: CLAIM.accessModes,
      capacity: { storage: random.pick(['2048Mi', '3Gi']) },
      storageClassName: maybe(fixed, namespace),
      csi: { driver: DRIVER, volumeHandle: name },
      mountOptions: maybe(random, [word(random)]),
    },
  }),
  'StorageClass.storage.k8s.io': ({ random }) => ({
    provisioner: DRIVER,
    allowVolumeExpansion: maybe(random, random.chance(0.5)),
  }),
  'CSIDriver.storage.k8s.io': ({ random }) => ({ spec: { requiresRepublish: maybe(random, random.chance(0.5)) } }),
  'CSINode.storage.k8s.io': ({ random, name }) => ({
    spec: { drivers: random.pick([[], [{ name: DRIVER, nodeID: name }]]) },
  }),
  'CSIStorageCapacity.storage.k8s.io': ({ random }) => ({ storageClassName: 'none', capacity: bytes(random) }),
  'VolumeAttachment.storage.k8s.io': ({ name }) => ({
    spec: { attacher: DRIVER, nodeName: name, source: { persistentVolumeName: name } },
  }),
  'VolumeAttributesClass.storage.k8s.io': ({ fixed }) => ({ driverName: DRIVER, parameters: { tier: word(fixed) } }),
  'DeviceClass.resource.k8s.io': ({ random }) => ({
    spec: { config: maybe(random, [{ opaque: { driver: DRIVER, parameters: { z: word(random), a: [1.5, null] } } }]) },
  }),
  'ResourceClaim.resource.k8s.io': (draw) => ({ spec: devices(draw) }),
  'ResourceClaimTemplate.resource.k8s.io': (draw) => ({ spec: { spec: devices(draw) } }),
  'ResourceSlice.resource.k8s.io': ({ random, name }) => ({
    spec: {
      driver: DRIVER,
      allNodes: true,
      pool: { name, generation: random.below(9), resourceSliceCount: 1 },
      devices: maybe(random, [{ name: word(random), capacity: { memory: { value: bytes(random) } } }]),
    },
  }),
};
