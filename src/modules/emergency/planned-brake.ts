import { clusterRecord } from '../../execution/active-config.ts';
import { invalidConfig } from '../../execution/config-refusal.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import { addDue, removeDue } from '../../execution/due.ts';
import type { Execution } from '../../execution/execution.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { isEviction } from '../../governance/effects.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import type { ConfigChanges } from '../../types/config-change.ts';
import type { Terms } from '../../types/grant.ts';
import { PLANNED_BRAKES_MAX } from '../../schema/limits.ts';
import { nextPeriod, periodsOf, runningPeriod, timesProblem } from './brake-periods.ts';
import { PLANNED_BRAKES_KEY } from './state-keys.ts';
import { checkOwnReach, holdsFor } from './team-brakes.ts';
import type { PlannedBrake, PlannedStop } from './types.ts';

/** Each team has room of its own, so that none can use up that of the committee or of another team. */
const TEAM_BRAKES_MAX = 5;

/** Those that are coming or running, by their start. */
export const plannedBrakesOf = (docs: ReadDocuments): readonly PlannedBrake[] => docs.get(PLANNED_BRAKES_KEY) ?? [];

export const plannedBrake = (docs: ReadDocuments, id: number): PlannedBrake | undefined =>
  plannedBrakesOf(docs).find((brake) => brake.id === id);

/** Throws GOVERNANCE_CONFIG_INVALID, GOVERNANCE_BRAKE_REACH. */
export function planBrake(x: Execution, change: ConfigChanges['brake-plan'], id: number): void {
  const { type, clusters, match, team, reason, fromMs, untilMs, weekly } = change;
  const problem = timesProblem(change, x.timeMs);
  if (problem !== undefined) throw invalidConfig(type, problem);
  checkOwnReach(x.docs, change);
  const max = team === undefined ? PLANNED_BRAKES_MAX : TEAM_BRAKES_MAX;
  if (plannedBrakesOf(x.docs).filter((brake) => brake.team === team).length >= max)
    throw invalidConfig(type, `${max} brakes are already planned; cancel one, or wait until one ends`);
  const own = team === undefined ? {} : { team };
  // A vote that passes after the start has not stopped anything in the meantime.
  const times = { sinceMs: Math.max(fromMs, x.timeMs), untilMs, ...(weekly && { weekly }) };
  replace(x, id, { id, clusters, match, ...own, reason, ...times });
}

/** A vote cancels a planned brake, ends it, shortens it, or skips a period. Throws GOVERNANCE_CONFIG_CONFLICT, GOVERNANCE_CONFIG_INVALID. */
export function endPlannedBrake(x: Execution, change: ConfigChanges['brake-end']): void {
  const { type, brake: id, untilMs, resumesMs } = change;
  const brake = plannedBrake(x.docs, id);
  if (brake === undefined) throw new ChainError('GOVERNANCE_CONFIG_CONFLICT', { type, name: `brake/${id}` });
  if (resumesMs !== undefined) {
    if (!canSkip(brake, untilMs, resumesMs, x.timeMs))
      throw invalidConfig(type, `brake/${id} has no such period, or it is over or already skipped`);
    const skipped = [...(brake.skipped ?? []), [Math.max(untilMs, x.timeMs), resumesMs] as const];
    return replace(x, id, { ...brake, skipped: skipped.toSorted(([one], [other]) => one - other) });
  }
  if (untilMs >= brake.untilMs) throw invalidConfig(type, 'the new end must be before the current one');
  replace(x, id, { ...brake, untilMs });
}

/** Only one whole period can be skipped, so that the times which voters read are the times that they free. */
export const canSkip = (brake: PlannedBrake, sinceMs: number, untilMs: number, nowMs: number): boolean =>
  brake.weekly !== undefined &&
  nowMs < untilMs &&
  periodsOf(brake).some(([beginMs, endMs]) => beginMs === sinceMs && endMs === untilMs);

/** A period of this brake begins or ends. The time of a block decides that, so this only tidies up and schedules the next one. */
export function advanceBrakes(x: Execution, dueBrake: string): void {
  for (const brake of plannedBrakesOf(x.docs)) {
    const recurs = brake.weekly !== undefined && String(brake.id) === dueBrake;
    if (recurs || brake.untilMs <= x.timeMs) replace(x, brake.id, brake);
  }
}

/** A brake leaves the state when it has no period left. */
function replace(x: Execution, id: number, brake: PlannedBrake): void {
  const period = nextPeriod(brake, x.timeMs);
  const brakes = [...plannedBrakesOf(x.docs).filter((one) => one.id !== id), ...(period ? [brake] : [])];
  x.docs.put(
    PLANNED_BRAKES_KEY,
    brakes.toSorted((one, other) => one.sinceMs - other.sinceMs || one.id - other.id),
  );
  const [start, end] = [`planned-brake/${id}/start`, `planned-brake/${id}/end`];
  removeDue(x, new Set([start, end]));
  if (period === undefined) return;
  const [sinceMs, untilMs] = period;
  // An idle chain makes a block at both moments, for those who read the time of the last one.
  if (sinceMs > x.timeMs) addDue(x, { dueMs: sinceMs, id: start });
  addDue(x, { dueMs: untilMs, id: end });
}

/**
 * The planned brakes that are about this request, at any time. A brake that lasts weeks must not keep anybody from
 * looking into a Pod or draining a machine. Nor does it hold in the chain's own namespace: the vote that ends it needs the chain.
 */
export function plannedBrakesAbout(docs: ReadDocuments, request: ChangeAttributes): readonly PlannedBrake[] {
  const about = plannedBrakesOf(docs).filter((brake) => holdsFor(docs, brake, request));
  if (about.length === 0 || request.operation === 'CONNECT' || isEviction(request)) return [];
  return request.namespace === clusterRecord(docs, request.cluster)?.chainNamespace ? [] : about;
}

/** What stops a new change now, unless its proposal has these terms. Of several brakes, it names the one that ends last. */
export function plannedStopOf(
  docs: ReadDocuments,
  request: ChangeAttributes,
  timeMs: number,
  { passesBrakes = [] }: Terms = {},
): PlannedStop | undefined {
  const running = plannedBrakesAbout(docs, request).flatMap((brake) => {
    const period = runningPeriod(brake, timeMs);
    return period === undefined ? [] : { ...brake, sinceMs: period[0], untilMs: period[1] };
  });
  const last = running
    .filter(({ id }) => !passesBrakes.includes(id))
    .toSorted((one, other) => one.untilMs - other.untilMs)
    .at(-1);
  return last && { ...last, toPass: running.map(({ id }) => id) };
}
