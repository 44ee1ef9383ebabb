import type { LeafIndex } from '../types/brand.ts';
import type { Payload } from '../types/transaction.ts';
import type { CheckResult } from '../ports/application.ts';
import type { DecodedTransaction } from '../ledger/transaction.ts';
import { checkNaturalKey, naturalKeyOf } from './natural-key.ts';
import { checkTerms, signerOf, checkRules } from './admit-tx.ts';
import type { TxSigner, MempoolCheck } from '../execution/kind.ts';
import { BLOCKS_AHEAD_MAX } from '../modules/receipts/epoch.ts';
import type { Execution } from '../execution/execution.ts';
import { kindOf } from './kinds.ts';

/** A trial has no leaf, because nothing of it is kept. */
const TRIAL_LEAF = 0 as LeafIndex;
/** After this time a transaction that never expires leaves the mempool too: its node sends it again until it is in a block. */
const SPOOLED_POOL_MS = 30_000;

/**
 * Checks whether the mempool should accept a transaction: executes it and discards the result. Throws the refusal for
 * its sender. A block checks it again.
 */
export function checkTransaction(x: Execution, tx: DecodedTransaction, known: Omit<MempoolCheck, 'execute'>): TxSigner {
  const { payload } = tx;
  checkRules(x.appVersion, payload);
  checkTerms(x, payload, 0, BLOCKS_AHEAD_MAX);
  const signer = signerOf(x.docs, x.validators, payload);
  x.chain.verifyTx(tx, signer.key);
  if (payload.kind !== 'spooled-record') checkNaturalKey(x.docs, tx, naturalKeyOf(x.chain.sha256, tx), x.timeMs);
  const { check, execute } = kindOf(payload);
  const trial = (): void => void execute(x, payload, TRIAL_LEAF, tx);
  if (check === 'execute') trial();
  else check(x, payload, { ...known, execute: trial });
  return signer;
}

/** Where and how long an accepted transaction waits in the mempool. */
export function mempoolEntryOf(
  payload: Payload,
  nowMs: number,
): Pick<Extract<CheckResult, { ok: true }>, 'user' | 'lane' | 'notAfterMs' | 'isOneOfMany' | 'epoch'> {
  const { lane, isSentByAllNodes } = kindOf(payload);
  return {
    user: payload.kind === 'mutation' ? payload.attestation.attributes.user : '',
    lane: typeof lane === 'string' ? lane : lane(payload),
    notAfterMs: 'notAfterMs' in payload ? payload.notAfterMs : nowMs + SPOOLED_POOL_MS,
    isOneOfMany: isSentByAllNodes,
    ...(payload.kind === 'epoch' && { epoch: payload.epoch }),
  };
}
