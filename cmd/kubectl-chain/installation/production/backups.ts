/** Backups are done when a recent archive has arrived at its destination, with the present settings. */
import { lateBackup } from '../../../../src/client/problems/backups.ts';
import { fault, onNode, type Problem } from '../../../../src/client/problems/problem.ts';
import { textSchema } from '../../../../src/client/problems/schema.ts';
import { joined, say } from '../../../../src/text/sentence.ts';
import { at, listAt, textAt } from '../../../../src/change/json.ts';
import { parseDuration, UNIT_MS } from '../../../../src/files/duration.ts';
import type { CronJob, Job } from '../../../../src/kube/objects.ts';
import { ifReadable } from '../../../../src/review/cluster/api-status.ts';
import { cronJobPath, cronJobProblem, msOf, newestFirst, readRun, readUploader, settingsOf } from './backup-runs.ts';
import { ACCEPT_CLEAR_UPLOAD, CLEAR_UPLOAD, ENCRYPT_UPLOAD, uploadsInClearUnasked } from './clear-upload.ts';
import { verdict, type Item, type ItemContext, type Verdict } from './item.ts';
import { withoutCredentials } from './rclone-error.ts';

const TRY = onNode('try backups');

/** The last trial, or a run of the CronJob. */
interface Attempt {
  readonly atMs: number;
  readonly problem?: Problem | undefined;
  /** When the destination was last seen to have the newest archive. */
  readonly workedMs?: number | undefined;
}

export const destinationText = (to: string, claim: string): string =>
  to === '' ? `the claim ${claim}` : withoutCredentials(to);

export async function backupsItem(context: ItemContext): Promise<Item> {
  const found = await verdictOf(context);
  if (!uploadsInClearUnasked(context.values)) return { name: 'backups', ...found };
  // The open decision must not hide that the upload has stopped working.
  const { text, remedies } = found.state === 'failing' ? found : { text: '', remedies: [] };
  const decisions = [ENCRYPT_UPLOAD, ACCEPT_CLEAR_UPLOAD].map((setting) => onNode(`set ${setting}`));
  const both = joined([text, CLEAR_UPLOAD, 'Encrypt them, or accept that.'], ' ');
  return { ...found, ...verdict('failing', both, ...remedies, ...decisions), name: 'backups', failsCheck: true };
}

async function verdictOf(context: ItemContext): Promise<Verdict> {
  const { kube, namespace, name, config, values, replicas } = context;
  if (at(config, 'backup') === undefined)
    return verdict(
      'missing',
      `${replicas === 1 ? "The node's volume has the only copy" : 'Only the replicas have copies'} of the log.`,
      onNode(`set backup.upload.to=REMOTE:BUCKET backup.upload.secret=rclone ${ENCRYPT_UPLOAD}`),
    );
  const [to, claim] = [textAt(values, 'backup', 'upload', 'to'), textAt(values, 'backup', 'claim')];
  if (to === '' && claim === '')
    return verdict(
      'unknown',
      'Backups are configured directly in node.yaml, so this command cannot check that they arrive.',
    );
  const destination = destinationText(to, claim);
  if (to === '' && replicas === 1) return judge(context, destination, await writtenByNode(context));
  const [cronJob, jobs] = await Promise.all([
    ifReadable(kube.get(cronJobPath(namespace, name, replicas)).then((one) => (one ?? null) as CronJob | null)),
    ifReadable(kube.items<Job>(`/apis/batch/v1/namespaces/${namespace}/jobs`)),
  ]);
  if (cronJob === undefined || jobs === undefined)
    return verdict('unknown', `You may not read the Jobs in ${namespace}.`);
  const broken = cronJobProblem(cronJob ?? undefined);
  const template = cronJob?.spec?.jobTemplate ?? {};
  if (broken !== undefined)
    return { state: cronJob !== null && settingsOf(template) === undefined ? 'untried' : 'failing', ...broken };
  const uploader = await readUploader(kube, namespace, template);
  const own = jobs
    .filter((job) => settingsOf(job) === settingsOf(template) && instanceOf(job) === name)
    .toSorted(newestFirst);
  const runs = own.map(async (job): Promise<Attempt> => {
    const atMs = msOf(job.metadata?.creationTimestamp);
    const { hasSucceeded, archiveMs, problem } = await readRun(uploader, job, context.nowMs - atMs);
    if (!hasSucceeded) return { atMs, problem };
    // A run of the replicas that had nothing to fetch only repeats when the last upload was, so it cannot outweigh a failure since then.
    const workedMs = (replicas > 1 ? archiveMs : undefined) ?? atMs;
    return { atMs: workedMs, workedMs };
  });
  const attempts = [...trialOf(context), ...(await Promise.all(runs))];
  // Another rclone.conf can mean another destination.
  const changedMs = uploader.rclone?.changedMs ?? 0;
  const valid = attempts.filter(
    ({ atMs, workedMs = atMs, problem }) => (problem === undefined ? workedMs : atMs) >= changedMs,
  );
  const found = judge(context, destination, valid);
  if (uploader.missing !== undefined) return { ...found, state: 'failing', ...uploader.missing };
  if (found.state !== 'untried' || valid.length === attempts.length) return found;
  return { ...found, text: `No backup has arrived at ${destination} since the Secret was changed.` };
}

