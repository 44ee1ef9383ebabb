import { isChainError } from './chain-error.ts';

/** For `catch`, where a command can go on without an answer. An error without a code is a bug, and is thrown again. */
export function orUndefined(error: unknown): undefined {
  if (!isChainError(error)) throw error;
  return undefined;
}
