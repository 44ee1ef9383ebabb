import * as z from 'zod';
import { bytesEqual, canonicalJson, decodeWith, fromBase64, fromHex, parseJson } from '../../codec/index.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { basisOfResult } from '../../governance/basis.ts';
import { decodeArchived, verifyArchived } from '../../ledger/archive.ts';
import {
  decodeLeaf,
  decodeTransaction,
  keyIdOfPublicKey,
  leafHash,
  verifyInclusion,
  verifyTransaction,
  type DecodedLeaf,
} from '../../ledger/index.ts';
import { count, hash, memberPublicKey, passkey } from '../../schema/scalars.ts';
import type { Hash, PublicKeyHex } from '../../types/brand.ts';
import type { Json } from '../../types/json.ts';
import { decodeProven, wrong } from '../bundle.ts';
import type { LoggedRecord } from '../log-range.ts';

const { sha256 } = nativeBackend;
/** The body of a proposal in base64, and the ballots of all members. */
const fileBytesMax = 64 * 1024 * 1024;

export const APPROVALS_FOLDER = 'approvals';

/** The log of a checkpoint that a quorum signed. */
export interface SignedLog {
  readonly size: number;
  readonly root: Hash;
}

export type Subject = Pick<LoggedRecord, 'index' | 'leaf' | 'transaction'>;

/** Made without votes, by break-glass or with a ticket. A ticket's change may be in the cluster whatever the decision is. */
export function isEmergency({ leaf: { result }, transaction: { payload } }: Subject): boolean {
  return payload.kind === 'mutation' && (basisOfResult(result).kind === 'break-glass' || payload.ticket !== undefined);
}

/** The file with the votes on a record; undefined if no vote belongs to it. Only the record decides this, so a sender cannot leave one out. */
export function approvalFileOf(record: Subject): string | undefined {
  if (isEmergency(record)) return `${APPROVALS_FOLDER}/emergency-${record.index}.json`;
  const { decision, proposal } = record.leaf.result;
  const { payload } = record.transaction;
  const isConfiguration = payload.kind === 'proposal' && payload.config.length > 0 && decision === 'DONE';
  return proposal !== null && (decision === 'ADMITTED' || isConfiguration)
    ? `${APPROVALS_FOLDER}/proposal-${proposal}.json`
    : undefined;
}

export const provenLeafSchema = z.strictObject({ index: count, leaf: z.string(), proof: z.array(hash) });

/** Returns the bytes of the leaf. Throws the errors of an invalid proof. */
export function verifyProvenLeaf({ index, leaf, proof }: z.infer<typeof provenLeafSchema>, log: SignedLog): Uint8Array {
  const content = fromBase64(leaf);
  verifyInclusion(sha256, index, log.size, leafHash(sha256, content), proof.map(fromHex), fromHex(log.root));
  return content;
}

const fileSchema = z.strictObject({
  v: z.literal(1),
  details: z.string().nullable(),
  keys: z.array(z.union([memberPublicKey, passkey])),
  leaves: z.array(provenLeafSchema),
  policies: z.array(z.strictObject({ name: z.string(), spec: z.unknown() })),
  states: z.array(z.unknown()).min(1),
});

export interface ProvenEntry {
  /** Undefined if it is proven absent. */
  readonly value: Uint8Array | undefined;
  /** Index and time of the block that ends with this state. */
  readonly leaf: number;
  readonly timeMs: number;
}

/** The parts of a file, each proven to be in the log. What they mean together is left to `approval.ts`. */
export interface ApprovalFile {
  readonly name: string;
  readonly entries: ReadonlyMap<string, ProvenEntry>;
  /** Ascending. The signature of each is valid under `key`. */
  readonly records: readonly (Subject & { readonly key: PublicKeyHex })[];
  readonly policies: z.infer<typeof fileSchema>['policies'];
  readonly details: Uint8Array | undefined;
}

/** Throws CLIENT_BUNDLE, and the errors of invalid JSON, proofs and signatures. */
export function openApprovalFile(name: string, bytes: Uint8Array, log: SignedLog): ApprovalFile {
  const json = parseJson(bytes, { bytesMax: fileBytesMax });
  if (!bytesEqual(canonicalJson(json), bytes)) throw wrong(name, 'it is not in its canonical form');
  const file = decodeWith(fileSchema, json, 'approval');
  const leaves = new Map<number, DecodedLeaf>();
  for (const [i, { index, leaf, proof }] of file.leaves.entries()) {
    if (index <= (file.leaves[i - 1]?.index ?? -1)) throw wrong(name, 'its log entries are not in order');
    const content = verifyProvenLeaf({ index, leaf, proof }, log);
    const decoded = decodeProven(name, () => decodeLeaf(content));
    leaves.set(index, decoded);
  }
  const entries = new Map<string, ProvenEntry>();
  for (const state of file.states.map((one) => decodeArchived(one as Json))) {
    const block = leaves.get(state.leaf);
    if (block?.kind !== 'block') throw wrong(name, 'the block of a state is missing');
    const values = verifyArchived(state, block, sha256);
    for (const { key } of state.entries) {
      if (entries.has(key)) throw wrong(name, `it has the entry ${key} twice`);
      entries.set(key, { value: values.get(key), leaf: state.leaf, timeMs: block.leaf.block.timeMs });
    }
  }
  const keys = new Map(file.keys.map((key) => [keyIdOfPublicKey(key, sha256), key]));
  const records = [...leaves].flatMap(([index, decoded]) => {
    if (decoded.kind === 'block') return [];
    const transaction = decodeProven(name, () => decodeTransaction(decoded.tx, sha256));
    const key = keys.get(transaction.keyId);
    if (key === undefined) throw wrong(name, `the key that signed record ${index} is missing`);
    verifyTransaction(transaction, key, nativeBackend);
    return [{ index, leaf: decoded.leaf, transaction, key }];
  });
  if (new Set(records.map(({ key }) => key)).size !== file.keys.length)
    throw wrong(name, 'it contains a key that signed nothing');
  const details = file.details === null ? undefined : fromBase64(file.details);
  return { name, entries, records, policies: file.policies, details };
}
