import { concatBytes, fromHex } from '../../codec/index.ts';
import type { CometBlockId, CometTime } from '../../types/chain.ts';
import { u64, u8 } from '../big-endian.ts';

/** The part of protobuf in which CometBFT hashes and signs. A field with the default value is left out, except an embedded message. */
const [VARINT, FIXED64, LENGTH] = [0, 1, 2];
const NONE = new Uint8Array();

/** A negative number takes ten bytes. */
export function varint(value: number | bigint): Uint8Array {
  const bytes: number[] = [];
  let rest = BigInt.asUintN(64, BigInt(value));
  for (; rest > 0x7fn; rest >>= 7n) bytes.push(Number(rest & 0x7fn) | 0x80);
  return Uint8Array.of(...bytes, Number(rest));
}

const tag = (field: number, type: number): Uint8Array => u8((field << 3) | type);

export const varintField = (field: number, value: number | bigint): Uint8Array =>
  BigInt(value) === 0n ? NONE : concatBytes(tag(field, VARINT), varint(value));

export const fixedField = (field: number, value: number): Uint8Array =>
  value === 0 ? NONE : concatBytes(tag(field, FIXED64), u64(value).toReversed());

export const messageField = (field: number, bytes: Uint8Array): Uint8Array =>
  concatBytes(tag(field, LENGTH), varint(bytes.length), bytes);

export const bytesField = (field: number, bytes: Uint8Array): Uint8Array =>
  bytes.length === 0 ? NONE : messageField(field, bytes);

export const timeMessage = ({ seconds, nanos }: CometTime): Uint8Array =>
  concatBytes(varintField(1, seconds), varintField(2, nanos));

export function blockIdMessage({ hash, partsTotal, partsHash }: CometBlockId): Uint8Array {
  const parts = concatBytes(varintField(1, partsTotal), bytesField(2, fromHex(partsHash)));
  return concatBytes(bytesField(1, fromHex(hash)), messageField(2, parts));
}
