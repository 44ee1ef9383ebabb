import { changeDigests } from '../codec/change-digest.ts';
import {
  bytesEqual,
  canonicalJson,
  canonicalText,
  concatBytes,
  fromHex,
  parseJson,
  toHex,
  utf8Encode,
} from '../codec/index.ts';
import { ChainError, isChainError } from '../errors/chain-error.ts';
import type { Sha256 } from '../ports/crypto.ts';
import type { Hash } from '../types/brand.ts';
import type { ChangeAttributes, Commitments, PerBinding, ResultPart } from '../types/change.ts';
import type { JsonObject } from '../types/json.ts';
import { digestName } from '../codec/change-digest.ts';
import {
  canonicalChanges,
  commitmentOf,
  type CanonicalChanges,
  type WholeChange,
} from './canonical/canonical-change.ts';
import type { Change } from './diff/difference.ts';
import { isObject, jsonEqual, member, textAt } from './json.ts';
import { BODY_BYTES_MAX, BODY_DEPTH_MAX } from './limits.ts';
import { resultContents, transitionContents, type ResultContents } from './canonical/transition.ts';
import { hasStatedTraits } from './traits.ts';
import { gracePeriodOf } from './workloads/grace-period.ts';
import { containersOf, withDrawnNames } from './workloads/throwaway-pods.ts';

const SALT_BYTES = 32;
const BODY_START = utf8Encode('{"alg":"sha256","change":');
const RESULT_PARTS: readonly ResultPart[] = ['result', 'exact', 'next', 'base', 'delta', 'undo', 'rolloutUndo'];

/** The signed facts about a body; a transaction's attestation and a proposed change both have them. */
export interface Attested {
  readonly attributes: ChangeAttributes;
  readonly commitment: Commitments;
  readonly digest: PerBinding;
  readonly bodyHash: Hash;
}

/** The decoded content of a body that matches its record. */
export interface VerifiedBody {
  readonly whole: WholeChange;
  /** Entries of an UPDATE; empty for every other operation. */
  readonly changes: readonly Change[];
}

/**
 * Canonical JSON {v, alg, salts, change}. The diff is not stored: every reader derives it from the change, so that the shown diff and the signed one
 * cannot differ. `change` is the canonical form of the whole change, which may have many megabytes. Version 2 means that strict approval scope ignores an
 * unchanged status.
 */
export function encodeBody({ whole, strict }: CanonicalChanges['bytes'], salts: Salts): Uint8Array {
  const shown = canonicalText(Object.fromEntries(Object.entries(salts).map(([part, one]) => [part, toHex(one)])));
  return concatBytes(BODY_START, whole, utf8Encode(`,"salts":${shown},"v":${strict === whole ? 1 : 2}}`));
}

/** False for the other things that nodes store by their hash, such as the list of a proposal's changes. */
export const isChangeBody = (bytes: Uint8Array): boolean =>
  bytesEqual(bytes.subarray(0, BODY_START.length), BODY_START);

/**
 * Decodes a body. First compares with the signed facts: its hash, both commitments, both digests, the options, the changed paths and the identity of
 * the object. Throws CHANGE_BODY_MISMATCH with the difference, or CHANGE_BODY_FORMAT.
 */
