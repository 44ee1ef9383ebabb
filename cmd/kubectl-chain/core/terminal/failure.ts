import { isChainError } from '../../../../src/errors/chain-error.ts';
import { statusIn } from '../../../../src/review/cluster/api-status.ts';
import { UsageProblem } from './arguments.ts';
import { exitCode } from './exit-code.ts';
import type { Terminal } from './terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { multiline } from '../../../../src/text/terminal.ts';
import { plainly } from './tell.ts';

const HOOK_DOWN =
  'The API server cannot reach any node that serves this webhook, so neither votes nor a ticket can admit a change. Start a node, or renew its certificate. `kubectl chain status` shows the cause, the fix, and who may change objects in the meantime.';

const isHookDown = (error: Error): boolean => statusIn(error.message).causes.includes('hook-down');

/** Prints the error to stderr, and returns the exit code. */
export function reportFailure(terminal: Terminal, failure: unknown, args: readonly string[]): number {
  const error = failure instanceof UsageProblem ? usageError(failure.message) : failure;
  const isVerbose = args.some(
    (argument, i) =>
      /^(-v|--v)=?[4-9]/.test(argument) ||
      ((argument === '-v' || argument === '--v') && /^[4-9]/.test(args[i + 1] ?? '')),
  );
  if (isChainError(error)) {
    const { remedy: own = isHookDown(error) ? HOOK_DOWN : '' } = error.payload as { readonly remedy?: string };
    // A message with several lines comes from another command (kubectl): it keeps its lines, but loses its control characters.
    const [message, remedy] = [plainly(terminal, error.message), own === '' ? error.remedy : own].map(multiline);
    const code = isChainError(error, 'CLIENT_REFUSED') ? '' : ` [${error.code}]`;
    terminal.stderr(`error: ${message}${code}\n${remedy}\n`);
  } else {
    terminal.stderr(`error: ${multiline(error instanceof Error ? error.message : String(error))}\n`);
  }
  if (isVerbose && error instanceof Error) terminal.stderr(`${multiline(error.stack ?? '')}\n`);
  return exitCodeOf(error);
}

/** No node could be reached, or those that were reached cannot decide. */
const noQuorum = new Set<string>(['CLIENT_UNREACHABLE', 'CLIENT_OUTCOME_UNKNOWN', 'CLIENT_BEHIND']);
/** The same, as error codes of a node. */
const noQuorumAtNode = new Set<string>([
  'NO_QUORUM',
  'NODE_NOT_READY',
  'OUTCOME_UNKNOWN',
  'MEMPOOL_FULL',
  'API_OVERLOADED',
  'STATE_DIVERGENCE',
]);
const noVerifiedAnswer = new Set<string>([
  'CLIENT_NO_VERIFIED_ANSWER', 'CLIENT_ROLLED_BACK', 'CLIENT_INCOMPLETE', 'CLIENT_ANSWER_FORM', 'CLIENT_GENESIS', 'CLIENT_RESULT_MISMATCH',
  'CLIENT_FOREIGN_RECORD', 'CLIENT_SIGNATURE', 'CLI_TERMS', 'CLI_CANONICAL', 'CLIENT_BUNDLE',
]); // prettier-ignore

/** The exit code of an error. */
export function exitCodeOf(error: unknown): number {
  if (!isChainError(error)) return exitCode.refused;
  if (isChainError(error, 'CLI_NOT_APPROVED')) {
    const { reason } = error.payload;
    return reason === 'waiting' || reason === 'rejected' || reason === 'overtaken'
      ? exitCode[reason]
      : exitCode.notProposed;
  }
  if (noQuorum.has(error.code)) return exitCode.noQuorum;
  if (noVerifiedAnswer.has(error.code)) return exitCode.noVerifiedAnswer;
  if (isChainError(error, 'CLIENT_REFUSED') && noQuorumAtNode.has(error.payload.code)) return exitCode.noQuorum;
  return exitCode.refused;
}
