import { passkeyOf } from '../codec/passkey.ts';
import { sshKeyOf, sshKeyText, type SshKey } from '../codec/ssh-key.ts';
import { SSHSIG_NAMESPACE } from '../codec/sshsig.ts';
import { verifyBody, type VerifiedBody } from '../change/index.ts';
import { bytesEqual, canonicalJson, fromHex, parseJson, utf8Decode, utf8Encode } from '../codec/index.ts';
import { nativeBackend, publicKeyObject } from '../crypto/index.ts';
import { ChainError, isChainError } from '../errors/chain-error.ts';
import { decodeArchived, encodeArchived, verifyArchived, type Archived } from '../ledger/archive.ts';
import { amendmentKey } from '../modules/amendments/state-keys.ts';
import { isSettledRight } from '../modules/metering/settlement.ts';
import { remarksKey, statementKey } from '../modules/metering/state-keys.ts';
import type { Statement } from '../modules/metering/types.ts';
import { fileKey } from '../modules/notary/state-keys.ts';
import { KEY, orgKey, tombstoneKey } from '../execution/state-keys.ts';
import { objectKey } from '../modules/admission/state-keys.ts';
import {
  cosignerName,
  decodeLeaf,
  decodeTransaction,
  formatTlogProof,
  keyIdOfPublicKey,
  leafHash,
  nextValidatorsOf,
  NOTE_TYPE_COSIGNATURE_V1,
  openGenesis,
  originOf,
  parseNote,
  parseTlogProof,
  pinnedGenesis,
  validatorsHashOf,
  verifierKey,
  verifyCheckpoint,
  verifyInclusion,
  verifyTransaction,
  type DecodedLeaf,
  type DecodedTransaction,
  type LoadedGenesis,
} from '../ledger/index.ts';
import { quorumOf } from '../math/quorum.ts';
import type { Hash, PublicKeyHex } from '../types/brand.ts';
import type { Organisation, Validator } from '../types/chain.ts';
import type { BlockLeaf, Leaf } from '../types/leaf.ts';
import type { Payload } from '../types/transaction.ts';
import { passkeyIn } from './approvals/passkey-ballot.ts';

const { sha256 } = nativeBackend;

/** The files of a bundle. `docs/reference/evidence.md` describes them. */
export const BUNDLE = {
  genesis: 'genesis.json',
  policy: 'tlog-policy',
  record: 'mutation.tlog-proof',
  block: 'block.tlog-proof',
  state: 'state.tlog-proof',
  entries: 'state.json',
  statement: 'statement.json',
  signer: 'signer.pem',
  sshSigner: 'allowed_signers',
  body: 'body.json',
  settlement: 'settlement.json',
} as const;

/** Entries of the state that say more about a record: what became of its object and its content, and whose key signed it. */
export function entriesFor(payload: Payload): readonly string[] {
  if (payload.kind === 'mutation') {
    const { attributes, bodyHash } = payload.attestation;
    return [objectKey(sha256, attributes), tombstoneKey(bodyHash)];
  }
  if ('node' in payload) return [KEY.meta];
  return payload.kind === 'notarisation' ? [orgKey(payload.org), fileKey(payload.file.sha256)] : [orgKey(payload.org)];
}

/** The change to validator set `n`, from 1. */
export const handoverFile = (n: number): string => `handover-${n}.tlog-proof`;

export type BundleFiles = ReadonlyMap<string, Uint8Array>;

/** What a bundle proves about one record. */
export interface ProvenRecord {
  readonly index: number;
  readonly leaf: Leaf;
  readonly transaction: DecodedTransaction;
  readonly timeMs: number;
  readonly appVersion: number;
  /** Null if this key was replaced since, so that the bundle cannot prove whose it was. A quorum verified the signature when it was recorded. */
  readonly signer: PublicKeyHex | null;
}

export interface Proven {
  readonly genesis: LoadedGenesis;
  /** The newest set, which signed the checkpoint. */
  readonly validators: readonly Validator[];
  /** Undefined if the bundle proves that there is no record. */
  readonly record: ProvenRecord | undefined;
  /** Entries of the state at `atMs`; undefined if proven absent. */
  readonly values: ReadonlyMap<string, Uint8Array | undefined>;
  readonly atMs: number;
  /** The log of the checkpoint. */
  readonly log: Pick<Included, 'size' | 'root'>;
  readonly body: VerifiedBody | undefined;
  /** Only in the bundle of a statement of who owes whom, which has no record. Its arithmetic was repeated. */
  readonly settlement?: Statement;
}

export interface ValidatorSet {
  readonly fromHeight: number;
  readonly validators: readonly Validator[];
}

/**
 * Verifies a bundle without any other input than the hash of the genesis that the reader trusts. Every byte of every file counts. Throws
 * CLIENT_BUNDLE with the file and its problem.
 */
