import { isChainError, type ChainError } from '../errors/chain-error.ts';
import type { ErrorCode } from '../errors/registry.ts';

/** Errors that the same transaction causes on every node. It is left out, as if its sender had made a mistake. */
const DETERMINISTIC_ERRORS: readonly ErrorCode[] = ['LEDGER_STATE_VALUE', 'LEDGER_STATE_KEY', 'GOVERNANCE_TRANSITION'];

/**
 * True if every node refuses this transaction or block in the same way. Any other error, such as a corrupt database, is a
 * problem of this node: it must stop the node, and not look like an invalid block.
 */
export function isRefusal(error: unknown): error is ChainError {
  return isChainError(error) && (error.httpStatus < 500 || DETERMINISTIC_ERRORS.includes(error.code));
}
