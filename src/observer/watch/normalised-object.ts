import {
  hidesPasswords,
  mapAt,
  withHiddenPasswords,
  withMember,
  redactedObject,
  comparable,
  type AttestContext,
} from '../../change/index.ts';
import { canonicalText, parseJson, toHex, utf8Encode } from '../../codec/index.ts';
import { isChainError } from '../../errors/chain-error.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import type { ApiResource } from '../../kube/discovery.ts';
import type { WatchedObject } from '../drift/tracked-object.ts';

export interface NormaliseDeps {
  /** Undefined until this node has the key of the cluster. */
  readonly context: () => AttestContext | undefined;
}

/**
 * Converts a stored object to the form of the body of its admission request. `old`: the object before an UPDATE, if known. The passwords of a Pod stay,
 * so that it can be compared with its template, and with what was seen under earlier rules. See `withPasswordsAsIn`.
 */
export function normalisedObject(
  resource: ApiResource,
  object: JsonObject,
  operation: 'CREATE' | 'UPDATE',
  context: AttestContext,
  old: JsonObject = object,
): JsonObject | null {
  return redactedObject(requestOf(resource, operation, object, operation === 'CREATE' ? null : old), {
    ...context,
    showsPasswords: true,
  });
}

/** Hides the passwords of a normalised Pod if the body that it is compared with does. That depends on the rules under which the body was made. */
export function withPasswordsAsIn(recorded: JsonObject, normal: JsonObject, deps: NormaliseDeps): JsonObject {
  const context = deps.context();
  return context !== undefined && hidesPasswords(recorded) ? withHiddenPasswords(normal, context) : normal;
}

/** The request behind a change, as far as the objects show it. They do not show who made it. */
export function requestOf(
  { group, version, resource, kind }: ApiResource,
  operation: 'CREATE' | 'UPDATE' | 'DELETE',
  object: JsonObject | null,
  oldObject: JsonObject | null,
): Json {
  const metadata = ((object ?? oldObject)?.['metadata'] ?? {}) as JsonObject;
  return {
    uid: 'observer',
    kind: { group, version, kind },
    resource: { group, version, resource },
    name: metadata['name'] ?? '',
    namespace: metadata['namespace'] ?? '',
    operation,
    userInfo: { username: 'observer', groups: [] },
    object,
    oldObject,
    dryRun: false,
    options: null,
  };
}

/** The same; null if no admission request of such an object could be attested, so that no record can match it. */
export function normalisedOrNull(...stored: Parameters<typeof normalisedObject>): JsonObject | null {
  try {
    return normalisedObject(...stored);
  } catch (error) {
    if (isChainError(error)) return null;
    throw error;
  }
}

/** The same for a watched object; also null without a context. */
export function normalisedStored(
  { context }: NormaliseDeps,
  { resource, object }: WatchedObject,
  operation: 'CREATE' | 'UPDATE',
  old: JsonObject | null,
): JsonObject | null {
  const known = context();
  return known === undefined ? null : normalisedOrNull(resource, object, operation, known, old ?? object);
}

export function storedText(deps: NormaliseDeps, shown: WatchedObject): string {
  const normal = normalisedStored(deps, shown, 'UPDATE', null);
  return normal === null ? '' : contentText(normal);
}

/** The object before and after the change, from a body that was checked when it was stored. */
export function objectPairOf(body: Uint8Array): { readonly old: JsonObject | null; readonly new: JsonObject | null } {
  return (parseJson(body) as unknown as { readonly change: ReturnType<typeof objectPairOf> }).change;
}

/** Equal for two normalised objects without a difference that needs a record. */
export function contentText(normal: JsonObject | null): string {
  if (normal === null) return 'null';
  const content = comparable(normal);
  if (content['kind'] !== 'Secret' || content['apiVersion'] !== 'v1') return canonicalText(content);
  // Which annotations of a Secret are redacted depends on its values before and after an admission request, and an observer knows only one side.
  return canonicalText(
    mapAt(content, ['metadata'], (metadata) => withMember(metadata as JsonObject, 'annotations', undefined)),
  );
}

/** Whether `contentText` shows this update. */
export function changesContent({ group, resource, paths }: ChangeAttributes): boolean {
  const isSecret = group === '' && resource === 'secrets';
  const annotations = '/metadata/annotations';
  return paths.some((path) => !isSecret || !(path.startsWith(annotations) || annotations.startsWith(path)));
}

export function contentHash(normal: JsonObject | null, { sha256 }: AttestContext): string {
  return toHex(sha256(utf8Encode(contentText(normal))));
}