export function verifyBundle(files: BundleFiles, trusted: Hash): Proven {
  const proven = proofsIn(files, trusted);
  const derived = derivedFiles(proven);
  for (const name of [BUNDLE.policy, BUNDLE.statement, BUNDLE.signer, BUNDLE.sshSigner, BUNDLE.settlement]) {
    const [given, expected] = [files.get(name), derived.get(name)];
    if (given === undefined && expected !== undefined) throw wrong(name, 'it is missing');
    if (given !== undefined && (expected === undefined || !bytesEqual(given, expected)))
      throw wrong(name, 'it differs from what the proofs say');
  }
  return proven;
}

/** Files that only repeat proven values, in the formats of other tools. */
export function derivedFiles({ genesis, validators, record, settlement }: Proven): BundleFiles {
  const derived = new Map([[BUNDLE.policy as string, policyOf(genesis, validators)]]);
  if (settlement !== undefined) derived.set(BUNDLE.settlement, canonicalJson(settlement));
  if (record === undefined) return derived;
  derived.set(BUNDLE.statement, record.transaction.bytes);
  if (record.signer === null) return derived;
  if (record.transaction.payload.alg === 'ed25519') derived.set(BUNDLE.signer, pemOf(record.signer));
  else derived.set(BUNDLE.sshSigner, allowedSignersOf(record.signer));
  return derived;
}

/** Everything but the derived files. Throws CLIENT_BUNDLE. */
export function proofsIn(files: BundleFiles, trusted: Hash): Proven {
  const genesis = genesisIn(files, trusted);
  const sets = setsIn(files, genesis);
  const known = new Set<string>([...Object.values(BUNDLE), ...sets.slice(1).map((_set, i) => handoverFile(i + 1))]);
  const foreign = [...files.keys()].find((name) => !known.has(name));
  if (foreign !== undefined) throw wrong(foreign, 'no proof covers this file: remove it from the bundle');
  const { validators } = sets.at(-1) as ValidatorSet;
  const state = proofIn(files, BUNDLE.state, genesis, validators);
  const { atMs, values } = at(BUNDLE.entries, () => stateIn(files, state, sets));
  if (!files.has(BUNDLE.record)) {
    const extra = [BUNDLE.block, BUNDLE.statement, BUNDLE.signer, BUNDLE.sshSigner, BUNDLE.body].find((name) =>
      files.has(name),
    );
    const settlement = extra === undefined ? settlementIn(values) : undefined;
    if (settlement !== undefined)
      return { genesis, validators, record: undefined, values, atMs, log: state, body: undefined, settlement };
    const [key = '', ...others] = values.keys();
    const isAboutFile = key.startsWith(fileKey('' as Hash)) && others.length === 0;
    if (extra !== undefined || !isAboutFile || values.get(key) !== undefined)
      throw wrong(BUNDLE.record, 'it is missing');
    return { genesis, validators, record: undefined, values, atMs, log: state, body: undefined };
  }
  const found = proofIn(files, BUNDLE.record, genesis, validators);
  const block = proofIn(files, BUNDLE.block, genesis, validators);
  for (const [name, { checkpoint }] of [
    [BUNDLE.record, found],
    [BUNDLE.block, block],
  ] as const)
    if (checkpoint !== state.checkpoint) throw wrong(name, `its checkpoint does not match that of ${BUNDLE.state}`);
  const record = at(BUNDLE.record, () => recordIn(found, block, sets, genesis, values));
  // Another state could hide that the committee erased the content.
  const amendment = amendmentKey(record.index);
  const expected = [
    ...entriesFor(record.transaction.payload),
    ...(values.get(amendment) === undefined ? [] : [amendment]),
  ];
  const isOwn = values.size === expected.length && [...values.keys()].every((key, i) => key === expected[i]);
  if (!isOwn || state.index < block.index) throw wrong(BUNDLE.entries, 'it does not belong to this record');
  return { genesis, validators, record, values, atMs, log: state, body: at(BUNDLE.body, () => bodyIn(files, record)) };
}

/** Undefined unless the entries are exactly one statement and its remarks: without those, a bundle could hide a dispute. */
function settlementIn(values: Proven['values']): Statement | undefined {
  const [key = '', second, ...others] = values.keys();
  const [, cluster = '', period = ''] = key.split('/');
  const bytes = values.get(key);
  const isOwn = key === statementKey(cluster, period) && second === remarksKey(cluster, period) && others.length === 0;
  if (!isOwn || bytes === undefined) return undefined;
  const statement = parseJson(bytes) as unknown as Statement;
  if (!isSettledRight(statement))
    throw new ChainError('CLIENT_BUNDLE', {
      file: BUNDLE.entries,
      problem: 'its amounts do not follow from its quantities and prices',
    });
  return statement;
}

