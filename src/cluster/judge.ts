import { canonicalText } from '../codec/index.ts';
import { textAt, type Exclusion } from '../change/index.ts';
import type { FoundReason } from '../types/finding.ts';
import type { Json, JsonObject } from '../types/json.ts';
import { isBefore, type AdmittedRecord } from './admitted-record.ts';
import { deletionOf, type DeletionDeps } from './deletion.ts';
import { explainedBy } from './explanation.ts';
import { contentText, normalOrNull, sidesOf } from './normal-object.ts';
import type { WatchedResource } from './resource-watch.ts';
import { likeness, type TemplateDeps } from './template.ts';
import { makerOf, trace, type TraceDeps } from './trace.ts';
import {
  isEnding,
  type ObjectName,
  type ObjectVersion,
  type ShownObject,
  type TrackedObject,
} from './tracked-object.ts';

export interface JudgeDeps extends TraceDeps, TemplateDeps, DeletionDeps {
  /** Called when a version is exactly what a record admitted. `isNext`: it is known to follow directly on the reviewed version. */
  readonly stored?: ((record: AdmittedRecord, isNext: boolean) => void) | undefined;
  /**
   * The exclusions that a vote has added for operators. Operators may write what they like, so it is not compared with
   * an owner or its template.
   */
  readonly operators: readonly Exclusion[];
  /** Whether an autoscaler sets the replicas of this object. */
  readonly isScaled: (namespace: string, kind: string, name: string) => Promise<boolean>;
}

/**
 * `recorded`: a record admitted exactly this version. `derived`: it follows from the version before by bookkeeping, or
 * by a write of the control plane that has no record. `uncompared`: there is a record, but its content cannot be
 * compared. `waiting`, `absent`: what it was made from is not judged yet, or not there. Anything else is the finding,
 * unless more of the log changes that.
 */
export type Judgement = 'recorded' | 'derived' | 'uncompared' | 'unreachable' | 'waiting' | 'absent' | FoundReason;

/** How long to wait for a body from a connected node that attested it. A loaded machine needs seconds to send one. */
const withheldMs = 20_000;
/** The same while all nodes that attested it are away: a restart must be over by then. */
const unreachableMs = 120_000;
/** The object from which a controller made this one should be visible within this time. */
const absentMs = 15_000;

/** The finding that a judgement becomes after it has stood for this time; undefined while what is missing may still come. */
export function findingAfter(
  waitedMs: number,
  judgement: 'absent' | 'unreachable' | FoundReason,
): FoundReason | undefined {
  if (judgement === 'absent') return waitedMs < absentMs ? undefined : 'unjustified';
  if (judgement === 'unreachable') return waitedMs < unreachableMs ? undefined : 'content-withheld';
  return judgement === 'content-withheld' && waitedMs < withheldMs ? undefined : judgement;
}

/** Subresources that change the stored object. Others, such as a token or a stream, say nothing about its content. */
const WRITING = ['scale', 'status', 'approval', 'ephemeralcontainers', 'resize', 'finalize', 'binding', 'eviction'];

