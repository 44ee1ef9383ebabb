import type { BindingMode, ChangeAttributes, Commitments, PerBinding, ResultParts } from '../types/change.ts';
import type { Hash } from '../types/brand.ts';
import type { Sha256 } from '../ports/crypto.ts';
import { canonicalText } from './json-canonical.ts';
import { toHex } from './hex.ts';

const DOMAIN = 'kubectl-chain/digest/v1\0';

/**
 * What the voters approve (docs/reference/evidence.md, "The signed statement"). It is computed from attributes and commitment only, so everyone who has the
 * transaction can compute it again, but nobody can guess the content from it.
 *
 * The uid counts for UPDATE and DELETE only: a CREATE gets a new one at every attempt, and on CONNECT it is not part of the request. The mode is part
 * of the digest, so digests of the two modes always differ, even for the same content.
 */
function changeDigest(
  sha256: Sha256,
  attributes: ChangeAttributes,
  commitment: Hash,
  binding: Exclude<BindingMode, 'result'>,
): Hash {
  const bindsUid = attributes.operation === 'UPDATE' || attributes.operation === 'DELETE';
  // In canonical order, which is written faster.
  const content = canonicalText({
    alg: 'sha256',
    binding,
    cluster: attributes.cluster,
    commitment,
    // Some names may contain asterisks (RBAC): a literal asterisk must not match a generated name.
    generatedName: attributes.generatedName || undefined,
    group: attributes.group,
    name: digestName(attributes),
    namespace: attributes.namespace,
    operation: attributes.operation,
    options: attributes.options,
    resource: attributes.resource,
    subresource: attributes.subresource,
    uid: bindsUid ? attributes.uid : '',
    v: 1,
    version: attributes.version,
  });
  return toHex(sha256(DOMAIN, content)) as Hash;
}

/** Random characters that the API server appends to generateName. */
const GENERATED_SUFFIX_CHARS = 5;

/** The name as the digest uses it. A generated name is different at each attempt (and in the dry run), so its random end is replaced by asterisks. */
export function digestName(attributes: Pick<ChangeAttributes, 'name' | 'generatedName'>): string {
  if (!attributes.generatedName) return attributes.name;
  return attributes.name.slice(0, -GENERATED_SUFFIX_CHARS) + '*'.repeat(GENERATED_SUFFIX_CHARS);
}

/**
 * The digest of a result: the object and what it is to be, whatever request leads there. Replicas count unless the change
 * leaves them as they are, and so does a restart. A deletion is of one uid, with one grace period.
 */
export function resultDigest(sha256: Sha256, parts: ResultParts): Hash {
  const { cluster, group, resource, namespace, name, uid, options, operation, replicas, restart, result } = parts;
  const how = {
    ...(isOrphaning(options) && { orphans: true }),
    ...(parts.gracePeriod && { gracePeriod: parts.gracePeriod.asked }),
  };
  const deletion = operation === 'DELETE' ? { uid, ...how } : {};
  const asked = {
    ...(replicas && replicas.asked !== replicas.was && { replicas: replicas.asked }),
    ...(restart && { restart }),
  };
  const object = { v: 1, alg: 'sha256', cluster, group, resource, namespace, name };
  return toHex(
    sha256(DOMAIN, canonicalText({ ...object, ...deletion, ...asked, commitment: result, binding: 'result' })),
  ) as Hash;
}

/** Whether what belongs to the deleted object stays. */
export const isOrphaning = (options: string): boolean =>
  /"propagationPolicy":"Orphan"|"orphanDependents":true/.test(options);

/** The digest that an approval names in this mode; that of `diff` if the change has no result digest. */
export function boundDigest(digest: PerBinding, binding: BindingMode): Hash {
  return digest[binding] ?? digest.diff;
}

/** The digests of one change. */
export function changeDigests(sha256: Sha256, attributes: ChangeAttributes, commitment: Commitments): PerBinding {
  const { diff, strict, result, replicas, restart } = commitment;
  return {
    diff: changeDigest(sha256, attributes, diff, 'diff'),
    strict: changeDigest(sha256, attributes, strict, 'strict'),
    ...(result === undefined
      ? {}
      : {
          result: resultDigest(sha256, {
            ...attributes,
            result,
            ...(replicas && { replicas }),
            ...(restart && { restart }),
          }),
        }),
  };
}
