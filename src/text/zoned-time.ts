import { localZone } from '../files/time.ts';

const WEEKDAYS = ['Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat', 'Sun'];

/** In the reader's time zone, with the weekday: `Sat 2027-01-02 22:00:00 +01:00 Europe/Berlin`. */
export function zonedTime(ms: number, timeZone = localZone() ?? 'UTC'): string {
  const time = Temporal.Instant.fromEpochMilliseconds(Math.floor(ms)).toZonedDateTimeISO(timeZone);
  const clock = time.toPlainDateTime().toString({ smallestUnit: 'second' }).replace('T', ' ');
  const where = timeZone === 'UTC' || timeZone === time.offset ? timeZone : `${time.offset} ${timeZone}`;
  return `${WEEKDAYS[time.dayOfWeek - 1]} ${clock} ${where}`;
}

/** The same to the minute, and without the zone: `Sat 2027-01-02 22:00`. */
export const zonedMinute = (ms: number): string => zonedTime(ms).replace(/(\d\d:\d\d):.*/, '$1');
