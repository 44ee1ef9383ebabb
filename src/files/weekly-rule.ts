/** The rule of a weekly brake, such as `Fri 16:00 to Mon 08:00`, and the periods that it stands for in a time zone. */
import type { Period, Weekly } from '../modules/emergency/types.ts';
import { ifValid, isAbbreviation } from './time.ts';

export interface WeeklyRule {
  /** In the one spelling that is signed and shown. */
  readonly text: string;
  /** The days on which a period begins. Monday is 0. */
  readonly days: readonly number[];
  /** Both count on the wall clock, from midnight of such a day. */
  readonly beginMinute: number;
  readonly endMinute: number;
}

const DAYS = ['Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday', 'Sunday'];
const DAY_MINUTES = 24 * 60;
const WEEK_MINUTES = 7 * DAY_MINUTES;
const RULE = /^(?<days>[a-z][a-z, -]*) (?<begin>\d\d?:\d\d) to (?:(?<endDay>[a-z]+) )?(?<end>\d\d?:\d\d)$/;
const EXAMPLES = 'write "Fri 16:00 to Mon 08:00", or for several nights "Mon-Thu 18:00 to 08:00"';

export function parseWeeklyRule(given: string): WeeklyRule | { readonly problem: string } {
  const parts = RULE.exec(given.trim().toLowerCase().replaceAll(/\s+/g, ' '))?.groups;
  if (parts === undefined) return { problem: `not a weekly rule; ${EXAMPLES}` };
  const { days: list = '', begin = '', endDay, end = '' } = parts;
  const ranges = list.split(',').map((range) => range.split('-').map(dayOf));
  const lastDay = endDay === undefined ? undefined : dayOf(endDay);
  if (lastDay === -1 || ranges.some((range) => range.length > 2 || range.includes(-1)))
    return { problem: `the days are Mon, Tue, Wed, Thu, Fri, Sat and Sun; ${EXAMPLES}` };
  const days = ranges.flatMap(([first = 0, last = first]) =>
    Array.from({ length: ((last - first + 7) % 7) + 1 }, (_, i) => (first + i) % 7),
  );
  if (lastDay !== undefined && days.length > 1)
    return { problem: `a rule for several days cannot name the day of its end; ${EXAMPLES}` };

  const [beginMinute, endClock] = [minuteOf(begin), minuteOf(end)];
  if (!(beginMinute < DAY_MINUTES && endClock <= DAY_MINUTES)) return { problem: 'this time of day does not exist' };
  const laterDays = lastDay === undefined ? 0 : (lastDay - (days[0] ?? 0) + 7) % 7;
  const endMinute = laterDays * DAY_MINUTES + endClock;
  if (endMinute === beginMinute)
    return { problem: 'it begins and ends at the same time; a whole day is 00:00 to 24:00' };
  const cycle = lastDay === undefined ? DAY_MINUTES : WEEK_MINUTES;
  const beginText = `${ranges.map((range) => range.map(nameOf).join('-')).join(',')} ${begin.padStart(5, '0')}`;
  const endText = `${lastDay === undefined ? '' : `${nameOf(lastDay)} `}${end.padStart(5, '0')}`;
  return {
    text: `${beginText} to ${endText}`,
    days,
    beginMinute,
    endMinute: endMinute < beginMinute ? endMinute + cycle : endMinute,
  };
}

const nameOf = (day: number): string => DAYS[day]?.slice(0, 3) ?? '';

/** -1 unless the word is a day, or at least its first three letters. */
function dayOf(word: string): number {
  const letters = word.trim();
  return letters.length < 3 ? -1 : DAYS.findIndex((day) => day.toLowerCase().startsWith(letters));
}

function minuteOf(clock: string): number {
  const [hour = 0, minute = 0] = clock.split(':').map(Number);
  return minute < 60 ? hour * 60 + minute : NaN;
}

/** The IANA name in its usual spelling. Undefined for an offset, which would not follow summer time, and for an abbreviation. */
export const zoneName = (text: string): string | undefined =>
  /^[a-z][\w/+-]*$/i.test(text) && !isAbbreviation(text)
    ? ifValid(() => new Temporal.ZonedDateTime(0n, text).timeZoneId)
    : undefined;

/** The periods between two moments, cut at both. Periods that touch become one. */
export function weeklyPeriods(rule: WeeklyRule, timeZone: string, fromMs: number, untilMs: number): readonly Period[] {
  const dayAt = (ms: number) => Temporal.Instant.fromEpochMilliseconds(ms).toZonedDateTimeISO(timeZone).toPlainDate();
  const [firstDay, lastDay] = [dayAt(fromMs).subtract({ days: 7 }), dayAt(untilMs)];
  const periods: Period[] = [];
  for (let day = firstDay; Temporal.PlainDate.compare(day, lastDay) <= 0; day = day.add({ days: 1 })) {
    if (!rule.days.includes(day.dayOfWeek - 1)) continue;
    const midnight = day.toPlainDateTime();
    const beginMs = Math.max(fromMs, momentOf(midnight.add({ minutes: rule.beginMinute }), timeZone, 'earlier'));
    const endMs = Math.min(untilMs, momentOf(midnight.add({ minutes: rule.endMinute }), timeZone, 'later'));
    if (endMs <= beginMs) continue;
    const touching = beginMs <= (periods.at(-1)?.[1] ?? -1) ? periods.pop() : undefined;
    periods.push([touching?.[0] ?? beginMs, endMs]);
  }
  return periods;
}

/**
 * A brake holds whenever the wall clock shows a time of its rule. So in a repeated hour it begins at the earlier moment and ends at the later one,
 * and a time that the clocks skip stands for the moment at which they jump.
 */
function momentOf(clock: Temporal.PlainDateTime, timeZone: string, disambiguation: 'earlier' | 'later'): number {
  const time = clock.toZonedDateTime(timeZone, { disambiguation });
  if (time.toPlainDateTime().equals(clock)) return time.epochMilliseconds;
  const before = clock.toZonedDateTime(timeZone, { disambiguation: 'earlier' });
  return (before.getTimeZoneTransition('next') ?? time).epochMilliseconds;
}

/** A proposal may state any times, and they are shown before the chain has checked them. */
const CHECKED_MS_MAX = 400 * 86_400_000;

/**
 * `Fri 16:00 to Mon 08:00 in Europe/Berlin`, but only if that gives exactly these periods on this machine. Otherwise the proposer has
 * stated a false rule, or the zone has changed its summer time since then.
 */
export function checkedRule({ rule: text, timeZone, periods }: Weekly): string | undefined {
  const rule = parseWeeklyRule(text);
  const [fromMs, untilMs] = [periods[0]?.[0] ?? 0, periods.at(-1)?.[1] ?? 0];
  if ('problem' in rule || rule.text !== text || zoneName(timeZone) !== timeZone) return undefined;
  if (untilMs - fromMs > CHECKED_MS_MAX) return undefined;
  const computed = ifValid(() => weeklyPeriods(rule, timeZone, fromMs, untilMs));
  return JSON.stringify(computed) === JSON.stringify(periods) ? `${text} in ${timeZone}` : undefined;
}
