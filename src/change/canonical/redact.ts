import { digestName } from '../../codec/change-digest.ts';
import { canonicalJson, fromBase64, toHex, utf8Decode } from '../../codec/index.ts';
import { isChainError } from '../../errors/chain-error.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { at, isObject, mapAt, member, newObject, textAt } from '../json.ts';
import type { Review } from '../review.ts';
import { replacePasswords } from '../workloads/passwords.ts';
import { withEmptyBytes } from './normalise.ts';
import { stableName } from './server-made.ts';

/** HMAC-SHA-256 under the redaction sub-key of K_cluster. */
export type RedactionMac = (message: Uint8Array) => Uint8Array;

/** Marks a redacted value; the rest is its HMAC in hexadecimal. Equal values in the same place stay equal, so that a change is still visible. */
const REDACTED_PREFIX = 'hmac-sha256:';

/** Path of the command in PodExecOptions. */
const COMMAND = ['command'];

/** The public fields of a Secret. Every other field, known or not, is redacted. */
const SECRET_CLEAR_FIELDS = ['apiVersion', 'kind', 'metadata', 'type', 'immutable'];
/** The annotation that says whose token the cluster writes into a Secret. */
export const TOKEN_ACCOUNT = 'kubernetes.io/service-account.name';
const ACCOUNT_NAME = /^[a-z0-9.-]{1,253}$/;
/** Shorter values occur in annotations by accident ("1", "true"). */
const LEAK_CHARS_MIN = 4;

/**
 * Both objects of an admission request with HMACs instead of secrets: values of Secrets, annotations that repeat them, issued tokens, and command lines of exec.
 * Each HMAC depends on object and path, so that equal values in other places do not look equal. The passwords of a Pod are a
 * step of their own: see `hidePasswords`.
 */
export function redact(
  review: Review,
  objects: readonly (JsonObject | null)[],
  mac: RedactionMac,
  appVersion: number,
): (JsonObject | null)[] {
  const place = placeOf(review);
  const hide = (path: readonly string[], value: Json): string => markOf(place, path, value, mac);
  const leaks = objects.flatMap((object) => (object !== null && isSecret(review, object) ? clearValues(object) : []));
  return objects.map((object) => {
    if (object === null) return null;
    if (!isSecret(review, object)) return redactRequest(object, review, hide);
    if (appVersion < SINCE_VERSION.governedNamespaces) return redactSecret(object, leaks, hide);
    return withAccountOf(object, redactSecret(withEmptyBytes(object, 'data'), leaks, hide));
  });
}

/**
 * A Pod with HMACs instead of its passwords; any other object as it is. Each HMAC depends on the namespace and on the name of the variable or flag. It
 * does not depend on the name of the Pod or on the subresource, which differ between the requests for one Pod.
 */
export function hidePasswords(object: JsonObject, mac: RedactionMac): JsonObject {
  if (!isPodObject(object)) return object;
  const place = ['password', textAt(object, 'metadata', 'namespace')];
  return replacePasswords(object, (name, password) => markOf(place, [name], password, mac));
}

const isPodObject = (object: JsonObject): boolean => object['kind'] === 'Pod' && object['apiVersion'] === 'v1';

/** Whether this side of a body is a Pod whose passwords are hidden. Before app version 12, none is. */
export const hidesPasswords = (object: JsonObject | null): boolean =>
  object !== null && isPodObject(object) && marksIn(JSON.stringify(object)).length > 0;

/** Voters must see whose token they approve. The name is shown whatever the values are, so it tells nothing about them. */
function withAccountOf(secret: JsonObject, redacted: JsonObject): JsonObject {
  const path = ['metadata', 'annotations', TOKEN_ACCOUNT];
  const account = textAt(secret, ...path);
  const isToken = secret['type'] === 'kubernetes.io/service-account-token' && ACCOUNT_NAME.test(account);
  return isToken ? mapAt(redacted, path, () => account) : redacted;
}

/**
 * Redacts fields that this version does not know. Their content is unknown: they may repeat a secret of the object, and a field of the user may be a
 * credential.
 */
export function redactUnknown(review: Review, mac: RedactionMac, hasPasswords: boolean): JsonObject | undefined {
  const { unknown } = review;
  if (unknown === undefined) return undefined;
  const place = placeOf(review);
  const hasSecrets =
    hasPasswords || [review.object, review.oldObject].some((object) => object !== null && hides(review, object));
  const result = newObject();
  for (const path of Object.keys(unknown)) {
    const value = unknown[path] as Json;
    result[path] = hasSecrets || path.startsWith('request.userInfo.') ? markOf(place, [path], value, mac) : value;
  }
  return result;
}

function hides(review: Review, object: JsonObject): boolean {
  const isRequest = review.operation === 'CONNECT' || ['TokenRequest', 'TokenReview'].includes(textAt(object, 'kind'));
  return isRequest || isSecret(review, object);
}

function placeOf(review: Review): string[] {
  return [review.group, review.resource, review.subresource, review.namespace, stableName(review)];
}

function markOf(place: readonly string[], path: readonly string[], value: Json, mac: RedactionMac): string {
  return REDACTED_PREFIX + toHex(mac(canonicalJson([...place, [...path], value])));
}

