import { canonicalText } from '../../codec/index.ts';
import {
  approvedCaBundles,
  approvedContent,
  attestRequest,
  isMutator,
  isObserved,
  textAt,
  comparable,
  withoutDeletionMarks,
  isTerminating,
  type AttestContext,
  type AttestedChange,
  type ObjectPair,
} from '../../change/index.ts';
import { isChainError } from '../../errors/chain-error.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import type { JsonObject } from '../../types/json.ts';
import type { ProposedChange } from '../../modules/proposals/types.ts';
import { deletionOf } from './deletion.ts';
import type { AdmittedRecord } from './admitted-record.ts';
import type { JudgeDeps, Judgement } from './judge.ts';
import { isWrittenBack } from './object-records.ts';
import { normalisedOrNull, requestOf, objectPairOf } from '../watch/normalised-object.ts';
import { revisionOf } from '../../kube/resource-version.ts';
import type { ApiResource } from '../../kube/discovery.ts';
import type { ObjectName, ObjectVersion, WatchedObject, TrackedObject } from './tracked-object.ts';

/** An approved change that nothing has used yet, with the objects of its body. */
export interface Approval {
  readonly change: ProposedChange;
  readonly sides: ObjectPair;
}

/** The last version of each object without a problem; kept over restarts. */
export interface Baselines {
  /** Undefined if the resource was never followed. */
  readonly load: (resource: ApiResource) => readonly JsonObject[] | undefined;
  /** The resource is watched from now on. */
  readonly begin: (resource: ApiResource) => void;
  readonly save: (shown: WatchedObject) => void;
  readonly remove: (shown: WatchedObject) => void;
}

export interface ObservedDeps {
  readonly baseline: Baselines;
  /** Puts on the log, together with observers of other webhooks, that this approved change is in the cluster. */
  readonly attest: (change: ProposedChange, body?: Uint8Array) => void;
  /** Whether the chain would admit this change now. */
  readonly isApproved: (change: ProposedChange) => boolean;
  /** Whether the change of a mutator makes no difference as the cluster is now; undefined while that is not known. */
  readonly isDormant: (resource: string, sides: ObjectPair, version: bigint) => Promise<boolean | undefined>;
  /** A vote has accepted this version of the object. */
  readonly voted: (object: JsonObject) => Promise<void>;
  /** Whether an open finding on the log names the object. */
  readonly isFound: (uid: string) => boolean;
  /** Approvals that can be used for changes of this object. */
  readonly approvals: (name: ObjectName) => Promise<readonly Approval[]>;
  /** Whether a policy asks for votes on this change, whoever made it. */
  readonly needsVotes: (attributes: ChangeAttributes) => boolean;
  /** Whether this object protects the cluster and has its own detector. */
  readonly isPartOfGate: (shown: WatchedObject) => boolean;
}

interface Deps extends JudgeDeps {
  readonly observed: ObservedDeps;
}

/** The change that was approved, with the uid and the base version of what is in the cluster. */
export interface Approved {
  readonly approved: ProposedChange;
  /** Absent if a proposal has stored it. */
  readonly body?: Uint8Array;
}

/** What an observer compares: a change, and the record of it if there is one. */
interface Recorded extends ObjectPair {
  readonly record: AdmittedRecord;
}

/**
 * Judges one version of an object about which the API server asks no webhook. Without an admission request there is no record, so
 * the version is compared with what was approved. If an unused approval is for exactly this, the answer is the change to
 * attest: the log then admits it as if the webhooks had been asked, and that record uses the approval. Where the API server
 * does ask (static manifests), the record is there before the object is seen.
 */
