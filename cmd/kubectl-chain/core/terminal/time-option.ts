import { parseTime, type TimeSpan } from '../../../../src/files/time.ts';
import { printable } from '../../../../src/text/printable.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';

/** The value of a flag that takes a time. Throws CLI_USAGE. */
export function timeOption(flag: string, text: string): TimeSpan {
  const time = parseTime(text);
  if ('problem' in time) throw usageError(printable(`${flag} ${text}: ${time.problem}`));
  return time;
}
