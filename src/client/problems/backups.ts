import { moment, named, say } from '../../text/sentence.ts';
import { warning, type Problem } from './problem.ts';
import { UNIT_MS } from '../../files/duration.ts';
import { timeOf } from '../time-text.ts';

/** The default schedule of uploads is hourly, so one run may fail. The alert of the chart has the same grace for a backup. */
const GRACE_MS = { backup: UNIT_MS.h, upload: 2 * UNIT_MS.h };
const UNSCHEDULED_AGE_MAX_MS = 7 * UNIT_MS.d;

/** A backup of any replica restores them all, so these count only if every replica reports them. */
export const BACKUP_KINDS = ['backup-overdue', 'upload-overdue'];

interface Schedule {
  /** Undefined if it is the only one. */
  readonly org?: string | undefined;
  /** Undefined without a schedule. */
  readonly everyMs: number | undefined;
  readonly lastMs: number | null;
  /** While there has been none, the first one is due an interval after this. By default it is due at once. */
  readonly startedMs?: number;
}

/** Whether a backup or its upload is overdue. A time far in the future was stored by a wrong clock, and proves nothing. */
export function lateBackup(what: keyof typeof GRACE_MS, schedule: Schedule, nowMs: number): Problem | undefined {
  const { org, everyMs, lastMs, startedMs = -Infinity } = schedule;
  const ageMaxMs = everyMs === undefined ? UNSCHEDULED_AGE_MAX_MS : everyMs + GRACE_MS[what];
  if (Math.abs(nowMs - (lastMs ?? startedMs)) <= ageMaxMs) return undefined;
  const last = lastMs === null ? undefined : moment(timeOf(lastMs));
  const owner = org === undefined ? '' : say` of ${named(org)}`;
  const text =
    what === 'upload'
      ? say`the backups${owner} have ${last ? say`not been uploaded since ${last}` : say`never been uploaded`}`
      : say`the node${owner} has ${last ? say`no recent backup: the last is from ${last}` : say`no backup`}`;
  return warning(`${what}-overdue`, text);
}
