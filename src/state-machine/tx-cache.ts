import type { Hash, PublicKeyHex } from '../types/brand.ts';
import type { SignatureCrypto } from '../ledger/signature.ts';
import {
  decodeTransaction,
  transactionHash,
  verifyTransaction,
  type DecodedTransaction,
} from '../ledger/transaction.ts';

const ENTRIES_MAX = 20_000;
/**
 * Total size of the encoded transactions that are remembered: more than a full pool and the kept blocks usually contain. A decoded transaction takes about four
 * times as much. Without this limit a peer could fill the memory with transactions that no pool accepts.
 */
const BYTES_MAX = 16 * 1024 * 1024;
/** Number of blocks after which a transaction is forgotten: by then delayed copies have arrived. */
const BLOCKS_KEPT = 16;
/** Under load, fewer blocks are kept, but always the last one. A copy that is later still is only decoded again. */
const COMMITTED_MAX = 512;

interface Entry {
  readonly decoded: DecodedTransaction;
  /** The key for which its signature was verified. */
  verified: PublicKeyHex | undefined;
}

/** Decodes each transaction once and verifies each signature once, even if it is checked, proposed and executed. */
export class TxCache {
  readonly #crypto: SignatureCrypto;
  /** Oldest first. */
  readonly #entries = new Map<string, Entry>();
  readonly #bytesMax: number;
  #bytes = 0;
  /** Transactions of the last committed blocks. */
  readonly #committed: (readonly Hash[])[] = [];

  constructor(crypto: SignatureCrypto, bytesMax = BYTES_MAX) {
    this.#crypto = crypto;
    this.#bytesMax = bytesMax;
  }

  /** Throws the errors of decodeTransaction; such bytes are not remembered. `hash`: that of the bytes, if the caller has computed it. */
  decode(bytes: Uint8Array, hash = transactionHash(bytes, this.#crypto.sha256)): DecodedTransaction {
    const known = this.#entries.get(hash);
    if (known !== undefined) return known.decoded;
    const decoded = decodeTransaction(bytes, this.#crypto.sha256, hash);
    this.#entries.set(hash, { decoded, verified: undefined });
    this.#bytes += bytes.length;
    // Only if it is full: the search for the oldest entry passes all that were deleted.
    while (this.#entries.size > ENTRIES_MAX || this.#bytes > this.#bytesMax)
      this.#forget(this.#entries.keys().next().value as string);
    return decoded;
  }

  /** These are in a committed block, so their decoded form is not needed much longer. */
  committed(hashes: readonly Hash[]): void {
    this.#committed.push(hashes);
    const isTooMuch = (blocks: readonly (readonly Hash[])[]): boolean =>
      blocks.length > BLOCKS_KEPT || blocks.reduce((sum, { length }) => sum + length, 0) > COMMITTED_MAX;
    while (this.#committed.length > 1 && isTooMuch(this.#committed))
      for (const hash of this.#committed.shift() ?? []) this.#forget(hash);
  }

  /** This process has just signed the transaction with the key, so its signature need not be verified here. */
  signedHere({ hash }: DecodedTransaction, key: PublicKeyHex): void {
    const entry = this.#entries.get(hash);
    if (entry !== undefined) entry.verified = key;
  }

  #forget(hash: string): void {
    this.#bytes -= this.#entries.get(hash)?.decoded.bytes.length ?? 0;
    this.#entries.delete(hash);
  }

  /** Throws LEDGER_TX_KEY or LEDGER_TX_SIGNATURE. Does not verify a signature again for the same key. */
  verify(decoded: DecodedTransaction, key: PublicKeyHex): void {
    const entry = this.#entries.get(decoded.hash);
    if (entry?.verified === key) return;
    verifyTransaction(decoded, key, this.#crypto);
    if (entry !== undefined) entry.verified = key;
  }
}
