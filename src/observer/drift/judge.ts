import {
  keepsWorkload,
  excludedWrites,
  isExcludedWrite,
  withoutPartialWrites,
  isTerminating,
  type PartialWrites,
} from '../../change/index.ts';
import type { FoundReason } from '../../modules/findings/types.ts';
import type { JsonObject } from '../../types/json.ts';
import type { AdmittedRecord } from './admitted-record.ts';
import { isBootstrapRole } from './bootstrap-versions.ts';
import { canFollow, canFollowInSteps } from './controller-updates.ts';
import { deletionOf, type DeletionDeps } from './deletion.ts';
import { hasLostFields, type LostFieldDeps } from '../vanished/lost-fields.ts';
import type { Verdicts } from '../mutators/verdicts.ts';
import { contentText } from '../watch/normalised-object.ts';
import { isSameContent, searchRecords, comparablePair, type Search } from './object-records.ts';
import type { ApiResource } from '../../kube/discovery.ts';
import type { ReadProgress } from './read-progress.ts';
import { matchTemplate, type TemplateDeps, type TemplateMatch } from './template-match.ts';
import { controllerOf, isManualRun, isStrayClaim, trace, type TraceDeps } from './owner-chain.ts';
import {
  wasTerminating,
  type ObjectName,
  type ObjectVersion,
  type WatchedObject,
  type TrackedObject,
} from './tracked-object.ts';

export interface JudgeDeps extends TraceDeps, TemplateDeps, DeletionDeps, LostFieldDeps {
  readonly progress: Pick<ReadProgress, 'mayHaveMissed'>;
  readonly verdicts?: Pick<Verdicts, 'unexcusedAt' | 'forget'>;
  readonly isUnvotedEviction?: (name: ObjectName, object: JsonObject) => Promise<boolean>;
}

/**
 * `recorded`: a record admitted exactly this version. `derived`: it follows from the version before by bookkeeping, or
 * by a write of the control plane that has no record, or by an admitted write of a part of it. `uncompared`: there is a record, but its content cannot be
 * compared. `waiting`, `absent`: what it was made from is not judged yet, or not there. Anything else is the finding,
 * unless more of the log changes that.
 */
export type Judgement = 'recorded' | 'derived' | 'uncompared' | 'unreachable' | 'waiting' | 'absent' | FoundReason;

export const isSound = (judgement: Judgement): judgement is 'recorded' | 'derived' | 'uncompared' =>
  judgement === 'recorded' || judgement === 'derived' || judgement === 'uncompared';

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

/** Judges one version of an object by the log, as far as this node has executed it. Throws what `isScaled` throws. */
export async function judge(deps: JudgeDeps, tracked: TrackedObject, version: ObjectVersion): Promise<Judgement> {
  const judgement = await judgeWrite(deps, tracked, version);
  if (isSound(judgement) && (await hasLostFields(deps, tracked, version))) return 'other-content';
  const [shown] = version.objects.values();
  const foundAt = deps.verdicts?.unexcusedAt(tracked.uid) ?? 0n;
  if (
    !isSound(judgement) ||
    version.isDeleted ||
    shown === undefined ||
    foundAt <= (deps.acceptedThrough(tracked.uid) ?? 0n)
  )
    return judgement;
  // An admitted write of a label does not repair a Pod that still runs something else than its template.
  const isOwned = controllerOf(shown.resource, tracked.name.name, shown.object) !== undefined;
  const isWrong =
    foundAt < version.resourceVersion &&
    (!isOwned || (await matchTemplate(deps, tracked.name, shown, version)) !== 'same');
  if (isWrong) return tracked.base === undefined ? 'unjustified' : 'derived';
  deps.verdicts?.forget(tracked.uid);
  return judgement;
}

async function judgeWrite(deps: JudgeDeps, tracked: TrackedObject, version: ObjectVersion): Promise<Judgement> {
  const [first] = version.objects.values();
  const isGoing = first !== undefined && (version.isDeleted || isTerminating(first.object));
  const wasRunning = tracked.base !== undefined && !wasTerminating(tracked);
  if (isGoing && wasRunning && (await deps.isUnvotedEviction?.(tracked.name, first.object))) return 'deleted';
  if (version.isDeleted) return deletionOf(deps, tracked, first, version.previous);
  if (first === undefined) return 'derived';
  const { base } = tracked;
  const { resource, object } = first;
  const isDeleting =
    isTerminating(object) &&
    (wasTerminating(tracked) || (await deletionOf(deps, tracked, first, version.previous)) !== 'deleted');
  const known = { isDeleting, hasGap: version.previous === null, requests: [] };
  if (isSameContent(deps, version, base, known)) return 'derived';
  const search = await searchRecords(deps, tracked, version, known);
  if (typeof search === 'string') return search;
  const { whole, partial, missing } = search;
  // It was there before this observer watched, so its owner may be gone, and its content may be older than the log.
  const isUnseen = base === undefined && !version.isNew;
  const creators = base === undefined ? [...excludedWrites(deps.operators, 'CREATE', resource, object, null)] : [];
  if (creators.length > 0) {
    const needsOwner =
      !(isUnseen && isDeleting) && creators.every(({ exclusion }) => exclusion.ownerKinds !== undefined);
    // An owner that exists is judged by itself.
    return needsOwner && (await trace(deps, tracked.name, resource, object)) === 'absent' ? 'absent' : 'derived';
  }
  const isExcluded =
    base === undefined &&
    isExcludedWrite(deps.exclusions, 'CREATE', resource, object, null) &&
    !isManualRun(resource, object);
  if (isExcluded && !isBootstrapRole(tracked, version) && !(await isStrayClaim(deps, tracked.name, resource, object))) {
    const found = await trace(deps, tracked.name, resource, object);
    if (isUnseen && isDeleting && (found === 'absent' || found === 'untraced')) return 'uncompared';
    // It was deleted after an owner that this observer could not see.
    const isCollected = found === 'absent' && tracked.waiting.some(({ isDeleted }) => isDeleted);
    if (isCollected && (isUnseen || mayHaveMissedOwner(deps, tracked.name, first, version))) return 'uncompared';
    if (found === 'untraced') return 'unjustified';
    if (found !== 'traced') return found;
    const match = await matchOwner(deps, tracked.name, first, version, whole);
    if (match === 'waiting') return match;
    return match === 'other' ? (missing ?? 'unjustified') : 'derived';
  }
  if (await followsFrom(deps, tracked.name, version, base, partial)) return adoptionOf(deps, tracked.name, first, base);
  if (version.previous === null && (await followsFromRecord(deps, tracked.name, search, version))) return 'derived';
  if (missing !== undefined) return missing;
  if (isUnseen && whole.length === 0 && (isDeleting || search.hasSubresource)) return 'uncompared';
  return search.isRecorded ? 'other-content' : 'no-record';
}

