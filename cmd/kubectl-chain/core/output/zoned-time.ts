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
