import { fromBase64, parseJson } from '../codec/index.ts';
import { nativeBackend } from '../crypto/index.ts';
import { ChainError, isChainError } from '../errors/chain-error.ts';
import {
  decodeMerkleProofJson,
  decodeTransaction,
  encodeMerkleProofJson,
  verifyRecord,
  verifyRecords,
  type CertifiedHead,
  type DecodedLeaf,
  type DecodedTransaction,
} from '../ledger/index.ts';
import type { Hash } from '../types/brand.ts';
import type { Json, JsonObject } from '../types/json.ts';
import type { Leaf } from '../types/leaf.ts';
import type { Answer } from './transport.ts';

const { sha256 } = nativeBackend;
/** The limit of the transport. */
const answerBytesMax = 64 * 1024 * 1024;
/** A page of 500 records with proofs of 54 hashes, and the bucket of a state entry, have some hundred thousand values. */
const answerNodesMax = 2_000_000;
const textCharsMax = 2_000;

/** The log of a verified head. */
export interface Tree {
  readonly height: number;
  readonly size: number;
  readonly root: Hash;
}

/** A leaf in the log of a verified head. */
export interface VerifiedLeaf {
  readonly index: number;
  readonly bytes: Uint8Array;
  /** RFC 6962 inclusion proof in `tree`. */
  readonly proof: readonly Hash[];
  readonly tree: Tree;
  readonly decoded: DecodedLeaf;
}

/** The leaf of a transaction, decoded. */
export interface VerifiedRecord extends Omit<VerifiedLeaf, 'decoded'> {
  readonly leaf: Leaf;
  readonly transaction: DecodedTransaction;
  /** Records in which observers report whether the change was stored. */
  readonly observations: readonly VerifiedRecord[];
}

/** Throws CLIENT_REFUSED with the code of the node. */
export function accepted(answer: Answer): Answer {
  if (answer.status >= 200 && answer.status < 300) return answer;
  let refusal: { code?: Json; message?: Json; remedy?: Json } = {};
  try {
    refusal = (parseJson(answer.body) ?? {}) as typeof refusal;
  } catch {
    // The answer comes from another process, for example a proxy.
  }
  const text = (value: Json | undefined, fallback: string): string =>
    typeof value === 'string' ? value.slice(0, textCharsMax) : fallback;
  throw new ChainError('CLIENT_REFUSED', {
    code: text(refusal.code, `HTTP_${answer.status}`),
    message: text(refusal.message, `the node returned HTTP status ${answer.status}`),
    remedy: text(refusal.remedy, ''),
  });
}

export function malformed(path: string, problem: string): ChainError<'CLIENT_ANSWER_FORM'> {
  return new ChainError('CLIENT_ANSWER_FORM', { path: path.slice(0, 200), problem });
}

export function jsonOf(answer: Answer): Json {
  return parseJson(answer.body, { bytesMax: answerBytesMax, nodesMax: answerNodesMax });
}

/** Throws CLIENT_ANSWER_FORM unless the answer is an object. */
export function objectOf(answer: Answer, path: string): JsonObject {
  const json = jsonOf(answer);
  if (json === null || typeof json !== 'object' || Array.isArray(json))
    throw malformed(path, 'the answer is not an object');
  return json as JsonObject;
}

export function listOf(json: JsonObject, key: string, path: string): JsonObject[] {
  const list = json[key];
  const isList = Array.isArray(list) && list.every((item) => item !== null && typeof item === 'object');
  if (!isList) throw malformed(path, `${key} is not a list`);
  return list as JsonObject[];
}

/** Throws CLIENT_ANSWER_FORM, LEDGER_INCLUSION and the errors of an invalid leaf. */
export function verifiedLeaf(head: CertifiedHead, item: JsonObject): VerifiedLeaf {
  const { index, bytes } = leafIn(item);
  const path = decodeMerkleProofJson(item['proof'] ?? null);
  const decoded = verifyRecord(head, index, bytes, path, sha256);
  return { index, bytes, proof: encodeMerkleProofJson(path), tree: treeOf(head), decoded };
}

/** The same for the leaves of a page. They have one `shared` proof. */
export function verifiedLeaves(
  head: CertifiedHead,
  items: readonly JsonObject[],
  shared: Json,
): readonly VerifiedLeaf[] {
  const tree = treeOf(head);
  return verifyRecords(head, items.map(leafIn), shared, sha256).map((leaf) => ({ ...leaf, tree }));
}

function leafIn({ index, leaf }: JsonObject): Pick<VerifiedLeaf, 'index' | 'bytes'> {
  if (typeof index !== 'number' || typeof leaf !== 'string') throw malformed('leaf', 'index or leaf is missing');
  return { index, bytes: fromBase64(leaf) };
}

function treeOf({ header, state }: CertifiedHead): Tree {
  return { height: header.height, size: state.logSize, root: state.logRoot };
}

/** Throws CLIENT_ANSWER_FORM for the leaf of a block. */
export function recordOf(leaf: VerifiedLeaf, observations: readonly VerifiedRecord[] = []): VerifiedRecord {
  const { decoded, index, bytes, proof, tree } = leaf;
  if (decoded.kind !== 'transaction') throw malformed('records', `record ${index} is a block, not a transaction`);
  return {
    index,
    bytes,
    proof,
    tree,
    leaf: decoded.leaf,
    transaction: decodeTransaction(decoded.tx, sha256),
    observations,
  };
}

/** An answer that is not valid, in contrast to no answer, a refusal, or a node that is behind. */
export function isLie(error: ChainError): boolean {
  return !noLies.has(error.code);
}

const noLies = new Set<string>([
  'CLIENT_UNREACHABLE',
  'CLIENT_REFUSED',
  'CLIENT_BEHIND',
  'CLIENT_DATA_LOSS',
  'CLIENT_OUTCOME_UNKNOWN',
]);

/** True if a node refused with this code. */
export function isRefusal(error: unknown, code: string): boolean {
  return isChainError(error, 'CLIENT_REFUSED') && error.payload.code === code;
}
