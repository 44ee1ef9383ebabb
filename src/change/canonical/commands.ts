/** What a request shows of the command that sent it. */
import type { ChangeAttributes } from '../../types/change.ts';

/** Fields that tools set to the current time. */
const TIME_FIELD = /(\/|~1)[A-Za-z]*(At|Time|Timestamp)$/;
/** Generated container name of `kubectl debug`. */
const RANDOM_NAME = /\[name=debugger-[a-z0-9]{5}\]/;

/** Whether the command writes the time or a random name, so that each run requests another change. */
export const repeatsDifferently = ({ paths }: Pick<ChangeAttributes, 'paths'>): boolean =>
  paths.some((path) => TIME_FIELD.test(path) || RANDOM_NAME.test(path));
