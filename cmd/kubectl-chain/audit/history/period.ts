/** The flags that limit a search to a period. */
import { A_DURATION, parseDurationFlag } from '../../../../src/files/duration.ts';
import type { TimeSpan } from '../../../../src/files/time.ts';
import { zonedTime } from '../../../../src/text/zoned-time.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { timeOption } from '../../core/terminal/time-option.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';

/** Both ends are included. An end is null without its flag. */
interface AskedPeriod {
  readonly sinceMs: number | null;
  readonly untilMs: number | null;
}

/** Numbers that are seconds, but look like a year, a month, a day or a Unix time. */
const AMBIGUOUS = /^(?:(?:19[7-9]\d|20\d\d)(?:\d\d){0,2}|\d{9,})$/;

/** Reads `--since` and `--until`. Throws CLI_USAGE. */
export function periodOf(
  { since, until }: { readonly since?: string; readonly until?: string },
  nowMs: number,
): AskedPeriod {
  const sinceMs = since === undefined ? null : spanOf('--since', since, nowMs).firstMs;
  const untilMs = until === undefined ? null : spanOf('--until', until, nowMs).lastMs;
  if (sinceMs !== null && untilMs !== null && sinceMs > untilMs)
    throw usageError(`--since ${since} is later than --until ${until}`);
  return { sinceMs, untilMs };
}

/** Tells the user how the flags were understood. It writes to standard error, so that the output for scripts stays the same. */
export function notePeriod(terminal: Terminal, { sinceMs, untilMs }: AskedPeriod): void {
  if (sinceMs === null && untilMs === null) return;
  // A duration may reach back further than any calendar.
  const [since, until] = [sinceMs, untilMs].map((ms) => (ms === null ? '' : zonedTime(Math.max(0, ms))));
  const period =
    untilMs === null
      ? `begins on ${since}`
      : sinceMs === null
        ? `ends on ${until}`
        : `begins on ${since},\n      and ends on ${until}`;
  terminal.stderr(`note: the period ${period}\n`);
}

/** A time, or a duration before now. Throws CLI_USAGE. */
export function spanOf(flag: string, text: string, nowMs: number): Omit<TimeSpan, 'endMs'> {
  if (AMBIGUOUS.test(text))
    throw usageError(`${flag} ${text}: ambiguous: write a day such as 2026-01-01, or ${text}s for seconds`);
  const agoMs = parseDurationFlag(text);
  if (agoMs !== undefined) return { firstMs: nowMs - agoMs, lastMs: nowMs - agoMs };
  if (/\d{4}/.test(text)) return timeOption(flag, text);
  throw usageError(`${flag} ${text}: must be ${A_DURATION}, a day such as 2026-11-24, or an RFC 3339 time`);
}
