/** Reads how a Job for backups has ended, or why it is stuck. `check` and the trial share this. */
import { fault, onNode, SEE_STATUS, type Problem } from '../../../../src/client/problems/problem.ts';
import { command, say } from '../../../../src/text/sentence.ts';
import { listAt, textAt } from '../../../../src/change/json.ts';
import type { CronJob, Job, Pod } from '../../../../src/kube/objects.ts';
import type { Json } from '../../../../src/types/json.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { humanDuration } from '../../../../src/text/durations.ts';
import { ifReadable } from '../../../../src/review/cluster/api-status.ts';
import { conditionOf, containersOf } from '../../core/cluster/replica-pods.ts';
import { rcloneProblem } from './rclone-error.ts';

/** A new pod may wait this long for its volume to be bound, or for a kubelet's cache to fill. */
const PATIENCE_MS = 30_000;
/** Later than this, a Job that has not started is stuck, even if Kubernetes gives no reason or promises a machine. */
const START_MAX_MS = 900_000;
const SETTINGS_ANNOTATION = 'kubectl-chain.dev/configuration';
/** Events that outdate earlier warnings: an autoscaler or Karpenter is adding a machine, or the kubelet has got as far as the images. */
const PROGRESS = ['TriggeredScaleUp', 'Nominated', 'Pulling', 'Pulled'];

const USE_CLAIM = say`The archive waits on the machine's disk, of which GKE Autopilot gives a pod 1 GiB. Create a PersistentVolumeClaim with room for three archives, and run: ${onNode('set backup.claim=CLAIM backup.keep=2')}`;

export interface Uploader {
  readonly kube: KubeApi;
  readonly namespace: string;
  /** Undefined without a Secret, and for a user who may not read it. */
  readonly rclone?: { readonly config: string; readonly changedMs: number } | undefined;
  /** A Secret or a ServiceAccount without which no run can start. */
  readonly missing?: Problem | undefined;
}

/** Has neither `archiveMs` nor `problem` while the Job is running. */
export interface Run {
  readonly hasSucceeded: boolean;
  /** When the newest archive at the destination was written. The pod tells this, as long as it exists. */
  readonly archiveMs?: number | undefined;
  readonly problem?: Problem | undefined;
}

export const msOf = (time: string | undefined): number => Date.parse(time ?? '') || 0;

/** A checksum of the settings of the upload. */
export const settingsOf = (job: Pick<Job, 'spec'> | undefined): string | undefined =>
  job?.spec?.template.metadata?.annotations?.[SETTINGS_ANNOTATION];

export const cronJobPath = (namespace: string, name: string, replicas: number): string =>
  `/apis/batch/v1/namespaces/${namespace}/cronjobs/${name}-${replicas > 1 ? 'backup' : 'upload'}`;

/** Undefined if its runs can show that an archive has arrived. */
export function cronJobProblem(cronJob: CronJob | undefined): Problem | undefined {
  if (cronJob === undefined)
    return fault('upload-missing', 'The CronJob for the upload does not exist.', onNode('upgrade'));
  const { name, namespace } = cronJob.metadata ?? {};
  if (cronJob.spec?.suspend !== true) return undefined;
  return fault(
    'upload-suspended',
    `The CronJob ${name} is suspended.`,
    command(`kubectl patch cronjob ${name} -n ${namespace} -p '{"spec":{"suspend":false}}'`),
  );
}

export async function readUploader(kube: KubeApi, namespace: string, job: Pick<Job, 'spec'>): Promise<Uploader> {
  const { serviceAccountName: account = 'default', volumes = [] } = job.spec?.template.spec ?? {};
  const secretName = volumes.find(({ name }) => name === 'rclone')?.secret?.secretName;
  // Null if it does not exist, and undefined if the user may not know.
  const read = (path: string) =>
    ifReadable(kube.get(`/api/v1/namespaces/${namespace}/${path}`).then((one) => one ?? null));
  const [serviceAccount, secret] = await Promise.all([
    read(`serviceaccounts/${encodeURIComponent(account)}`),
    secretName === undefined ? undefined : read(`secrets/${encodeURIComponent(secretName)}`),
  ]);
  const lacking = (what: string, create: string): Uploader => ({
    kube,
    namespace,
    missing: fault(
      'upload-lacks',
      `The ${what} that the upload needs does not exist.`,
      command(`kubectl create ${create} -n ${namespace}`),
    ),
  });
  if (secret === null) return lacking(`Secret ${secretName}`, `secret generic ${secretName} --from-file rclone.conf`);
  if (serviceAccount === null) return lacking(`ServiceAccount ${account}`, `serviceaccount ${account}`);
  const config = Buffer.from(textAt(secret, 'data', 'rclone.conf'), 'base64').toString();
  return { kube, namespace, rclone: secret && { config, changedMs: dataChangedMs(secret) } };
}

function dataChangedMs(secret: Json): number {
  const writers = listAt(secret, 'metadata', 'managedFields').filter((one) => JSON.stringify(one).includes('"f:data"'));
  return Math.max(
    ...[textAt(secret, 'metadata', 'creationTimestamp'), ...writers.map((one) => textAt(one, 'time'))].map(msOf),
  );
}

/** The newest first. Undefined if the user may not list them. */
export async function podsOf({ kube, namespace }: Uploader, job: Job): Promise<readonly Pod[] | undefined> {
  const path = `/api/v1/namespaces/${namespace}/pods?labelSelector=controller-uid%3D${job.metadata?.uid}`;
  return (await ifReadable(kube.items<Pod>(path)))?.toSorted(newestFirst);
}