export function verifyBody(bytes: Uint8Array, attested: Attested, sha256: Sha256): VerifiedBody {
  const { attributes, commitment, digest } = attested;
  if (toHex(sha256(bytes)) !== attested.bodyHash) throw mismatch('hash');
  const { whole, salts, bindsStatus } = decodeBody(bytes);
  const derived = canonicalChanges(whole, bindsStatus);
  if (!bindsStatus && derived.bytes.strict === derived.bytes.whole) throw format('version 2 leaves nothing out');
  for (const mode of ['diff', 'strict'] as const) {
    if (commitmentOf(salts[mode], derived.bytes[mode], sha256) !== commitment[mode])
      throw mismatch(`${mode} commitment`);
  }
  checkResult(whole, salts, attested, sha256);
  const digests = changeDigests(sha256, attributes, commitment);
  if (digests.diff !== digest.diff || digests.strict !== digest.strict || digests.result !== digest.result)
    throw mismatch('digest');
  if (whole.operation !== attributes.operation) throw mismatch('operation');
  if (whole.options !== attributes.options) throw mismatch('options');
  if (derived.paths.pathsTruncated !== attributes.pathsTruncated || !jsonEqual(derived.paths.paths, attributes.paths)) {
    throw mismatch('changed paths');
  }
  checkIdentity(whole, attributes);
  if (!hasStatedTraits(attributes, [whole.old, whole.new])) throw mismatch('traits');
  // A body lacks the phase of its Pod, so it cannot show that this attribute is missing.
  if (attributes.gracePeriod && !jsonEqual(attributes.gracePeriod, gracePeriodOf(attributes, whole.old).gracePeriod))
    throw mismatch('grace period');
  return attributes.containers === undefined ? { whole, changes: derived.changes } : asSent(whole, attributes);
}

/** Readers compare a body with the stored Pod, or send it again, so they need the names that `kubectl debug` drew. */
function asSent(committed: WholeChange, attributes: ChangeAttributes): VerifiedBody {
  const whole = { ...committed, new: committed.new && withDrawnNames(committed.new, attributes) };
  if (!jsonEqual(containersOf(attributes, [whole.old, whole.new]).containers, attributes.containers))
    throw mismatch('containers');
  return { whole, changes: canonicalChanges(whole).changes };
}

/** Decodes a body of which only the hash is known, as in an erasure. Throws CHANGE_BODY_MISMATCH, CHANGE_BODY_FORMAT. */
export function openBody(bytes: Uint8Array, hash: Hash, sha256: Sha256): VerifiedBody {
  if (toHex(sha256(bytes)) !== hash) throw mismatch('hash');
  const { whole, bindsStatus } = decodeBody(bytes);
  return { whole, changes: canonicalChanges(whole, bindsStatus).changes };
}

/** Result, base and difference are derived from the change, so nobody can show voters one object and commit to another. */
function checkResult(whole: WholeChange, salts: Salts, { attributes, commitment }: Attested, sha256: Sha256): void {
  const { diff: _diff, strict: _strict, ...stated } = commitment;
  if (stated.result === undefined && RESULT_PARTS.every((part) => salts[part] === undefined)) return;
  const opens = (derived: ResultContents | undefined): boolean => {
    if (derived === undefined) return false;
    if (RESULT_PARTS.some((part) => (derived.bytes[part] === undefined) !== (salts[part] === undefined))) return false;
    const opened = RESULT_PARTS.flatMap((part) => {
      const [bytes, salt] = [derived.bytes[part], salts[part]];
      return bytes === undefined || salt === undefined ? [] : [[part, commitmentOf(salt, bytes, sha256)] as const];
    });
    return canonicalText({ ...Object.fromEntries(opened), ...derived.marks }) === canonicalText(stated);
  };
  // A body does not say under which rules it was made. Either normal form follows from the change alone.
  const hasRolloutUndo = stated.rolloutUndo !== undefined;
  const isDerived = statesBase(stated)
    ? (['accepted', 'transition'] as const).some((rules) =>
        opens(
          transitionContents(attributes, whole, stated.ignored ?? [], rules, rules === 'accepted' && hasRolloutUndo),
        ),
      )
    : opens(resultContents(attributes, whole));
  if (!isDerived) throw mismatch('result');
}

/** Name, namespace, version and uid in the object itself. The object of a subresource may name something else. */
function checkIdentity(whole: WholeChange, attributes: ChangeAttributes): void {
  if (attributes.subresource !== '' || attributes.operation === 'CONNECT') return;
  const apiVersion = attributes.group === '' ? attributes.version : `${attributes.group}/${attributes.version}`;
  for (const object of [whole.old, whole.new]) {
    if (object === null) continue;
    if (textAt(object, 'apiVersion') !== apiVersion) throw mismatch('apiVersion');
    const name = textAt(object, 'metadata', 'name');
    if (name !== '' && name !== digestName(attributes)) throw mismatch('name');
    const namespace = textAt(object, 'metadata', 'namespace');
    if (namespace !== '' && namespace !== attributes.namespace) throw mismatch('namespace');
  }
  if (whole.old !== null && textAt(whole.old, 'metadata', 'uid') !== attributes.uid) throw mismatch('uid');
}

