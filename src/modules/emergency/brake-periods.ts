/** When a planned brake holds. One that does not recur has a single period. */
import type { ConfigChanges } from '../../types/config-change.ts';
import type { Period, PlannedBrake } from './types.ts';

const DAY_MS = 86_400_000;
const LENGTH_DAYS_MAX = 90;
export const YEAR_DAYS_MAX = 366;

type Times = Pick<PlannedBrake, 'sinceMs' | 'untilMs' | 'weekly' | 'skipped'>;
export type PlannedTimes = Pick<ConfigChanges['brake-plan'], 'fromMs' | 'untilMs' | 'weekly'>;

/** In order, with those that are over, and without what votes have skipped or cut off. */
export function periodsOf({ sinceMs, untilMs, weekly, skipped = [] }: Times): readonly Period[] {
  return (weekly?.periods ?? [[sinceMs, untilMs]])
    .map(([beginMs, endMs]): Period => {
      const [skipMs = endMs] = skipped.find(([ms]) => beginMs <= ms && ms < endMs) ?? [];
      return [Math.max(beginMs, sinceMs), Math.min(skipMs, untilMs)];
    })
    .filter(([beginMs, endMs]) => beginMs < endMs);
}

/** The period that is running at this time, or else the next one. */
export const nextPeriod = (brake: Times, timeMs: number): Period | undefined =>
  periodsOf(brake).find(([, untilMs]) => timeMs < untilMs);

export const runningPeriod = (brake: Times, timeMs: number): Period | undefined =>
  periodsBetween(brake, timeMs, timeMs)[0];

/** Those that hold at some moment from `firstMs` to `lastMs`, both included. */
export const periodsBetween = (brake: Times, firstMs: number, lastMs: number): readonly Period[] =>
  periodsOf(brake).filter(([sinceMs, untilMs]) => sinceMs <= lastMs && firstMs < untilMs);

/** Why a brake cannot be planned for these times. Undefined if it can. */
export function timesProblem({ fromMs, untilMs, weekly }: PlannedTimes, nowMs: number): string | undefined {
  const periods = weekly?.periods ?? [[fromMs, untilMs]];
  if (untilMs <= nowMs) return 'its end is in the past';
  if (periods.some(([beginMs, endMs]) => endMs <= beginMs)) return 'it must end after it begins';
  if (periods.some(([beginMs, endMs]) => endMs - beginMs > LENGTH_DAYS_MAX * DAY_MS))
    return `it may last at most ${LENGTH_DAYS_MAX} days${weekly ? ' without a break' : ''}`;
  if (fromMs > nowMs + YEAR_DAYS_MAX * DAY_MS) return `it must begin within ${YEAR_DAYS_MAX} days`;
  if (untilMs - fromMs > YEAR_DAYS_MAX * DAY_MS) return `it may recur for at most ${YEAR_DAYS_MAX} days`;
  if (periods[0]?.[0] !== fromMs || periods.at(-1)?.[1] !== untilMs)
    return 'it must begin with its first period, and end with its last';
  if (periods.some(([beginMs], i) => beginMs <= (periods[i - 1]?.[1] ?? -1)))
    return 'each period must begin after the one before has ended';
  return undefined;
}
