import * as z from 'zod';
import type { AppState, BlockHeader, ChainParams, Validator } from '../types/chain.ts';
import type { Hash } from '../types/brand.ts';
import type { Sha256 } from '../ports/crypto.ts';
import { canonicalJson, decodeWith } from '../codec/index.ts';
import { canonicalJsonOf } from './canonical-structure.ts';
import { domainHashHex } from './domain-hash.ts';
import { HEADER_BYTES_MAX } from '../schema/limits.ts';
import { headerSchema } from '../schema/chain.ts';
import { count, hash } from '../schema/scalars.ts';

export const appStateSchema: z.ZodType<AppState> = z.strictObject({ logSize: count, logRoot: hash, stateRoot: hash });

const canonical = (value: unknown): Uint8Array => canonicalJson(value);

/** A node encodes each header for its id, for its log, and for its database. */
const encoded = new WeakMap<BlockHeader, Uint8Array>();

/** The caller must change neither `header` nor the bytes afterwards. */
export function headerBytes(header: BlockHeader): Uint8Array {
  const bytes = encoded.get(header) ?? canonical(header);
  encoded.set(header, bytes);
  return bytes;
}

/** Throws CODEC_*, LEDGER_VERSION, LEDGER_NOT_CANONICAL. */
export function decodeHeader(bytes: Uint8Array): BlockHeader {
  return decodeWith(headerSchema, canonicalJsonOf(bytes, 'block header', HEADER_BYTES_MAX).json, 'block header');
}

/** Hashes by identity of the hashed object, which is never changed in place. A node hashes a header several times, and a validator set once per block. */
const known = new WeakMap<object, Hash>();

function remembered(value: object, hashOf: () => Hash): Hash {
  const before = known.get(value);
  if (before !== undefined) return before;
  const found = hashOf();
  known.set(value, found);
  return found;
}

/** The caller must not change `header` afterwards. */
export function blockIdOf(header: BlockHeader, sha256: Sha256): Hash {
  return remembered(header, () => domainHashHex(sha256, 'header', headerBytes(header)));
}

/**
 * Over the set in consensus order: the order decides who proposes, and an index in a certificate is a position in it. The caller must not change
 * `validators` afterwards.
 */
export function validatorsHashOf(validators: readonly Validator[], sha256: Sha256): Hash {
  return remembered(validators, () => domainHashHex(sha256, 'validators', canonical(validators)));
}

export function paramsHashOf(params: ChainParams, sha256: Sha256): Hash {
  return remembered(params, () => domainHashHex(sha256, 'params', canonical(params)));
}

/** SHA-256("kubectl-chain/app/v1" 0x00 {"logRoot":..,"logSize":..,"stateRoot":..,"v":1}). */
export function appHashOf(state: AppState, sha256: Sha256): Hash {
  const { logSize, logRoot, stateRoot } = state;
  return domainHashHex(sha256, 'app', canonical({ v: 1, logSize, logRoot, stateRoot }));
}
