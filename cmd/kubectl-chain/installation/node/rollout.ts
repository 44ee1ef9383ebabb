/** Waits for pods, and says why one does not start. */
import type { Pod, StatefulSet } from '../../../../src/kube/objects.ts';
import type { ObjectMeta } from '../../../../src/types/kubernetes.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { pollUntil } from '../../core/terminal/poll.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { conditionOf } from '../status/outage-cause.ts';
import { getObjects } from './installed.ts';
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

/** The pod of a StatefulSet, unless it is terminating. Undefined until the controller has seen the newest template. */
export async function rolloutOf(
  kube: KubeApi,
  { name, namespace }: Named,
): Promise<{ readonly updated?: Pod; readonly outdated?: Pod } | undefined> {
  const found = await getObjects(kube, [`statefulset/${name}`, `pod/${name}-0`, `--namespace=${namespace}`]);
  const [set, pod] = ['StatefulSet', 'Pod'].map((kind) => found.find((one) => one.kind === kind)) as [
    StatefulSet?,
    Pod?,
  ];
  if (set === undefined || set.status?.observedGeneration !== set.metadata.generation) return undefined;
  if (pod === undefined || pod.metadata?.deletionTimestamp !== undefined) return {};
  return pod.metadata?.labels?.[REVISION_LABEL] === set.status?.updateRevision ? { updated: pod } : { outdated: pod };
}

/** With the feature MaxUnavailableStatefulSet, Kubernetes never replaces an outdated pod that is not ready, as after a wrong image. */
export async function replaceStuckPod(terminal: Terminal, kube: KubeApi, set: Named): Promise<void> {
  await pollUntil(terminal, CONTROLLER_TIMEOUT_MS, async () => {
    const rollout = await rolloutOf(kube, set);
    if (rollout?.outdated !== undefined && !isPodReady(rollout.outdated)) {
      // By its revision, because its successor has the same name.
      const selector = `--selector=${REVISION_LABEL}=${rollout.outdated.metadata?.labels?.[REVISION_LABEL]}`;
      await kube.run(['delete', 'pod', selector, `--namespace=${set.namespace}`, '--wait=false', '--ignore-not-found']);
    }
    return rollout !== undefined;
  });
}

/** Why a container will not start, however long one waits. */
export function failureOf(pod: Pod | undefined): string | undefined {
  const { initContainerStatuses = [], containerStatuses = [], phase } = pod?.status ?? {};
  for (const { state, lastState, restartCount } of [...initContainerStatuses, ...containerStatuses]) {
    const { reason = '', message = '' } = state?.waiting ?? {};
    if (reason === 'CreateContainerConfigError' && MISSING_SOURCE.test(message)) return `${reason}: ${message}`;
    const exit = state?.terminated ?? lastState?.terminated;
    const hasFailed = (state?.terminated?.exitCode ?? 0) !== 0 && (phase === 'Failed' || restartCount > 0);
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

/** Returns when the pod of a StatefulSet has the newest template, and is ready. Throws CLI_NODE. */
export async function untilReady(
  terminal: Terminal,
  kube: KubeApi,
  set: Named,
  timeoutMs = START_TIMEOUT_MS,
): Promise<void> {
  const { namespace = '' } = set;
  const name = `${set.name}-0`;
  const remedy = `See \`kubectl describe pod ${name} -n ${namespace}\` and \`kubectl chain status\`.`;
  let pod: Pod | undefined;
  const isInTime = await pollUntil(terminal, timeoutMs, async () => {
    // A lost request says nothing about the pod.
    pod = (await rolloutOf(kube, set).catch(() => undefined))?.updated;
    const failure = failureOf(pod);
    if (failure !== undefined) refuse(`pod ${namespace}/${name} does not start: ${failure}`, remedy);
    return pod !== undefined && isPodReady(pod);
  });
  if (isInTime) return;
  const reason = await lastWarning(kube, pod === undefined ? set : { name, namespace });
  refuse(`pod ${namespace}/${name} is not ready after ${timeoutMs / 1000} s${reason}`, remedy);
}
