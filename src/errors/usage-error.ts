import { ChainError } from './chain-error.ts';

/** The arguments or flags of a command are wrong. */
export const usageError = (problem: string): ChainError => new ChainError('CLI_USAGE', { problem });
