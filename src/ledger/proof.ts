import * as z from 'zod';
import type { AppState, BlockHeader, Certificate, Validator } from '../types/chain.ts';
import type { Hash } from '../types/brand.ts';
import type { Json } from '../types/json.ts';
import type { Sha256 } from '../ports/crypto.ts';
import { ChainError } from '../errors/chain-error.ts';
import { decodeWith, fromHex, toHex } from '../codec/index.ts';
import { checkVersion, memberOf } from './canonical-structure.ts';
import {
  certificateFromJson,
  certificateToJson,
  verifyCertificateAt,
  type CometCrypto,
  type CertificateCrypto,
  type CertificateJson,
} from './certificate.ts';
import { appHashOf, appStateSchema, blockIdOf, validatorsHashOf } from './header.ts';
import { headerSchema } from '../schema/chain.ts';
import { decodeLeaf, type DecodedLeaf } from './leaf.ts';
import { leafHash } from './log/merkle.ts';
import { verifyInclusion, verifySharedProof } from './log/merkle-verify.ts';
import { hash } from '../schema/scalars.ts';
import { verifyStateProof, type StateProof } from './state/state-proof.ts';

/**
 * The root of all proofs of a node: a header, the precommits of a quorum for it, and the three parts of its app hash. A reader that trusts the
 * validator set of that height needs to trust nothing else.
 */
export interface CertifiedHead {
  readonly header: BlockHeader;
  readonly certificate: Certificate;
  readonly state: AppState;
}

/** What the reader trusts already: the chain's hash, and the set that is active at the head's height, in consensus order. */
export interface HeadTrust {
  readonly genesisHash: Hash;
  readonly validators: readonly Validator[];
}

export type HeadCrypto = CertificateCrypto & CometCrypto;

/** The JSON form for the API. */
export interface HeadJson {
  readonly header: BlockHeader;
  readonly certificate: CertificateJson;
  readonly state: AppState;
}

const headSchema = z.strictObject({ header: headerSchema, certificate: z.unknown(), state: appStateSchema });
/** A tree of 2^53 leaves is 53 deep; a proof of consistency has at most one hash more. */
const PROOF_HASHES_MAX = 54;
const hashesSchema = z.array(hash);
const merkleProofSchema = hashesSchema.max(PROOF_HASHES_MAX);

export function encodeHeadJson(head: CertifiedHead): HeadJson {
  return { header: head.header, certificate: certificateToJson(head.certificate), state: head.state };
}

/** Throws CODEC_SCHEMA, CODEC_BASE64, LEDGER_VERSION, LEDGER_ALGORITHM, LEDGER_CERTIFICATE_FORM. */
export function decodeHeadJson(json: Json): CertifiedHead {
  checkVersion(memberOf(json, 'header') ?? null, 'block header');
  const { header, state } = decodeWith(headSchema, json, 'head');
  return { header, certificate: certificateFromJson(memberOf(json, 'certificate') ?? null), state };
}

/** Inclusion and consistency proofs travel as lists of hexadecimal hashes. */
export function encodeMerkleProofJson(proof: readonly Uint8Array[]): Hash[] {
  return proof.map((node) => toHex(node) as Hash);
}

/** Throws CODEC_SCHEMA. */
export function decodeMerkleProofJson(json: Json): Uint8Array[] {
  return decodeWith(merkleProofSchema, json, 'Merkle proof').map(fromHex);
}

/**
 * Throws unless a quorum of the trusted set committed exactly this header on this chain, and the header commits to `state`. LEDGER_HEAD_CHAIN,
 * _VALIDATORS, _MISMATCH, _STATE, LEDGER_CERTIFICATE_*, LEDGER_INCLUSION.
 */
export function verifyHead(head: CertifiedHead, trust: HeadTrust, crypto: HeadCrypto): void {
  const { header, certificate, state } = head;
  const { height } = header;
  if (header.chain !== trust.genesisHash) {
    throw new ChainError('LEDGER_HEAD_CHAIN', { expected: trust.genesisHash, found: header.chain });
  }
  if (validatorsHashOf(trust.validators, crypto.sha256) !== header.validatorsHash) {
    throw new ChainError('LEDGER_HEAD_VALIDATORS', { height });
  }
  if (certificate.height !== height) throw new ChainError('LEDGER_HEAD_MISMATCH', { height, field: 'height' });
  if (certificate.blockId !== blockIdOf(header, crypto.sha256)) {
    throw new ChainError('LEDGER_HEAD_MISMATCH', { height, field: 'block id' });
  }
  if (appHashOf(state, crypto.sha256) !== header.appHash) throw new ChainError('LEDGER_HEAD_STATE', { height });
  verifyCertificateAt(certificate, trust.validators, trust.genesisHash, crypto, certificate.comet);
}

/**
 * The leaf at `index` in the log of a verified head, with its proof verified. Hashes the bytes of the leaf and encodes nothing again. Throws
 * LEDGER_INCLUSION, LEDGER_RECORD_MISMATCH, and the errors of decodeLeaf.
 */
export function verifyRecord(
  head: CertifiedHead,
  index: number,
  bytes: Uint8Array,
  proof: readonly Uint8Array[],
  sha256: Sha256,
): DecodedLeaf {
  const { logSize, logRoot } = head.state;
  verifyInclusion(sha256, index, logSize, leafHash(sha256, bytes), proof, fromHex(logRoot));
  return provenLeaf(head, index, bytes);
}

/** The same for leaves with one shared proof, in JSON. Each result has the inclusion proof of that leaf alone. Throws CODEC_SCHEMA too. */
export function verifyRecords<Leaf extends { readonly index: number; readonly bytes: Uint8Array }>(
  head: CertifiedHead,
  leaves: readonly Leaf[],
  proof: Json,
  sha256: Sha256,
): readonly (Leaf & { readonly proof: readonly Hash[]; readonly decoded: DecodedLeaf })[] {
  const { logSize, logRoot } = head.state;
  const hashes = leaves.map(({ index, bytes }) => ({ index, hash: leafHash(sha256, bytes) }));
  const shared = decodeWith(hashesSchema, proof, 'Merkle proof').map(fromHex);
  const paths = verifySharedProof(sha256, hashes, logSize, shared, fromHex(logRoot));
  return leaves.map((leaf, i) => ({
    ...leaf,
    proof: paths[i] ?? [],
    decoded: provenLeaf(head, leaf.index, leaf.bytes),
  }));
}

function provenLeaf(head: CertifiedHead, index: number, bytes: Uint8Array): DecodedLeaf {
  const decoded = decodeLeaf(bytes);
  const height = decoded.kind === 'block' ? decoded.leaf.block.height : decoded.leaf.height;
  if (decoded.kind === 'transaction' && decoded.leaf.index !== index) {
    throw new ChainError('LEDGER_RECORD_MISMATCH', { index, field: 'index' });
  }
  if (height > head.header.height) throw new ChainError('LEDGER_RECORD_MISMATCH', { index, field: 'height' });
  return decoded;
}

/** The value of a state key after the head's block, undefined if proven absent. Throws LEDGER_STATE_PROOF. */
export function verifyStateEntry(
  head: CertifiedHead,
  key: string,
  proof: StateProof,
  sha256: Sha256,
): Uint8Array | undefined {
  return verifyStateProof(head.state.stateRoot, key, proof, sha256).value;
}
