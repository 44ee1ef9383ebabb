/** Backups are done when a recent archive has arrived at its destination, with the present settings. */
import { at, textAt } from '../../../../src/change/json.ts';
import { parseDuration, UNIT_MS } from '../../../../src/files/duration.ts';
import type { CronJob, Job } from '../../../../src/kube/objects.ts';
import { humanDuration } from '../../../../src/text/durations.ts';
import { ifReadable } from '../../../../src/review/cluster/api-status.ts';
import {
  cronJobPath,
  cronJobProblem,
  msOf,
  newestFirst,
  readRun,
  readUploader,
  settingsOf,
  type Problem,
} from './backup-runs.ts';
import { ACCEPT_CLEAR_UPLOAD, CLEAR_UPLOAD, ENCRYPT_UPLOAD, uploadsInClearUnasked } from './clear-upload.ts';
import { NODE_SET, type Item, type ItemContext } from './item.ts';
import { withoutCredentials } from './rclone-error.ts';

const TRY = 'kubectl chain node try backups';
/** As in the node's own warning: the default schedule is hourly, so one run may fail. */
const GRACE_MS = 2 * UNIT_MS.h;

type Verdict = Omit<Item, 'name'>;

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
  const verdict = await verdictOf(context);
  if (!uploadsInClearUnasked(context.values)) return { name: 'backups', ...verdict };
  // The open decision must not hide that the upload has stopped working.
  const other = verdict.state === 'failing' ? [verdict] : [];
  const decisions = [ENCRYPT_UPLOAD, ACCEPT_CLEAR_UPLOAD].map((setting) => `${NODE_SET} ${setting}`);
  return {
    name: 'backups',
    state: 'failing',
    failsCheck: true,
    lastWorkedMs: verdict.lastWorkedMs,
    summary: [...other.map(({ summary }) => summary), CLEAR_UPLOAD, 'Encrypt them, or accept that.'].join(' '),
    remedy: [...other.flatMap(({ remedy }) => remedy ?? []), ...decisions].join('\n'),
  };
}

async function verdictOf(context: ItemContext): Promise<Verdict> {
  const { kube, namespace, name, config, values, replicas } = context;
  if (at(config, 'backup') === undefined)
    return {
      state: 'missing',
      summary: `${replicas === 1 ? "The node's volume has the only copy" : 'Only the replicas have copies'} of the log.`,
      remedy: `${NODE_SET} backup.upload.to=REMOTE:BUCKET backup.upload.secret=rclone ${ENCRYPT_UPLOAD}`,
    };
  const [to, claim] = [textAt(values, 'backup', 'upload', 'to'), textAt(values, 'backup', 'claim')];
  if (to === '' && claim === '')
    return {
      state: 'unknown',
      summary: 'Backups are configured directly in node.yaml, so this command cannot check that they arrive.',
    };
  const destination = destinationText(to, claim);
  if (to === '' && replicas === 1) return judge(context, destination, await writtenByNode(context));
  const [cronJob, jobs] = await Promise.all([
    ifReadable(kube.get(cronJobPath(namespace, name, replicas)).then((one) => (one ?? null) as CronJob | null)),
    ifReadable(kube.items<Job>(`/apis/batch/v1/namespaces/${namespace}/jobs`)),
  ]);
  if (cronJob === undefined || jobs === undefined)
    return { state: 'unknown', summary: `You may not read the Jobs in ${namespace}.` };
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
  const verdict = judge(context, destination, valid);
  if (uploader.missing !== undefined) return { ...verdict, state: 'failing', ...uploader.missing };
  if (verdict.state !== 'untried' || valid.length === attempts.length) return verdict;
  return { ...verdict, summary: `No backup has arrived at ${destination} since the Secret was changed.` };
}

const instanceOf = ({ spec }: Job): string | undefined =>
  spec?.template.metadata?.labels?.['app.kubernetes.io/instance'];

function trialOf({ trials: { backups } }: ItemContext): readonly Attempt[] {
  if (backups === undefined) return [];
  const { atMs, problem, lastWorkedMs, evidence } = backups;
  const remedy = textAt(evidence, 'remedy');
  return [{ atMs, workedMs: lastWorkedMs, problem: problem === undefined ? undefined : { summary: problem, remedy } }];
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

function judge({ config, nowMs }: ItemContext, destination: string, attempts: readonly Attempt[]): Verdict {
  const ended = attempts.filter(({ problem, workedMs }) => (problem ?? workedMs) !== undefined);
  const [last] = ended.toSorted((a, b) => b.atMs - a.atMs);
  if (last === undefined)
    return { state: 'untried', summary: `No backup is known to have arrived at ${destination}.`, remedy: TRY };
  const lastWorkedMs = Math.max(...ended.map(({ workedMs = 0 }) => workedMs)) || undefined;
  if (last.problem !== undefined)
    return {
      state: 'failing',
      lastWorkedMs,
      summary: last.problem.summary,
      remedy: `${last.problem.remedy}\n${TRY}`.trim(),
    };
  const every = at(config, 'backup', 'everyMs');
  const everyMs = typeof every === 'number' ? every : (parseDuration(textAt(config, 'backup', 'everyMs')) ?? UNIT_MS.h);
  const ageMs = nowMs - (lastWorkedMs ?? 0);
  if (ageMs <= everyMs + GRACE_MS)
    return { state: 'done', lastWorkedMs, summary: `Backups are arriving at ${destination}.` };
  const summary = `No backup has arrived at ${destination} for ${humanDuration(ageMs)}, although one is due every ${humanDuration(everyMs)}.`;
  return { state: 'failing', lastWorkedMs, summary, remedy: TRY };
}
