import { comparable, contentPaths, difference, pathsOfChanges, withoutEmptyMetadata } from '../../change/index.ts';
import { at, isObject, jsonEqual, mapAt, textAt, withMember, without } from '../../change/json.ts';
import type { ChangeAttributes, ObjectPlace } from '../../types/change.ts';
import type { Json, JsonObject } from '../../types/json.ts';

/** An object with its secrets redacted. Null if it does not exist, and undefined if its content is unknown. */
export type Side = JsonObject | null | undefined;

/** One write without votes: a record of break-glass, or a version that observers found. */
export interface Step {
  readonly place: ObjectPlace & Pick<ChangeAttributes, 'subresource'>;
  readonly uid: string;
  /** Its place in the log. A found version has no record, so it has the leaf of its finding, or a fraction between two records. */
  readonly leaf: number;
  /** The leaves of earlier attempts at this very edit. They are neither steps nor other people's writes. */
  readonly attempts?: readonly number[];
  /** Set for a found version. */
  readonly resourceVersion?: string;
  /** For the subresource `scale`, both sides are a Scale. */
  readonly before: Side;
  readonly after: Side;
}

export const hasLeaf = ({ leaf, attempts = [] }: Step, index: number): boolean =>
  leaf === index || attempts.includes(index);

/** What consecutive steps made of one object. `uid` and `leaf` are those of the last step. */
export interface NetChange extends Step {
  readonly steps: readonly Step[];
}

/** Controllers count the templates of a workload in these annotations. */
const COUNTERS = ['deployment.kubernetes.io/revision', 'deprecated.daemonset.template.generation'];

/**
 * Joins the steps of one object, oldest first, but never across somebody else's write: a step that undoes that write would then show no change.
 * `otherLeaves`: the recorded writes of others. Writes without a record show in the content.
 */
export function netChanges(steps: readonly Step[], otherLeaves: readonly number[] = []): readonly NetChange[] {
  const isInterrupted = (step: Step, next: Step): boolean =>
    otherLeaves.some((leaf) => step.leaf < leaf && leaf < next.leaf);
  return splitWhere(steps.map(withoutBookkeeping), isInterrupted)
    .flatMap((series) => [...Map.groupBy(withScalesApplied(series), ({ place }) => place.subresource).values()])
    .flatMap((series) => splitWhere(series, (step, next) => !continues(step, next)))
    .map((own) => ({ ...(own.at(-1) as Step), before: own[0]?.before, steps: own }));
}

function splitWhere(steps: readonly Step[], isBreak: (step: Step, next: Step) => boolean): readonly Step[][] {
  const starts = steps.flatMap((step, i) => (i === 0 || isBreak(steps[i - 1] as Step, step) ? [i] : []));
  return starts.map((start, i) => steps.slice(start, starts[i + 1]));
}

/** Whether `next` begins with what `step` has left. A step that cannot be read stays apart, so that it does not hide the readable ones. */
function continues(step: Step, next: Step): boolean {
  if (step.after === undefined || next.after === undefined) return step.after === next.after;
  if (!next.before) return true;
  if (step.after === null || step.uid !== next.uid) return false;
  if (next.after === null) return true;
  const between = { ...next, before: step.after, after: next.before };
  return !changesContent(between) && !pathsBetween(between.before, between.after).includes('/spec/replicas');
}

/** Whether both steps lead from the same content to the same content, apart from what the cluster writes by itself. */
export function isSameEdit(one: Step, other: Step): boolean {
  if (!one.before || !one.after || one.uid !== other.uid) return false;
  const [a, b] = [withoutBookkeeping(one), withoutBookkeeping(other)];
  return jsonEqual(a.before, b.before) && jsonEqual(a.after, b.after);
}

/** False for a restart, a scaling, and the values that the cluster assigns. True if the step cannot be read. */
export function changesContent({ place, before, after }: Step): boolean {
  if (place.subresource === 'scale') return false;
  if (!before || !after) return true;
  return contentPaths({ ...place, secretType: textAt(after, 'type'), paths: pathsBetween(before, after) }).length > 0;
}

export const isRestart = (path: string): boolean => path.endsWith('~1restartedAt');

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
