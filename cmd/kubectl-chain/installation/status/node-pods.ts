/** Asks the API server about the pods of a chain whose nodes do not answer, as far as this user may read. */
import { distinctProblems, type Problem } from '../../../../src/client/problems/problem.ts';
import { say } from '../../../../src/text/sentence.ts';
import type { PersistentVolumeClaim, Pod, StatefulSet } from '../../../../src/kube/objects.ts';
import { quorumOf } from '../../../../src/math/quorum.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { REPLICAS_ANNOTATION } from '../../core/cluster/replica-pods.ts';
import { ifReadable } from '../../../../src/review/cluster/api-status.ts';
import { outageCause, RESTORE_FROM_SURVIVOR, withoutQuorum, type NodeFacts } from './outage-cause.ts';

interface Named {
  readonly metadata?: { readonly name?: string };
}

interface Warning {
  readonly involvedObject?: { readonly uid?: string };
  readonly lastTimestamp?: string | null;
  readonly reason?: string;
  readonly message?: string;
}

const NODES = 'labelSelector=app.kubernetes.io/name%3Dkubectl-chain,app.kubernetes.io/instance';

/** Where the nodes are, by the last verified state or else the genesis. */
export interface KnownNodes {
  readonly validators: readonly { readonly org: string; readonly apiUrl: string }[];
  readonly clusters: readonly { readonly chainNamespace?: string | undefined }[];
}

/** Undefined for a node that is not behind a Service. */
export const namespaceOfNode = (node: { readonly apiUrl: string } | undefined): string | undefined =>
  /\.([a-z0-9-]+)\.svc[.:]/.exec(node?.apiUrl ?? '')?.[1];

/** Where the chain's pods run, if it has any. */
export function namespaceOfNodes({ validators, clusters }: KnownNodes): string {
  return validators.map(namespaceOfNode).find(Boolean) ?? clusters[0]?.chainNamespace ?? 'chain';
}

/**
 * Why the nodes or replicas of the namespace are down; undefined if it has none. `orgs`: those whose Service shows that they should have a pod, even if
 * nothing else is left of it. Throws CLI_KUBECTL if the pods cannot be listed.
 */
export async function nodeCauses(
  kube: KubeApi,
  namespace: string,
  orgs: readonly string[],
  nowMs: number,
): Promise<readonly Problem[] | undefined> {
  const pods = await kube.items<Pod>(pathIn(namespace, `pods?${NODES}`));
  const [{ sets, factsOf }, services] = await Promise.all([
    readSurroundings(kube, namespace, pods),
    Promise.all(orgs.map((org) => ifReadable(kube.get(pathIn(namespace, `services/${org}`))))),
  ]);
  const names = new Set([
    ...pods.flatMap(({ metadata }) => /^(.+)-0$/.exec(metadata?.name ?? '')?.[1] ?? []),
    ...(sets ?? []).map(({ metadata }) => metadata.name),
    ...orgs.filter((_, i) => services[i] !== undefined),
  ]);
  if (names.size === 0) return undefined;
  return [...names].sort().flatMap((name) => {
    const replicas = Number(named(sets, name)?.metadata.annotations?.[REPLICAS_ANNOTATION] ?? 1);
    const causes = Array.from({ length: replicas }, (_, replica) =>
      outageCause(factsOf(name, replica, replicas), nowMs),
    );
    const hasQuorum = causes.filter((one) => one === undefined).length >= quorumOf(replicas);
    const otherwise = say`If too many volumes are lost for that, ${RESTORE_FROM_SURVIVOR}. If no replica has survived, restore your newest backup`;
    // A StatefulSet that is scaled to zero is the cause for all of its pods.
    const found = distinctProblems(causes.filter((one) => one !== undefined));
    return found.map((one) => (hasQuorum ? one : withoutQuorum(one, otherwise)));
  });
}

export interface ReplicaPod {
  readonly pod: string | undefined;
  readonly machine: string | undefined;
  /** Undefined if the pod is ready. */
  readonly outage: Problem | undefined;
}

/** `pods` is by the number of the replica, and `leftPods` names those beyond. Undefined if the namespace has none, as in another cluster. Throws CLI_KUBECTL. */
export async function replicaPods(
  kube: KubeApi,
  namespace: string,
  name: string,
  replicas: number,
  nowMs: number,
): Promise<{ readonly pods: readonly ReplicaPod[]; readonly leftPods: readonly string[] } | undefined> {
  const pods = await kube.items<Pod>(pathIn(namespace, `pods?${NODES}`));
  const own = Array.from({ length: replicas }, (_, replica) => named(pods, `${name}-${replica}`) ?? undefined);
  if (own.every((pod) => pod === undefined)) return undefined;
  const isSound = own.every((pod) => pod && outageCause({ name, namespace, pod }, nowMs) === undefined);
  const surroundings = isSound ? undefined : await readSurroundings(kube, namespace, pods);
  const leftPods = pods.flatMap(({ metadata: { name: podName = '', deletionTimestamp } = {} }) => {
    const [, owner, replica] = /^(.+)-(\d)$/.exec(podName) ?? [];
    return owner === name && Number(replica) >= replicas && deletionTimestamp === undefined ? [podName] : [];
  });
  const found = own.map((pod, replica) => ({
    pod: pod?.metadata?.name,
    machine: pod?.spec?.nodeName,
    outage: surroundings && outageCause(surroundings.factsOf(name, replica, replicas), nowMs),
  }));
  return { pods: found, leftPods };
}

const pathIn = (namespace: string, path: string, group = 'api'): string =>
  `/${group}/v1/namespaces/${namespace}/${path}`;

/** What else may explain why one of these pods does not serve. */
async function readSurroundings(kube: KubeApi, namespace: string, pods: readonly Pod[]) {
  const [sets, claims, configMaps, warnings] = await Promise.all([
    ifReadable(kube.items<StatefulSet>(pathIn(namespace, `statefulsets?${NODES}`, 'apis/apps'))),
    ifReadable(kube.items<PersistentVolumeClaim>(pathIn(namespace, 'persistentvolumeclaims'))),
    ifReadable(kube.items<Named>(pathIn(namespace, 'configmaps'))),
    ifReadable(kube.items<Warning>(pathIn(namespace, 'events?fieldSelector=type%3DWarning'))),
  ]);
  const factsOf = (name: string, replica: number, replicas: number): NodeFacts => {
    const [pod, set] = [named(pods, `${name}-${replica}`) ?? undefined, named(sets, name)];
    const uid = (pod ?? set)?.metadata?.uid;
    const warning = warnings
      ?.filter(({ involvedObject }) => involvedObject?.uid === uid)
      .toSorted((a, b) => (a.lastTimestamp ?? '').localeCompare(b.lastTimestamp ?? ''))
      .at(-1);
    const volume = pod?.spec?.volumes?.find((one) => one.name === 'data')?.persistentVolumeClaim;
    const isMoving = Boolean(named(configMaps, `${name}-move`));
    const claim = volume && named(claims, volume.claimName);
    return { name, namespace, replica, replicas, pod, set, claim, warning, isMoving };
  };
  return { sets, factsOf };
}

/** Null if the list lacks it, undefined if there is no list. */
const named = <T extends Named>(objects: readonly T[] | undefined, name: string): T | null | undefined =>
  objects && (objects.find(({ metadata }) => metadata?.name === name) ?? null);
