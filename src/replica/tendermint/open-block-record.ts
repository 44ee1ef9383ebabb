import { ByteReader, ByteWriter, fromHex, toHex } from '../../codec/index.ts';
import { BLOCK_BYTES_CAP } from '../../schema/limits.ts';
import type { Hash } from '../../types/brand.ts';

/** The records of the consensus core begin with their version, which is lower. */
const firstByte = 0x80;
const hashBytes = 32;

/** One transaction of an open block, with all that is needed to execute it again with the same result. */
export interface OpenBlockRecord {
  /** The id of the block below. */
  readonly previous: Hash;
  readonly height: number;
  readonly timeMs: number;
  readonly tx: Uint8Array;
}

export const isOpenBlockRecord = (bytes: Uint8Array): boolean => bytes[0] === firstByte;

export function encodeOpenBlockRecord({ previous, height, timeMs, tx }: OpenBlockRecord): Uint8Array {
  const writer = new ByteWriter().u8(firstByte).bytes(fromHex(previous)).u64(height).u64(timeMs);
  return writer.lengthPrefixed(tx, BLOCK_BYTES_CAP).finish();
}

/** Throws CODEC_BINARY_SHORT, CODEC_BINARY_TRAILING or CODEC_BINARY_RANGE. */
export function decodeOpenBlockRecord(bytes: Uint8Array): OpenBlockRecord {
  const reader = new ByteReader(bytes.subarray(1));
  const record = {
    previous: toHex(reader.bytes(hashBytes)) as Hash,
    height: reader.u64(),
    timeMs: reader.u64(),
    tx: reader.lengthPrefixed(BLOCK_BYTES_CAP),
  };
  reader.end();
  return record;
}