const instanceOf = ({ spec }: Job): string | undefined =>
  spec?.template.metadata?.labels?.['app.kubernetes.io/instance'];

function trialOf({ trials: { backups } }: ItemContext): readonly Attempt[] {
  if (backups === undefined) return [];
  const { atMs, problem, lastWorkedMs, evidence } = backups;
  const remedies = listAt(evidence, 'remedies').flatMap((one) => textSchema.safeParse(one).data ?? []);
  return [
    {
      atMs,
      workedMs: lastWorkedMs,
      problem: problem === undefined ? undefined : fault('trial-failed', problem, ...remedies),
    },
  ];
}

/** A single node writes to its claim itself. Its status also counts manual backups, so only a trial shows that the claim works. */
async function writtenByNode(context: ItemContext): Promise<readonly Attempt[]> {
  const tried = trialOf(context);
  if (tried[0]?.workedMs === undefined) return tried;
  const answers = (await context.session?.reader.statuses()) ?? [];
  const times = answers
    .filter(({ status }) => textAt(status, 'org') === textAt(context.values, 'org'))
    .map(({ status }) => at(status, 'volume', 'lastBackupMs'))
    .filter((ms) => typeof ms === 'number');
  return [...tried, ...times.map((atMs) => ({ atMs, workedMs: atMs }))];
}

function judge({ config, values, nowMs }: ItemContext, destination: string, attempts: readonly Attempt[]): Verdict {
  const ended = attempts.filter(({ problem, workedMs }) => (problem ?? workedMs) !== undefined);
  const [last] = ended.toSorted((a, b) => b.atMs - a.atMs);
  if (last === undefined) return verdict('untried', `No backup is known to have arrived at ${destination}.`, TRY);
  const lastWorkedMs = Math.max(...ended.map(({ workedMs = 0 }) => workedMs)) || undefined;
  if (last.problem !== undefined)
    return { ...verdict('failing', last.problem.text, ...last.problem.remedies, TRY), lastWorkedMs };
  const every = at(config, 'backup', 'everyMs');
  const everyMs = typeof every === 'number' ? every : (parseDuration(textAt(config, 'backup', 'everyMs')) ?? UNIT_MS.h);
  const what = textAt(values, 'backup', 'upload', 'to') === '' ? 'backup' : 'upload';
  const late = lateBackup(what, { everyMs, lastMs: lastWorkedMs ?? null }, nowMs);
  const found = late
    ? verdict('failing', say`${late.text}.`, TRY)
    : verdict('done', `Backups are arriving at ${destination}.`);
  return { ...found, lastWorkedMs };
}
