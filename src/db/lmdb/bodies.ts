import { hash as digest } from 'node:crypto';
import { ChainError } from '../../errors/chain-error.ts';
import { chunksIn, decodePieces, encodePieces, PACKED_BYTES_MAX } from './body-record.ts';
import { buckets } from './bucket-registry.ts';
import { Chunks } from './chunks.ts';
import { hashKey, localKey, u48Bytes, writeU48 } from './key.ts';
import { abbreviate, expand } from './phrases.ts';
import { fitsRun } from './runs.ts';
import type { Table, Write } from './table.ts';
import type { Hash } from '../../types/brand.ts';

/** A shorter body has nothing that is worth sharing. */
const CHUNKED_FROM_BYTES = 4096;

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
  readonly #chunks: Chunks;
  #erasing: Promise<void> = Promise.resolve();

  constructor(table: Table) {
    this.#table = table;
    this.#chunks = new Chunks(table);
  }

  /** Resolves when synced. An existing body gets the new info. Throws STORE_BODY_HASH if `hash` is not the hash of the bytes. */
  async put(hash: Hash, bytes: Uint8Array, info: BodyInfo): Promise<void> {
    const found = digest('sha256', bytes, 'hex');
    if (found !== hash) throw new ChainError('STORE_BODY_HASH', { expected: hash, found });
    const stored = this.get(hash);
    const kept = stored !== undefined && Buffer.compare(stored, bytes) === 0 ? this.#record(hash) : undefined;
    // A damaged copy gives up its chunks first, so that they are not counted twice.
    const dropped = kept === undefined && this.has(hash) ? this.#table.write(this.#deletion(hash)) : undefined;
    const { record, writes } = kept === undefined ? this.#encode(bytes) : { record: kept, writes: this.#removal(hash) };
    const { orgs, expiresMs, sealed } = info;
    const json = Buffer.from(JSON.stringify({ orgs, expiresMs, sealed }));
    writes.push([hashKey('bodyInfo', hash), abbreviate(json)]);
    // In the order of their expiry, short bodies fill their pages, and free whole ones.
    const isWithExpiry = expiresMs !== null && fitsRun(record);
    if (!isWithExpiry) writes.push([hashKey('body', hash), record]);
    if (expiresMs !== null) writes.push([expiryKey(expiresMs, hash), isWithExpiry ? record : new Uint8Array(0)]);
    // An admission waits for this, and would otherwise wait for all rows of the last blocks too.
    await Promise.all([dropped, this.#table.writeAhead(writes)]);
  }

  /** The stored form. */
  #record(hash: Hash): Uint8Array | undefined {
    const alone = this.#table.get(hashKey('body', hash));
    if (alone !== undefined) return alone;
    const key = this.#expiryKey(hash);
    const withExpiry = key === undefined ? undefined : this.#table.get(key);
    return withExpiry?.length === 0 ? undefined : withExpiry;
  }

  /** Also undefined if the stored value cannot be unpacked. */
  get(hash: Hash): Uint8Array | undefined {
    const record = this.#record(hash);
    const pieces = record === undefined ? undefined : decodePieces(record);
    const parts = pieces?.map((piece) => (typeof piece === 'number' ? this.#chunks.get(piece) : piece));
    if (parts === undefined || !parts.every((part) => part !== undefined)) return undefined;
    const bytes = parts.length === 1 ? (parts[0] as Uint8Array) : Buffer.concat(parts);
    return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  /** After compression, and with its share of common chunks. Zero if it is absent. */
  storedBytes(hash: Hash): number {
    const record = this.#record(hash);
    const own = (record?.length ?? 0) + (this.#table.get(hashKey('bodyInfo', hash))?.length ?? 0);
    return [...chunksIn(record)].reduce((sum, id) => sum + this.#chunks.bytesPerBody(id), own);
  }

  has(hash: Hash): boolean {
    return this.#table.has(hashKey('bodyInfo', hash));
  }

  info(hash: Hash): BodyInfo | undefined {
    const bytes = this.#table.get(hashKey('bodyInfo', hash));
    return bytes === undefined ? undefined : (JSON.parse(expand(Buffer.from(bytes)).toString('utf8')) as BodyInfo);
  }

  *hashes(): Generator<Hash> {
    const from = Buffer.from([buckets.bodyInfo.number]);
    const to = Buffer.from([buckets.bodyInfo.number + 1]);
    for (const [key] of this.#table.entries({ from, to })) yield key.subarray(1).toString('hex') as Hash;
  }

  /** In ascending order, including bodies that are not synced yet. The empty text is before all hashes. */
  hashesAfter(after: string, limit: number): Hash[] {
    const { number } = buckets.bodyInfo;
    const from = after === '' ? Buffer.of(number) : Buffer.concat([hashKey('bodyInfo', after as Hash), Buffer.of(0)]);
    return this.#table.keys({ from, to: Buffer.of(number + 1), limit }).map((key) => key.toString('hex', 1) as Hash);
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
    // The mark goes with the body, in one transaction. Each deletion must see the counts that the one before left.
    const deletions = hashes
      .filter(isDue)
      .map((hash) => this.#table.write([...this.#deletion(hash), [erasedKey(hash), null]]));
    if (deletions.length === 0) return;
    await Promise.all(deletions);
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

  #encode(bytes: Uint8Array): { readonly record: Uint8Array; readonly writes: Write[] } {
    if (bytes.length > PACKED_BYTES_MAX) return { record: bytes, writes: [] };
    if (bytes.length < CHUNKED_FROM_BYTES) return { record: encodePieces([bytes]), writes: [] };
    const { pieces, writes } = this.#chunks.share(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length));
    return { record: encodePieces(pieces), writes };
  }

  #deletion(hash: Hash): Write[] {
    const ids = chunksIn(this.#record(hash));
    const counts = this.#isListDamaged(hash, ids)
      ? this.#chunks.recount(this.#countsWithout(hash))
      : this.#chunks.release(ids);
    return [...counts, ...this.#removal(hash)];
  }

  #isListDamaged(hash: Hash, ids: ReadonlySet<number>): boolean {
    if (!this.has(hash)) return false;
    const bytes = this.get(hash);
    if (bytes !== undefined) return digest('sha256', bytes, 'hex') !== hash;
    // One damaged chunk may spoil thousands of bodies, whose lists are sound.
    return ![...ids].some((id) => this.#chunks.isDamaged(id));
  }

  /** How many other bodies have each chunk. Reads all records, also those that are not synced yet. */
  #countsWithout(hash: Hash): ReadonlyMap<number, number> {
    const bodiesOf = new Map<number, number>();
    for (const { number } of [buckets.body, buckets.bodyExpiry])
      for (const key of this.#table.keys({ from: Buffer.of(number), to: Buffer.of(number + 1) }))
        if (key.toString('hex', key.length - 32) !== hash)
          for (const id of chunksIn(this.#table.get(key))) bodiesOf.set(id, (bodiesOf.get(id) ?? 0) + 1);
    return bodiesOf;
  }

  /** Of its own rows. */
  #removal(hash: Hash): Write[] {
    const keys = [hashKey('body', hash), hashKey('bodyInfo', hash), this.#expiryKey(hash)];
    return keys.flatMap((key): Write[] => (key === undefined ? [] : [[key, null]]));
  }

  #expiryKey(hash: Hash): Buffer | undefined {
    const expiresMs = this.info(hash)?.expiresMs;
    return typeof expiresMs === 'number' ? expiryKey(expiresMs, hash) : undefined;
  }
}

/** The stored form of every synced body; for fsck. */
export function* bodyRecords(table: Table): Generator<readonly [Hash, Uint8Array]> {
  for (const { number } of [buckets.body, buckets.bodyExpiry])
    for (const [key, record] of table.entries({ from: Buffer.of(number), to: Buffer.of(number + 1) }))
      if (number === buckets.body.number || record.length > 0)
        yield [key.toString('hex', key.length - 32) as Hash, record];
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