export function genesisIn(files: BundleFiles, trusted: Hash): LoadedGenesis {
  return at(BUNDLE.genesis, () => {
    const bytes = fileIn(files, BUNDLE.genesis);
    const open = (): LoadedGenesis => openGenesis(bytes, sha256);
    const genesis = pinnedGenesis(bytes, trusted, sha256) === undefined ? open() : decodeProven(BUNDLE.genesis, open);
    if (genesis.hash !== trusted)
      throw wrong(BUNDLE.genesis, `it belongs to the chain ${genesis.hash}, not to the trusted ${trusted}`);
    if (!bytesEqual(genesis.bytes, bytes)) throw wrong(BUNDLE.genesis, 'it is not in its canonical form');
    return genesis;
  });
}

/** The validator sets from the genesis on. Each is in the leaf of a block, in a log that a quorum of the previous set has signed. */
export function setsIn(files: BundleFiles, genesis: LoadedGenesis): readonly ValidatorSet[] {
  const sets: ValidatorSet[] = [{ fromHeight: 1, validators: genesis.genesis.validators }];
  for (let n = 1; files.has(handoverFile(n)); n += 1) {
    const name = handoverFile(n);
    const before = sets.at(-1) as ValidatorSet;
    const { leaf, index, size } = proofIn(files, name, genesis, before.validators);
    const block = leaf.kind === 'block' && index === size - 1 ? leaf.leaf.block : undefined;
    const validators = block && nextValidatorsOf(block, before.validators, sha256);
    if (block === undefined || validators === undefined) throw wrong(name, 'it contains no change of the validators');
    if (block.height < before.fromHeight) throw wrong(name, 'it is not later than the previous handover');
    sets.push({ fromHeight: block.height + 1, validators });
  }
  return sets;
}

export interface Included {
  readonly index: number;
  readonly size: number;
  readonly leaf: DecodedLeaf;
  readonly checkpoint: string;
  readonly root: Hash;
  readonly bytes: Uint8Array;
  readonly path: readonly Uint8Array[];
  /** The oldest signature of the checkpoint. */
  readonly signedMs: number;
}

/** A leaf in a log that a quorum of these validators has signed. */
export function proofIn(
  files: BundleFiles,
  name: string,
  genesis: LoadedGenesis,
  validators: readonly Validator[],
): Included {
  return at(name, () => {
    const text = utf8Decode(fileIn(files, name));
    const parsed = parseTlogProof(text);
    const { extra, index, proof, checkpoint: note } = parsed;
    if (extra === undefined) throw wrong(name, 'it contains no log entry');
    if (formatTlogProof(parsed) !== text) throw wrong(name, 'it is not in its canonical form');
    const origin = originOf(genesis.genesis.chainName, genesis.hash);
    const { checkpoint, times } = verifyCheckpoint(note, origin, validators, nativeBackend);
    const isExact = times.length === quorumOf(validators.length) && parseNote(note).signatures.length === times.length;
    if (!isExact) throw wrong(name, 'it must have exactly as many signatures as a quorum needs');
    verifyInclusion(sha256, index, checkpoint.size, leafHash(sha256, extra), proof, fromHex(checkpoint.root));
    const signedMs = Math.min(...times.map(({ timeSeconds }) => timeSeconds)) * 1_000;
    const { size, root } = checkpoint;
    const leaf = decodeProven(name, () => decodeLeaf(extra));
    return { index, size, root, leaf, bytes: extra, path: proof, checkpoint: note, signedMs };
  });
}

function stateIn(
  files: BundleFiles,
  { leaf, index }: Included,
  sets: readonly ValidatorSet[],
): Pick<Proven, 'atMs' | 'values'> {
  const bytes = fileIn(files, BUNDLE.entries);
  const archived = decodeArchived(parseJson(bytes));
  if (!bytesEqual(encodeArchived(archived as Archived), bytes))
    throw wrong(BUNDLE.entries, 'it is not in its canonical form');
  if (leaf.kind !== 'block' || archived.leaf !== index)
    throw wrong(BUNDLE.entries, `it does not belong to ${BUNDLE.state}`);
  if (new Set(archived.entries.map(({ key }) => key)).size < archived.entries.length)
    throw wrong(BUNDLE.entries, 'it has an entry twice');
  const { height, timeMs, nextValidatorsHash } = leaf.leaf.block;
  if (validatorsHashOf(setAt(sets, height + 1), sha256) !== nextValidatorsHash)
    throw wrong(handoverFile(sets.length), 'it is missing');
  return { atMs: timeMs, values: verifyArchived(archived, leaf, sha256) };
}

