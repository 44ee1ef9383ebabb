import { ByteReader, bytesEqual, concatBytes, fromHex, toHex } from '../../codec/index.ts';
import { ChainError } from '../../errors/chain-error.ts';
import type { Sha256 } from '../../ports/crypto.ts';
import type { Hash, PublicKeyHex } from '../../types/brand.ts';
import type { Block, Validator } from '../../types/chain.ts';
import { u16, u8 } from '../big-endian.ts';
import { decodeBlock, encodeBlock } from '../block.ts';
import { blockIdOf } from '../header.ts';
import { blockReference } from './commit.ts';

/**
 * One of our blocks travels as the two transactions of a CometBFT block, big-endian:
 *   0: height (8) | block id (32)
 *   1: number of updates (2) | each: vote key (32) | power (1) | the block
 * The updates are there for sentries, which have no state from which to compute them.
 */
const KEY_BYTES = 32;

/** Equal for all. With power 1, each of up to five validators thinks that it blocks the chain, and skips CometBFT's block sync. */
export const COMET_POWER = 10;

export interface ValidatorUpdate {
  readonly voteKey: PublicKeyHex;
  /** 0 removes it. */
  readonly power: number;
}

/** `validators` decide the block, and `nextValidators` the one after it. */
export function encodeCometTransactions(
  block: Block,
  validators: readonly Validator[],
  nextValidators: readonly Validator[],
  sha256: Sha256,
): readonly [Uint8Array, Uint8Array] {
  const onlyIn = (set: readonly Validator[], other: readonly Validator[], power: number): Uint8Array[] =>
    set
      .filter(({ voteKey }) => !other.some((one) => one.voteKey === voteKey))
      .map(({ voteKey }) => concatBytes(fromHex(voteKey), u8(power)));
  const updates = [...onlyIn(validators, nextValidators, 0), ...onlyIn(nextValidators, validators, COMET_POWER)];
  return [
    blockReference(block.header.height, blockIdOf(block.header, sha256)),
    concatBytes(u16(updates.length), ...updates, encodeBlock(block)),
  ];
}

/** Checks the form, and that both name the same block. Only its execution shows whether the updates are right. Throws LEDGER_COMETBFT_FORM, and as decodeBlock. */
export function decodeCometTransactions(
  txs: readonly Uint8Array[],
  sha256: Sha256,
): { readonly block: Block; readonly blockId: Hash; readonly updates: readonly ValidatorUpdate[] } {
  const refuse = (detail: string): ChainError => new ChainError('LEDGER_COMETBFT_FORM', { what: 'block', detail });
  const [reference, body] = txs;
  if (reference === undefined || body === undefined || txs.length > 2)
    throw refuse(`it has ${txs.length} transactions, not 2`);
  const reader = new ByteReader(body);
  const updates = Array.from({ length: reader.u16() }, () => ({
    voteKey: toHex(reader.bytes(KEY_BYTES)) as PublicKeyHex,
    power: reader.u8(),
  }));
  if (updates.some(({ power }) => power !== 0 && power !== COMET_POWER)) throw refuse('a validator has another power');
  const block = decodeBlock(body.subarray(body.length - reader.left));
  const blockId = blockIdOf(block.header, sha256);
  if (!bytesEqual(reference, blockReference(block.header.height, blockId)))
    throw refuse('its first transaction names another block than the second holds');
  return { block, blockId, updates };
}
