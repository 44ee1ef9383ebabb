/** Reads the times of a planned brake from the flags. */
import { usageError } from '../../../src/errors/usage-error.ts';
import { parseDuration, UNIT_MS } from '../../../src/files/duration.ts';
import { localZone } from '../../../src/files/time.ts';
import { parseWeeklyRule, weeklyPeriods, zoneName } from '../../../src/files/weekly-rule.ts';
import { timesProblem, YEAR_DAYS_MAX, type PlannedTimes } from '../../../src/modules/emergency/brake-periods.ts';
import { brakeTime } from '../../../src/review/context/planned-brakes.ts';
import { inline } from '../../../src/text/terminal.ts';
import { durationOption } from '../core/chain/session.ts';
import { timeOption } from '../core/terminal/time-option.ts';

export interface TimeFlags {
  readonly from?: string | undefined;
  readonly until?: string | undefined;
  readonly for?: string | undefined;
  readonly weekly?: string | undefined;
  readonly timeZone?: string | undefined;
}

const YEAR_MS = YEAR_DAYS_MAX * UNIT_MS.d;

/** A duration counts from `baseMs`. A date alone means that whole day, so `--until` takes its end. Throws CLI_USAGE. */
export function momentOf(flag: '--from' | '--until', given: string, baseMs: number, timeZone?: string): number {
  const text = given.trim();
  const laterMs = flag === '--from' && text === 'now' ? 0 : parseDuration(text);
  if (laterMs !== undefined) return baseMs + laterMs;
  const { firstMs, endMs } = timeOption(flag, given, timeZone);
  return flag === '--from' ? firstMs : endMs;
}

/** Without --from, the brake begins at `baseMs`. Throws CLI_USAGE. */
export function askedTimes(flags: TimeFlags, baseMs: number, nowMs: number): PlannedTimes {
  const { from = 'now', until, weekly } = flags;
  const hasEnd = (until ?? flags.for) !== undefined;
  if ((until !== undefined && flags.for !== undefined) || (!hasEnd && weekly === undefined))
    throw usageError('say when the brake ends, with either --until TIME or --for DURATION');
  if (weekly === undefined && flags.timeZone !== undefined)
    throw usageError('--time-zone works only with --weekly; add the zone to a time, as in "2027-12-24 Europe/Berlin"');
  const timeZone = weekly === undefined ? undefined : zoneOption(flags.timeZone);
  const fromMs = momentOf('--from', from, baseMs, timeZone);
  const untilMs =
    until === undefined
      ? fromMs + durationOption('--for', flags.for, YEAR_MS)
      : momentOf('--until', until, fromMs, timeZone);
  const refuse = (problem: string): Error => {
    const [first, last] = [fromMs, untilMs].map((ms) =>
      Number.isNaN(new Date(ms).getTime()) ? '?' : brakeTime(ms, timeZone),
    );
    return usageError(`cannot plan a brake from ${first} until ${last}: ${problem}`);
  };
  const checked = (times: PlannedTimes): PlannedTimes => {
    const problem = timesProblem(times, nowMs);
    if (problem !== undefined) throw refuse(problem);
    return times;
  };
  if (weekly === undefined || timeZone === undefined) return checked({ fromMs, untilMs });

  const rule = parseWeeklyRule(weekly);
  if ('problem' in rule) throw usageError(inline(`--weekly ${weekly}: ${rule.problem}`));
  // These two come first, because the periods of absurd times cannot be computed.
  if (untilMs - fromMs > YEAR_MS) throw refuse(`it may recur for at most ${YEAR_DAYS_MAX} days`);
  if (fromMs > nowMs + YEAR_MS) throw refuse(`it must begin within ${YEAR_DAYS_MAX} days`);
  const all = weeklyPeriods(rule, timeZone, fromMs, untilMs);
  // Nobody has asked for an end in the middle of a period.
  const periods = hasEnd || all.length === 1 ? all : all.filter(([, endMs]) => endMs < untilMs);
  const [first, last] = [periods[0], periods.at(-1)];
  if (first === undefined || last === undefined) throw refuse(`no period of ${rule.text} lies between these times`);
  return checked({ fromMs: first[0], untilMs: last[1], weekly: { periods, rule: rule.text, timeZone } });
}

function zoneOption(given: string | undefined): string {
  const name = zoneName(given ?? localZone() ?? '');
  if (name !== undefined) return name;
  const problem =
    given === undefined
      ? 'the time zone of this machine has no name'
      : `${inline(given)} is not the name of a time zone`;
  throw usageError(`${problem}; to follow summer time, a weekly brake needs a name such as --time-zone Europe/Berlin`);
}
