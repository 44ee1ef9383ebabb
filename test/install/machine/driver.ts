import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Machine } from './machine.ts';

const apiVersion = 'rbac.authorization.k8s.io/v1';
const metadata = { name: 'driver' };
const items = [
  { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'network' } },
  { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { ...metadata, namespace: 'network' } },
  {
    apiVersion,
    kind: 'ClusterRole',
    metadata,
    rules: [
      { apiGroups: [''], resources: ['serviceaccounts/token'], resourceNames: ['driver'], verbs: ['create'] },
      {
        apiGroups: ['storage.k8s.io'],
        resources: ['volumeattachments', 'volumeattachments/status'],
        verbs: ['get', 'patch'],
      },
    ],
  },
  {
    apiVersion,
    kind: 'ClusterRoleBinding',
    metadata,
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', ...metadata },
    subjects: [{ kind: 'ServiceAccount', ...metadata, namespace: 'network' }],
  },
  {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'VolumeAttachment',
    metadata: { name: 'disk' },
    spec: { attacher: 'disk.example', nodeName: 'node1', source: { persistentVolumeName: 'disk' } },
  },
];

interface Driver {
  /** No pod starts before this. */
  readonly resume: () => void;
  /** The CNI arguments of the pods that it has served. */
  readonly served: () => Promise<string>;
  readonly remove: () => void;
}

/** Makes every new pod of the machine in `dir` depend on `driver.sh`, which begins paused. */
export async function installDriver(machine: Machine, dir: string): Promise<Driver> {
  writeFileSync(join(dir, 'driver.json'), JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  await machine.must('kubectl', 'apply', '--filename=driver.json');
  const paused = join(dir, 'driver-paused');
  writeFileSync(paused, '');
  // containerd uses the first file by name, and reads it at once.
  const network = join(dir, 'etc', 'cni', '05-driver.conflist');
  const plain = readFileSync(join(dir, 'etc', 'cni', '10-pods.conflist'), 'utf8');
  writeFileSync(`${network}.new`, plain.replace('"type": "bridge"', '"type": "driver.sh"'));
  renameSync(`${network}.new`, network);
  return {
    resume: () => rmSync(paused),
    served: () => machine.must('kubectl', 'get', 'volumeattachment/disk', '--output=jsonpath={.status}'),
    remove: () => [paused, network].forEach((file) => rmSync(file, { force: true })),
  };
}
