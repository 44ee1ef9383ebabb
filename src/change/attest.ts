import { changeDigests } from '../codec/change-digest.ts';
import { canonicalText, toHex, utf8Encode } from '../codec/index.ts';
import { ChainError } from '../errors/chain-error.ts';
import type { HmacSha256, Sha256 } from '../ports/crypto.ts';
import type { ClusterId, Hash } from '../types/brand.ts';
import type { ChangeAttestation, ChangeAttributes, Commitments } from '../types/change.ts';
import type { Json, JsonObject } from '../types/json.ts';
import { SINCE_VERSION } from '../types/rules.ts';
import { conditionalPolicies } from '../governance/match.ts';
import type { Policy } from '../governance/policy.ts';
import { encodeBody } from './body.ts';
import {
  canonicalChanges,
  commitmentOf,
  type CanonicalChanges,
  type WholeChange,
} from './canonical/canonical-change.ts';
import { conditionEvaluator } from './cel/evaluator.ts';
import type { ClusterKeys } from './cluster-key.ts';
import { lastAppliedChange, type LastAppliedChange } from './last-applied.ts';
import { GROUPS_BYTES_MAX, OPTIONS_CHARS_MAX, UNMET_MAX } from './limits.ts';
import { withGeneratedNamespace } from './canonical/generated-namespace.ts';
import { isDryRun, normalise, normaliseDeleteOptions, withoutUnsetMetadata } from './canonical/normalise.ts';
import { imperativeCommand } from './canonical/commands.ts';
import { recreationHint } from './canonical/recreated-objects.ts';
import {
  commandOf,
  hidePasswords,
  hidesPasswords,
  redact,
  redactUnknown,
  type RedactionMac,
} from './canonical/redact.ts';
import { baseVersion, decodeRequest, targetUid, type Review } from './review.ts';
import { hasGeneratedName, replaceServerMade } from './canonical/server-made.ts';
import { ignoredPaths, resultContents, transitionContents, type ResultContents } from './canonical/transition.ts';
import { attestedTraits } from './traits.ts';
import { gracePeriodOf } from './workloads/grace-period.ts';
import { containersOf, withoutDrawnNames } from './workloads/throwaway-pods.ts';
import { candidatePolicies } from '../governance/matching/policy-index.ts';

export interface AttestContext {
  readonly cluster: ClusterId;
  readonly keys: ClusterKeys;
  readonly sha256: Sha256;
  readonly hmacSha256: HmacSha256;
  /** App version of the current chain rules: from version 3 on a change also has a result. */
  readonly appVersion: number;
  /** The policies in force, for their conditions and the paths that they leave free. Default: none. */
  readonly policies?: readonly Policy[];
  /** Leaves the passwords of a Pod in clear text, as the rules before version 12 do. */
  readonly showsPasswords?: true;
}

/** An admission request in the form that the ledger accepts. Attestation and body contain no value of a Secret, no token and no command line. */
export interface AttestedChange {
  readonly attestation: ChangeAttestation;
  /** The bytes of `attestation.bodyHash`; equal on every node that receives the same change. */
  readonly body: Uint8Array;
  /** The command line that the body hides. The voters may read it: encrypt it, and never log it. */
  readonly command?: Json;
  /** If a tool or the cluster will request this change again after it was approved and done: the reason. */
  readonly passing?: string;
  /** The body hides the passwords of a Pod. */
  readonly hasPasswords?: true;
  /** See `MutationPayload`. */
  readonly imperative?: string;
  /** An UPDATE that changes only bookkeeping: allowed without a vote, not recorded. */
  readonly empty: boolean;
  /** From app version 8 on: what the request does to kubectl's last-applied-configuration. Only the webhook reads this. */
  readonly lastApplied?: LastAppliedChange;
  /** Nothing will be stored: evaluate the change, but do not record it. */
  readonly dryRun: boolean;
}

/** From the `request` member of an AdmissionReview, parsed by parseJson. */
export function attestRequest(request: Json, context: AttestContext): AttestedChange {
  return attest(decodeRequest(request), context);
}

