import type { ClusterRecord } from '../../types/chain.ts';
import type { CanaryState, CanaryTimeline } from './types.ts';

/** Bounds how much proven time an observer loses with its volume, and how long a dead one is presumed to work. */
export const HEARTBEAT_MS = 3_600_000;
const OVERDUE_AFTER_MS = HEARTBEAT_MS + 300_000;

export const lastState = (timeline: Pick<CanaryTimeline, 'transitions'> | undefined): CanaryState =>
  timeline?.transitions.at(-1)?.state ?? 'closed';

/** A closed gate admits nothing while its webhooks are down, so it never becomes `unproven`. */
export const isTransition = (from: CanaryState, to: CanaryState): boolean =>
  from === 'closed' ? to === 'proven' : to !== from;

export const isOverdue = (timeline: CanaryTimeline, nowMs: number): boolean =>
  lastState(timeline) === 'proven' && nowMs - timeline.throughMs > OVERDUE_AFTER_MS;

/** After a vote for `all`, the open zone exists until somebody installs the change. */
export const mayHaveOpenZone = (
  cluster: Pick<ClusterRecord, 'failClosed'> | undefined,
  timeline: CanaryTimeline | undefined,
): boolean => cluster?.failClosed === 'governed' || lastState(timeline) !== 'closed';
