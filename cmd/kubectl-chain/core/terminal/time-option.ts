import { parseTime, type TimeSpan } from '../../../../src/files/time.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { inline } from '../../../../src/text/terminal.ts';

/** The value of a flag that takes a time. Throws CLI_USAGE. */
export function timeOption(flag: string, text: string, defaultZone?: string): TimeSpan {
  const time = parseTime(text, defaultZone);
  if ('problem' in time) throw usageError(inline(`${flag} ${text}: ${time.problem}`));
  return time;
}
