import {
  admissionUidOf,
  at,
  attest,
  BOOTSTRAP_WRITES,
  decodeReview,
  classOf,
  exclusionsFor,
  isObservedOnly,
  isProbe,
  KUBELET_METRICS,
  ownersOf,
  preconditionOf,
  textAt,
  type AttestContext,
  type AttestedChange,
  type ChangeClass,
  type DecodedAdmissionReview,
  type Exclusion,
  type ExclusionSettings,
  type ControllerPrecondition,
  votedExclusions,
} from '../../src/change/index.ts';
import { isChainError } from '../../src/errors/chain-error.ts';
import type { OperatorWrites } from '../../src/types/chain.ts';
import type { Owner } from '../../src/modules/admission/types.ts';

/** The webhook that was called; it allows changes of other classes. */
export type Hook = Exclude<ChangeClass, 'none'>;

/** The parts of a request that the steps need, without its objects, which may have many megabytes. */
export type ReviewSubject = Pick<
  DecodedAdmissionReview,
  'admissionUid' | 'operation' | 'group' | 'resource' | 'subresource' | 'namespace' | 'name' | 'user' | 'dryRun'
>;

export interface ReadReview {
  readonly subject: ReviewSubject;
  readonly class: ChangeClass;
  /** Undefined if the change is not for this webhook, and while the node does not have the cluster key. */
  readonly change: AttestedChange | undefined;
  /** The same change with the passwords that `change` hides. Only an approval under earlier rules may bring it into the log. */
  readonly inClear?: AttestedChange;
  /** For a recorded write. */
  readonly owners: readonly Owner[];
  /** Also for a recorded write: what must be true in the cluster if it really comes from the controller that it names. */
  readonly precondition: ControllerPrecondition | undefined;
  /** A starting API server makes such writes. */
  readonly isBootstrap?: true;
  /** The work of a user whom a vote has named as scheduler or autoscaler. */
  readonly isOfRole?: true;
  /** An eviction that overrides its Pod's grace period: a short one kills the Pod, and a long one can hold up its replacement. */
  readonly setsGracePeriod?: true;
  /** A CREATE of an object, whose uid the API server has drawn. It removes any uid that the user sends. */
  readonly hasNewUid?: true;
  /** An UPDATE or a DELETE of one version of a stored object. The API server reads that version itself, and writes only if it is still the current one. */
  readonly isOfOneVersion?: true;
  /** Paths of fields that this version does not know, if there are any. */
  readonly unknown?: readonly string[];
}

/** `uid` of a refused request: '' if it has none; then there is no AdmissionReview to answer with. */
export type ReadOutcome =
  | { readonly ok: true; readonly review: ReadReview }
  | { readonly ok: false; readonly uid: string; readonly error: unknown };

/**
 * Parses large requests outside of the event loop, which they would block for seconds, including consensus. Throws WEBHOOK_BUSY if too many wait;
 * every other result is an outcome, by `answerByMs` (epoch) at the latest. The caller must not use the bytes afterwards.
 */
export interface ReviewReader {
  read(bytes: Uint8Array<ArrayBuffer>, answerByMs: number, hook?: Hook): Promise<ReadOutcome>;
}

export interface ReadContext {
  /** Default: the gate. */
  readonly hook?: Hook;
  readonly exclusions: readonly Exclusion[];
  readonly operators?: readonly OperatorWrites[];
  readonly attest: AttestContext | undefined;
}

/**
 * The exclusions that decide which webhook is responsible. For writes that were exempted for operators, or built in since the first edition, this is the
 * record webhook. But while the installed configuration is older, the API server sends them only to the gate. So the gate still decides on them, like
 * nodes that are not upgraded yet.
 */
export function exclusionsOf(
  hook: Hook,
  settings: ExclusionSettings,
  operators: readonly OperatorWrites[],
): readonly Exclusion[] {
  return exclusionsFor(hook === 'record' ? { ...settings, operators } : { ...settings, edition: 1 });
}

