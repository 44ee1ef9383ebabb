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
import { PLANNED_BRAKES_KEY } from './state-keys.ts';
import { checkOwnReach, holdsFor } from './team-brakes.ts';
import type { PlannedBrake, PlannedStop } from './types.ts';

const DAY_MS = 86_400_000;
const LENGTH_DAYS_MAX = 90;
const AHEAD_DAYS_MAX = 366;
/** Each team has room of its own, so that none can use up that of the committee or of another team. */
const TEAM_BRAKES_MAX = 5;

/** Those that are coming or running, by their start. */
export const plannedBrakesOf = (docs: ReadDocuments): readonly PlannedBrake[] => docs.get(PLANNED_BRAKES_KEY) ?? [];

export const plannedBrake = (docs: ReadDocuments, id: number): PlannedBrake | undefined =>
  plannedBrakesOf(docs).find((brake) => brake.id === id);

/** Why a brake cannot be planned for these times. Undefined if it can. */
export function timesProblem(fromMs: number, untilMs: number, nowMs: number): string | undefined {
  if (untilMs <= nowMs) return 'its end is in the past';
  if (untilMs <= fromMs) return 'it must end after it begins';
  if (untilMs - fromMs > LENGTH_DAYS_MAX * DAY_MS) return `it may last at most ${LENGTH_DAYS_MAX} days`;
  if (fromMs > nowMs + AHEAD_DAYS_MAX * DAY_MS) return `it must begin within ${AHEAD_DAYS_MAX} days`;
  return undefined;
}

/** Throws GOVERNANCE_CONFIG_INVALID, GOVERNANCE_BRAKE_REACH. */
export function planBrake(x: Execution, change: ConfigChanges['brake-plan'], id: number): void {
  const { type, clusters, match, team, reason, fromMs, untilMs } = change;
  const problem = timesProblem(fromMs, untilMs, x.timeMs);
  if (problem !== undefined) throw invalidConfig(type, problem);
  checkOwnReach(x.docs, change);
  const max = team === undefined ? PLANNED_BRAKES_MAX : TEAM_BRAKES_MAX;
  if (plannedBrakesOf(x.docs).filter((brake) => brake.team === team).length >= max)
    throw invalidConfig(type, `${max} brakes are already planned; cancel one, or wait until one ends`);
  const own = team === undefined ? {} : { team };
  // A vote that passes after the start has not stopped anything in the meantime.
  replace(x, id, { id, clusters, match, ...own, reason, sinceMs: Math.max(fromMs, x.timeMs), untilMs });
}

/** A vote cancels a planned brake, ends it, or shortens it. Throws GOVERNANCE_CONFIG_CONFLICT, GOVERNANCE_CONFIG_INVALID. */
export function endPlannedBrake(x: Execution, { type, brake: id, untilMs }: ConfigChanges['brake-end']): void {
  const brake = plannedBrake(x.docs, id);
  if (brake === undefined) throw new ChainError('GOVERNANCE_CONFIG_CONFLICT', { type, name: `brake/${id}` });
  if (untilMs >= brake.untilMs) throw invalidConfig(type, 'the new end must be before the current one');
  replace(x, id, untilMs > Math.max(x.timeMs, brake.sinceMs) ? { ...brake, untilMs } : undefined);
}

/** A planned brake begins or ends. The time of a block decides that, so this only tidies up. */
export function dropEndedBrakes(x: Execution): void {
  for (const { id, untilMs } of plannedBrakesOf(x.docs)) if (untilMs <= x.timeMs) replace(x, id, undefined);
}

function replace(x: Execution, id: number, brake: PlannedBrake | undefined): void {
  const brakes = [...plannedBrakesOf(x.docs).filter((one) => one.id !== id), ...(brake ? [brake] : [])];
  x.docs.put(
    PLANNED_BRAKES_KEY,
    brakes.toSorted((one, other) => one.sinceMs - other.sinceMs || one.id - other.id),
  );
  const [start, end] = [`planned-brake/${id}/start`, `planned-brake/${id}/end`];
  removeDue(x, new Set([start, end]));
  if (brake === undefined) return;
  // An idle chain makes a block at both moments, for those who read the time of the last one.
  if (brake.sinceMs > x.timeMs) addDue(x, { dueMs: brake.sinceMs, id: start });
  addDue(x, { dueMs: brake.untilMs, id: end });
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
  const running = plannedBrakesAbout(docs, request).filter((one) => one.sinceMs <= timeMs && timeMs < one.untilMs);
  const last = running
    .filter(({ id }) => !passesBrakes.includes(id))
    .toSorted((one, other) => one.untilMs - other.untilMs)
    .at(-1);
  return last && { ...last, toPass: running.map(({ id }) => id) };
}