/** One for each commitment of the change. */
type Salts = Readonly<Record<'diff' | 'strict', Uint8Array> & Partial<Record<ResultPart, Uint8Array>>>;

interface DecodedBody {
  readonly whole: WholeChange;
  readonly salts: Salts;
  readonly bindsStatus: boolean;
}

function decodeBody(bytes: Uint8Array): DecodedBody {
  const json = readJson(bytes);
  const body = fields(json, ['v', 'alg', 'salts', 'change'], 'the body');
  const version = body['v'];
  if ((version !== 1 && version !== 2) || body['alg'] !== 'sha256') throw format('version or algorithm is not known');
  const salts = fields(body['salts'], ['diff', 'strict'], 'salts', RESULT_PARTS);
  const change = fields(body['change'], ['v', 'operation', 'options', 'old', 'new'], 'change', ['unknown']);
  const { operation, options, old = null, new: changed = null, unknown } = change;
  if (change['v'] !== 1) throw format('version of the change is not known');
  if (operation !== 'CREATE' && operation !== 'UPDATE' && operation !== 'DELETE' && operation !== 'CONNECT') {
    throw format('operation is not known');
  }
  if (typeof options !== 'string') throw format('options are not text');
  if ((old !== null && !isObject(old)) || (changed !== null && !isObject(changed)))
    throw format('old or new is not an object');
  if (
    (old !== null) !== (operation === 'UPDATE' || operation === 'DELETE') ||
    (changed !== null) !== (operation !== 'DELETE')
  ) {
    throw format('old or new does not fit the operation');
  }
  if (unknown !== undefined && !isObject(unknown)) throw format('unknown is not an object');
  return {
    whole: { v: 1, operation, options, old, new: changed, ...(unknown === undefined ? {} : { unknown }) },
    salts: Object.fromEntries(Object.keys(salts).map((part) => [part, salt(salts[part])])) as Salts,
    bindsStatus: version === 1,
  };
}

function readJson(bytes: Uint8Array): unknown {
  try {
    const json = parseJson(bytes, { bytesMax: BODY_BYTES_MAX, depthMax: BODY_DEPTH_MAX });
    if (!bytesEqual(canonicalJson(json), bytes)) throw format('not in canonical form');
    return json;
  } catch (error) {
    if (isChainError(error) && error.code.startsWith('CODEC_')) {
      throw new ChainError('CHANGE_BODY_FORMAT', { problem: error.message }, { cause: error });
    }
    throw error;
  }
}

function fields(json: unknown, names: readonly string[], what: string, optional: readonly string[] = []): JsonObject {
  const object = json as JsonObject;
  if (!isObject(object)) throw format(`${what} is not an object`);
  const keys = Object.keys(object).filter((key) => !optional.includes(key));
  if (keys.length !== names.length || !names.every((name) => member(object, name) !== undefined)) {
    throw format(`${what} has other fields than ${names.join(', ')}`);
  }
  return object;
}

function salt(json: unknown): Uint8Array {
  if (typeof json !== 'string' || json.length !== 2 * SALT_BYTES) throw format('a salt is not 32 bytes in hexadecimal');
  try {
    return fromHex(json);
  } catch (cause) {
    throw new ChainError('CHANGE_BODY_FORMAT', { problem: 'a salt is not hexadecimal' }, { cause });
  }
}

function format(problem: string): ChainError<'CHANGE_BODY_FORMAT'> {
  return new ChainError('CHANGE_BODY_FORMAT', { problem });
}

function mismatch(part: string): ChainError<'CHANGE_BODY_MISMATCH'> {
  return new ChainError('CHANGE_BODY_MISMATCH', { part });
}

/** Whether a commitment names the old object that its result was made from. None does before app version 7, or without a result. */
export const statesBase = ({ base }: Pick<Commitments, 'base'>): boolean => base !== undefined;
