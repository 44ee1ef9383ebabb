import { randomBytes, randomUUID } from 'node:crypto';
import {
  attestRequest,
  CLUSTER_KEY_BYTES,
  deriveClusterKeys,
  difference,
  hidesPasswords,
  withBlankMarks,
  verifyBody,
  type VerifiedBody,
  type WholeChange,
} from '../../../../src/change/index.ts';
import { BODY_BYTES_MAX, BODY_DEPTH_MAX } from '../../../../src/change/limits.ts';
import { canonicalText, decodeWith, fromBase64, parseJson } from '../../../../src/codec/index.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import type { ProposedChange } from '../../../../src/modules/proposals/types.ts';
import { proposedChangeSchema } from '../../../../src/schema/change.ts';
import type { ClusterId, Hash } from '../../../../src/types/brand.ts';
import type { Operation } from '../../../../src/types/change.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import { signedRequest, type Identity } from '../chain/identity.ts';
import type { AttestRules } from '../../../../src/review/chain/policies-in-force.ts';
import type { Session } from '../chain/session.ts';
import type { UserInfo } from '../cluster/kube-api.ts';
import type { ServedResource } from '../../../../src/review/cluster/objects.ts';

const { sha256, hmacSha256 } = nativeBackend;
const BODY_LIMITS = { bytesMax: BODY_BYTES_MAX, depthMax: BODY_DEPTH_MAX };
const LOCAL_KEY = randomBytes(CLUSTER_KEY_BYTES);

/** A request to the API server. */
export interface PredictedRequest {
  readonly operation: Operation;
  readonly resource: ServedResource;
  readonly namespace: string;
  readonly name: string;
  readonly user: UserInfo;
  readonly old: JsonObject | null;
  readonly object: JsonObject | null;
  readonly options: JsonObject;
  /** The object as its author wrote it, and the command of kubectl that makes this request of it. */
  readonly manifest?: { readonly command: readonly string[]; readonly object: JsonObject };
  /** Set if the guessed tool changes nothing, but a plain `kubectl apply` would. No review shows such an object, so this is printed apart. */
  readonly idleWarning?: string;
  /** Another tool is guessed, but the files are exports, which people usually apply on the client. */
  readonly mayBeClientSide?: true;
  /** For both steps of deleting an object and creating it again: why. */
  readonly recreates?: string;
  /** The new size of a claim that is not in the files, and grows with the template of its StatefulSet. */
  readonly growsTo?: string;
  /** It leads to this object only after `migrateOwnership`. `entries` are the managed fields of the dry run, for an object that has none. */
  readonly migration?: { readonly manager: string; readonly entries: readonly Json[] };
  /** No dry run was possible for its object. */
  readonly isComputed?: true;
  /** An unchanged hook of Argo CD, which syncs by itself only if another object differs. */
  readonly isOnlyInSync?: true;
  /** A new object that no rollback of Helm deletes. */
  readonly isKept?: true;
  /** An object beside a Helm release, which kubectl applies first. */
  readonly precedesHelm?: true;
  /** Why the real request may differ. */
  readonly warning?: string;
  /** Paths whose values differ each time the source is rendered. */
  readonly randomPaths?: readonly string[];
}

/** Keeps the warning that the request has already. */
export const withWarning = (request: PredictedRequest, warning: string): PredictedRequest => ({
  ...request,
  warning: request.warning === undefined ? warning : `${request.warning}. Also, ${warning}`,
});

/** The `request` of the AdmissionReview that the API server would send. */
export function reviewRequest({
  operation,
  resource: served,
  namespace,
  name,
  user,
  old,
  object,
  options,
}: PredictedRequest): Json {
  const { group, version, resource, kind, isNamespaced } = served;
  const inNamespace = isNamespaced ? namespace : group === '' && resource === 'namespaces' ? name : '';
  return {
    uid: randomUUID(),
    kind: { group, version, kind },
    resource: { group, version, resource },
    name,
    ...(inNamespace === '' ? {} : { namespace: inNamespace }),
    operation,
    userInfo: { username: user.username, groups: user.groups },
    object,
    oldObject: old,
    dryRun: false,
    options,
  };
}

/**
 * Gets the canonical form of a change from the node of the own organisation, which has the key of the cluster. Opens
 * the answer and compares it with the request: only values that the key hides may differ. Throws CLI_CANONICAL,
 * CHANGE_BODY_*.
 */