/** After an absence, one watch may replay the past while that of the owners is too old for it, and lists again. */
function mayHaveMissedOwner(
  deps: JudgeDeps,
  { name, namespace }: ObjectName,
  { resource, object }: WatchedObject,
  { resourceVersion }: ObjectVersion,
): boolean {
  const controller = controllerOf(resource, name, object);
  const served = controller && deps.resourceOf(controller.apiVersion, controller.kind);
  return served !== undefined && deps.progress.mayHaveMissed({ ...served, namespace }, resourceVersion);
}

/** An object of a controller runs what its owner specifies, or what an admitted change of its own has made of that. */
async function matchOwner(
  deps: JudgeDeps,
  name: ObjectName,
  { resource, object }: WatchedObject,
  version: ObjectVersion,
  whole: readonly AdmittedRecord[],
): Promise<TemplateMatch> {
  for await (const { after, before } of recordedObjects(deps, whole, version))
    if (keepsWorkload(resource, after, before)) return 'same';
  return matchTemplate(deps, name, { resource, object }, version);
}

/**
 * Whether some listed actor of the control plane, or an autoscaler, could have made this version from the one before.
 */
async function followsFrom(
  deps: JudgeDeps,
  name: ObjectName,
  version: ObjectVersion,
  base: ReadonlyMap<string, WatchedObject> | undefined,
  partial: PartialWrites,
): Promise<boolean> {
  for (const [served, { resource, object }] of version.objects) {
    const before = base?.get(served)?.object;
    if (before === undefined) continue;
    if (await canFollow(deps, name, resource, object, before)) return true;
    if (
      partial.hasGap &&
      (await canFollowInSteps(deps, name, resource, ...withoutPartialWrites(partial, object, before)))
    )
      return true;
  }
  return false;
}

/**
 * The same after an absence, when only the present version is known: it may be what was admitted last, plus scales, a
 * binding, its deletion, and what the control plane made of it.
 */
async function followsFromRecord(
  deps: JudgeDeps,
  name: ObjectName,
  { whole, partial }: Search,
  version: ObjectVersion,
): Promise<boolean> {
  for await (const { resource, ...sides } of recordedObjects(deps, whole, version)) {
    const [after, before] = withoutPartialWrites(partial, sides.after, sides.before);
    if (contentText(after) === contentText(before) || (await canFollowInSteps(deps, name, resource, after, before)))
      return true;
  }
  return false;
}

/** For each record whose body is available: the version and the recorded object, in the same form. */
async function* recordedObjects(
  deps: JudgeDeps,
  whole: readonly AdmittedRecord[],
  version: ObjectVersion,
): AsyncGenerator<{ readonly resource: ApiResource; readonly after: JsonObject; readonly before: JsonObject }> {
  for (const record of whole) {
    const seen = version.objects.get(record.attestation.attributes.version);
    const body = seen === undefined ? 'unreachable' : await deps.body(record);
    if (seen === undefined || typeof body === 'string') continue;
    const { stored: after, recorded: before } = comparablePair(deps, record, body, seen);
    if (after !== null && before !== null) yield { resource: seen.resource, after, before };
  }
}

/**
 * Judges a write of the control plane that may have given the object a new owner. The new owner must lead back to an admitted change: the garbage
 * collector deletes an object whose owner never existed.
 */
async function adoptionOf(
  deps: JudgeDeps,
  name: ObjectName,
  { resource, object }: WatchedObject,
  base: ReadonlyMap<string, WatchedObject> | undefined,
): Promise<Judgement> {
  const before = base?.get(resource.version)?.object;
  const controller = controllerOf(resource, name.name, object);
  if (before === undefined || controller?.uid === undefined) return 'derived';
  if (controllerOf(resource, name.name, before)?.uid === controller.uid) return 'derived';
  const found = await trace(deps, name, resource, object);
  return found === 'traced' ? 'derived' : found === 'untraced' ? 'unjustified' : found;
}
