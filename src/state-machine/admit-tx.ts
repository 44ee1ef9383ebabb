import { SINCE_VERSION } from '../types/rules.ts';
import type { Validator } from '../types/chain.ts';
import type { Payload } from '../types/transaction.ts';
import { ChainError } from '../errors/chain-error.ts';
import type { ReadDocuments } from '../execution/documents.ts';
import { hasReceipts } from '../modules/receipts/epoch.ts';
import type { Execution } from '../execution/execution.ts';
import { isHeightBound } from '../modules/receipts/height-bound.ts';
import { checkInclusionWindow, hasTimeLimit } from '../modules/receipts/time-limit.ts';
import { configKinds, kindOf } from './kinds.ts';
import type { TxSigner } from '../execution/kind.ts';

/**
 * How far notAfterMs may be in the future, which bounds how long natural keys are kept. A webhook answers within 10 s;
 * the rest of the minute allows for different clocks.
 */
const MUTATION_HORIZON_MS = 60_000;
const HORIZON_MS = 86_400_000;
/**
 * How long an expired transaction is still recorded, as EXPIRED. Later it is not allowed in a block: otherwise anybody
 * could fill blocks with old transactions.
 */
export const EXPIRED_RECORDED_MS = 60_000;

/** Throws LEDGER_RULES for a transaction that binaries which know only the rules in force cannot read. */
export function checkRules(appVersion: number, payload: Payload): void {
  const { since } = kindOf(payload);
  const needed = Math.max(
    typeof since === 'number' ? since : since(payload, configKinds),
    payload.alg === 'sshsig' ? SINCE_VERSION.sshSignatures : 1,
  );
  if (needed > appVersion) throw new ChainError('LEDGER_RULES', { needed, appVersion });
}

/** The registered signer. Throws LEDGER_SIGNER_UNKNOWN, GOVERNANCE_KEY_FROZEN. */
export function signerOf(docs: ReadDocuments, validators: readonly Validator[], payload: Payload): TxSigner {
  return kindOf(payload).signer.find(docs, validators, payload);
}

/**
 * Throws LEDGER_TX_CHAIN, LEDGER_NOT_AFTER_TOO_FAR or, if it is too old for any block, LEDGER_EXPIRED. `ahead`: how many blocks its node may be ahead of
 * the last one here. Throws LEDGER_PLACE, LEDGER_RECEIPTS_OFF.
 */
export function checkTerms(x: Execution, payload: Payload, expiredRecordedMs: number, ahead: number): void {
  const { chain, timeMs } = x;
  if (payload.chain !== chain.hash)
    throw new ChainError('LEDGER_TX_CHAIN', { expected: chain.hash, found: payload.chain });
  if (payload.kind === 'spooled-record') return;
  const { notAfterMs } = payload;
  if (payload.kind === 'mutation' && payload.height !== undefined && !hasReceipts(x.docs, x.appVersion))
    throw new ChainError('LEDGER_RECEIPTS_OFF', {});
  if (isHeightBound(payload)) checkInclusionWindow(x, payload, ahead);
  // Nobody waits for a change that was admitted by a ticket.
  const isAwaited = payload.kind === 'mutation' && payload.ticket === undefined;
  const horizonMs = isAwaited ? MUTATION_HORIZON_MS : HORIZON_MS;
  const isInTime = notAfterMs <= timeMs + horizonMs && notAfterMs + expiredRecordedMs >= timeMs;
  if (isInTime || !hasTimeLimit(x, payload)) return;
  if (notAfterMs > timeMs + horizonMs)
    throw new ChainError('LEDGER_NOT_AFTER_TOO_FAR', { notAfterMs, maxMs: timeMs + horizonMs });
  throw new ChainError('LEDGER_EXPIRED', { notAfterMs, timeMs });
}
