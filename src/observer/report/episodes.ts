/** Which finding an object belongs to. Observers decide this alone; the chain refuses a report that would put an object into a second open finding. */
import { newestVersionFirst } from '../../execution/resource-version.ts';
import type { Finding, FindingReport, FoundObject } from '../../modules/findings/types.ts';
import { FINDING_EPISODES_OPEN_MAX, FINDING_OBJECTS_MAX } from '../../schema/limits.ts';
import type { OrgId } from '../../types/brand.ts';
import type { Problem } from '../detectors/detector.ts';

/** A bypass that follows the previous one after this time is another incident. */
const QUIET_MS = 60_000;

/** The part of a problem that one finding reports. */
export interface Episode {
  readonly number: number;
  /** Undefined if the report opens it. */
  readonly finding: Finding | undefined;
  readonly problem: Problem;
}

interface ChainView {
  readonly org: OrgId;
  /** The number of observers that must agree. */
  readonly needed: number;
  /** Of every kind, oldest first. */
  readonly open: readonly Finding[];
  /** Of the problem's kind and subject, open or closed. */
  readonly latest: Finding | undefined;
  /** Comparable with block times. */
  readonly nowMs: number;
}

export function episodesOf(problem: Problem, view: ChainView): readonly Episode[] {
  const open = view.open.filter(({ kind, subject }) => kind === problem.kind && subject === problem.subject);
  const newest = open.at(-1);
  const isContinued = newest !== undefined && (open.length >= FINDING_EPISODES_OPEN_MAX || isOngoing(newest, view));
  const numberOf = (finding: Finding | undefined): number => finding?.episode ?? (view.latest?.episode ?? 0) + 1;
  if (problem.objects.length === 0) return [{ number: numberOf(newest), finding: newest, problem }];

  const listed = new Map(open.flatMap((finding) => finding.objects.map(({ uid }) => [uid, finding] as const)));
  const full = open.filter(({ objects }) => objects.length >= FINDING_OBJECTS_MAX);
  const groups = Map.groupBy(
    problem.objects,
    (object) =>
      listed.get(object.uid) ??
      full.find((finding) => countsUnlisted(finding, object, problem, view)) ??
      (isContinued ? newest : undefined),
  );
  return [...groups].map(([finding, objects]) => ({
    number: numberOf(finding),
    finding,
    problem:
      groups.size === 1
        ? problem
        : { ...problem, objects, objectCount: objects.length, ...problem.describe?.(objects) },
  }));
}

/** Whether the finding still takes new objects: its last one is recent, or came through an opening of the gate that is still there. */
function isOngoing({ objects }: Finding, { open, nowMs }: ChainView): boolean {
  const lastMs = objects.at(-1)?.reportedMs;
  // A finding that was opened under old rules has no times.
  if (lastMs === undefined || nowMs - lastMs < QUIET_MS) return true;
  return open.some(({ kind, state, openedMs }) => kind === 'webhook' && state === 'CONFIRMED' && openedMs <= lastMs);
}

/** Whether a finding whose list is full counts the object, by this observer's own report or by as many as must agree. */
function countsUnlisted(
  { reports }: Finding,
  object: FoundObject,
  problem: Problem,
  { org, needed }: ChainView,
): boolean {
  const own = reports.find((report) => report.org === org);
  const version = problem.describe?.([object]).throughVersion;
  // An audit event has no version: this observer is still reading the events that the others have counted.
  const covers = ({ objectCount, throughVersion }: FindingReport): boolean =>
    version === undefined ? objectCount > (own?.objectCount ?? 0) : newestVersionFirst(throughVersion, version) <= 0;
  return (own !== undefined && covers(own)) || reports.filter(covers).length >= needed;
}
