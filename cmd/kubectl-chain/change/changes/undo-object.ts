/** The way back from what an incident did to one object. */
import {
  comparable,
  difference,
  hidesSomething,
  pointerOf,
  referencesOf,
  replayRequest,
  SERVER_MADE,
  withChanges,
  withoutEmptyMetadata,
  type Change,
} from '../../../../src/change/index.ts';
import { at, isObject, jsonEqual, mapAt, textAt } from '../../../../src/change/json.ts';
import { objectName } from '../../../../src/client/sentences/objects.ts';
import { pathOf } from '../../../../src/codec/object-path.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import type { IncidentObject } from '../../../../src/review/ratification/incident-objects.ts';
import { withoutAt, type NetChange } from '../../../../src/review/ratification/net-change.ts';
import type { PredictedRequest } from '../../core/prediction/canonical.ts';
import { deletionRequest } from '../../core/prediction/deletion.ts';
import { bodyBetween } from '../../../../src/review/objects/object-change.ts';
import { failedWith } from '../../../../src/review/cluster/api-status.ts';
import { restoringRequest, type Undoer } from './undo.ts';

const HIDDEN = 'the log does not have its secret values; propose it from your files';

/** It has no request if there is nothing to do, or if nothing can be restored. */
interface WayBack {
  readonly request?: PredictedRequest;
  readonly warnings: readonly string[];
}

/** The object after one change is undone: null to delete it, and absent to leave it alone. With an obstacle, that is only a part of the way. */
interface Restored {
  readonly wanted?: JsonObject | null;
  readonly obstacles?: readonly string[];
}

