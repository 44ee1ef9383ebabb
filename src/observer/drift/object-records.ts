import {
  comparableSides,
  at,
  requestedReplicas,
  withDrawnNames,
  withoutPartialWrites,
  withoutReports,
  type CustomResource,
  type PartialWrites,
} from '../../change/index.ts';
import { onlyRestarts } from '../../modules/admission/results/leads-to.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import type { JsonObject } from '../../types/json.ts';
import { isBefore, type AdmittedRecord, type BodyAnswer } from './admitted-record.ts';
import {
  contentText,
  objectPairOf,
  withPasswordsAsIn,
  normalisedStored,
  storedText,
  type NormaliseDeps,
} from '../watch/normalised-object.ts';
import { revisionOf } from '../../kube/resource-version.ts';
import type { TraceDeps } from './owner-chain.ts';
import type { ObjectVersion, WatchedObject, TrackedObject } from './tracked-object.ts';

export interface RecordDeps extends NormaliseDeps, Pick<TraceDeps, 'records'> {
  /** The object's CRD, if it has been read. */
  readonly custom?: CustomResource | undefined;
  /** Its status reports need no record. */
  readonly ignoresReports?: boolean;
  readonly body: (record: AdmittedRecord) => Promise<BodyAnswer>;
  /** Called when a version is exactly what a record admitted. `isNext`: it is known to follow directly on the reviewed version. */
  readonly stored?: ((record: AdmittedRecord, isNext: boolean) => void) | undefined;
}

/** What the log has about an object, if no record is exactly this version. */
export interface Search {
  /** Earlier records whose bodies contain the whole object, newest first. */
  readonly whole: AdmittedRecord[];
  readonly partial: PartialWrites & { readonly requests: JsonObject[] };
  /** There is a record of a write, or of a write to a subresource. */
  isRecorded: boolean;
  hasSubresource: boolean;
  /** Why a record that may explain the version was not compared. */
  missing: 'uncompared' | 'content-withheld' | 'unreachable' | undefined;
}

/** The admission request of these subresources has the object as it will be stored. Others, such as a token or an eviction, say nothing about its content. */
const WHOLE = ['', 'status', 'approval', 'ephemeralcontainers', 'resize', 'finalize'];
const PARTIAL = ['scale', 'binding'];

/**
 * Searches the records of an object for the one that made this version. That of a subresource or a restart gives `derived`: it admitted only a part, so
 * it does not repair what was found in the rest.
 */
export async function searchRecords(
  deps: RecordDeps,
  tracked: TrackedObject,
  version: ObjectVersion,
  known: PartialWrites,
): Promise<'recorded' | 'derived' | 'uncompared' | Search> {
  const partial = { ...known, requests: [] };
  const search: Search = { whole: [], partial, isRecorded: false, hasSubresource: false, missing: undefined };
  let created: AdmittedRecord | undefined;
  for await (const record of deps.records(tracked.name)) {
    if (record === null) return { ...search, missing: 'uncompared' };
    if (isBefore(record, created)) break;
    const { attributes } = record.attestation;
    const { uid, operation, subresource } = attributes;
    if (uid === tracked.uid && isWrittenBack(attributes, version, known.isDeleting)) break;
    // A Binding need not name the uid.
    const isOfIt = uid === tracked.uid || (uid === '' && subresource === 'binding');
    if (!isOfIt || (operation === 'DELETE' ? !known.isDeleting : ![...WHOLE, ...PARTIAL].includes(subresource)))
      continue;
    search.isRecorded = true;
    search.hasSubresource ||= subresource !== '';
    const verdict = isLater(attributes, version) ? undefined : await compare(deps, record, tracked, version, search);
    if (verdict === 'recorded') deps.stored?.(record, version.previous !== null);
    if (verdict === 'recorded' && onlyRestarts(record.attestation)) return 'derived';
    if (verdict !== undefined) return verdict;
    if (operation !== 'CREATE' || subresource !== '') continue;
    // No record before it can admit a change of this object.
    if (record.mayBeLate !== true) break;
    created = record;
  }
  return search;
}

/**
 * Whether the object appeared after this record of its deletion, so that neither it nor an earlier one admits the version. The removal of a finalizer
 * is part of a deletion.
 */
export function isWrittenBack(attributes: ChangeAttributes, version: ObjectVersion, isDeleting: boolean): boolean {
  const { operation } = attributes;
  const isOfDeletion = operation === 'DELETE' || (isDeleting && operation === 'UPDATE');
  return version.isNew && isOfDeletion && !isLater(attributes, version);
}

