/** The pods and the claims of a node's replicas. */
import { counted } from '../../../../../src/codec/english.ts';
import { REPLICAS_MAX } from '../../../../../src/governance/replicas.ts';
import type { PersistentVolumeClaim, Pod } from '../../../../../src/kube/objects.ts';
import type { KubeApi } from '../../../core/cluster/kube-api.ts';
import { pollUntil } from '../../../core/terminal/poll.ts';
import type { Terminal } from '../../../core/terminal/terminal.ts';
import { claimNameOf } from '../claim.ts';
import { getObjects } from '../installed.ts';
import { podName, replicaNumbers } from '../objects/replicas.ts';
import { refuse } from '../refuse.ts';
import { isPodReady, START_TIMEOUT_MS } from '../rollout.ts';
import type { NodeSpec } from '../values.ts';

const ALL = replicaNumbers(REPLICAS_MAX);

/** By the number of the replica. */
async function objectsOf<T extends Pod | PersistentVolumeClaim>(
  kube: KubeApi,
  node: NodeSpec,
  kind: string,
  nameOf: (node: NodeSpec, replica: number) => string,
): Promise<ReadonlyMap<number, T>> {
  const found = await getObjects<T>(kube, [kind, `--namespace=${node.namespace}`]);
  return new Map(
    ALL.flatMap((n) => found.filter(({ metadata }) => metadata?.name === nameOf(node, n)).map((one) => [n, one])),
  );
}

export const podsOf = (kube: KubeApi, node: NodeSpec): Promise<ReadonlyMap<number, Pod>> =>
  objectsOf(kube, node, 'pods', podName);

/** Also those of replicas that have left. */
export const allClaimsOf = (kube: KubeApi, node: NodeSpec): Promise<ReadonlyMap<number, PersistentVolumeClaim>> =>
  objectsOf(kube, node, 'persistentvolumeclaims', claimNameOf);

export const isServing = (pod: Pod | undefined): boolean =>
  pod !== undefined && pod.metadata?.deletionTimestamp === undefined && isPodReady(pod);

/** Deletes the claims of these replicas in one request, without waiting. Returns whether there were any. */
export async function deleteClaims(
  terminal: Terminal,
  kube: KubeApi,
  node: NodeSpec,
  isDoomed: (replica: number) => boolean,
): Promise<boolean> {
  const names = [...(await allClaimsOf(kube, node)).keys()].filter(isDoomed).map((n) => claimNameOf(node, n));
  if (names.length === 0) return false;
  terminal.stderr(`deleting ${names.length === 1 ? 'the volume' : 'the volumes'} ${names.join(', ')}\n`);
  const flags = [`--namespace=${node.namespace}`, '--wait=false', '--ignore-not-found'];
  await kube.run(['delete', 'persistentvolumeclaim', ...names, ...flags]);
  return true;
}

/** For replicas that have no pod. They must not start on what an earlier life has left. Throws CLI_NODE. */
export async function removeClaims(
  terminal: Terminal,
  kube: KubeApi,
  node: NodeSpec,
  isDoomed: (replica: number) => boolean,
): Promise<void> {
  if (!(await deleteClaims(terminal, kube, node, isDoomed))) return;
  let left: number | undefined;
  const isGone = async (): Promise<boolean> => {
    left = [...(await allClaimsOf(kube, node)).keys()].find(isDoomed);
    return left === undefined;
  };
  if (!(await pollUntil(terminal, START_TIMEOUT_MS, isGone)))
    refuse(
      `the volume ${claimNameOf(node, left)} is still being deleted`,
      `See which pod uses it: kubectl describe pvc ${claimNameOf(node, left)} -n ${node.namespace}. Then run this command again.`,
    );
}

export async function describeMachines(kube: KubeApi, node: NodeSpec): Promise<string> {
  const pods = [...(await podsOf(kube, node))].flatMap(([n, pod]) => (n < node.values.replicas ? [pod] : []));
  const machines = new Set(pods.map(({ spec }) => spec?.nodeName)).size;
  const where = `${pods.length} replicas run on ${counted(machines, 'machine')}`;
  return machines < pods.length
    ? `warning: ${where}, so the loss of a machine can stop more than one of them\n`
    : `${where}\n`;
}
