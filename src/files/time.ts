/** The one parser of the times that people write, in flags and in files. */

/** The moments that a text stands for, in milliseconds since 1970. All three are equal, except for a day or a month. */
export interface TimeSpan {
  readonly firstMs: number;
  readonly lastMs: number;
  /** For a day or a month, this is the beginning of the next one. */
  readonly endMs: number;
}

type Parsed = TimeSpan | { readonly problem: string };

const MONTHS = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec'];
const WEEKDAY = /(?:(?:mon|tue|wed|thu|fri|sat|sun),? )?/;
const YEAR_FIRST = /(?<year>\d{4})[-/](?<month>\d\d?)(?:[-/](?<day>\d\d?))?/;
const DAY_FIRST = new RegExp(String.raw`(?<day>\d\d?) (?<monthName>${MONTHS.join('|')})[a-z]* (?<year>\d{4})`);
const CLOCK = /[T ](?<hour>\d\d?):(?<minute>\d\d)(?::(?<second>\d\d)(?:\.(?<fraction>\d{1,9}))?)?/;
const OFFSET = /(?: |(?<=:[\d.]+))(?<offset>[+-]\d\d(?::?\d\d)?)/;
const ZONE = / ?\[?(?!T\d|[AP]M$)(?<zone>[a-z][\w/+-]*)\]?/;
const TIME = new RegExp(
  `^${WEEKDAY.source}(?:${YEAR_FIRST.source}|${DAY_FIRST.source})(?:${CLOCK.source})?(?:${OFFSET.source})?(?:${ZONE.source})?$`,
  'i',
);

const NO_TIME = 'not a time; write 2026-11-24, 2026-11-24T06:00:00Z or "2026-11-24 06:00 Europe/Berlin"';
const ZONES = 'add UTC, an offset such as +01:00, or a name such as Europe/Berlin';

/** A time, a day or a month. If the text names no zone, it is read in `defaultZone`, or else in the zone of this machine. */
export function parseTime(text: string, defaultZone?: string): Parsed {
  const parts = TIME.exec(text.trim())?.groups;
  if (parts === undefined) return { problem: NO_TIME };
  const { year, month, monthName = '', day, hour, minute = 0, second = 0, fraction = '', offset, zone } = parts;
  if (day === undefined && hour !== undefined) return { problem: NO_TIME };
  const monthNumber = Number(month ?? MONTHS.indexOf(monthName.toLowerCase()) + 1);
  const date = ifValid(() => new Temporal.PlainDate(Number(year), monthNumber, Number(day ?? 1)));
  if (date === undefined) return { problem: 'this day does not exist' };

  const given = zone?.replace(/^z$/i, 'UTC') ?? offset;
  const timeZone = given ?? defaultZone ?? localZone();
  if (timeZone === undefined) return { problem: `the variable TZ does not name a time zone: ${ZONES}` };
  const start = isAbbreviation(timeZone) ? undefined : ifValid(() => date.toZonedDateTime(timeZone));
  if (start === undefined) return { problem: `the time zone ${timeZone} is unknown or ambiguous; instead, ${ZONES}` };
  if (hour === undefined) {
    const endMs = date.add(day === undefined ? { months: 1 } : { days: 1 }).toZonedDateTime(timeZone).epochMilliseconds;
    return { firstMs: start.epochMilliseconds, lastMs: endMs - 1, endMs };
  }

  const millisecond = Number(fraction.padEnd(3, '0').slice(0, 3));
  const clock = ifValid(() => new Temporal.PlainTime(Number(hour), Number(minute), Number(second), millisecond));
  if (clock === undefined) return { problem: 'this time of day does not exist' };
  return momentIn(timeZone, date.toPlainDateTime(clock), offset);
}

/** An offset beside the name of a zone chooses between the two meanings of a repeated hour. */
function momentIn(timeZone: string, written: Temporal.PlainDateTime, offset: string | undefined): Parsed {
  const earlier = written.toZonedDateTime(timeZone, { disambiguation: 'earlier' });
  const later = written.toZonedDateTime(timeZone, { disambiguation: 'later' });
  if (!earlier.toPlainDateTime().equals(written))
    return { problem: `this time does not exist in ${timeZone}, because the clocks go forward` };
  if (offset === undefined && !earlier.equals(later)) {
    const choices = [earlier, later].map((one) => one.toString({ timeZoneName: 'never' }).replace(/:00(?=[+-])/, ''));
    return { problem: `this time is ambiguous, because the clocks go back; write ${choices.join(' or ')}` };
  }
  const ms = ifValid(() => earlier.with({ offset: offset ?? earlier.offset }, { offset: 'reject' }))?.epochMilliseconds;
  if (ms === undefined) return { problem: `${timeZone} does not have the offset ${offset} at this time` };
  return { firstMs: ms, lastMs: ms, endMs: ms };
}

/** The same letters mean different zones in different countries. */
export const isAbbreviation = (zone: string): boolean => /^(?!utc$|gmt$)[a-z]{1,4}$/i.test(zone);

/** Temporal throws a RangeError for a value that does not exist. */
export function ifValid<T>(make: () => T): T | undefined {
  try {
    return make();
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

/** The name of this machine's zone, or its offset if it has no name. Undefined if `TZ` gives rules for summer time that Node.js would ignore. */
export function localZone(): string | undefined {
  // If TZ names a file, Temporal silently uses UTC. So we replace it with a setting that means the same.
  const { TZ = '' } = process.env;
  if (/^:?\/etc\/localtime$/.test(TZ)) delete process.env['TZ'];
  else if (TZ.includes('/zoneinfo/')) process.env['TZ'] = TZ.replace(/.*\/zoneinfo\//, '');
  else if (/^:?\/|,/.test(TZ)) return undefined;
  const { timeZone = 'Etc/Unknown' } = new Intl.DateTimeFormat().resolvedOptions() as { timeZone?: string };
  if (timeZone !== 'Etc/Unknown') return timeZone;
  const minutes = new Date().getTimezoneOffset();
  const distance = new Temporal.PlainTime().add({ minutes: Math.abs(minutes) }).toString({ smallestUnit: 'minute' });
  return minutes === 0 ? 'UTC' : `${minutes > 0 ? '-' : '+'}${distance}`;
}
