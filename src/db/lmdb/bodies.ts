import { hash as digest } from 'node:crypto';
import { ChainError } from '../../errors/chain-error.ts';
import { decodeBody, encodeBody } from './body-record.ts';
import { buckets } from './bucket-registry.ts';
import { hashKey, localKey, u48Bytes, writeU48 } from './key.ts';
import type { Table, Write } from './table.ts';
import type { Hash } from '../../types/brand.ts';

export interface BodyInfo {
  /** Organisations that may read it. */
  readonly orgs: readonly string[];
  /** Epoch milliseconds from which it may be deleted; null keeps it until it is deleted by name. */
  readonly expiresMs: number | null;
  /** The hidden values of the body for its voters, encrypted, in base64. Deleted together with the body. */
  readonly sealed?: string;
}

/** Bodies by the SHA-256 of their bytes. The bytes of a deleted body stay in the file until LMDB overwrites them; those of an erased one do not. */
export class Bodies {
  readonly #table: Table;
  #erasing: Promise<void> = Promise.resolve();

  constructor(table: Table) {
    this.#table = table;
  }

  /** Resolves when synced. An existing body gets the new info. Throws STORE_BODY_HASH if `hash` is not the hash of the bytes. */
  async put(hash: Hash, bytes: Uint8Array, info: BodyInfo): Promise<void> {
    const found = digest('sha256', bytes, 'hex');
    if (found !== hash) throw new ChainError('STORE_BODY_HASH', { expected: hash, found });
    const writes: Write[] = [
      ...this.#expiryDeletion(hash),
      [hashKey('body', hash), encodeBody(bytes)],
      [
        hashKey('bodyInfo', hash),
        Buffer.from(JSON.stringify({ orgs: info.orgs, expiresMs: info.expiresMs, sealed: info.sealed })),
      ],
    ];
    if (info.expiresMs !== null) writes.push([expiryKey(info.expiresMs, hash), new Uint8Array(0)]);
    await this.#table.write(writes);
  }

  /** Also undefined if the stored value cannot be unpacked. */
  get(hash: Hash): Uint8Array | undefined {
    const record = this.#table.get(hashKey('body', hash));
    return record === undefined ? undefined : decodeBody(record);
  }

  has(hash: Hash): boolean {
    return this.#table.has(hashKey('bodyInfo', hash));
  }

  info(hash: Hash): BodyInfo | undefined {
    const bytes = this.#table.get(hashKey('bodyInfo', hash));
    return bytes === undefined ? undefined : (JSON.parse(Buffer.from(bytes).toString('utf8')) as BodyInfo);
  }

  *hashes(): Generator<Hash> {
    const from = Buffer.from([buckets.bodyInfo.number]);
    const to = Buffer.from([buckets.bodyInfo.number + 1]);
    for (const [key] of this.#table.entries({ from, to })) yield key.subarray(1).toString('hex') as Hash;
  }

  /** Resolves to true if the body existed. */
  async delete(hash: Hash): Promise<boolean> {
    const there = this.has(hash);
    await this.#table.write(this.#deletion(hash));
    return there;
  }

  /**
   * Deletes the bodies, and resolves when the file has no byte of them, also of those that were deleted earlier. Costs nothing for hashes for which
   * it has resolved before: so after a crash or a failure, call it again with all of them. Throws what `Table.rewrite` throws.
   */
  async erase(hashes: readonly Hash[]): Promise<void> {
    const isDue = (hash: Hash): boolean => this.has(hash) || !this.#table.has(erasedKey(hash));
    const rewrite = async (): Promise<void> => {
      const due = hashes.filter(isDue);
      if (due.length === 0) return;
      await this.#table.rewrite();
      await this.#table.write(due.map((hash) => [erasedKey(hash), new Uint8Array(0)]));
    };
    // The mark goes with the body, in one transaction.
    const deletions = hashes
      .filter(isDue)
      .flatMap((hash): Write[] => [...this.#deletion(hash), [erasedKey(hash), null]]);
    if (deletions.length === 0) return;
    await this.#table.write(deletions);
    // A rewrite that is under way may have copied these bodies already.
    this.#erasing = this.#erasing.then(rewrite, rewrite);
    await this.#erasing;
  }

  /** Hashes of bodies that expired at or before `nowMs`, the oldest first. */
  expired(nowMs: number, limit: number): Hash[] {
    const from = Buffer.from([buckets.bodyExpiry.number]);
    const keys = this.#table.keys({ from, to: expiryKey(nowMs + 1, '0'.repeat(64) as Hash), limit });
    return keys.map((key) => key.subarray(1 + u48Bytes).toString('hex') as Hash);
  }

  #deletion(hash: Hash): Write[] {
    return [...this.#expiryDeletion(hash), [hashKey('body', hash), null], [hashKey('bodyInfo', hash), null]];
  }

  #expiryDeletion(hash: Hash): Write[] {
    const expiresMs = this.info(hash)?.expiresMs;
    return typeof expiresMs === 'number' ? [[expiryKey(expiresMs, hash), null]] : [];
  }
}

/** Marks a body of which the file has no byte. */
function erasedKey(hash: Hash): Buffer {
  return localKey(`erased/${hash}`);
}

function expiryKey(expiresMs: number, hash: Hash): Buffer {
  const time = Buffer.alloc(1 + u48Bytes, buckets.bodyExpiry.number);
  writeU48(time, expiresMs, 1, 'bodyExpiry');
  return Buffer.concat([time, Buffer.from(hash, 'hex')]);
}
