/** Everything that can refuse `node scale` before anybody votes. */
import { textAt } from '../../../../../src/change/json.ts';
import { KEY } from '../../../../../src/execution/state-keys.ts';
import { STORE_KEY } from '../../../../../src/modules/store/state-keys.ts';
import type { Session } from '../../../core/chain/session.ts';
import { readDocument } from '../../../../../src/review/chain/state-documents.ts';
import type { KubeApi } from '../../../core/cluster/kube-api.ts';
import { nameOf } from '../../../../../src/review/cluster/objects.ts';
import { ifPermitted } from '../../../../../src/review/cluster/api-status.ts';
import { write } from '../apply.ts';
import { checkOwner } from '../change.ts';
import type { InstalledNode } from '../installed.ts';
import { podName, replicaNumbers } from '../objects/replicas.ts';
import { planNode } from '../plan.ts';
import { refuse } from '../refuse.ts';
import { isDefaultClass, refuseNetworkStorage, STORAGE_CLASSES } from '../storage-class.ts';
import { patched } from '../values.ts';
import { checkMayExec } from './copy.ts';
import type { Membership } from './membership.ts';
import { isServing, podsOf } from './pods.ts';

/** Throws CLI_NODE. */
export async function checkOneCompany({ reader }: Session): Promise<void> {
  if (((await readDocument(reader, KEY.orgs)) ?? []).length > 1)
    refuse(
      'only a chain of one company can have replicas',
      'Nothing was changed. Each company runs one node, and with four companies the chain keeps working if any one node is down.',
    );
}

/** Throws CLI_NODE, CLI_USAGE and CLI_KUBECTL. */
export async function checkScaling(
  { reader }: Session,
  kube: KubeApi,
  node: InstalledNode,
  { validators }: Membership,
  count: number,
): Promise<void> {
  if ((await readDocument(reader, STORE_KEY)) !== undefined)
    refuse('a chain cannot have both replicas and the store', 'Nothing was changed.');
  const wanted = { ...node, values: patched(node.values, { replicas: count }) };
  const pods = await podsOf(kube, node);
  const down = replicaNumbers(count).find((n) => validators.includes(n) && !isServing(pods.get(n)));
  if (down !== undefined)
    refuse(
      `pod ${node.namespace}/${podName(node, down)} is not ready, and the number of replicas can change only while all the remaining replicas are running`,
      'Nothing was changed. `kubectl chain status` says how to fix it.',
    );
  if (count > validators.length) {
    await checkMayExec(kube, node, 0);
    await checkStorage(kube, node);
  }
  const mayDelete = await kube.attempt([
    'auth',
    'can-i',
    'delete',
    'persistentvolumeclaims',
    `--namespace=${node.namespace}`,
  ]);
  if (mayDelete.code !== 0)
    refuse(
      `you are not allowed to delete volumes in the namespace ${node.namespace}`,
      'Nothing was changed. Ask an administrator of that namespace to run this command.',
    );
  if (node.isHelmManaged) return;
  checkOwner(node, wanted.values);
  for (const one of (await planNode(kube, wanted)).writes) await write(kube, one, ['--dry-run=server']);
}

/** The class may have been deleted since the first volume was made. Volumes that somebody has prepared need none. */
async function checkStorage(kube: KubeApi, { values }: InstalledNode): Promise<void> {
  const { storageClassName: name } = values.storage;
  const move = '`kubectl chain node move --storage-class NAME`';
  await refuseNetworkStorage(kube, name, move);
  const classes = await ifPermitted(kube.items(STORAGE_CLASSES));
  if (classes === undefined || classes.some((one) => (name === '' ? isDefaultClass(one) : nameOf(one) === name)))
    return;
  const volumes = await ifPermitted(kube.items('/api/v1/persistentvolumes'));
  if (volumes?.every((one) => textAt(one, 'status', 'phase') !== 'Available') === true)
    refuse(
      `the cluster has no ${name === '' ? 'default StorageClass' : `StorageClass ${name}`}, and each replica needs a volume`,
      `Nothing was changed. Create it, or first run ${move}.`,
    );
}
