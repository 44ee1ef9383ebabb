import type { LeafIndex } from '../types/brand.ts';
import type { DecodedTransaction } from '../ledger/transaction.ts';
import { checkNaturalKey, naturalKeyOf } from './natural-key.ts';
import { checkTerms, EXPIRED_RECORDED_MS, signerOf, checkRules } from './admit-tx.ts';
import { INCLUSION_WINDOW_BLOCKS } from '../modules/receipts/epoch.ts';
import { attempt, NO_PREV, txResult, type Execution, type Outcome } from '../execution/execution.ts';
import { putExpiring, putUntilHeight } from '../execution/expiry.ts';
import { naturalKeyKey, type NaturalKeyDocument } from '../execution/state-keys.ts';
import { isRefusal } from '../execution/refusal.ts';
import { isHeightBound } from '../modules/receipts/height-bound.ts';
import { isExpired } from '../modules/receipts/time-limit.ts';
import { kindOf } from './kinds.ts';

/**
 * Executes one transaction, whose signer this state must have registered. Throws a ChainError if the transaction is not
 * allowed in a block; then nothing of it remains. A refusal that its signer must be able to see is an outcome; then
 * only the natural key remains.
 */
export function executeTx(x: Execution, tx: DecodedTransaction, leaf: LeafIndex): Outcome {
  const { payload } = tx;
  checkRules(x.appVersion, payload);
  checkTerms(x, payload, EXPIRED_RECORDED_MS, 0);
  const { key: signerKey, isRestricted } = signerOf(x.docs, x.validators, payload);
  x.chain.verifyTx(tx, signerKey);
  // Such a key gets no record but that of a transaction that counts, or a thief could fill the log with late or refused ones.
  if (isRestricted) checkTerms(x, payload, 0, 0);
  // It never expires, and its position in the spool is its natural key.
  if (payload.kind === 'spooled-record') return kindOf(payload).execute(x, payload, leaf, tx);
  const natural = naturalKeyOf(x.chain.sha256, tx);
  checkNaturalKey(x.docs, tx, natural, x.timeMs);
  const outcome = isExpired(x, payload) ? expired() : executeOrRefuse(x, tx, leaf, isRestricted === true);
  const key = naturalKeyKey(natural);
  const known: NaturalKeyDocument = { tx: tx.hash, leaf };
  // By its own block, not by the height that its node names: so one list has the transactions of one block at most.
  if (isHeightBound(payload)) putUntilHeight(x, key, { ...known, untilHeight: x.height + INCLUSION_WINDOW_BLOCKS });
  else putExpiring(x, key, { ...known, untilMs: payload.notAfterMs + EXPIRED_RECORDED_MS });
  return outcome;
}

function executeOrRefuse(x: Execution, tx: DecodedTransaction, leaf: LeafIndex, isRestricted: boolean): Outcome {
  const { signer, execute } = kindOf(tx.payload);
  try {
    return attempt(x, () => execute(x, tx.payload, leaf, tx));
  } catch (error) {
    if (!isRefusal(error) || !signer.isMember || isRestricted) throw error;
    return { result: txResult('REFUSED', error.code), prev: NO_PREV };
  }
}

function expired(): Outcome {
  return { result: txResult('EXPIRED', 'LEDGER_EXPIRED'), prev: NO_PREV };
}
