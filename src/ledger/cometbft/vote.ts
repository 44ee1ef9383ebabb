import { ByteReader, concatBytes, fromHex, toHex, utf8Decode, utf8Encode } from '../../codec/index.ts';
import { isChainError } from '../../errors/chain-error.ts';
import type { Sha256 } from '../../ports/crypto.ts';
import type { Hash, PublicKeyHex } from '../../types/brand.ts';
import type { CometBlockId, CometTime } from '../../types/chain.ts';
import { blockIdMessage, bytesField, fixedField, messageField, timeMessage, varint, varintField } from './protobuf.ts';

export const PREVOTE = 1;
export const PRECOMMIT = 2;
const ADDRESS_BYTES = 20;

/** CometBFT's `CanonicalVote` (proto/tendermint/types/canonical.proto). */
export interface CometVote {
  readonly type: number;
  readonly height: number;
  readonly round: number;
  /** Null: for no block. */
  readonly block: CometBlockId | null;
  readonly time: CometTime;
  readonly chainId: string;
}

/** Each period on CometBFT is a chain of its own there, so no vote counts in another one. CometBFT allows 50 characters. */
export const cometChainId = (chain: Hash, fromHeight: number): string => `kc-${chain.slice(0, 32)}-${fromHeight}`;

/** How CometBFT names a validator. */
export const cometAddressOf = (voteKey: PublicKeyHex, sha256: Sha256): string =>
  toHex(sha256(fromHex(voteKey)).subarray(0, ADDRESS_BYTES));

/** What the vote key signs: the message with its length before it. */
export function cometVoteBytes({ type, height, round, block, time, chainId }: CometVote): Uint8Array {
  const message = concatBytes(
    varintField(1, type),
    fixedField(2, height),
    fixedField(3, round),
    block === null ? new Uint8Array() : messageField(4, blockIdMessage(block)),
    messageField(5, timeMessage(time)),
    bytesField(6, utf8Encode(chainId)),
  );
  return concatBytes(varint(message.length), message);
}

/** A vote as far as evidence needs it. It has no time: a signer may sign the same vote again with a later one. */
export interface CometStep extends Pick<CometVote, 'type' | 'height' | 'round' | 'chainId'> {
  /** The encoded block id; empty for no block. */
  readonly content: string;
}

/** Undefined unless these are the signed bytes of a prevote or precommit, in the one encoding that CometBFT writes. */
export function readCometVote(bytes: Uint8Array): CometStep | undefined {
  try {
    const vote = readFields(new ByteReader(bytes));
    const isVote = (vote.type === PREVOTE || vote.type === PRECOMMIT) && vote.height > 0;
    if (!isVote || toHex(cometVoteBytes(vote)) !== toHex(bytes)) return undefined;
    const { type, height, round, chainId, block } = vote;
    return { type, height, round, chainId, content: block === null ? '' : toHex(blockIdMessage(block)) };
  } catch (error) {
    if (isChainError(error)) return undefined;
    throw error;
  }
}

/** Lenient, because the caller encodes the result again and compares. */
function readFields(reader: ByteReader): CometVote {
  const vote = fieldsOf(reader.bytes(readVarint(reader)));
  const block = fieldsOf(vote.bytes(4));
  const parts = fieldsOf(block.bytes(2));
  const time = fieldsOf(vote.bytes(5));
  const fixed = (field: number): number =>
    vote.bytes(field).length === 0 ? 0 : new ByteReader(vote.bytes(field).toReversed()).u64();
  const hash = toHex(block.bytes(1));
  return {
    type: vote.number(1),
    height: fixed(2),
    round: fixed(3),
    block: hash === '' ? null : { hash, partsTotal: parts.number(1), partsHash: toHex(parts.bytes(2)) },
    time: { seconds: time.number(1), nanos: time.number(2) },
    chainId: utf8Decode(vote.bytes(6)),
  };
}

function fieldsOf(message: Uint8Array): { number(field: number): number; bytes(field: number): Uint8Array } {
  const [numbers, strings] = [new Map<number, number>(), new Map<number, Uint8Array>()];
  for (const reader = new ByteReader(message); reader.left > 0;) {
    const tag = reader.u8();
    if ((tag & 7) === 0) numbers.set(tag >> 3, readVarint(reader));
    else strings.set(tag >> 3, reader.bytes((tag & 7) === 1 ? 8 : readVarint(reader)));
  }
  return { number: (field) => numbers.get(field) ?? 0, bytes: (field) => strings.get(field) ?? new Uint8Array() };
}

function readVarint(reader: ByteReader): number {
  let value = 0n;
  for (let shift = 0n, byte = 0x80; byte >= 0x80 && shift < 70n; shift += 7n) {
    byte = reader.u8();
    value |= BigInt(byte & 0x7f) << shift;
  }
  return Number(BigInt.asIntN(64, value));
}
