/** Takes a backup and uploads it, in a Job like those of the CronJob. The Job is deleted afterwards, however it has ended. */
import { randomBytes } from 'node:crypto';
import { isHeld } from '../../../core/installed-gate/writes.ts';
import { fault, SEE_STATUS, type Problem } from '../../../../../src/client/problems/problem.ts';
import { say } from '../../../../../src/text/sentence.ts';
import type { Json } from '../../../../../src/types/json.ts';
import { utf8Decode } from '../../../../../src/codec/index.ts';
import { isChainError } from '../../../../../src/errors/chain-error.ts';
import type { Container, CronJob, Job } from '../../../../../src/kube/objects.ts';
import { ifReadable } from '../../../../../src/review/cluster/api-status.ts';
import { poll } from '../../../core/terminal/poll.ts';
import {
  cronJobPath,
  cronJobProblem,
  podsOf,
  readRun,
  readUploader,
  type Uploader,
} from '../../production/backup-runs.ts';
import { destinationText } from '../../production/backups.ts';
import { rcloneProblem } from '../../production/rclone-error.ts';
import { containersOf } from '../../../core/cluster/replica-pods.ts';
import { backupPod, hasBackupJob, hasSchedule } from '../objects/upload.ts';
import { lastWarning } from '../rollout.ts';
import type { Outcome, Trial, TrialContext } from './trial.ts';

/** By default, rclone tries an address that does not answer for half an hour. */
const IMPATIENT = Object.entries({ RCLONE_RETRIES: '2', RCLONE_LOW_LEVEL_RETRIES: '2', RCLONE_CONTIMEOUT: '15s' });
/** If the command is interrupted, Kubernetes ends the Job this long after the command would have, and then deletes it. */
const LEFT_OVER_SECONDS = 60;
const DAY_SECONDS = 86_400;

export const BACKUPS_TRIAL: Trial = { isSetUp: hasSchedule, run: tryBackup };

const failed = (result: Problem): Outcome => ({ result, evidence: { remedies: result.remedies as Json } });

async function tryBackup(context: TrialContext): Promise<Outcome> {
  const { kube, node } = context;
  const { namespace, values } = node;
  const { claim, upload } = values.backup;
  let template = { spec: { template: backupPod(node) } } as Pick<Job, 'spec'>;
  const hasCronJob = upload.to !== '' || hasBackupJob(values);
  if (hasCronJob) {
    // The one in the cluster, because somebody may have added to it.
    const cronJob = (await kube.get(cronJobPath(namespace, node.name, values.replicas))) as CronJob | undefined;
    const problem = cronJobProblem(cronJob);
    if (problem !== undefined) return failed(problem);
    template = cronJob?.spec?.jobTemplate ?? template;
  }
  const uploader = await readUploader(kube, namespace, template);
  if (uploader.missing !== undefined) return failed(uploader.missing);
  const name = `backup-trial-${randomBytes(4).toString('hex')}`;
  const manifest = JSON.stringify(trialJob(context, name, template));
  const create = ['create', '--filename=-'];
  const byHand = hasCronJob
    ? 'The next scheduled run will show in `kubectl chain check` whether backups work.'
    : '`kubectl chain check` cannot confirm that these backups work without a test. `kubectl chain status` warns if one is late.';
  try {
    if (await isHeld(kube, { args: create, stdin: manifest }))
      return failed(fault('untried', `Nothing was tried, because creating a Job in ${namespace} needs votes.`, byHand));
    await kube.run(create, manifest);
  } catch (error) {
    if (!isChainError(error, 'CLI_KUBECTL')) throw error;
    return failed(fault('untried', `The Job that tests the backup was refused: ${error.payload.reason}`, byHand));
  }
  try {
    const result = await untilEnded(context, uploader, name);
    if (typeof result !== 'number') return failed(result);
    const time = new Date(result).toISOString().replace(/\.\d+/, '');
    return { result: `The backup of ${time} has arrived at ${destinationText(upload.to, claim)}.` };
  } finally {
    await kube.attempt(['delete', `job/${name}`, `--namespace=${namespace}`, '--wait=false']);
  }
}

function trialJob({ node, timeoutMs }: TrialContext, name: string, { spec }: Pick<Job, 'spec'>): object {
  const pod = spec?.template.spec;
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name, namespace: node.namespace },
    spec: {
      backoffLimit: 0,
      activeDeadlineSeconds: Math.min(Math.ceil(timeoutMs / 1_000), DAY_SECONDS) + LEFT_OVER_SECONDS,
      ttlSecondsAfterFinished: LEFT_OVER_SECONDS,
      template: {
        metadata: spec?.template.metadata,
        spec: { ...pod, terminationGracePeriodSeconds: 1, initContainers: pod?.initContainers?.map(atOnce) },
      },
    },
  };
}

/** Asks for a new backup, even if none is due. */
function atOnce(container: Container): Container {
  const { name, args = [], env = [] } = container;
  if (name === 'fetch') return { ...container, args: [...args, '--now'] };
  if (name === 'choose') return { ...container, args: args.with(0, 'request') };
  if (name !== 'upload') return container;
  const unset = IMPATIENT.filter(([key]) => !env.some((one) => one.name === key));
  return { ...container, env: [...env, ...unset.map(([key, value]) => ({ name: key, value }))] };
}

/** The time of the archive that has arrived, or what went wrong. */
function untilEnded(
  { terminal, kube, timeoutMs }: TrialContext,
  uploader: Uploader,
  name: string,
): Promise<number | Problem> {
  const path = `/apis/batch/v1/namespaces/${uploader.namespace}/jobs/${name}`;
  return poll(terminal, 1_000, async ({ elapsedMs }) => {
    // A lost request says nothing about the Job.
    const job = (await ifReadable(kube.get(path))) as Job | undefined;
    const isLate = elapsedMs() > timeoutMs;
    const run = job && (await readRun(uploader, job, elapsedMs()));
    if (run?.hasSucceeded === true) return run.archiveMs ?? terminal.nowMs();
    return run?.problem ?? (isLate ? whyLate(uploader, job ?? { metadata: { name } }, timeoutMs) : undefined);
  });
}

async function whyLate(uploader: Uploader, job: Job, timeoutMs: number): Promise<Problem> {
  const { kube, namespace, rclone } = uploader;
  const [pod] = (await podsOf(uploader, job)) ?? [];
  const name = (pod ?? job).metadata?.name ?? '';
  const step = containersOf(pod).find(({ state }) => state?.running !== undefined)?.name;
  const late = `after ${timeoutMs / 1_000} s`;
  const remedy = 'If the backup is large or the cluster is slow, give a longer --timeout.';
  if (step === undefined)
    return fault(
      'upload-stuck',
      `The upload has not started ${late}${(await lastWarning(kube, { name, namespace })) || '.'}`,
      remedy,
    );
  if (step !== 'upload')
    return fault('backup-late', `The node has not delivered a backup ${late}.`, say`See \`${SEE_STATUS}\`. ${remedy}`);
  const { stdout } = await kube.attempt(['logs', name, `--namespace=${namespace}`, '--container=upload', '--tail=50']);
  const log = utf8Decode(stdout);
  if (log.includes(' ERROR ')) return rcloneProblem(`rclone has not finished ${late}`, log, rclone?.config);
  return fault(
    'upload-slow',
    `rclone has not finished ${late}.`,
    `Check that the pod can reach the storage. ${remedy}`,
  );
}