export async function judgeObserved(
  deps: Deps,
  tracked: TrackedObject,
  version: ObjectVersion,
): Promise<Judgement | Approved> {
  const context = deps.context();
  if (context === undefined) return 'waiting';
  // Read before the log: if an approval is used in the meantime, the log then has its record.
  const approvals = await deps.observed.approvals(tracked.name);
  const [shown] = version.objects.values();
  if (shown === undefined || deps.observed.isPartOfGate(shown)) return 'recorded';
  const isDeleting = isTerminating(shown.object);
  if (version.isDeleted || isDeleting) {
    const deletion = await judgeDeletion(deps, context, tracked, version, shown, approvals);
    // A terminating object is in force until its last finalizer is gone, so its content still counts.
    if (version.isDeleted || deletion !== 'recorded') return deletion;
  }
  const history: Recorded[] = [];
  for await (const record of deps.records(tracked.name)) {
    if (record === null) return 'uncompared';
    const { attributes } = record.attestation;
    const { uid, operation, subresource } = attributes;
    if (uid === tracked.uid && isWrittenBack(attributes, version, isDeleting)) break;
    const isWrite = subresource === '' && (operation === 'CREATE' || operation === 'UPDATE');
    if (uid !== tracked.uid || !isWrite || isLater(record, version)) continue;
    const body = await deps.body(record);
    if (body === 'withheld') return 'content-withheld';
    if (body === 'unreachable') return 'unreachable';
    if (body !== 'gone') history.push({ record, ...objectPairOf(body) });
    if (operation === 'CREATE') break;
  }
  const approved = history.toReversed();
  const text = textWith(context, approvedCaBundles(approved), isDeleting);
  const { baseline, base } = tracked;
  if (baseline !== undefined && text(shown) === text(closest(baseline, shown))) return 'recorded';
  if (base !== undefined && text(shown) === text(closest(base, shown))) return 'derived';
  const found = recordsOf(history, version).find(({ record, new: changed }) => {
    const seen = version.objects.get(record.attestation.attributes.version);
    return seen !== undefined && text(seen) === text(changed);
  });
  if (found !== undefined) {
    if (found.record.attestation.attributes.trait === undefined) await deps.observed.voted(shown.object);
    return 'recorded';
  }
  const before = baseline === undefined ? null : (closest(baseline, shown)?.object ?? null);
  const made = seenChange(context, shown.resource, { old: before, new: shown.object });
  if (made !== undefined && !deps.observed.needsVotes(made.attestation.attributes)) return 'recorded';
  const fitting = approvalsFor(made, approvals).find(({ change, sides }) => {
    const { operation, uid, version: served } = change.attributes;
    const seen = version.objects.get(served);
    const isOfIt = operation === 'CREATE' ? base === undefined : operation === 'UPDATE' && uid === tracked.uid;
    if (seen === undefined || !isOfIt) return false;
    const like = textWith(context, approvedCaBundles([...approved, sides]), isDeleting);
    // Exactly this result on exactly this base.
    return like(seen) === like(sides.new) && (base === undefined || like(closest(base, seen)) === like(sides.old));
  });
  if (fitting !== undefined) return { approved: withTarget(fitting.change, tracked.uid, version.resourceVersion - 1n) };
  // Such as a rollback, which no proposal lists.
  const valid = made && withTarget(made.attestation, tracked.uid, version.resourceVersion - 1n);
  if (valid && deps.observed.isApproved(valid)) return { approved: valid, body: made.body };
  return (await judgeDormant(deps, made, version)) ?? (history.length > 0 ? 'other-content' : 'no-record');
}

async function judgeDeletion(
  deps: Deps,
  context: AttestContext,
  tracked: TrackedObject,
  version: ObjectVersion,
  shown: WatchedObject,
  approvals: readonly Approval[],
): Promise<Judgement | Approved> {
  if ((await deletionOf(deps, tracked, shown)) !== 'deleted') return 'recorded';
  const made = seenChange(context, shown.resource, {
    old: closest(tracked.baseline ?? version.objects, shown)?.object ?? shown.object,
    new: null,
  });
  const fitting = approvalsFor(made, approvals).find(
    ({ change: { attributes } }) => attributes.operation === 'DELETE' && attributes.uid === tracked.uid,
  );
  const before = BigInt(version.previous ?? tracked.last);
  if (fitting !== undefined) return { approved: withTarget(fitting.change, tracked.uid, before) };
  // Nobody had approved that the object existed: without it, the cluster is as before.
  if (tracked.baseline === undefined) return 'recorded';
  if (made !== undefined && !deps.observed.needsVotes(made.attestation.attributes)) return 'recorded';
  // A rollback removes what its release created.
  const valid = made && withTarget(made.attestation, tracked.uid, before);
  if (valid && deps.observed.isApproved(valid)) return { approved: valid, body: made.body };
  return (await judgeDormant(deps, made, version)) ?? 'deleted';
}

