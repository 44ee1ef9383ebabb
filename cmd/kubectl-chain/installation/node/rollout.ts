/** Waits for pods, and says why one does not start. */
import type { Pod, StatefulSet } from '../../../../src/kube/objects.ts';
import type { ObjectMeta } from '../../../../src/types/kubernetes.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { pollUntil } from '../../core/terminal/poll.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { conditionOf, containersOf } from '../../core/cluster/replica-pods.ts';
import { getObjects } from './installed.ts';
import { podName, replicaNumbers, replicasOf } from './objects/replicas.ts';
import { refuse } from './refuse.ts';

/** The cluster may have to create a machine and a volume, and pull the image. */
export const START_TIMEOUT_MS = 300_000;
const CONTROLLER_TIMEOUT_MS = 60_000;
const REVISION_LABEL = 'controller-revision-hash';
const FATAL_REASON = /Image|CrashLoopBackOff|ContainerError/;
/** Other errors of a container's configuration can pass, such as a kubelet's cache of Secrets that is not filled yet. */
const MISSING_SOURCE = /not found|couldn't find key/;

type Named = Pick<ObjectMeta, 'name' | 'namespace'>;

export const isPodReady = (pod: Pod): boolean => conditionOf(pod, 'Ready')?.status === 'True';

/** A pod that is missing or terminating is neither updated nor outdated. */
interface Rollout {
  readonly name: string;
  readonly updated?: Pod;
  readonly outdated?: Pod;
}

export interface Rollouts {
  readonly set: StatefulSet;
  /** By the number of the replica. */
  readonly pods: readonly Rollout[];
}

export const isUp = ({ updated, outdated }: Rollout): boolean =>
  [updated, outdated].some((pod) => pod && isPodReady(pod));

/** The pods of a StatefulSet. Undefined until the controller has seen the newest template. */
export async function rolloutsOf(kube: KubeApi, { name, namespace }: Named): Promise<Rollouts | undefined> {
  const get = (targets: readonly string[]) => getObjects(kube, [...targets, `--namespace=${namespace}`]);
  const found = [...(await get([`statefulset/${name}`, `pod/${name}-0`]))];
  const set = found.find(({ kind }) => kind === 'StatefulSet') as StatefulSet | undefined;
  if (set === undefined || set.status?.observedGeneration !== set.metadata.generation) return undefined;
  const names = replicaNumbers(Math.min(replicasOf(set), set.spec?.replicas || 1)).map((n) => podName({ name }, n));
  if (names.length > 1) found.push(...(await get(names.slice(1).map((pod) => `pod/${pod}`))));
  const pods = names.map((own): Rollout => {
    const pod = found.find(({ kind, metadata }) => kind === 'Pod' && metadata.name === own) as Pod | undefined;
    if (pod === undefined || pod.metadata?.deletionTimestamp !== undefined) return { name: own };
    const isUpdated = pod.metadata?.labels?.[REVISION_LABEL] === set.status?.updateRevision;
    return isUpdated ? { name: own, updated: pod } : { name: own, outdated: pod };
  });
  return { set, pods };
}

/** The first pod, which is the only one without replicas. */
export const rolloutOf = async (kube: KubeApi, set: Named): Promise<Rollout | undefined> =>
  (await rolloutsOf(kube, set))?.pods[0];

/** With the feature MaxUnavailableStatefulSet, Kubernetes never replaces an outdated pod that is not ready, as after a wrong image. */
export async function replaceStuckPod(terminal: Terminal, kube: KubeApi, set: Named): Promise<void> {
  await pollUntil(terminal, CONTROLLER_TIMEOUT_MS, async () => {
    const rollouts = await rolloutsOf(kube, set);
    if (rollouts !== undefined) await deleteStuckPods(kube, set, rollouts.pods);
    return rollouts !== undefined;
  });
}

