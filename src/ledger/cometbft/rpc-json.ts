import * as z from 'zod';
import { ByteReader, concatBytes, fromBase64, fromHex, toHex, utf8Encode } from '../../codec/index.ts';
import { ChainError } from '../../errors/chain-error.ts';
import type { Sha256 } from '../../ports/crypto.ts';
import { count, round, signatureText } from '../../schema/scalars.ts';
import type { Hash, Height } from '../../types/brand.ts';
import type { Certificate, CometBlockId, CometTime, Validator } from '../../types/chain.ts';
import { checkCertificateForm } from '../certificate.ts';
import { leafHash, rootOfLeafHashes } from '../log/merkle.ts';
import { blockIdMessage, bytesField, timeMessage, varintField } from './protobuf.ts';
import { cometAddressOf, cometVoteBytes } from './vote.ts';

/** Reads what CometBFT's RPC answers. Numbers of 64 bits are texts there, and hashes are in upper case. */
const FOR_THE_BLOCK = 2;
const TIME = /^(\d{4})-(\d\d)-(\d\d)T(\d\d):(\d\d):(\d\d)(?:\.(\d{1,9}))?Z$/;

const hex = z
  .string()
  .regex(/^(?:[0-9A-Fa-f]{2})*$/)
  .transform((text) => text.toLowerCase());
const decimal = z
  .string()
  .regex(/^\d{1,15}$/)
  .transform(Number);
const time = z.string().regex(TIME).transform(timeOf);
const blockId = z
  .object({ hash: hex, parts: z.object({ total: count, hash: hex }) })
  .transform(({ hash, parts }): CometBlockId => ({ hash, partsTotal: parts.total, partsHash: parts.hash }));

/** Fields 5 to 13 of the header, in the order in which they are hashed. */
const hashes = {
  last_commit_hash: hex,
  data_hash: hex,
  validators_hash: hex,
  next_validators_hash: hex,
  consensus_hash: hex,
  app_hash: hex,
  last_results_hash: hex,
  evidence_hash: hex,
  proposer_address: hex,
};
const headerSchema = z.object({
  version: z.object({ block: decimal, app: decimal.default(0) }),
  chain_id: z.string(),
  height: decimal,
  time,
  last_block_id: blockId,
  ...hashes,
});
const signer = { validator_address: hex, timestamp: time };
const signedHeaderSchema = z.object({
  header: headerSchema,
  commit: z.object({
    height: decimal,
    round,
    block_id: blockId,
    signatures: z.array(z.object({ block_id_flag: count, ...signer, signature: signatureText.nullable() })),
  }),
});
const voteSchema = z.object({
  type: count,
  height: decimal,
  round,
  block_id: blockId,
  ...signer,
  signature: signatureText,
});

/**
 * The certificate of one of our blocks, from `signed_header` of `/commit` and the two transactions of that CometBFT block. `validators` decide our height.
 * It verifies nothing. Throws LEDGER_COMETBFT_FORM, LEDGER_CERTIFICATE_FORM, CODEC_*.
 */
export function certificateOfCommit(
  signedHeader: unknown,
  txs: readonly Uint8Array[],
  validators: readonly Validator[],
  sha256: Sha256,
): Certificate {
  const refuse = (detail: string): ChainError => new ChainError('LEDGER_COMETBFT_FORM', { what: 'commit', detail });
  const { header, commit } = parsed(signedHeaderSchema, signedHeader, 'commit');
  const [reference, body] = txs;
  if (reference === undefined || body === undefined) throw refuse('its block holds no block of this chain');
  const fields = fieldHashes(header, sha256);
  const root = (from: number, to: number): Hash => toHex(rootOfLeafHashes(sha256, fields.slice(from, to))) as Hash;
  if (root(0, fields.length) !== commit.block_id.hash) throw refuse('it is not for this header');
  const leaves = txs.map((tx) => leafHash(sha256, sha256(tx)));
  if (toHex(rootOfLeafHashes(sha256, leaves)) !== header.data_hash) throw refuse('it is for other transactions');
  // CometBFT sorts its validators by address, and lists also those that voted for no block.
  const votes = validators.flatMap(({ voteKey }, validator) => {
    const address = cometAddressOf(voteKey, sha256);
    const vote = commit.signatures.find((one) => one.validator_address === address);
    if (vote?.block_id_flag !== FOR_THE_BLOCK || vote.signature === null) return [];
    return [{ validator, signature: fromBase64(vote.signature), time: vote.timestamp }];
  });
  const reader = new ByteReader(reference);
  const certificate: Certificate = {
    height: reader.u64() as Height,
    round: commit.round,
    blockId: toHex(reader.bytes(32)) as Hash,
    signatures: votes.map(({ validator, signature }) => ({ validator, signature })),
    comet: {
      fromHeight: Number(header.chain_id.split('-').at(-1)),
      height: commit.height,
      block: commit.block_id,
      bodyHash: toHex(sha256(body)) as Hash,
      path: [root(7, 8), root(4, 6), root(0, 4), root(8, 14)],
      times: votes.map((vote) => vote.time),
    },
  };
  checkCertificateForm(certificate);
  return certificate;
}

/** One of the two votes of a `DuplicateVoteEvidence`, as an `evidence` transaction needs it. Throws LEDGER_COMETBFT_FORM. */
export function signedVoteOf(
  json: unknown,
  chainId: string,
): { readonly address: string; readonly bytes: Uint8Array; readonly signature: Uint8Array } {
  const vote = parsed(voteSchema, json, 'vote');
  const block = vote.block_id.hash === '' ? null : vote.block_id;
  const bytes = cometVoteBytes({ ...vote, block, time: vote.timestamp, chainId });
  return { address: vote.validator_address, bytes, signature: fromBase64(vote.signature) };
}

/** The leaves of `Header.Hash` (types/block.go). */
function fieldHashes(header: z.infer<typeof headerSchema>, sha256: Sha256): Uint8Array[] {
  return [
    concatBytes(varintField(1, header.version.block), varintField(2, header.version.app)),
    bytesField(1, utf8Encode(header.chain_id)),
    varintField(1, header.height),
    timeMessage(header.time),
    blockIdMessage(header.last_block_id),
    ...(Object.keys(hashes) as (keyof typeof hashes)[]).map((name) => bytesField(1, fromHex(header[name]))),
  ].map((field) => leafHash(sha256, field));
}

function parsed<T>(schema: z.ZodType<T>, json: unknown, what: string): T {
  const result = schema.safeParse(json);
  if (result.success) return result.data;
  const detail = result.error.issues.map(({ path, message }) => `${path.join('.')}: ${message}`)[0] ?? '';
  throw new ChainError('LEDGER_COMETBFT_FORM', { what, detail });
}

/** RFC 3339 in UTC. The year is counted from March, so that a leap day is its last. */
function timeOf(text: string): CometTime {
  const [, ...parts] = TIME.exec(text) ?? [];
  const [year = 0, month = 0, day = 0, hour = 0, minute = 0, second = 0] = parts.slice(0, 6).map(Number);
  const years = month > 2 ? year : year - 1;
  const leapDays = Math.floor(years / 4) - Math.floor(years / 100) + Math.floor(years / 400);
  const days = 365 * years + leapDays + Math.floor((153 * ((month + 9) % 12) + 2) / 5) + day - 719_469;
  return { seconds: ((days * 24 + hour) * 60 + minute) * 60 + second, nanos: Number((parts[6] ?? '').padEnd(9, '0')) };
}