/** Judges one version of an object by the log, as far as this node has executed it. Throws what `isScaled` throws. */
export async function judge(deps: JudgeDeps, tracked: TrackedObject, version: ObjectVersion): Promise<Judgement> {
  const [first] = version.objects.values();
  if (version.isDeleted) return deletionOf(deps, tracked, first);
  if (first === undefined) return 'derived';
  const { base } = tracked;
  if (base !== undefined && isSameContent(deps, version, base)) return 'derived';
  const { resource, object } = first;
  if (isEnding(object) && (await deletionOf(deps, tracked, first)) !== 'deleted') return 'recorded';
  const seen = { isRecorded: false, isWithheld: false, isUnreachable: false, isCut: false };
  const written: AdmittedRecord[] = [];
  let created: AdmittedRecord | undefined;
  for await (const record of deps.records(tracked.name)) {
    if (record === null) {
      seen.isCut = true;
      break;
    }
    if (isBefore(record, created)) break;
    const { uid, operation, subresource } = record.attestation.attributes;
    if (uid !== tracked.uid || operation === 'DELETE' || operation === 'CONNECT') continue;
    if (subresource === '') written.push(record);
    seen.isRecorded = true;
    const verdict = await compare(deps, record, version);
    if (verdict === 'recorded') deps.stored?.(record, version.previous !== null);
    if (verdict === 'recorded' || verdict === 'uncompared') return verdict;
    if (verdict === 'withheld') seen.isWithheld = true;
    if (verdict === 'unreachable') seen.isUnreachable = true;
    if (operation !== 'CREATE' || subresource !== '') continue;
    // No record before it can admit a change of this object.
    if (record.mayBeLate !== true) break;
    created = record;
  }
  if (base === undefined && explainedBy(deps.operators, 'CREATE', resource, object, null)) return 'derived';
  if (base === undefined && explainedBy(deps.exclusions, 'CREATE', resource, object, null)) {
    const found = await trace(deps, tracked.name, resource, object);
    if (found === 'untraced') return 'unjustified';
    if (found !== 'traced') return found;
    // After approved changes of its own, an object need not match the template of its owner.
    const isMade = seen.isRecorded || (await likeness(deps, tracked.name, resource, object)) !== 'other';
    return isMade ? 'derived' : 'unjustified';
  }
  if (await followsFrom(deps, tracked.name, version, base)) return adoptionOf(deps, tracked.name, first, base);
  if (version.previous === null && (await followsFromRecord(deps, tracked.name, written, version))) return 'derived';
  if (seen.isCut) return 'uncompared';
  if (seen.isWithheld) return 'content-withheld';
  if (seen.isUnreachable) return 'unreachable';
  return seen.isRecorded ? 'other-content' : 'no-record';
}

async function compare(
  deps: JudgeDeps,
  record: AdmittedRecord,
  version: ObjectVersion,
): Promise<'recorded' | 'uncompared' | 'other' | 'withheld' | 'unreachable'> {
  const { operation, subresource, resourceVersion, version: served } = record.attestation.attributes;
  const isBase = version.previous === null || resourceVersion === version.previous;
  if (!isBase) return 'other';
  // A subresource's object is not the stored one. By optimistic concurrency, the very next version is the one that it
  // wrote.
  if (subresource !== '') return WRITING.includes(subresource) ? 'uncompared' : 'other';
  const seen = version.objects.get(served);
  // The record is about a served version that this observer does not see. All that can be said is that there is a
  // record on this base.
  if (seen === undefined) return 'uncompared';
  const body = await deps.body(record);
  if (body === 'gone') return 'uncompared';
  if (typeof body === 'string') return body;
  const written = operation === 'CREATE' ? 'CREATE' : 'UPDATE';
  const change = sidesOf(body);
  return textOf(deps, seen, written, change.old) === contentText(change.new) ? 'recorded' : 'other';
}

function isSameContent(deps: JudgeDeps, version: ObjectVersion, base: ReadonlyMap<string, ShownObject>): boolean {
  const pairs = [...version.objects].flatMap(([served, shown]) => {
    const before = base.get(served);
    return before === undefined ? [] : [{ shown, before }];
  });
  return (
    pairs.length > 0 &&
    pairs.every(({ shown, before }) => textOf(deps, shown, 'UPDATE') === textOf(deps, before, 'UPDATE'))
  );
}

/**
 * Whether some listed actor of the control plane, or an autoscaler, could have made this version from the one before.
 */
async function followsFrom(
  deps: JudgeDeps,
  name: ObjectName,
  version: ObjectVersion,
  base: ReadonlyMap<string, ShownObject> | undefined,
): Promise<boolean> {
  for (const [served, { resource, object }] of version.objects) {
    const before = base?.get(served);
    if (before !== undefined && (await canFollow(deps, name, resource, object, before.object))) return true;
  }
  return false;
}

/**
 * The same after an absence, when only the present version is known: it may be what was admitted last, plus what the
 * control plane made of it.
 */
