/** Objects that come from `kubectl get -o yaml`, and so contain what the API server and controllers have written. */
import { at, isObject, jsonEqual, member, textAt, withMember, without } from '../../../../src/change/json.ts';
import { allOf, someOf } from '../../../../src/codec/english.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { nameOf } from '../../../../src/review/cluster/objects.ts';
import type { PredictedRequest } from './canonical.ts';
import { isContained } from './helm-merge.ts';
import type { ObjectWithLive } from './predict-request.ts';

export const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';
/** Only an export has these. Generators write `creationTimestamp: null` too. */
const MARKS = ['resourceVersion', 'uid', 'managedFields'];
const SERVER_FIELDS = [...MARKS, 'generation', 'creationTimestamp', 'selfLink'];
const SERVER_ANNOTATIONS = [
  LAST_APPLIED,
  'deployment.kubernetes.io/revision',
  'deprecated.daemonset.template.generation',
];
/** The API server updates objects of these groups without a resourceVersion. */
const UNCONDITIONAL_GROUPS = ['', 'apps', 'batch', 'autoscaling'];
const NAMED_MAX = 3;

const has = (object: JsonObject, field: string): boolean => Boolean(at(object, 'metadata', field));

export const isExported = (object: JsonObject): boolean => MARKS.some((field) => has(object, field));

/**
 * Each write of the status outdates the resourceVersion of an export, and a vote takes long. The approval protects
 * against concurrent changes instead, because it binds the old content. An outdated status is replaced with the
 * current one: in a kind without a subresource for it, the apply would otherwise set it back.
 */
export function withoutServerFields(one: ObjectWithLive): ObjectWithLive {
  const { object, old, resource } = one;
  if (!isExported(object)) return one;
  const metadata = without(object['metadata'] as JsonObject, SERVER_FIELDS);
  const given = member(metadata, 'annotations');
  const annotations = isObject(given) ? without(given, SERVER_ANNOTATIONS) : {};
  // If an export was applied before, kubectl would now send a patch that removes the resourceVersion.
  const wasApplied = textAt(old, 'metadata', 'annotations', LAST_APPLIED).includes('"resourceVersion":');
  if (wasApplied && !UNCONDITIONAL_GROUPS.includes(resource.group))
    metadata['resourceVersion'] = textAt(old, 'metadata', 'resourceVersion');
  const cleaned = withMember(metadata, 'annotations', Object.keys(annotations).length > 0 ? annotations : undefined);
  const isOutdated =
    old !== null &&
    has(object, 'resourceVersion') &&
    !jsonEqual(at(object, 'metadata', 'resourceVersion'), at(old, 'metadata', 'resourceVersion'));
  const status = member(isOutdated && member(object, 'status') !== undefined ? old : object, 'status');
  return { ...one, object: withMember({ ...object, metadata: cleaned }, 'status', status) };
}

/** What the author must know about the exports among `source` before the vote. */
export function exportWarnings(
  source: readonly JsonObject[],
  requests: readonly PredictedRequest[],
  {
    apply = false,
    serverSide = false,
    appliedBy,
  }: { readonly apply?: boolean; readonly serverSide?: boolean; readonly appliedBy?: string },
): readonly string[] {
  const exported = Map.groupBy(source.filter(isExported), (object) => `${textAt(object, 'kind')}/${nameOf(object)}`);
  const found = requests.flatMap(({ operation, resource, namespace, name, old, manifest }) => {
    const file = exported
      .get(`${resource.kind}/${name}`)
      ?.find((object) => ['', namespace].includes(textAt(object, 'metadata', 'namespace')));
    // A patch of Helm has no manifest. If Helm is only a guess, the author may still run kubectl.
    const mayBeKubectl = manifest !== undefined || (operation === 'UPDATE' && appliedBy === undefined);
    if (file === undefined || !mayBeKubectl) return [];
    const sent =
      manifest?.object ?? withoutServerFields({ object: file, old, resource, namespace, kind: undefined }).object;
    const isStale = old !== null && hasChangedSince(file, old) && !isContained(sent, old);
    const obstacles = [...(old === null && !serverSide ? [] : ['resourceVersion']), ...(serverSide ? MARKS : [])];
    const fields = obstacles.filter((field) => has(file, field) && (field !== 'uid' || old === null));
    return [{ title: `${resource.resource}/${name}`, isStale, fields }];
  });
  const stale = found.filter(({ isStale }) => isStale);
  const fields = [...new Set(found.flatMap((one) => one.fields))].map((field) => `metadata.${field}`);
  const warnings: string[] = [];
  if (stale.length > 0)
    warnings.push(
      `${titlesOf(stale)} changed after your file was exported, so the file may undo somebody's change; check the diff, or export again`,
    );
  if (fields.length > 0 && !apply)
    warnings.push(
      `the files contain ${allOf(fields)}, which can make kubectl apply fail after the vote; remove this metadata from the files, or run this command with --apply`,
    );
  return warnings;
}

/** Where an object has a generation, a new status does not count. */
function hasChangedSince(file: JsonObject, live: JsonObject): boolean {
  const differs = (field: string): boolean =>
    has(file, field) && !jsonEqual(at(file, 'metadata', field), at(live, 'metadata', field));
  return differs('uid') || differs(has(live, 'generation') ? 'generation' : 'resourceVersion');
}

const titlesOf = (objects: readonly { readonly title: string }[]): string =>
  someOf(
    objects.map(({ title }) => title),
    NAMED_MAX,
  );