/** A proposer states that a mutator is harmless, and so chooses the policies that vote. That counts only if this observer finds the same. */
const approvalsFor = (made: SeenChange | undefined, approvals: readonly Approval[]): readonly Approval[] =>
  approvals.filter(({ change }) => [undefined, made?.attestation.attributes.trait].includes(change.attributes.trait));

/** Undefined unless the policies free harmless mutators, and this one is harmless as the cluster is now. */
async function judgeDormant(
  { observed }: Deps,
  made: SeenChange | undefined,
  { resourceVersion }: ObjectVersion,
): Promise<'recorded' | 'waiting' | undefined> {
  if (made === undefined) return undefined;
  const { attributes } = made.attestation;
  if (!isMutator(attributes) || observed.needsVotes({ ...attributes, trait: 'harmless-mutator' })) return undefined;
  const isDormant = await observed.isDormant(attributes.resource, made.sides, resourceVersion);
  if (isDormant === undefined) return 'waiting';
  return isDormant ? 'recorded' : undefined;
}

/**
 * Every observer attests the same: what was approved, the object that is there, and a version from before the change.
 * The version directly before that of the object is such a one, and all who see the object know it.
 */
function withTarget({ attributes, ...change }: ProposedChange, uid: string, before: bigint): ProposedChange {
  const resourceVersion = attributes.operation === 'CREATE' ? '' : String(before);
  return { ...change, attributes: { ...attributes, uid, resourceVersion } };
}

/** Whether the record is of a change that was made after this version. */
function isLater({ attestation }: AdmittedRecord, { resourceVersion }: ObjectVersion): boolean {
  return (revisionOf(attestation.attributes.resourceVersion) ?? -1n) >= resourceVersion;
}

/**
 * Records, newest first, that may have made this version. Of one that was seen in a watch event, the record names what was
 * before it. After an absence it is the newest that observers made, or old content could be written again; what the
 * webhooks admitted after that may never have been stored.
 */
function recordsOf(history: readonly Recorded[], { previous, resourceVersion }: ObjectVersion): readonly Recorded[] {
  const newest = history.findIndex(({ record }) => isObserved(record.attestation));
  if (previous === null) return newest < 0 ? history : history.slice(0, newest + 1);
  return history.filter(({ record }) => {
    const base = record.attestation.attributes.resourceVersion;
    return base === previous || base === String(resourceVersion - 1n);
  });
}

function closest(objects: ReadonlyMap<string, WatchedObject>, { resource }: WatchedObject): WatchedObject | undefined {
  return objects.get(resource.version) ?? objects.values().next().value;
}

/** The part that approvals cover, as text: of an object in the cluster, or of one from a body. */
function textWith(
  context: AttestContext,
  authorities: ReadonlySet<string>,
  isDeleting: boolean,
): (object: WatchedObject | JsonObject | null | undefined) => string {
  const textOf = (normal: JsonObject): string =>
    canonicalText(comparable(approvedContent(isDeleting ? withoutDeletionMarks(normal) : normal, authorities) ?? {}));
  return (given) => {
    if (given === null || given === undefined) return '';
    if (!isWatchedObject(given)) return textOf(given);
    const normal = normalisedOrNull(given.resource, given.object, 'UPDATE', context);
    // An object that no admission request could contain matches no other object.
    if (normal === null) return `unreadable ${textAt(given.object, 'metadata', 'resourceVersion')}`;
    return textOf(normal);
  };
}

function isWatchedObject(given: WatchedObject | JsonObject): given is WatchedObject {
  return 'object' in given && 'resource' in given;
}

type SeenChange = AttestedChange & { readonly sides: ObjectPair };

/** The change as a webhook would have attested it; undefined if none could have. */
function seenChange(context: AttestContext, resource: ApiResource, sides: ObjectPair): SeenChange | undefined {
  const operation = sides.new === null ? 'DELETE' : sides.old === null ? 'CREATE' : 'UPDATE';
  try {
    return { ...attestRequest(requestOf(resource, operation, sides.new, sides.old), context), sides };
  } catch (error) {
    if (isChainError(error)) return undefined;
    throw error;
  }
}
