import { ChainError } from '../../../../src/errors/chain-error.ts';

export function refuse(problem: string, remedy: string): never {
  throw new ChainError('CLI_NODE', { problem, remedy });
}