/** A later record shows what its admission request found in the cluster, not that this was admitted. */
function isLater({ resourceVersion }: ChangeAttributes, version: ObjectVersion): boolean {
  return (revisionOf(resourceVersion) ?? -1n) >= version.resourceVersion;
}

/** Undefined if this record alone does not explain the version. Adds to `search` what it may still be good for. */
async function compare(
  deps: RecordDeps,
  record: AdmittedRecord,
  { base }: TrackedObject,
  version: ObjectVersion,
  search: Search,
): Promise<'recorded' | 'derived' | 'uncompared' | undefined> {
  const { operation, subresource, resourceVersion, version: served } = record.attestation.attributes;
  const isPartial = PARTIAL.includes(subresource);
  if (!isPartial) search.whole.push(record);
  // By optimistic concurrency, a write makes the version right after the one of its admission request. The admission request of a Binding has none.
  const isBase = version.previous === null || resourceVersion === version.previous || subresource === 'binding';
  if (!isBase || (operation === 'DELETE' && version.previous !== null)) return undefined;
  const seen = version.objects.get(served);
  // The record is about a served version that this observer does not see. All that can be said is that there is a
  // record on this base.
  if (seen === undefined) return 'uncompared';
  if (isPartial && !isNeeded(subresource, seen, base, search)) return undefined;
  const body = await deps.body(record);
  if (body === 'gone') return 'uncompared';
  if (typeof body === 'string') {
    if (search.missing !== 'content-withheld') search.missing = body === 'withheld' ? 'content-withheld' : body;
    return undefined;
  }
  if (isPartial) {
    search.partial.requests.push(objectPairOf(body).new ?? {});
    if (base !== undefined && !base.has(served)) return 'uncompared';
    return isSameContent(deps, { objects: new Map([[served, seen]]) }, base, search.partial) ? 'derived' : undefined;
  }
  const { stored, recorded } = comparablePair(deps, record, body, seen);
  if (stored === null || contentText(stored) !== contentText(recorded)) return undefined;
  return subresource === '' && operation !== 'DELETE' ? 'recorded' : 'derived';
}

/** Saves fetching bodies: an object may have thousands of scales, and a pod is bound only once. */
function isNeeded(
  subresource: string,
  { resource, object }: WatchedObject,
  base: TrackedObject['base'],
  search: Search,
): boolean {
  if (subresource === 'binding') return at(base?.get(resource.version)?.object, 'spec', 'nodeName') === undefined;
  const replicas = at(object, 'spec', 'replicas');
  return !search.partial.requests.some((scale) => requestedReplicas(scale) === replicas);
}

/** An object of the cluster, and the one in a record of the whole object, in the same form. That of a DELETE is the one before it. */
export function comparablePair(
  deps: RecordDeps,
  { attestation }: AdmittedRecord,
  body: Uint8Array,
  seen: WatchedObject,
): { readonly stored: JsonObject | null; readonly recorded: JsonObject | null } {
  const { operation, subresource } = attestation.attributes;
  const { old, new: committed } = objectPairOf(body);
  const changed = committed && withDrawnNames(committed, attestation.attributes);
  const stored = normalisedStored(deps, seen, operation === 'CREATE' ? 'CREATE' : 'UPDATE', old);
  // The body of a subresource also has a status that the form of a stored object leaves out.
  const recorded =
    subresource === '' || changed === null
      ? (changed ?? old)
      : normalisedStored(deps, { resource: seen.resource, object: changed }, 'UPDATE', old);
  if (stored === null || recorded === null) return { stored, recorded };
  const sides = comparedSides(deps, withPasswordsAsIn(recorded, stored, deps), recorded);
  return { stored: sides[0], recorded: sides[1] };
}

/** Whether the version differs from the last judged one only in bookkeeping, and in what these writes explain. */
export function isSameContent(
  deps: RecordDeps,
  version: Pick<ObjectVersion, 'objects'>,
  base: TrackedObject['base'],
  partial: PartialWrites,
): boolean {
  const results = [...version.objects].flatMap(([served, { resource, object }]) => {
    const before = base?.get(served)?.object;
    if (before === undefined) return [];
    const [now, then] = withoutPartialWrites(partial, ...comparedSides(deps, object, before));
    return [storedText(deps, { resource, object: now }) === storedText(deps, { resource, object: then })];
  });
  return results.length > 0 && results.every(Boolean);
}

export function comparedSides(
  deps: RecordDeps,
  later: JsonObject,
  earlier: JsonObject,
): readonly [JsonObject, JsonObject] {
  const [after, before] = comparableSides(later, earlier, deps.custom);
  return deps.ignoresReports === true ? [withoutReports(after), withoutReports(before)] : [after, before];
}