/** Undoes the changes of the incident, newest first, and keeps what others have written between and after them. */
export async function wayBack(by: Undoer, object: IncidentObject): Promise<WayBack> {
  const warnings: string[] = [];
  const notRestored = ({ place }: NetChange, obstacle: string) =>
    warnings.push(`${objectName(place)} is not restored: ${obstacle}`);
  const created = object.changes.flatMap(({ steps }) => steps.flatMap((one) => (one.before === null ? one.uid : [])));
  const changes = object.changes.filter((change) => {
    const { place, before, after, steps } = change;
    if (place.subresource === 'eviction' || (before === null && after === null)) return false;
    // Undoing its creation deletes it, whatever happened to it later.
    if (before !== null && created.includes(steps[0]?.uid ?? '')) return false;
    const obstacle = obstacleOf(change);
    if (obstacle !== undefined) notRestored(change, obstacle);
    return obstacle === undefined;
  });
  const last = changes.at(-1);
  if (last === undefined) return { warnings };
  const { group, namespace, name } = last.place;
  const served = await by.kube.servedResource(group, last.place.resource);
  // Its fields are those of the version in which it was written.
  const written = changes.findLast(({ place, before }) => before && place.subresource === '')?.before;
  const resource = {
    ...served,
    version: written ? textAt(written, 'apiVersion').replace(/^.*\//, '') : served.version,
  };
  const live = await by.kube.get(pathOf(resource, resource.isNamespaced ? namespace : '', name));
  let wanted = live;
  let oldestUndone: NetChange | undefined;
  for (const change of changes.toReversed()) {
    const restored = undone(change, wanted, created);
    for (const obstacle of restored.obstacles ?? []) notRestored(change, obstacle);
    if (restored.wanted !== undefined) [wanted, oldestUndone] = [restored.wanted ?? undefined, change];
  }
  if (oldestUndone === undefined) return { warnings };
  const warned = [...warnings, ...acceptedSince(object, oldestUndone)];
  if (wanted === undefined)
    return live ? { request: deletionRequest(by.user, { resource, namespace }, live), warnings: warned } : { warnings };
  try {
    return { request: await restoringRequest(by, { resource, namespace }, live, wanted), warnings: warned };
  } catch (error) {
    if (!failedWith(error, 'invalid')) throw error;
    notRestored(last, 'the API server refuses its earlier content; propose it from your files');
    return { warnings };
  }
}

function obstacleOf({ place: { subresource }, before, after }: NetChange): string | undefined {
  if (subresource !== '' && subresource !== 'scale')
    return `a write to the subresource ${subresource} cannot be reversed`;
  const isUnknown = before === undefined || (before !== null && after === undefined);
  return isUnknown ? 'its content is unknown; propose it from your files' : undefined;
}

/** A later vote has accepted the whole object, with what the incident had left in it. */
function acceptedSince({ others, states }: IncidentObject, { place, leaf }: NetChange): readonly string[] {
  const later = others.findLast(
    ({ record, isReviewed, setsContent }) => isReviewed && setsContent && record.index > leaf,
  );
  if (later === undefined && (states.accepted?.leaf ?? -1) <= leaf) return [];
  const name = objectName({ ...place, subresource: '' });
  return [
    `voters have since accepted ${name} with ${later?.name ?? 'a later change'}, and this undoes part of what they accepted`,
  ];
}

/** `created`: the uids of the objects that the incident has created. */
function undone({ before, after }: NetChange, live: JsonObject | undefined, created: readonly string[]): Restored {
  if (!before) return live && created.includes(textAt(live, 'metadata', 'uid')) ? { wanted: null } : {};
  return after ? reversed(before, after, live) : recreated(before, live);
}

function recreated(before: JsonObject, live: JsonObject | undefined): Restored {
  const kind = textAt(before, 'kind');
  // Its controller has replaced such a Pod.
  if (live !== undefined || (kind === 'Pod' && referencesOf(before).length > 0)) return {};
  if (kind === 'Pod' || kind === 'Job')
    return { obstacles: ['it would run again; if you want that, propose it from your files'] };
  if (kind === 'PersistentVolumeClaim')
    return { obstacles: ['a new claim would not have the old data; restore its volume instead'] };
  const wanted = replayRequest(
    bodyBetween(null, withoutAt(before, ['metadata'], ['deletionTimestamp', 'deletionGracePeriodSeconds'])),
    undefined,
  );
  return wanted ? { wanted } : { obstacles: [HIDDEN] };
}

/** Sets the changed fields of the live object back, except those that somebody has changed again, and keeps all others. */
function reversed(before: JsonObject, after: JsonObject, live: JsonObject | undefined): Restored {
  if (live === undefined) return { obstacles: ['it has since been deleted'] };
  if (before['kind'] === 'Scale' && at(live, 'spec', 'replicas') === undefined)
    return { obstacles: ['it does not keep its replica count in spec.replicas; scale it back yourself'] };
  // Removing the time of a restart would only restart the Pods again.
  const content = (object: JsonObject): JsonObject =>
    withoutAt(
      withMetadataMaps(object),
      ['spec', 'template', 'metadata', 'annotations'],
      ['kubectl.kubernetes.io/restartedAt'],
    );
  const all = difference(content(after), content(before));
  const [sinceAfter = [], sinceBefore = []] = [after, before].map((side) =>
    changedValues(content(side), content(comparable(live))),
  );
  const { kept = [], undoable = [] } = Object.groupBy(all, (change) =>
    overlaps(change, sinceAfter) && overlaps(change, sinceBefore) ? 'kept' : 'undoable',
  );
  const keptPaths = kept.map(({ path }) => pointerOf(path)).join(', ');
  const known = undoable.filter((change) => !('new' in change && hidesSomething(change.new as Json)));
  const patched = withChanges(withMetadataMaps(live), known);
  if (patched === undefined) return { obstacles: ['it has changed too much since then; propose it from your files'] };
  return {
    ...(!jsonEqual(patched, withMetadataMaps(live)) && {
      wanted: withoutEmptyMetadata(withoutAt(patched, ['metadata'], ['managedFields'])),
    }),
    obstacles: [
      ...(kept.length > 0 ? [`a later change has set ${keptPaths}, and that change is kept`] : []),
      ...(known.length < undoable.length ? [HIDDEN] : []),
    ],
  };
}

/** The paths at which the live object has other values. The log has no secret values, and none that the API server made. */
function changedValues(recorded: JsonObject, live: JsonObject): readonly string[] {
  return difference(recorded, live).flatMap((change) => {
    if ('order' in change || 'added' in change) return [];
    const old = change.old ?? null;
    const isUnknown = hidesSomething(old) || jsonEqual(old, SERVER_MADE) || jsonEqual(old, [SERVER_MADE]);
    return isUnknown ? [] : [`${pointerOf(change.path)}/`];
  });
}

function overlaps(change: Change, paths: readonly string[]): boolean {
  const own = `${pointerOf(change.path)}/`;
  // The order of a list does not depend on the values of its elements.
  const isOrder = 'order' in change || 'added' in change;
  return paths.some((path) => own.startsWith(path) || (!isOrder && path.startsWith(own)));
}

/** So that removing the incident's only label or annotation does not remove those that others have added. */
function withMetadataMaps(object: JsonObject): JsonObject {
  const fill = (metadata: Json): Json => (isObject(metadata) ? { annotations: {}, labels: {}, ...metadata } : metadata);
  return mapAt(mapAt(object, ['metadata'], fill), ['spec', 'template', 'metadata'], fill);
}