/** Normalises, replaces server-made values, redacts, digests. The order matters: the commitment is over the redacted bytes. Throws CODEC_ and CHANGE_ codes only. */
export function attest(sent: Review, context: AttestContext): AttestedChange {
  const { keys, sha256, appVersion } = context;
  const review = appVersion < SINCE_VERSION.governedNamespaces ? sent : withGeneratedNamespace(sent);
  const hasSessions = appVersion >= SINCE_VERSION.throwawayPods;
  const stable = hasSessions ? withoutDrawnNames(review) : review;
  const [redactedOld, redactedNew] = redactedPair(stable, context);
  const hasPasswords = hidesPodPasswords(context) && [redactedOld, redactedNew].some(hidesPasswords);
  const unknown = redactUnknown(review, macOf(context), hasPasswords);
  const whole: WholeChange = {
    v: 1,
    operation: review.operation,
    options: boundOptions(review),
    old: redactedOld,
    new: redactedNew,
    ...(unknown === undefined ? {} : { unknown }),
  };
  const canonical = canonicalChanges(whole);
  const strict = committed(canonical.bytes.strict, context);
  const diff = canonical.bytes.diff === canonical.bytes.strict ? strict : committed(canonical.bytes.diff, context);
  const traits = attestedTraits(review, [whole.old, whole.new], context);
  const attributes = withUnmet(
    {
      ...attributesOf(stable, whole, canonical, context.cluster),
      ...traits,
      ...(hasSessions && containersOf(review, [review.oldObject, review.object])),
      ...(appVersion >= SINCE_VERSION.gracePeriods &&
        gracePeriodOf({ ...review, options: whole.options }, review.oldObject)),
    },
    review,
    context,
  );
  const contents = contentsOf(attributes, whole, context);
  const parts = Object.entries(contents?.bytes ?? {}).map(
    ([part, bytes]) => [part, committed(bytes, context)] as const,
  );
  const salts = {
    diff: diff.salt,
    strict: strict.salt,
    ...Object.fromEntries(parts.map(([part, { salt }]) => [part, salt])),
  };
  const commitment: Commitments = {
    diff: diff.commitment,
    strict: strict.commitment,
    ...Object.fromEntries(parts.map(([part, one]) => [part, one.commitment])),
    ...contents?.marks,
  };
  const body = encodeBody(canonical.bytes, salts);
  const [command, passing] = [commandOf(review), recreationHint(review)];
  const imperative = appVersion < SINCE_VERSION.separateCommands ? undefined : imperativeCommand(review);
  const empty = isEmpty(review, canonical);
  const lastApplied = appVersion < SINCE_VERSION.governedNamespaces ? undefined : lastAppliedChange(review);
  return {
    attestation: {
      attributes,
      commitment,
      digest: changeDigests(sha256, attributes, commitment),
      bodyHash: toHex(sha256(body)) as Hash,
      keyId: keys.keyId,
      admissionUid: review.admissionUid,
    },
    body,
    ...(command === undefined ? {} : { command }),
    ...(passing === undefined ? {} : { passing }),
    ...(hasPasswords && { hasPasswords }),
    ...(imperative === undefined ? {} : { imperative }),
    empty,
    ...(lastApplied && { lastApplied }),
    dryRun: isDryRun(review),
  };
}

function contentsOf(
  attributes: ChangeAttributes,
  whole: WholeChange,
  { appVersion, policies = [] }: AttestContext,
): ResultContents | undefined {
  if (appVersion < SINCE_VERSION.results) return undefined;
  if (appVersion < SINCE_VERSION.reviewedBases) return resultContents(attributes, whole);
  const rules = appVersion < SINCE_VERSION.rights ? 'transition' : 'accepted';
  const ignored = ignoredPaths(policies, attributes, whole);
  return transitionContents(attributes, whole, ignored, rules, appVersion >= SINCE_VERSION.fewerRights);
}

function committed(
  change: Uint8Array,
  { keys, sha256, hmacSha256 }: AttestContext,
): { readonly salt: Uint8Array; readonly commitment: Hash } {
  const salt = hmacSha256(keys.salt, change);
  return { salt, commitment: commitmentOf(salt, change, sha256) };
}

/** The new object of an admission request as its body shows it, without computing digests. Null for a DELETE. Throws CODEC_ and CHANGE_ codes only. */
export function redactedObject(request: Json, context: AttestContext): JsonObject | null {
  return redactedPair(decodeRequest(request), context)[1];
}

