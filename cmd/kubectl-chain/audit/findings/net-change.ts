import { comparable, difference, pathsOfChanges, withoutEmptyMetadata } from '../../../../src/change/index.ts';
import { at, isObject, jsonEqual, mapAt, withMember, without } from '../../../../src/change/json.ts';
import { auditKey } from '../../../../src/schema/audit-keys.ts';
import type { ChangeAttributes, ObjectPlace } from '../../../../src/types/change.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';

/** An object with its secrets redacted. Null if it does not exist, and undefined if its content is unknown. */
export type Side = JsonObject | null | undefined;

/** One write without votes: a record of break-glass, or a version that observers found. */
export interface Step {
  readonly place: ObjectPlace & Pick<ChangeAttributes, 'subresource'>;
  readonly uid: string;
  /** For the subresource `scale`, both sides are a Scale. */
  readonly before: Side;
  readonly after: Side;
}

/** What all steps together made of one object. `uid` is that of the last step. */
export interface NetChange extends Step {
  readonly steps: readonly Step[];
}

/** Controllers count the templates of a workload in these annotations. */
const COUNTERS = ['deployment.kubernetes.io/revision', 'deprecated.daemonset.template.generation'];

/** One for each object, and for each of its subresources except `scale`. `steps`: oldest first. */
export function netChanges(steps: readonly Step[]): readonly NetChange[] {
  const objects = Map.groupBy(steps.map(withoutBookkeeping), ({ place }) => auditKey.object(place));
  return [...objects.values()]
    .flatMap((ofObject) => [...Map.groupBy(withScalesApplied(ofObject), ({ place }) => place.subresource).values()])
    .map((own) => ({ ...(own.at(-1) as Step), before: own[0]?.before, steps: own }));
}

/** Turns each scaling into a change of the whole object, if another step shows that. */
function withScalesApplied(steps: readonly Step[]): readonly Step[] {
  const isWhole = ({ place }: Step): boolean => place.subresource === '';
  return steps.map((step, i) => {
    const { place, before, after } = step;
    if (place.subresource !== 'scale' || !before || !after) return step;
    const whole = steps.slice(0, i).findLast(isWhole)?.after ?? steps.slice(i).find(isWhole)?.before;
    if (!whole || at(whole, 'spec', 'replicas') === undefined) return step;
    const scaledAs = (scale: JsonObject): JsonObject => withReplicas(whole, replicasOf(scale));
    return { ...step, place: { ...place, subresource: '' }, before: scaledAs(before), after: scaledAs(after) };
  });
}

/** A Scale omits zero. */
export const replicasOf = (scale: JsonObject): Json => at(scale, 'spec', 'replicas') ?? 0;

export const withReplicas = (object: JsonObject, replicas: Json): JsonObject =>
  mapAt(object, ['spec'], (spec) => withMember(spec as JsonObject, 'replicas', replicas));

export const withoutAt = (object: JsonObject, path: readonly string[], keys: readonly string[]): JsonObject =>
  mapAt(object, path, (map) => (isObject(map) ? without(map, keys) : map));

/** Removes what the cluster changes between two steps. */
function withoutBookkeeping(step: Step): Step {
  const { place, before, after } = step;
  const writesStatus = after && !jsonEqual(before?.['status'], after['status']);
  const tidy = (object: JsonObject): JsonObject => {
    const content = withoutAt(comparable(writesStatus ? object : without(object, ['status'])), ['metadata'], ['uid']);
    const uncounted = withoutEmptyMetadata(withoutAt(content, ['metadata', 'annotations'], COUNTERS));
    return place.subresource === 'scale' ? withReplicas(uncounted, replicasOf(object)) : uncounted;
  };
  return { ...step, before: before && tidy(before), after: after && tidy(after) };
}

/** Whether the object at the end is another one than at the beginning. */
export const isRecreated = ({ before, after, uid, steps }: NetChange): boolean =>
  before !== null && after !== null && steps.some((step) => step.uid !== uid);

export function pathsBetween(from: Side, to: Side): readonly string[] {
  return from && to ? difference(from, to).flatMap((change) => pathsOfChanges([change]).paths) : [];
}

/** The fields that had a value in between which is neither their first nor their last. */
export function interimPaths(steps: readonly Step[], first: Side, last: Side): readonly string[] {
  const paths = steps.flatMap(({ after }) => {
    const notFirst = new Set(pathsBetween(first ?? last, after));
    return pathsBetween(after, last ?? first).filter((path) => notFirst.has(path));
  });
  return [...new Set(paths)];
}