export const newestFirst = (a: Job | Pod, b: Job | Pod): number =>
  msOf(b.metadata?.creationTimestamp) - msOf(a.metadata?.creationTimestamp);

/** `ageMs`: how long ago the Job was created. */
export async function readRun(uploader: Uploader, job: Job, ageMs: number): Promise<Run> {
  const pods = await podsOf(uploader, job);
  const condition = (type: string) => job.status?.conditions?.find((one) => one.type === type && one.status === 'True');
  // An injected sidecar may keep the pod running after its last step.
  const [archiveMs] = (pods ?? [])
    .flatMap(containersOf)
    .filter(({ name, state }) => ['confirm', 'report'].includes(name) && state?.terminated?.exitCode === 0)
    .map(({ state }) => msOf(state?.terminated?.message))
    .filter((ms) => ms > 0);
  if (archiveMs !== undefined) return { hasSucceeded: true, archiveMs };
  const remedy = command(`kubectl describe job ${job.metadata?.name} -n ${uploader.namespace}`);
  if (condition('Complete') !== undefined) {
    // The last step fails without a recent archive, so the Job is evidence even after its pod has been removed.
    if (!pods?.some(({ status }) => status?.phase === 'Succeeded')) return { hasSucceeded: true };
    return {
      hasSucceeded: false,
      problem: fault('nothing-arrived', 'The upload finished, but no backup arrived at the destination.', remedy),
    };
  }
  const failed = condition('Failed');
  const problem =
    pods?.map((pod) => podProblem(uploader, pod)).find((one) => one !== undefined) ??
    (failed && fault('upload-failed', `The upload has failed: ${failed.message}`, remedy));
  const hasStarted = pods?.flatMap(containersOf).some(({ state }) => state?.waiting === undefined) ?? true;
  if (problem !== undefined || hasStarted || ageMs < PATIENCE_MS) return { hasSucceeded: false, problem };
  const isStuck = ageMs > START_MAX_MS;
  const reason = await whyNotStarted(uploader, job, pods?.[0], isStuck);
  const stuck = isStuck
    ? fault('upload-stuck', `The upload has not started for ${humanDuration(ageMs)}.`, remedy)
    : undefined;
  return { hasSucceeded: false, problem: reason ?? stuck };
}

export function podProblem({ namespace, rclone }: Omit<Uploader, 'kube'>, pod: Pod): Problem | undefined {
  const describe = command(`kubectl describe pods -n ${namespace} -l app.kubernetes.io/name=kubectl-chain-upload`);
  const { phase, message: why } = pod.status ?? {};
  if (phase === 'Failed' && why !== undefined) {
    const isOnDisk = pod.spec?.volumes?.some(({ name, emptyDir }) => name === 'backup' && emptyDir !== undefined);
    const remedy = isOnDisk && /ephemeral.*storage/.test(why) ? USE_CLAIM : describe;
    return fault('upload-failed', `The upload's pod was stopped: ${why}`, remedy);
  }
  for (const { name, image, state } of containersOf(pod)) {
    const { reason = '', message = reason } = state?.waiting ?? {};
    if (reason.includes('Image'))
      return fault(
        'upload-image',
        `The cluster cannot pull the image ${image} (${reason}): ${message}`,
        name === 'upload'
          ? say`Copy rclone's image to your registry, and run: ${onNode('set backup.upload.image=IMAGE')}`
          : "Make the node's image available on every machine, as in docs/install/packages.md.",
      );
    if (reason === 'CreateContainerError' || /not found|couldn't find key|runAsNonRoot/.test(message))
      return fault(
        'upload-cannot-start',
        `The upload cannot start: ${message}`,
        'Correct the settings in backup.upload.',
      );
    const exit = state?.terminated;
    if (exit === undefined || exit.exitCode === 0) continue;
    const log = exit.message?.trim() || `${exit.reason}, exit code ${exit.exitCode}`;
    if (name === 'upload') return rcloneProblem('rclone has failed', log, rclone?.config);
    return fault('upload-failed', `The step "${name}" has failed: ${lastError(log)}`, SEE_STATUS);
  }
  return undefined;
}

/** The Job of the replicas prints each of its attempts first. */
const lastError = (log: string): string =>
  log
    .split('\n')
    .filter((line) => !line.startsWith('trying again'))
    .join(' ');

async function whyNotStarted(
  { kube, namespace }: Uploader,
  job: Job,
  pod: Pod | undefined,
  isStuck: boolean,
): Promise<Problem | undefined> {
  const path = `/api/v1/namespaces/${namespace}/events?fieldSelector=involvedObject.uid%3D${(pod ?? job).metadata?.uid}`;
  const events = (await ifReadable(kube.items<{ readonly reason: string; readonly message: string }>(path))) ?? [];
  if (!isStuck && events.some(({ reason }) => PROGRESS.includes(reason))) return undefined;
  const scheduled = pod && conditionOf(pod, 'PodScheduled');
  if (scheduled?.reason === 'Unschedulable')
    return fault(
      'upload-unschedulable',
      `The upload's pod cannot be scheduled: ${scheduled.message}`,
      say`It needs room on a machine that can run the node, and its claim needs a volume: ${command(`kubectl get pods,pvc -n ${namespace} -o wide`)}`,
    );
  const event = events.findLast(({ reason }) => /^Failed(Create|Mount|AttachVolume)/.test(reason));
  return (
    event &&
    fault(
      'upload-cannot-start',
      `The upload's pod cannot ${pod === undefined ? 'be created' : 'start'}: ${event.message}`,
      command(`kubectl get events -n ${namespace} --field-selector type=Warning`),
    )
  );
}