/** Deletes the outdated pods that are not ready. Returns false if there are none. */
export async function deleteStuckPods(kube: KubeApi, { namespace }: Named, pods: readonly Rollout[]): Promise<boolean> {
  // A replica that only lags may still be needed for the quorum while another one restarts.
  const isRestarting = pods.some(isUp) && pods.some((pod) => pod.outdated === undefined && !isUp(pod));
  const stuck = pods.filter(
    ({ outdated }) => outdated && !isPodReady(outdated) && (!isRestarting || failureOf(outdated) !== undefined),
  );
  for (const { name, outdated } of stuck) {
    // By its revision, because its successor has the same name.
    const selectors = [
      `--selector=${REVISION_LABEL}=${outdated?.metadata?.labels?.[REVISION_LABEL]}`,
      `--field-selector=metadata.name=${name}`,
    ];
    await kube.run(['delete', 'pod', ...selectors, `--namespace=${namespace}`, '--wait=false', '--ignore-not-found']);
  }
  return stuck.length > 0;
}

/** Why a container will not start, however long one waits. */
export function failureOf(pod: Pod | undefined): string | undefined {
  for (const { state, lastState, restartCount } of containersOf(pod)) {
    const { reason = '', message = '' } = state?.waiting ?? {};
    if (reason === 'CreateContainerConfigError' && MISSING_SOURCE.test(message)) return `${reason}: ${message}`;
    const exit = state?.terminated ?? lastState?.terminated;
    const hasFailed = (state?.terminated?.exitCode ?? 0) !== 0 && (pod?.status?.phase === 'Failed' || restartCount > 0);
    if (hasFailed || FATAL_REASON.test(reason))
      return exit === undefined
        ? `${reason}: ${message}`
        : `${exit.reason}: ${exit.message?.trim() ?? `exit code ${exit.exitCode}`}`;
  }
  return undefined;
}

/** The last warning of Kubernetes about objects with this name, as the end of a sentence. */
export async function lastWarning(kube: KubeApi, { name, namespace }: Named): Promise<string> {
  const args = ['events', `--namespace=${namespace}`, `--field-selector=type=Warning,involvedObject.name=${name}`];
  const last = (await getObjects<{ readonly message: string }>(kube, args).catch(() => [])).at(-1);
  return last === undefined ? '' : `: ${last.message}`;
}

const remedyFor = (name: string, namespace = ''): string =>
  `See \`kubectl describe pod ${name} -n ${namespace}\` and \`kubectl chain status\`.`;

/** Throws CLI_NODE if a pod with the newest template will never start. */
export function refuseFailed({ namespace }: Named, pods: readonly Rollout[]): void {
  for (const { name, updated } of pods) {
    const failure = failureOf(updated);
    if (failure !== undefined)
      refuse(`pod ${namespace}/${name} does not start: ${failure}`, remedyFor(name, namespace));
  }
}

export async function refuseLate(
  kube: KubeApi,
  set: Named,
  pod: Rollout | undefined,
  timeoutMs: number,
): Promise<never> {
  const { namespace = '' } = set;
  const name = pod?.name ?? podName(set, 0);
  const reason = await lastWarning(kube, pod?.updated === undefined ? set : { name, namespace });
  return refuse(
    `pod ${namespace}/${name} is not ready after ${timeoutMs / 1000} s${reason}`,
    remedyFor(name, namespace),
  );
}

/** Returns when all pods of a StatefulSet have the newest template, and are ready. `timeoutMs` is for each. Throws CLI_NODE. */
export async function untilReady(
  terminal: Terminal,
  kube: KubeApi,
  set: Named,
  timeoutMs = START_TIMEOUT_MS,
): Promise<void> {
  let awaited: readonly Rollout[] | undefined;
  let fewest = Infinity;
  const hasAdvanced = async (): Promise<boolean> => {
    // A lost request says nothing about the pods.
    const { pods } = (await rolloutsOf(kube, set).catch(() => undefined)) ?? {};
    if (pods === undefined) return false;
    refuseFailed(set, pods);
    awaited = pods.filter(({ updated }) => updated === undefined || !isPodReady(updated));
    if (awaited.length >= Math.min(fewest, pods.length)) return false;
    fewest = awaited.length;
    return true;
  };
  while (fewest > 0)
    if (!(await pollUntil(terminal, timeoutMs, hasAdvanced)))
      await refuseLate(kube, set, awaited?.find((pod) => !isUp(pod)) ?? awaited?.at(-1), timeoutMs);
}