/** The redacted text that replaces this command line in the body of this change. */
export function commandMark(attributes: ChangeAttributes, command: Json, mac: RedactionMac): string {
  const { group, resource, subresource, namespace } = attributes;
  return markOf([group, resource, subresource, namespace, digestName(attributes)], COMMAND, command, mac);
}

/** The command line of a `kubectl exec` in clear text; undefined for all other requests. */
export function commandOf({ operation, object }: Pick<Review, 'operation' | 'object'>): Json | undefined {
  return operation === 'CONNECT' ? at(object ?? undefined, ...COMMAND) : undefined;
}

type Hide = (path: readonly string[], value: Json) => string;

function isSecret(review: Review, object: JsonObject): boolean {
  if (review.group === '' && review.resource === 'secrets') return true;
  return object['kind'] === 'Secret' && object['apiVersion'] === 'v1';
}

function redactSecret(secret: JsonObject, leaks: readonly string[], hide: Hide): JsonObject {
  const result = newObject();
  for (const key of Object.keys(secret)) {
    const value = secret[key] as Json;
    if (SECRET_CLEAR_FIELDS.includes(key)) result[key] = value;
    else result[key] = isObject(value) ? hideEach(key, value, hide) : hide([key], value);
  }
  return mapAt(result, ['metadata', 'annotations'], (annotations) => redactAnnotations(annotations, leaks, hide));
}

/** The keys of a Secret's data are names and stay; all values are redacted. */
function hideEach(field: string, values: JsonObject, hide: Hide): JsonObject {
  const result = newObject();
  for (const key of Object.keys(values)) result[key] = hide([field, key], values[key] as Json);
  return result;
}

/**
 * Tools store whole objects in annotations with different names (`kapp.k14s.io/original`, `objectset.rio.cattle.io/applied` ...), sometimes
 * compressed. So in a Secret, an annotation is redacted completely if it is structured, long and opaque, or repeats a value.
 */
function redactAnnotations(annotations: Json, leaks: readonly string[], hide: Hide): Json {
  if (!isObject(annotations)) return hide(['metadata', 'annotations'], annotations);
  const result = newObject();
  const hasTooMany = Object.keys(annotations).length > SEARCHED_MAX;
  for (const key of Object.keys(annotations)) {
    const value = annotations[key] as Json;
    result[key] = hasTooMany || mayRepeatSecret(value, leaks) ? hide(['metadata', 'annotations', key], value) : value;
  }
  return result;
}

/** Characters that are compared for one annotation, which takes some milliseconds. */
const SEARCH_CHARS_MAX = 2_000_000;
/** Annotations of one Secret that are searched; people write fewer. */
const SEARCHED_MAX = 50;

/** Packed objects are base64 without spaces; names, dates, uids and digests are shorter. */
const OPAQUE = /^[A-Za-z0-9+/=_-]{96,}$/;

function mayRepeatSecret(value: Json, leaks: readonly string[]): boolean {
  // A search that would delay all other work is not done: the value is redacted without it.
  if (typeof value !== 'string' || value.length * leaks.length > SEARCH_CHARS_MAX) return true;
  return /[{["\n]/.test(value) || OPAQUE.test(value) || leaks.some((leak) => value.includes(leak));
}

/** The values of a Secret in every form in which a careless tool may repeat them. */
function clearValues(secret: JsonObject): string[] {
  const found: string[] = [];
  for (const field of ['data', 'stringData']) {
    const values = member(secret, field);
    if (!isObject(values)) continue;
    for (const value of Object.values(values)) {
      if (typeof value !== 'string') continue;
      found.push(value);
      if (field === 'data') found.push(decodedText(value).trim());
    }
  }
  return found.filter((value) => value.length >= LEAK_CHARS_MIN);
}

function decodedText(base64: string): string {
  try {
    return utf8Decode(fromBase64(base64));
  } catch (error) {
    // Binary data, or invalid base64: there is no text that could be repeated.
    if (isChainError(error)) return '';
    throw error;
  }
}

/** Subresources and reviews with a secret in one field. */
function redactRequest(object: JsonObject, review: Review, hide: Hide): JsonObject {
  const hideAt = (path: readonly string[]): JsonObject => mapAt(object, path, (value) => hide(path, value));
  // Redacted as a whole, because the single words of a command line would be easy to guess.
  if (review.operation === 'CONNECT') return hideAt(COMMAND);
  const kind = textAt(object, 'kind');
  if (kind === 'TokenRequest') return hideAt(['status', 'token']);
  if (kind === 'TokenReview') return hideAt(['spec', 'token']);
  return object;
}

const REDACTED = new RegExp(`^${REDACTED_PREFIX}[0-9a-f]{64}$`);

const MARK = new RegExp(`${REDACTED_PREFIX}[0-9a-f]{64}`, 'g');

/** The redacted values in a text. A password may be only a part of one, as in a URL. */
export const marksIn = (text: string): readonly string[] => text.match(MARK) ?? [];

/** The same text for two values that differ only in what they hide. */
export const withBlankMarks = (text: string): string => text.replaceAll(MARK, REDACTED_PREFIX + '0'.repeat(64));

/** True for text of the form that stands for a redacted value. */
export function isRedacted(value: Json | undefined): boolean {
  return typeof value === 'string' && REDACTED.test(value);
}
