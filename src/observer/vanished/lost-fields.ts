/**
 * A write in a served version of a custom resource drops the fields that this version lacks. Its admission request does not show that, and an empty patch
 * has no record at all. Only the watches of the other versions see the loss.
 */
import { at, isList, isObject, jsonEqual, pointerOf, textAt } from '../../change/index.ts';
import { without } from '../../change/json.ts';
import { revisionOf } from '../../kube/resource-version.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import type { AcceptedContents } from '../drift/accepted-contents.ts';
import { canFollow, type UpdateDeps } from '../drift/controller-updates.ts';
import { comparedSides, type RecordDeps } from '../drift/object-records.ts';
import type { TraceDeps } from '../drift/owner-chain.ts';
import type { ObjectName, ObjectVersion, TrackedObject, WatchedObject } from '../drift/tracked-object.ts';

export interface LostFieldDeps extends RecordDeps, UpdateDeps, Pick<TraceDeps, 'acceptedThrough'> {
  /** Whether a policy may ask for votes on an update of the object. Absent: none does. */
  readonly isGoverned?: (name: ObjectName) => boolean;
  readonly needsVotes?: (change: ChangeAttributes) => boolean;
  readonly contents?: AcceptedContents;
}

/** The write as one served version shows it. */
interface View {
  readonly shown: WatchedObject;
  readonly old: JsonObject;
  /** Without metadata and status, and without what the CRD explains. */
  readonly after: JsonObject;
  readonly before: JsonObject;
}

type Path = readonly string[];

/** Whether this version has lost a field that its writer could neither see nor remove without votes. */
export async function hasLostFields(
  deps: LostFieldDeps,
  tracked: TrackedObject,
  version: ObjectVersion,
): Promise<boolean> {
  const { name, uid, base } = tracked;
  if (version.isDeleted || version.objects.size < 2 || !name.group.includes('.')) return false;
  if (deps.isGoverned?.(name) !== true) return false;
  // After a restart, the record of the write that lost the field would explain the object.
  if (base === undefined) return deps.contents?.isStillFound(uid, version, deps.acceptedThrough(uid)) === true;
  const views = new Map<string, View>();
  for (const [served, shown] of version.objects) {
    const old = base.get(served)?.object;
    if (old === undefined) continue;
    const [after = {}, before = {}] = comparedSides(deps, shown.object, old).map((side) =>
      without(side, ['apiVersion', 'metadata', 'status']),
    );
    views.set(served, { shown, old, after, before });
  }
  for (const view of views.values()) {
    if (!views.values().some((other) => lostThrough(other, view).length > 0)) continue;
    const isExplained =
      (await isAdmitted(deps, tracked, version, view, views)) ||
      (await canFollow(deps, name, view.shown.resource, view.shown.object, view.old));
    if (!isExplained) return true;
  }
  return false;
}

/** Whether a write of the whole object had votes, showed the fields, or came from somebody who may remove them. */
async function isAdmitted(
  deps: LostFieldDeps,
  { name, uid }: TrackedObject,
  version: ObjectVersion,
  view: View,
  views: ReadonlyMap<string, View>,
): Promise<boolean> {
  const from = revisionOf(textAt(view.old, 'metadata', 'resourceVersion')) ?? 0n;
  for await (const record of deps.records(name)) {
    if (record === null) return true;
    const { trait: _trait, ...attributes } = record.attestation.attributes;
    const replaced = revisionOf(attributes.resourceVersion) ?? -1n;
    if (attributes.uid !== uid || attributes.operation !== 'UPDATE') continue;
    if (replaced < from || replaced >= version.resourceVersion) continue;
    const writer = views.get(attributes.version);
    const paths = writer === undefined ? [] : lostThrough(writer, view).map(pointerOf);
    if (paths.length === 0) return true;
    if (attributes.subresource !== '') continue;
    if (record.isUnvoted !== true || deps.needsVotes?.({ ...attributes, paths, pathsTruncated: false }) !== true)
      return true;
  }
  return false;
}

/** What has changed in `view` at places that the writer's version lacks. A lost field may return with its default. */
function lostThrough(writer: View, view: View): readonly Path[] {
  // A conversion webhook may call a field differently in each version. Then the same change shows in two places.
  const isRenamed =
    changedOutside(writer.before, writer.after, view.before).length +
      changedOutside(writer.after, writer.before, view.after).length >
    0;
  return isRenamed ? [] : changedOutside(view.before, view.after, writer.before);
}

/** The values of `one` that differ in `other`, at places where `seen` has nothing. */
function changedOutside(
  one: Json | undefined,
  other: Json | undefined,
  seen: Json | undefined,
  path: Path = [],
): readonly Path[] {
  if (one === undefined || jsonEqual(one, other)) return [];
  if (seen === undefined) return [path];
  const keys = isObject(one) || isList(one) ? Object.keys(one) : [];
  const child = (value: Json | undefined, key: string): Json | undefined =>
    isList(value) ? value[Number(key)] : at(value, key);
  return keys.flatMap((key) => changedOutside(child(one, key), child(other, key), child(seen, key), [...path, key]));
}
