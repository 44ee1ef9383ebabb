/** Makes the kubelet update the files of a node's pods now, instead of up to a minute later. */
import { randomUUID } from 'node:crypto';
import { isHeld } from '../../../core/installed-gate/writes.ts';
import { isChainError } from '../../../../../src/errors/chain-error.ts';
import type { KubeApi } from '../../../core/cluster/kube-api.ts';
import { podName, replicaNumbers } from '../objects/replicas.ts';
import type { NodeSpec } from '../values.ts';

/** Any change of a pod has this effect, and an annotation restarts nothing. If it fails, the files only come later. */
export async function refreshFiles(kube: KubeApi, node: NodeSpec): Promise<void> {
  const annotation = `kubectl-chain.dev/refresh=${randomUUID()}`;
  await Promise.all(
    replicaNumbers(node.values.replicas).map((replica) => {
      const pod = [`pod/${podName(node, replica)}`, `--namespace=${node.namespace}`];
      return writeUnlessGoverned(kube, ['annotate', ...pod, '--overwrite', annotation]);
    }),
  );
}

/** Returns why it was not written. */
export async function writeUnlessGoverned(kube: KubeApi, args: readonly string[]): Promise<string | undefined> {
  try {
    if (await isHeld(kube, { args })) return 'it needs votes';
    await kube.run(args);
    return undefined;
  } catch (error) {
    if (!isChainError(error, 'CLI_KUBECTL')) throw error;
    return error.payload.reason;
  }
}