async function followsFromRecord(
  deps: JudgeDeps,
  name: ObjectName,
  written: readonly AdmittedRecord[],
  version: ObjectVersion,
): Promise<boolean> {
  for (const record of written) {
    const { operation, version: served } = record.attestation.attributes;
    const seen = version.objects.get(served);
    const body = seen === undefined ? 'unreachable' : await deps.body(record);
    if (seen === undefined || typeof body === 'string') continue;
    const { old, new: before } = sidesOf(body);
    const after = normalOf(deps, seen, operation === 'CREATE' ? 'CREATE' : 'UPDATE', old);
    if (after === null || before === null) continue;
    if (await canFollow(deps, name, seen.resource, after, before)) return true;
  }
  return false;
}

/**
 * Judges a write of the control plane that may have given the object a new owner. The new owner must lead back to an admitted change: the garbage
 * collector deletes an object whose owner never existed.
 */
async function adoptionOf(
  deps: JudgeDeps,
  name: ObjectName,
  { resource, object }: ShownObject,
  base: ReadonlyMap<string, ShownObject> | undefined,
): Promise<Judgement> {
  const before = base?.get(resource.version)?.object;
  const maker = makerOf(resource, name.name, object);
  if (before === undefined || maker?.uid === undefined) return 'derived';
  if (makerOf(resource, name.name, before)?.uid === maker.uid) return 'derived';
  const found = await trace(deps, name, resource, object);
  return found === 'traced' ? 'derived' : found === 'untraced' ? 'unjustified' : found;
}

async function canFollow(
  { exclusions, operators, isScaled }: JudgeDeps,
  { namespace, name }: ObjectName,
  resource: WatchedResource,
  after: JsonObject,
  before: JsonObject,
): Promise<boolean> {
  if (explainedBy(operators, 'UPDATE', resource, after, before)) return true;
  if (!keepsWork(resource, after, before)) return false;
  if (explainedBy(exclusions, 'UPDATE', resource, after, before)) return true;
  const scaled = withReplicasOf(after, before);
  if (scaled === undefined) return false;
  // An autoscaler and a controller's bookkeeping may both have come since.
  const isRest =
    canonicalText(stable(scaled)) === canonicalText(stable(before)) ||
    explainedBy(exclusions, 'UPDATE', resource, scaled, before);
  return isRest && (await isScaled(namespace, textAt(after, 'kind'), name));
}

/**
 * Controllers do not change what runs: neither that of their pods (apart from the node), nor the template of what they
 * made.
 */
function keepsWork({ group, resource }: WatchedResource, after: JsonObject, before: JsonObject): boolean {
  const isPod = group === '' && resource === 'pods';
  const work = (object: JsonObject): Json => {
    const { nodeName: _nodeName, ...pod } = (object['spec'] ?? {}) as Record<string, Json>;
    return isPod ? pod : (pod['template'] ?? null);
  };
  return (
    (!isPod && group !== 'apps' && group !== 'batch') || canonicalText(work(after)) === canonicalText(work(before))
  );
}

function textOf(
  deps: JudgeDeps,
  shown: ShownObject,
  operation: 'CREATE' | 'UPDATE',
  old: JsonObject | null = null,
): string {
  const normal = normalOf(deps, shown, operation, old);
  return normal === null ? '' : contentText(normal);
}

function normalOf(
  { context }: JudgeDeps,
  { resource, object }: ShownObject,
  operation: 'CREATE' | 'UPDATE',
  old: JsonObject | null,
): JsonObject | null {
  const known = context();
  return known === undefined ? null : normalOrNull(resource, object, operation, known, old ?? object);
}

/** The object with the number of replicas of another one; undefined if they are equal. */
function withReplicasOf(object: JsonObject, other: JsonObject): JsonObject | undefined {
  const replicas = replicasOf(other);
  const spec = object['spec'];
  if (replicas === undefined || replicas === replicasOf(object) || spec === null || typeof spec !== 'object')
    return undefined;
  return { ...object, spec: { ...(spec as JsonObject), replicas } };
}

function replicasOf(object: JsonObject): Json | undefined {
  const spec = object['spec'];
  return spec !== null && typeof spec === 'object' ? (spec as JsonObject)['replicas'] : undefined;
}

function stable(object: JsonObject): Json {
  const { metadata, status: _status, ...rest } = object as Record<string, Json>;
  const { resourceVersion: _v, generation: _g, managedFields: _m, ...kept } = (metadata ?? {}) as Record<string, Json>;
  return { ...rest, metadata: kept };
}
