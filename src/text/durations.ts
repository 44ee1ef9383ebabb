import { UNIT_MS } from '../files/duration.ts';

const { s: second, m: minute, h: hour, d: day } = UNIT_MS;
const year = 365 * day;

/** The largest unit, with the next smaller one while it is significant: `90s`, `5m30s`, `3h`, `2d4h` (k8s.io/apimachinery duration.HumanDuration). */
export function humanDuration(ms: number): string {
  if (ms < -second) return '<invalid>';
  if (ms < 0) return '0s';
  if (ms < 2 * minute) return `${Math.floor(ms / second)}s`;
  if (ms < 10 * minute) return pair(ms, minute, 'm', second, 's');
  if (ms < 3 * hour) return `${Math.floor(ms / minute)}m`;
  if (ms < 8 * hour) return pair(ms, hour, 'h', minute, 'm');
  if (ms < 2 * day) return `${Math.floor(ms / hour)}h`;
  if (ms < 8 * day) return pair(ms, day, 'd', hour, 'h');
  if (ms < 2 * year) return `${Math.floor(ms / day)}d`;
  if (ms < 8 * year) return pair(ms, year, 'y', day, 'd');
  return `${Math.floor(ms / year)}y`;
}

function pair(ms: number, unit: number, name: string, smaller: number, smallerName: string): string {
  const rest = Math.floor((ms % unit) / smaller);
  return `${Math.floor(ms / unit)}${name}${rest === 0 ? '' : `${rest}${smallerName}`}`;
}

/** AGE of an RFC 3339 time; 0s for a time slightly in the future, because clocks differ. */
export function ageOf(time: string | null, nowMs: number): string {
  return time === null || time === '' ? '<unknown>' : humanDuration(Math.max(0, nowMs - Date.parse(time)));
}

/** Without rounding: `1d`, `1h30m`, `1s500ms`. */
export function exactDuration(ms: number): string {
  let rest = ms;
  const parts = Object.entries(UNIT_MS)
    .toReversed()
    .map(([name, unit]) => {
      const count = Math.floor(rest / unit);
      rest %= unit;
      return count === 0 ? '' : `${count}${name}`;
    });
  return parts.join('') || '0s';
}
