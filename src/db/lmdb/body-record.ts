import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';

/**
 * The stored form of a body. The body of a change has the old and the new object, which are nearly the same, and is kept for more than a year:
 *
 *     body bytes, which are JSON and so never begin with 0x01
 *     0x01 Brotli of the body bytes
 *
 * The second form is taken only if it is smaller.
 */
const packed = 1;
const packedFromBytes = 4096;
/** To pack more would take too much time from consensus. Also the limit for what a corrupt value may become. */
const packedBytesMax = 4 * 1024 * 1024;
/** The lowest that finds the second object behind a large first one, which deflate cannot: 100 kB become 8 kB in half a millisecond. */
const quality = 3;

export function encodeBody(bytes: Uint8Array): Uint8Array {
  if (bytes.length < packedFromBytes || bytes.length > packedBytesMax) return bytes;
  const params = { [constants.BROTLI_PARAM_QUALITY]: quality, [constants.BROTLI_PARAM_SIZE_HINT]: bytes.length };
  const small = brotliCompressSync(bytes, { params });
  return small.length + 1 < bytes.length ? Buffer.concat([Buffer.from([packed]), small]) : bytes;
}

/** Undefined if the value is corrupt: other nodes have the body, too. */
export function decodeBody(record: Uint8Array): Uint8Array | undefined {
  if (record[0] !== packed) return record;
  try {
    const bytes = brotliDecompressSync(record.subarray(1), { maxOutputLength: packedBytesMax });
    return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length);
  } catch {
    return undefined;
  }
}