/** The validators of a height. */
export function setAt(sets: readonly ValidatorSet[], height: number): readonly Validator[] {
  return (sets.findLast(({ fromHeight }) => fromHeight <= height) as ValidatorSet).validators;
}

function recordIn(
  { index, leaf: decoded }: Included,
  block: Included,
  sets: readonly ValidatorSet[],
  { genesis }: LoadedGenesis,
  values: Proven['values'],
): ProvenRecord {
  if (decoded.kind !== 'transaction' || decoded.leaf.index !== index)
    throw wrong(BUNDLE.record, 'it is not the log entry of a record');
  const { leaf, tx } = decoded;
  const { timeMs, appVersion } = blockAt(block.leaf, leaf.height);
  const transaction = decodeTransaction(tx, sha256);
  const { payload, keyId } = transaction;
  const candidates =
    'node' in payload
      ? setAt(sets, leaf.height).flatMap(({ id, txKey }) => (id === payload.node ? [txKey] : []))
      : [...genesis.orgs, ...organisationIn(values, payload.org)].flatMap(({ name, members }) =>
          name === payload.org ? members.flatMap((member) => (member.name === payload.member ? [member.key] : [])) : [],
        );
  const signer = passkeyIn(transaction) ?? candidates.find((key) => keyIdOfPublicKey(key, sha256) === keyId) ?? null;
  if (signer !== null) verifyTransaction(transaction, signer, nativeBackend);
  return { index, leaf, transaction, timeMs, appVersion, signer };
}

function blockAt(block: DecodedLeaf, height: number): BlockLeaf['block'] {
  if (block.kind !== 'block' || (block.leaf as BlockLeaf).block.height !== height)
    throw wrong(BUNDLE.block, 'it is not the block of the record');
  return block.leaf.block;
}

function organisationIn(values: Proven['values'], org: string): readonly Organisation[] {
  const bytes = values.get(orgKey(org));
  return bytes === undefined ? [] : [parseJson(bytes) as unknown as Organisation];
}

function bodyIn(files: BundleFiles, { transaction: { payload } }: ProvenRecord): VerifiedBody | undefined {
  const bytes = files.get(BUNDLE.body);
  if (bytes === undefined) return undefined;
  if (payload.kind !== 'mutation') throw wrong(BUNDLE.body, 'no proof covers this file: remove it from the bundle');
  return verifyBody(bytes, payload.attestation, sha256);
}

/** c2sp.org/tlog-policy: the cosigners of the checkpoint, and how many are needed. No log key: only validators sign. */
function policyOf({ genesis, hash }: LoadedGenesis, validators: readonly Validator[]): Uint8Array {
  const origin = originOf(genesis.chainName, hash);
  const names = validators.map(({ id }) => cosignerName(origin, id));
  const lines = validators.map(
    ({ checkpointKey }, i) =>
      `witness ${names[i]} ${verifierKey(sha256, names[i] ?? '', NOTE_TYPE_COSIGNATURE_V1, checkpointKey)}\n`,
  );
  return utf8Encode(
    `${lines.join('')}group validators ${quorumOf(validators.length)} ${names.join(' ')}\nquorum validators\n`,
  );
}

function pemOf(key: PublicKeyHex): Uint8Array {
  return utf8Encode(String(publicKeyObject(fromHex(key)).export({ type: 'spki', format: 'pem' })));
}

/** For `ssh-keygen -Y verify -I signer`. */
function allowedSignersOf(key: PublicKeyHex): Uint8Array {
  return utf8Encode(
    `signer namespaces="${SSHSIG_NAMESPACE}" ${sshKeyText((sshKeyOf(key) ?? passkeyOf(key)) as SshKey)}\n`,
  );
}

function fileIn(files: BundleFiles, name: string): Uint8Array {
  const bytes = files.get(name);
  if (bytes === undefined) throw wrong(name, 'it is missing');
  return bytes;
}

/** Names the file in every error of `body`. */
export function at<T>(name: string, body: () => T): T {
  try {
    return body();
  } catch (error) {
    if (!isChainError(error) || error.code === 'CLIENT_BUNDLE' || error.code === 'CLIENT_BUNDLE_TOO_NEW') throw error;
    throw new ChainError('CLIENT_BUNDLE', { file: name, problem: error.message }, { cause: error });
  }
}

/** For bytes that are already proven: no sender has changed them, so if they cannot be decoded, a later release wrote them. */
export function decodeProven<T>(file: string, decode: () => T): T {
  try {
    return decode();
  } catch (cause) {
    if (!isChainError(cause)) throw cause;
    throw new ChainError('CLIENT_BUNDLE_TOO_NEW', { file, problem: cause.message }, { cause });
  }
}

export function wrong(file: string, problem: string): ChainError<'CLIENT_BUNDLE'> {
  return new ChainError('CLIENT_BUNDLE', { file, problem });
}