/** Decodes, classifies and digests a request: all work that takes time in proportion to its size. Never throws. */
export function readReview(bytes: Uint8Array, context: ReadContext): ReadOutcome {
  let uid = '';
  try {
    const review = decodeReview(bytes);
    const { admissionUid, operation, group, resource, subresource, namespace, name, user, dryRun } = review;
    uid = admissionUid;
    // Only the static guard sends writes of a probe.
    const isOfProbe = isObservedOnly(group) && isProbe(review.oldObject, review.object);
    const class_ = isOfProbe || isFreeScrape(review, context) ? 'none' : classOf(review, context.exclusions);
    const isOther = class_ !== (context.hook ?? 'gate');
    const isRecorded = !isOther && class_ === 'record';
    // Nobody votes on a change that is only recorded, so it needs no result, and no policy applies.
    const attesting =
      context.attest && (isRecorded ? { ...context.attest, appVersion: 1, policies: [] } : context.attest);
    const change = isOther || attesting === undefined ? undefined : attest(review, attesting);
    const inClear = attesting && change?.hasPasswords && attest(review, { ...attesting, showsPasswords: true });
    const owners = isRecorded ? ownersOf(review) : [];
    const precondition = isRecorded ? preconditionOf(review, context.exclusions) : undefined;
    const subject = { admissionUid, operation, group, resource, subresource, namespace, name, user, dryRun };
    const unknown = review.unknown === undefined ? {} : { unknown: Object.keys(review.unknown) };
    const bootstrap = classOf(review, BOOTSTRAP_WRITES) === 'record' ? { isBootstrap: true as const } : {};
    const setsGracePeriod = (at(review.object ?? undefined, 'deleteOptions', 'gracePeriodSeconds') ?? null) !== null;
    const hasNewUid = operation === 'CREATE' && subresource === '' && textAt(review.object, 'metadata', 'uid') !== '';
    const isOfOneVersion =
      ['UPDATE', 'DELETE'].includes(operation) && textAt(review.oldObject, 'metadata', 'resourceVersion') !== '';
    return {
      ok: true,
      review: {
        subject,
        class: class_,
        change,
        ...(inClear && { inClear }),
        owners,
        precondition,
        ...bootstrap,
        ...(isOfRole(review, context) && { isOfRole: true }),
        ...unknown,
        ...(setsGracePeriod && { setsGracePeriod }),
        ...(hasNewUid && { hasNewUid }),
        ...(isOfOneVersion && { isOfOneVersion }),
      },
    };
  } catch (error) {
    return { ok: false, uid: uid === '' ? uidOfRefused(bytes, error) : uid, error };
  }
}

function isOfRole(review: DecodedAdmissionReview, { operators = [] }: ReadContext): boolean {
  const roles = operators.filter(({ user, role }) => role !== undefined && user === review.user);
  return classOf(review, roles.flatMap(votedExclusions)) !== 'gate';
}

/** An installed configuration before edition 5 sends scrapes to the gate. */
function isFreeScrape(review: DecodedAdmissionReview, context: ReadContext): boolean {
  return context.attest !== undefined && classOf(review, [KUBELET_METRICS]) === 'none';
}

/** Valid JSON that is not an AdmissionReview may still have a uid, and so may an AdmissionReview beyond a limit of the parser. Invalid JSON is not from an API server. */
function uidOfRefused(bytes: Uint8Array, error: unknown): string {
  if (!isChainError(error) || error.code === 'CODEC_JSON_SYNTAX') return '';
  return error.code.startsWith('CHANGE_') ? admissionUidOf(bytes) : peekUid(bytes);
}

const HEAD = /^\s*\{"kind":"AdmissionReview","apiVersion":"[^"\\]{1,64}","request":\{/;
const UID = new RegExp(`${HEAD.source}"uid":"([\\w.:-]{1,128})"`);
/** The fields that an API server writes before the user: names, and groups, versions and kinds. */
const NAMED = String.raw`"\w{1,32}":"[^"\\]{0,512}",`;
const KIND = String.raw`"\w{1,32}":\{(?:"\w{1,16}":"[^"\\]{0,512}",?){0,3}\},`;
const USER = new RegExp(
  `${HEAD.source}(?:${NAMED}|${KIND}){1,12}"userInfo":\\{"username":"((?:[^"\\\\]|\\\\.){0,1024})"`,
);
const HEAD_BYTES = 8 * 1024;

/** The uid of a request without parsing it, at the position where an API server writes it; '' if it is not there. */
export function peekUid(bytes: Uint8Array): string {
  return UID.exec(headOf(bytes))?.[1] ?? '';
}

/** The same for the user name, in its JSON form: good enough for a fair distribution before parsing. */
export function peekUser(bytes: Uint8Array): string {
  return USER.exec(headOf(bytes))?.[1] ?? '';
}

function headOf(bytes: Uint8Array): string {
  return Buffer.from(bytes.subarray(0, HEAD_BYTES)).toString('latin1');
}
