import { usageError } from '../../../../src/errors/usage-error.ts';

/** A whole number from 1 to `max`; undefined without the flag. Throws CLI_USAGE. */
export function countOption(flag: string, text: string | undefined, max: number): number | undefined {
  if (text === undefined) return undefined;
  const count = Number(text);
  if (!Number.isInteger(count) || count < 1 || count > max)
    throw usageError(`${flag} ${text}: must be from 1 to ${max}`);
  return count;
}
