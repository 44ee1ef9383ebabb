import { ChainError } from '../../errors/chain-error.ts';
import { joinDigests, splitDigests } from './digests.ts';
import { abbreviate, expand } from './phrases.ts';

/**
 * The stored form of a bucket of the state, most of which are hashes of recent transactions:
 *
 *     the bucket, which begins with the length of a key, and so not with 0xff
 *     0xff the bucket, as digests.ts splits it, with the phrases of phrases.ts
 */
const SPLIT = 0xff;
/** Larger ones are few, and not worth the time. */
const SPLIT_BUCKET_BYTES_MAX = 4096;

export function encodeStateBucket(bytes: Uint8Array): Uint8Array {
  if (bytes.length > SPLIT_BUCKET_BYTES_MAX) return bytes;
  const split = Buffer.concat([Buffer.of(SPLIT), splitDigests(bytes, abbreviate)]);
  return split.length < bytes.length ? split : bytes;
}

/** Throws STORE_DAMAGED. */
export function decodeStateBucket(bucket: number, record: Uint8Array | undefined): Uint8Array | undefined {
  if (record?.[0] !== SPLIT) return record;
  try {
    const bytes = joinDigests(record.subarray(1), expand);
    return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length);
  } catch (error) {
    throw new ChainError('STORE_DAMAGED', { where: `state bucket ${bucket}`, detail: (error as Error).message });
  }
}