/** Both objects of an admission request as its body shows them. */
export function redactedPair(
  review: Review,
  context: AttestContext,
): readonly [old: JsonObject | null, changed: JsonObject | null] {
  const normal = (object: JsonObject): JsonObject =>
    normalise(context.appVersion < SINCE_VERSION.unsetMetadata ? object : withoutUnsetMetadata(object), review);
  const old = review.oldObject && normal(review.oldObject);
  const changed = review.object && replaceServerMade(normal(review.object), review);
  const [redactedOld = null, redactedNew = null] = redact(review, [old, changed], macOf(context), context.appVersion);
  if (!hidesPodPasswords(context)) return [redactedOld, redactedNew];
  return [
    redactedOld && withHiddenPasswords(redactedOld, context),
    redactedNew && withHiddenPasswords(redactedNew, context),
  ];
}

const hidesPodPasswords = ({ appVersion, showsPasswords }: AttestContext): boolean =>
  appVersion >= SINCE_VERSION.hiddenPasswords && showsPasswords !== true;

/** Under any rules. Never call it twice: text that only looks hidden is hidden too, or it could stand in for an approved password. */
export const withHiddenPasswords = (object: JsonObject, context: AttestContext): JsonObject =>
  hidePasswords(object, macOf(context));

function macOf({ keys, hmacSha256 }: AttestContext): RedactionMac {
  return (message) => hmacSha256(keys.redaction, message);
}

function attributesOf(
  review: Review,
  whole: WholeChange,
  canonical: CanonicalChanges,
  cluster: ClusterId,
): ChangeAttributes {
  const groupsBytes = utf8Encode(canonicalText(review.groups)).length;
  if (groupsBytes > GROUPS_BYTES_MAX) {
    throw new ChainError('CHANGE_LIMIT', { what: 'the length of all groups', max: GROUPS_BYTES_MAX });
  }
  return {
    cluster,
    operation: review.operation,
    group: review.group,
    version: review.version,
    resource: review.resource,
    subresource: review.subresource,
    namespace: review.namespace,
    name: review.name,
    uid: targetUid(review),
    resourceVersion: baseVersion(review),
    user: review.user,
    groups: review.groups,
    generatedName: hasGeneratedName(review),
    options: whole.options,
    paths: canonical.paths.paths,
    pathsTruncated: canonical.paths.pathsTruncated,
  };
}

/** Judged on the objects of the request, as the API server would do it: before secrets are replaced. */
function withUnmet(
  attributes: ChangeAttributes,
  review: Review,
  { policies = [], appVersion }: AttestContext,
): ChangeAttributes {
  const unmet = candidatePolicies(policies, attributes).every(({ spec }) => spec.when === undefined)
    ? []
    : unmetPolicies(policies, attributes, review, appVersion);
  return unmet.length === 0 ? attributes : { ...attributes, unmet };
}

/** Only DeleteOptions count. Field managers depend on the tool, and dry run and preconditions never allow more. */
function boundOptions(review: Review): string {
  if (review.operation !== 'DELETE') return '';
  const options = canonicalText(normaliseDeleteOptions(review.options ?? emptyOptions));
  if (options.length > OPTIONS_CHARS_MAX) {
    throw new ChainError('CHANGE_LIMIT', { what: 'the length of the DeleteOptions', max: OPTIONS_CHARS_MAX });
  }
  return options;
}

const emptyOptions: JsonObject = {};

/** Finalizing a namespace deletes it even if the object does not change, so it is never an empty change. */
function isEmpty(review: Review, canonical: CanonicalChanges): boolean {
  return review.operation === 'UPDATE' && review.subresource !== 'finalize' && canonical.changes.length === 0;
}

/** The policies that do not apply to a change because their condition is false for its objects. Sorted, so that all witnesses attest the same. */
function unmetPolicies(
  policies: readonly Policy[],
  change: ChangeAttributes,
  { object, oldObject }: { readonly object: Json; readonly oldObject: Json },
  appVersion: number,
): readonly Hash[] {
  const holds = conditionEvaluator(object, oldObject, appVersion);
  return conditionalPolicies(policies, change)
    .filter(({ spec: { when } }) => when !== undefined && !holds(when))
    .map(({ digest }) => digest)
    .toSorted()
    .slice(0, UNMET_MAX);
}
