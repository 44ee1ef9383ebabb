import { UNIT_MS } from '../../../../src/files/duration.ts';

const { h: HOUR_MS, d: DAY_MS } = UNIT_MS;
/** Every time zone differs from UTC by a multiple of this. */
const ZONE_STEP_MS = HOUR_MS / 4;
/** Midnight in New Zealand's summer is also midnight, a day earlier, in a zone where few people live. */
const OFFSET_MS_MAX = 13.5 * HOUR_MS;
const MONTHS = 'January February March April May June July August September October November December'.split(' ');

/**
 * For example "from 1 October to 31 December 2026". It depends only on the two instants, and not on this machine's zone or version of `Intl`,
 * so that a report can be verified anywhere. A period that begins and ends at midnight in some zone was given as days in that zone.
 */
export function periodWords({ since, until }: { readonly since: string; readonly until: string }): string {
  const [sinceMs, untilMs] = [Date.parse(since), Date.parse(until)];
  const [first, last] = [offsetOfMidnight(sinceMs), offsetOfMidnight(untilMs + 1)];
  // Summer time may begin or end within the period.
  const isWholeDays =
    first % ZONE_STEP_MS === 0 &&
    [0, HOUR_MS].includes(Math.abs(first - last)) &&
    untilMs - sinceMs > DAY_MS - 2 * HOUR_MS;
  const [from, to] = isWholeDays
    ? [new Date(sinceMs + first), new Date(untilMs + last)]
    : [new Date(sinceMs), new Date(untilMs)];
  const isOneDay = dayText(from) === dayText(to);
  const start = dayText(from, from.getUTCFullYear() !== to.getUTCFullYear());
  if (!isWholeDays)
    return isOneDay
      ? `on ${dayText(to)} from ${clockText(from)} to ${clockText(to)} UTC`
      : `from ${start} at ${clockText(from)} to ${dayText(to)} at ${clockText(to)} UTC`;
  return `${isOneDay ? 'on' : `from ${start} to`} ${dayText(to)}${first === 0 && last === 0 ? '' : ', local time'}`;
}

/** How far ahead of UTC a clock is that shows midnight at this instant. */
function offsetOfMidnight(ms: number): number {
  const ahead = (DAY_MS - (ms % DAY_MS)) % DAY_MS;
  return ahead > OFFSET_MS_MAX ? ahead - DAY_MS : ahead;
}

const dayText = (date: Date, withYear = true): string =>
  `${date.getUTCDate()} ${MONTHS[date.getUTCMonth()]}${withYear ? ` ${date.getUTCFullYear()}` : ''}`;

const clockText = (date: Date): string => date.toISOString().slice(11, 16);
