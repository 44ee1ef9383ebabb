/** A write to the subresource `status` that only reports. The API server and the webhook must draw the same line, so both forms are here. */
import type { ChangeAttributes } from '../types/change.ts';
import type { JsonObject } from '../types/json.ts';
import { at, isObject, jsonEqual, mapAt, without } from './json.ts';

/** Kubernetes acts on these fields: it deletes what has ended, starts Pods and Jobs, and admits evictions and new objects. */
const INTENT: ReadonlyMap<string, string> = new Map([
  ['/pods', 'phase'],
  ['/persistentvolumes', 'phase'],
  ['apps/statefulsets', 'currentRevision'],
  ['batch/cronjobs', 'lastScheduleTime'],
  ['policy/poddisruptionbudgets', 'disruptionsAllowed'],
  ['/resourcequotas', 'hard'],
]);
/** Its controller counts in the status which Pods have run, and ends the Job by that. */
const ALL_INTENT = 'batch/jobs';
/** Network drivers report a Pod's addresses in its annotations. */
const ANNOTATED = '/pods';

export function isStatusReport(
  target: Pick<ChangeAttributes, 'operation' | 'group' | 'resource' | 'subresource'>,
  [before, after]: readonly (JsonObject | null)[],
): boolean {
  if (target.operation !== 'UPDATE' || target.subresource !== 'status' || !before || !after) return false;
  const kind = `${target.group}/${target.resource}`;
  const field = INTENT.get(kind);
  const intentOf = (object: JsonObject): JsonObject => ({
    ...(kind === ANNOTATED ? withoutAnnotations(object) : object),
    status: field === undefined ? null : (at(object, 'status', field) ?? null),
  });
  return kind !== ALL_INTENT && jsonEqual(intentOf(before), intentOf(after));
}

/** Without all that a report can change. */
export function withoutReports(object: JsonObject): JsonObject {
  const rest = without(object, ['status']);
  return object['apiVersion'] === 'v1' && object['kind'] === 'Pod' ? withoutAnnotations(rest) : rest;
}

const withoutAnnotations = (object: JsonObject): JsonObject =>
  mapAt(object, ['metadata'], (metadata) => (isObject(metadata) ? without(metadata, ['annotations']) : metadata));

const unchanged = (path: string): string => `object.${path} == oldObject.${path}`;

/** For an UPDATE. The API server keeps the other fields of the metadata itself. Installed zones are compared with this text, so it never changes. */
export const STATUS_REPORT_CEL = [
  `request.?subResource.orValue('') == 'status'`,
  unchanged('?spec'),
  ...['labels', 'finalizers', 'ownerReferences', 'generateName'].map((field) => unchanged(`metadata.?${field}`)),
  `[request.resource.group + '/' + request.resource.resource].all(r, r != '${ALL_INTENT}' && (r == '${ANNOTATED}' || ${unchanged('metadata.?annotations')})`,
  `[${JSON.stringify(Object.fromEntries(INTENT))}[?r].orValue('')].all(f, f == '' || ${unchanged('?status[?f]')}))`,
].join(' && ');
