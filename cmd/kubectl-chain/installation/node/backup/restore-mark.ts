/** While replicas are restored, the first volume is older than the others for a time. To start them then would fork the chain, so the StatefulSet is marked. */
import type { KubeApi } from '../../../core/cluster/kube-api.ts';
import { isBeingRestored, RESTORING_ANNOTATION } from '../../../core/cluster/replica-pods.ts';
import type { InstalledNode } from '../installed.ts';
import { refuse } from '../refuse.ts';
import type { NodeSpec } from '../values.ts';

export async function markRestore(kube: KubeApi, { name, namespace }: NodeSpec, isMarked: boolean): Promise<void> {
  const mark = isMarked ? `${RESTORING_ANNOTATION}=true` : `${RESTORING_ANNOTATION}-`;
  await kube.run(['annotate', `statefulset/${name}`, mark, '--overwrite', `--namespace=${namespace}`]);
}

/** Throws CLI_NODE. */
export function refuseDuringRestore({ name, statefulSet }: InstalledNode): void {
  if (isBeingRestored(statefulSet))
    refuse(
      `a restore of the node ${name} has not finished, so the volumes of its replicas may disagree`,
      'Nothing was changed. Do not start the replicas yourself. Run `kubectl chain node restore` again.',
    );
}
