import * as z from 'zod';
import { concatBytes, fromHex, toHex, type ByteReader } from '../../codec/index.ts';
import type { Sha256 } from '../../ports/crypto.ts';
import { count, hash } from '../../schema/scalars.ts';
import type { Hash } from '../../types/brand.ts';
import type { Certificate, CometCommit } from '../../types/chain.ts';
import { u32, u64 } from '../big-endian.ts';
import { verifyInclusion } from '../log/merkle-verify.ts';
import { leafHash, nodeHash } from '../log/merkle.ts';
import { bytesField } from './protobuf.ts';
import { cometChainId, cometVoteBytes, PRECOMMIT } from './vote.ts';

/**
 * What a certificate of algorithm 2 has after its signatures, big-endian:
 *   first height of the period (8) | CometBFT's height (8) | its block hash (32) | number of parts (4) | their hash (32) | hash of transaction 1 (32) |
 *   path from `data_hash` to the block hash (4 x 32) | for each signature: seconds since the year 1 (8) | nanoseconds (4)
 */
const HASH_BYTES = 32;
const PATH_HASHES = 4;
export const COMMIT_FIXED_BYTES = 8 + 8 + 4 + (3 + PATH_HASHES) * HASH_BYTES;
export const COMMIT_TIME_BYTES = 8 + 4;

/** The hash of a CometBFT block is the RFC 6962 root over the fields of its header. */
export const HEADER_FIELDS = 14;
export const DATA_HASH_FIELD = 6;

/** Protobuf's times, from the year 1 to 9999. A faulty validator may sign any of them, and its vote still counts. */
const [SECONDS_MIN, SECONDS_MAX] = [-62_135_596_800, 253_402_300_799];

export const commitSchema: z.ZodType<CometCommit> = z.strictObject({
  fromHeight: count.min(2),
  height: count,
  block: z.strictObject({ hash, partsTotal: count.min(1).max(0xffff_ffff), partsHash: hash }),
  bodyHash: hash,
  path: z.array(hash).length(PATH_HASHES),
  times: z.array(z.strictObject({ seconds: z.int().min(SECONDS_MIN).max(SECONDS_MAX), nanos: count.max(999_999_999) })),
});

/** Undefined if it is well formed. */
export function commitProblem({ height, signatures }: Certificate, comet: CometCommit): string | undefined {
  const issue = commitSchema.safeParse(comet).error?.issues[0];
  if (issue !== undefined) return `${issue.path.join('.')} of its CometBFT commit: ${issue.message}`;
  if (comet.times.length !== signatures.length) return 'it needs one time for each signature';
  if (comet.fromHeight > height || comet.height < height) return "CometBFT's heights do not fit its own";
  return undefined;
}

export function encodeCommit({ fromHeight, height, block, bodyHash, path, times }: CometCommit): Uint8Array {
  return concatBytes(
    u64(fromHeight),
    u64(height),
    fromHex(block.hash),
    u32(block.partsTotal),
    ...[block.partsHash, bodyHash, ...path].map(fromHex),
    ...times.flatMap(({ seconds, nanos }) => [u64(seconds - SECONDS_MIN), u32(nanos)]),
  );
}

export function readCommit(reader: ByteReader, signatures: number): CometCommit {
  const next = (): Hash => toHex(reader.bytes(HASH_BYTES)) as Hash;
  return {
    fromHeight: reader.u64(),
    height: reader.u64(),
    block: { hash: next(), partsTotal: reader.u32(), partsHash: next() },
    bodyHash: next(),
    path: Array.from({ length: PATH_HASHES }, next),
    times: Array.from({ length: signatures }, () => ({ seconds: reader.u64() + SECONDS_MIN, nanos: reader.u32() })),
  };
}

/** Transaction 0 of a CometBFT block: our height (8) | our block id (32). */
export const blockReference = (height: number, blockId: Hash): Uint8Array => concatBytes(u64(height), fromHex(blockId));

/**
 * The bytes that each signature of the certificate must sign. Throws LEDGER_INCLUSION unless the CometBFT block has exactly two transactions, and the
 * first names the block of the certificate.
 */
export function precommitsOf(certificate: Certificate, comet: CometCommit, chain: Hash, sha256: Sha256): Uint8Array[] {
  const { fromHeight, height, block, bodyHash, path, times } = comet;
  const reference = sha256(blockReference(certificate.height, certificate.blockId));
  const dataHash = nodeHash(sha256, leafHash(sha256, reference), leafHash(sha256, fromHex(bodyHash)));
  const leaf = leafHash(sha256, bytesField(1, dataHash));
  verifyInclusion(sha256, DATA_HASH_FIELD, HEADER_FIELDS, leaf, path.map(fromHex), fromHex(block.hash));
  const vote = { type: PRECOMMIT, height, round: certificate.round, block, chainId: cometChainId(chain, fromHeight) };
  return times.map((time) => cometVoteBytes({ ...vote, time }));
}
