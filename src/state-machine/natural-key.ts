import type { Hash } from '../types/brand.ts';
import type { Payload } from '../types/transaction.ts';
import type { Sha256 } from '../ports/crypto.ts';
import { canonicalText } from '../codec/index.ts';
import { domainHashHex } from '../ledger/domain-hash.ts';
import type { ReadDocuments } from '../execution/documents.ts';
import type { DecodedTransaction } from '../ledger/transaction.ts';
import { kindOf } from './kinds.ts';
import { naturalKeyKey } from '../execution/state-keys.ts';
import { ChainError } from '../errors/chain-error.ts';

/** A transaction is checked, proposed and executed, but its key is hashed once. */
const hashed = new WeakMap<Payload, Hash>();

export function naturalKeyOf(sha256: Sha256, { payload, hash }: DecodedTransaction): Hash {
  let key = hashed.get(payload);
  if (key === undefined) {
    const parts = kindOf(payload).naturalKey(payload);
    key =
      parts === 'transaction-hash'
        ? hash
        : domainHashHex(sha256, 'natural-key', canonicalText([payload.kind, ...parts]));
    hashed.set(payload, key);
  }
  return key;
}

/** Throws LEDGER_DUPLICATE for the same bytes, LEDGER_CONFLICT for other bytes with the same natural key. */
export function checkNaturalKey(docs: ReadDocuments, tx: DecodedTransaction, natural: Hash, timeMs: number): void {
  const known = docs.get(naturalKeyKey(natural));
  if (known === undefined || (known.untilMs ?? Infinity) < timeMs) return;
  if (known.tx === tx.hash) throw new ChainError('LEDGER_DUPLICATE', { tx: tx.hash, leaf: known.leaf });
  throw new ChainError('LEDGER_CONFLICT', { tx: tx.hash, leaf: known.leaf });
}
