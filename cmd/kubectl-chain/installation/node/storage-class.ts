import { textAt } from '../../../../src/change/json.ts';
import type { Json } from '../../../../src/types/json.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { nameOf } from '../../../../src/review/cluster/objects.ts';
import { ifPermitted } from '../../../../src/review/cluster/api-status.ts';
import { refuse } from './refuse.ts';

export const STORAGE_CLASSES = '/apis/storage.k8s.io/v1/storageclasses';

/** Drivers that serve only NFS or SMB. */
const NETWORK_DRIVER = /nfs|smb|cifs|\befs\b|filestore|file\.csi\.azure|azure-file|\bnas(plugin)?\.csi|\bfss\.csi/i;
/** How the drivers that also serve block devices say so, in parameters and mount options. */
const NETWORK_OPTION =
  /^((protocol|(.*\/)?fstype)=(nfs|smb|cifs)|nfsvers=|backendType=(ontap-nas|azure-netapp-files))/i;

interface StorageClass {
  readonly provisioner?: string;
  readonly parameters?: Readonly<Record<string, string>>;
  readonly mountOptions?: readonly string[];
}

const driverOf = (volume: Json): string => textAt(volume, 'spec', 'csi', 'driver');
export const isDefaultClass = (one: Json): boolean =>
  textAt(one, 'metadata', 'annotations', 'storageclass.kubernetes.io/is-default-class') === 'true';

/** Empty for a user who may not list them. */
async function itemsAt(kube: KubeApi, path: string): Promise<readonly Json[]> {
  return (await ifPermitted(kube.items(path))) ?? [];
}

/** Without a name, the default. Of several defaults, Kubernetes takes the newest. */
function chosenIn(classes: readonly Json[], name: string | undefined): Json | undefined {
  if (name !== undefined && name !== '') return classes.find((one) => nameOf(one) === name);
  const created = (one: Json): string => textAt(one, 'metadata', 'creationTimestamp');
  return classes.filter(isDefaultClass).toSorted((a, b) => created(b).localeCompare(created(a)))[0];
}

async function isNetworkClass(kube: KubeApi, one: Json): Promise<boolean> {
  const { provisioner = '', parameters = {}, mountOptions = [] } = one as StorageClass;
  if (provisioner === 'kubernetes.io/no-provisioner') {
    const free = (await itemsAt(kube, '/api/v1/persistentvolumes')).filter(
      (volume) =>
        textAt(volume, 'spec', 'storageClassName') === nameOf(one) && !textAt(volume, 'spec', 'claimRef', 'uid'),
    );
    return free.some((volume) => textAt(volume, 'spec', 'nfs', 'server') || NETWORK_DRIVER.test(driverOf(volume)));
  }
  const options = [...Object.entries(parameters).map((pair) => pair.join('=')), ...mountOptions];
  return NETWORK_DRIVER.test(provisioner) || options.some((option) => NETWORK_OPTION.test(option));
}

/** LMDB maps its file into memory and locks it, and a network file system breaks both without an error. `option` chooses another class. Throws CLI_NODE. */
export async function refuseNetworkStorage(
  kube: KubeApi,
  name: string | undefined,
  option = '--storage-class',
): Promise<void> {
  const classes = await itemsAt(kube, STORAGE_CLASSES);
  const chosen = chosenIn(classes, name);
  if (chosen === undefined || !(await isNetworkClass(kube, chosen))) return;
  const others = [];
  for (const one of classes) if (one !== chosen && !(await isNetworkClass(kube, one))) others.push(nameOf(one));
  refuse(
    `the StorageClass ${nameOf(chosen)} has NFS or SMB volumes, on which the node's database does not work`,
    `Nothing was changed. Choose local or block storage with ${option}; the cluster has: ${others.join(', ') || 'none'}.`,
  );
}
