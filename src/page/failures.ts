import { isRefusal } from '../client/answer.ts';
import { ChainError, isChainError } from '../errors/chain-error.ts';
import type { FailureScreen } from './views/screen.ts';

/** A message may begin with a name, whose spelling must stay. */
const sentence = (text: string): string =>
  text.replace(
    /^(?:the|this|that|there|you|a|passkeys|proposal) /,
    (word) => word.charAt(0).toUpperCase() + word.slice(1),
  );

/** What happened, and what to do. */
export function explained({ message, remedy, payload }: Pick<ChainError, 'message' | 'remedy'> & { payload?: object }) {
  const own = payload && 'remedy' in payload && typeof payload.remedy === 'string' ? payload.remedy : remedy;
  return `${sentence(message).replace(/\.$/, '')}. ${own}`;
}

/** The error that a browser may see. Those of the reader name the nodes, and advise flags of the plugin. */
export function pageErrorOf(error: unknown): ChainError {
  if (!isChainError(error)) {
    // Fastify refuses with a status of its own, and a message that would repeat the request.
    const status = (error as { statusCode?: number } | undefined)?.statusCode ?? 500;
    return new ChainError(status < 500 ? 'PAGE_BAD_REQUEST' : 'PAGE_INTERNAL', {});
  }
  if (error.code.startsWith('PAGE_')) return error;
  if (['CLI_NOT_FOUND', 'CLI_NOT_ARCHIVED'].includes(error.code)) return new ChainError('PAGE_NOT_FOUND', {});
  if (['GOVERNANCE_BALLOT_TERMS', 'LEDGER_CONFLICT'].some((code) => isRefusal(error, code)))
    return new ChainError('PAGE_STALE', {});
  if (error.code.startsWith('GOVERNANCE_')) return new ChainError('PAGE_REFUSED', { why: explained(error) });
  if (isChainError(error, 'CLIENT_REFUSED') && error.payload.code.startsWith('GOVERNANCE_'))
    return new ChainError('PAGE_REFUSED', { why: explained(error.payload) });
  return new ChainError(error.code.startsWith('CLIENT_') ? 'PAGE_NO_NODE' : 'PAGE_INTERNAL', {});
}

const CAUSES: Readonly<Record<string, FailureScreen['cause']>> = {
  PAGE_NOT_FOUND: 'not-found',
  PAGE_NO_NODE: 'unreachable',
  PAGE_BUSY: 'busy',
};

export function failureScreen(error: ChainError): FailureScreen {
  const cause = CAUSES[error.code];
  if (cause !== undefined) return { kind: 'failure', cause };
  if (error.code === 'PAGE_LINK') return { kind: 'failure', cause: 'bad-link', detail: `${sentence(error.message)}.` };
  return { kind: 'failure', cause: 'other', detail: explained(error) };
}
