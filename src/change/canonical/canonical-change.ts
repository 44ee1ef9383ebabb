import { canonicalJson, toHex, utf8Encode } from '../../codec/index.ts';
import type { Sha256 } from '../../ports/crypto.ts';
import type { Hash } from '../../types/brand.ts';
import type { Operation } from '../../types/change.ts';
import type { JsonObject } from '../../types/json.ts';
import { difference, type Change } from '../diff/difference.ts';
import { jsonEqual, member, without } from '../json.ts';
import { ALL_PATHS, pathsOfChanges, type ChangedPaths } from '../diff/paths.ts';

/**
 * The whole change, normalised and redacted. It is the canonical change under strict approval scope, and the content of a body. `old` is null for CREATE and
 * CONNECT, `new` for DELETE.
 */
export interface WholeChange {
  readonly v: 1;
  readonly operation: Operation;
  /** DeleteOptions as in the attributes. */
  readonly options: string;
  readonly old: JsonObject | null;
  readonly new: JsonObject | null;
  /** Fields of the admission request that this version does not know, by path; absent if there are none. */
  readonly unknown?: JsonObject;
}

/** Canonical changes of both approval scopes, as bytes, with the diff and its paths. All of it is derived from the whole change. */
export interface CanonicalChanges {
  readonly bytes: { readonly [mode in 'diff' | 'strict' | 'whole']: Uint8Array };
  /** Entries of an UPDATE; empty for every other operation. */
  readonly changes: readonly Change[];
  readonly paths: ChangedPaths;
}

/**
 * Under diff approval scope, an UPDATE consists of its changed paths with old and new values, and a DELETE of its options (the uid is in the digest). CREATE
 * and CONNECT have no base, so both approval scopes cover the same bytes. Only an UPDATE lists paths: the other operations affect the whole object.
 * `bindsStatus`: strict approval scope also covers an unchanged status, as in bodies of version 1.
 */
export function canonicalChanges(whole: WholeChange, bindsStatus = false): CanonicalChanges {
  const all = canonicalJson(whole);
  const bound = bindsStatus ? whole : withoutUntouchedStatus(whole);
  const strict = bound === whole ? all : canonicalJson(bound);
  const { v, operation, options, old, new: changed } = whole;
  const unknown = whole.unknown === undefined ? {} : { unknown: whole.unknown };
  if (old !== null && changed !== null) {
    const changes = difference(old, changed);
    const diff = canonicalJson({ v, operation, options, changes, ...unknown });
    return { bytes: { diff, strict, whole: all }, changes, paths: pathsOfChanges(changes) };
  }
  if (changed !== null) return { bytes: { diff: strict, strict, whole: all }, changes: [], paths: ALL_PATHS };
  const diff = canonicalJson({ v, operation, options, ...unknown });
  return { bytes: { diff, strict, whole: all }, changes: [], paths: ALL_PATHS };
}

/**
 * For a custom resource, no admission request shows whether `status` is a report that its controller writes again and again. An approval bound to such a status
 * would never match. So only a change that modifies or creates the status is bound to it.
 */
function withoutUntouchedStatus(whole: WholeChange): WholeChange {
  const { old, new: changed } = whole;
  const status = member(old ?? undefined, 'status');
  if (old === null || status === undefined) return whole;
  if (changed === null) return { ...whole, old: without(old, ['status']) };
  if (!jsonEqual(status, member(changed, 'status'))) return whole;
  return { ...whole, old: without(old, ['status']), new: without(changed, ['status']) };
}

const COMMITMENT_DOMAIN = utf8Encode('kubectl-chain/commitment/v1\0');

/** SHA-256(domain || salt || canonical change). The salt has a fixed length, so the boundary between the two is unambiguous. */
export function commitmentOf(salt: Uint8Array, change: Uint8Array, sha256: Sha256): Hash {
  return toHex(sha256(COMMITMENT_DOMAIN, salt, change)) as Hash;
}