export async function canonicalise(
  session: Session,
  identity: Identity,
  cluster: ClusterId,
  request: Json,
  title: string,
  rules: AttestRules,
  own = canonicaliseWithoutKey(cluster, request, rules),
): Promise<{ readonly change: ProposedChange; readonly body: VerifiedBody }> {
  const content = { kind: 'canonicalize-request', cluster, request } as const;
  const sign = (audience: Hash): Promise<Uint8Array> => signedRequest(session, identity, content, audience);
  const endpoints = await ownEndpoints(session, identity.org);
  return session.reader.signed(
    '/v1/canonicalize',
    sign,
    (bytes) => {
      const { change: found, body: text } = parseJson(bytes) as { change?: Json; body?: Json };
      const change = decodeWith(proposedChangeSchema, found ?? null, 'canonical change');
      const body = verifyBody(fromBase64(typeof text === 'string' ? text : ''), change, sha256);
      const differs = (part: string): ChainError => new ChainError('CLI_CANONICAL', { object: title, part });
      if (canonicalText(change.attributes) !== canonicalText(own.change.attributes)) throw differs('the attributes');
      for (const side of ['old', 'new'] as const) {
        if (!equalIgnoringRedacted(body.whole[side], own.body.whole[side])) throw differs(`the ${side} object`);
      }
      return { change, body };
    },
    endpoints,
  );
}

/**
 * The same computation in the client: only values that depend on the key differ. The key is random, so that nobody who reads the output can test
 * guesses of a hidden value.
 */
export function canonicaliseWithoutKey(
  cluster: ClusterId,
  request: Json,
  rules: AttestRules,
): { readonly change: ProposedChange; readonly body: VerifiedBody } {
  const keys = deriveClusterKeys(LOCAL_KEY, sha256, hmacSha256);
  const { attestation, body } = attestRequest(request, { cluster, keys, sha256, hmacSha256, ...rules });
  // This process has just made the body, so it needs none of the checks of `verifyBody`, which take twice as long as making it.
  const { change: whole } = parseJson(body, BODY_LIMITS) as unknown as { change: WholeChange };
  return {
    change: attestation,
    body: { whole, changes: whole.old && whole.new ? difference(whole.old, whole.new) : [] },
  };
}

export function canonicaliseLocally(
  cluster: ClusterId,
  request: Json,
  rules: AttestRules,
): { readonly attributes: ProposedChange['attributes']; readonly whole: WholeChange } {
  const { change, body } = canonicaliseWithoutKey(cluster, request, rules);
  return { attributes: change.attributes, whole: body.whole };
}

/** The new object as this record would show it, for `equalIgnoringRedacted`. The rules only decide how values are hidden, so it needs no chain. */
export function objectWithoutKey(cluster: ClusterId, request: Json, recorded: JsonObject | null): JsonObject | null {
  const rules = {
    appVersion: APP_VERSION_NEWEST,
    policies: [],
    ...(!hidesPasswords(recorded) && { showsPasswords: true }),
  };
  return canonicaliseLocally(cluster, request, rules).whole.new;
}

/** Whether both are equal. Values that are hidden on both sides count as equal. */
export function equalIgnoringRedacted(a: Json | undefined, b: Json | undefined): boolean {
  if (a === b) return true;
  if (typeof a === 'string' && typeof b === 'string') return withBlankMarks(a) === withBlankMarks(b);
  const [left, right] = [childrenOf(a), childrenOf(b)];
  if (left === undefined || right === undefined)
    return left === right && canonicalText(a as Json) === canonicalText(b as Json);
  return (
    Array.isArray(a) === Array.isArray(b) &&
    left.size === right.size &&
    [...left].every(([key, value]) => right.has(key) && equalIgnoringRedacted(value, right.get(key)))
  );
}

/** Undefined for a value without parts, such as a JsonNumberText. */
function childrenOf(value: Json | undefined): ReadonlyMap<string, Json> | undefined {
  if (value === null || typeof value !== 'object') return undefined;
  const isPlain =
    Array.isArray(value) || Object.getPrototypeOf(value) === null || Object.getPrototypeOf(value) === Object.prototype;
  return isPlain ? new Map(Object.entries(value)) : undefined;
}

/**
 * Addresses of the nodes of the own organisation. An object may be a Secret, so it goes unencrypted only to these. They come from the state that a
 * quorum has signed, because a node could claim to belong to another organisation. Throws CLI_OWN_NODE.
 */
export function ownEndpoints(session: Session, org: string): Promise<readonly string[]> {
  const { reader } = session;
  const found = published.get(reader) ?? endpointsOfOrg(session, org);
  published.set(reader, found);
  return found;
}

/** A command asks once, not for each object. */
const published = new WeakMap<Session['reader'], Promise<readonly string[]>>();

async function endpointsOfOrg(session: Session, org: string): Promise<readonly string[]> {
  const urls = (await session.validators()).flatMap((validator) =>
    validator.org === org && validator.apiUrl !== '' ? [validator.apiUrl] : [],
  );
  if (urls.length === 0) throw new ChainError('CLI_OWN_NODE', { org });
  return urls;
}
