/** Readers derive the gaps from the observers' timelines. No block does, so this file may change without a new version of the rules. */
import { isOverdue } from './timeline.ts';
import type { CanaryState, CanaryTimeline, Transition } from './types.ts';

/** A time in which writes of the open zone may have been admitted without a record. */
export interface Gap {
  readonly sinceMs: number;
  /** Null: it has not ended. */
  readonly untilMs: number | null;
}

/** Who observes a cluster from this time on. */
export interface ObserverSet {
  readonly fromMs: number;
  readonly observers: readonly string[];
  /** min(f+1, observers). */
  readonly needed: number;
}

/** The gaps as they are known at `nowMs`, oldest first. `timelines`: by organisation. `sets`: oldest first. */
export function gapsOf(
  timelines: ReadonlyMap<string, CanaryTimeline>,
  sets: readonly ObserverSet[],
  nowMs: number,
): readonly Gap[] {
  const transitions = Map.groupBy(
    [...timelines].flatMap(([org, timeline]) => knownAt(timeline, nowMs).map((one) => ({ org, ...one }))),
    ({ atMs }) => atMs,
  );
  const states = new Map<string, CanaryState>();
  const gaps: Gap[] = [];
  let sinceMs: number | undefined;
  for (const atMs of [...transitions.keys(), ...sets.map(({ fromMs }) => fromMs)].sort((a, b) => a - b)) {
    for (const { org, state } of transitions.get(atMs) ?? []) states.set(org, state);
    const set = sets.findLast(({ fromMs }) => fromMs <= atMs);
    if (set !== undefined && isGap(set, (org) => states.get(org))) sinceMs ??= atMs;
    else if (sinceMs !== undefined) {
      gaps.push({ sinceMs, untilMs: atMs });
      sinceMs = undefined;
    }
  }
  return sinceMs === undefined ? gaps : [...gaps, { sinceMs, untilMs: null }];
}

/**
 * Whether fewer than `needed` observers vouch for the gate. Observers have no state before they have seen an open zone, so enough of them must also
 * be `unproven`: f+1, or so many that the rest could not reach `needed`.
 */
export function isGap(
  { observers, needed }: Omit<ObserverSet, 'fromMs'>,
  stateOf: (org: string) => CanaryState | undefined,
): boolean {
  const states = observers.flatMap((org) => stateOf(org) ?? []);
  const unproven = states.filter((state) => state === 'unproven').length;
  return states.length - unproven < needed && (unproven >= needed || unproven > Math.max(0, observers.length - needed));
}

/** The last state is presumed to continue, until a heartbeat is overdue. */
function knownAt(timeline: CanaryTimeline, nowMs: number): readonly Transition[] {
  const { transitions, throughMs } = timeline;
  return isOverdue(timeline, nowMs) ? [...transitions, { atMs: throughMs, state: 'unproven' }] : transitions;
}
