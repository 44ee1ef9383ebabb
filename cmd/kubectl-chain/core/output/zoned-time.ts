/** In the reader's time zone, with the weekday: `Sat 2027-01-02 22:00:00 +01:00 Europe/Berlin`. */
export function zonedTime(ms: number, timeZone?: string): string {
  const format = new Intl.DateTimeFormat('en-GB', {
    timeZone,
    weekday: 'short',
    year: 'numeric',
    month: '2-digit',
    day: '2-digit',
    hour: '2-digit',
    minute: '2-digit',
    second: '2-digit',
    hourCycle: 'h23',
    timeZoneName: 'longOffset',
  });
  const parts = Object.fromEntries(format.formatToParts(ms).map(({ type, value }) => [type, value]));
  const { weekday, year, month, day, hour, minute, second, timeZoneName = '' } = parts;
  const zone = format.resolvedOptions().timeZone;
  const where = zone === 'UTC' ? zone : `${timeZoneName.replace('GMT', '') || '+00:00'} ${zone}`;
  return `${weekday} ${year}-${month}-${day} ${hour}:${minute}:${second} ${where}`;
}

/** Rewrites the RFC 3339 times of a sentence for the reader's clock, to the minute. The value of a flag stays. */
export const withLocalTimes = (text: string): string =>
  text.replaceAll(/(?<!--[\w-]+[ =])\d{4}-\d\d-\d\dT[\d:.]+Z/g, (time) =>
    Number.isNaN(Date.parse(time)) ? time : zonedTime(Date.parse(time)).replace(/(\d\d:\d\d):.*/, '$1'),
  );
