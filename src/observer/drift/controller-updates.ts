import {
  at,
  comparableSides,
  isExcludedWrite,
  isObject,
  jsonEqual,
  keepsWorkload,
  withMember,
  withoutLastApplied,
  type CustomResource,
  type Exclusion,
  type Scaling,
} from '../../change/index.ts';
import { without } from '../../change/json.ts';
import type { ApiResource } from '../../kube/discovery.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import type { ObjectName } from './tracked-object.ts';

export interface UpdateDeps {
  readonly exclusions: readonly Exclusion[];
  /**
   * The exclusions that a vote has added for operators. Operators may write what they like, so it is not compared with
   * an owner or its template.
   */
  readonly operators: readonly Exclusion[];
  readonly custom?: CustomResource | undefined;
  /** Whether an autoscaler of the namespace may ask for this. */
  readonly isScaled: (namespace: string, scaling: Scaling) => Promise<boolean>;
}

type Path = readonly string[];

/** Whether an operator, an actor of the control plane or an autoscaler could have made this update without asking the gate. */
export async function canFollow(
  { exclusions, operators, custom, isScaled }: UpdateDeps,
  { namespace, name }: ObjectName,
  resource: ApiResource,
  object: JsonObject,
  oldObject: JsonObject,
): Promise<boolean> {
  const [after, before] = contentsOf(object, oldObject, custom);
  if (isExcludedWrite(operators, 'UPDATE', resource, after, before)) return true;
  if (!keepsWorkload(resource, after, before)) return false;
  if (isExcludedWrite(exclusions, 'UPDATE', resource, after, before)) return true;
  const path = custom?.replicasPath(resource.version) ?? ['spec', 'replicas'];
  const replicas = at(after, ...path);
  if (typeof replicas !== 'number' || replicas === at(before, ...path)) return false;
  const scaled = withValue(before, path, replicas);
  // An autoscaler and a controller's bookkeeping may both have come since.
  const isRest =
    jsonEqual(without(after, ['status']), without(scaled, ['status'])) ||
    isExcludedWrite(exclusions, 'UPDATE', resource, after, scaled);
  if (isRest && isExcludedWrite(operators, 'UPDATE', resource, after, scaled, ['scale'])) return true;
  return (
    isRest && (await isScaled(namespace, { kind: resource.kind, name, replicas, wasZero: at(before, ...path) === 0 }))
  );
}

/** The same if versions were missed: then each field may be the work of another actor. */
export async function canFollowInSteps(...update: Parameters<typeof canFollow>): Promise<boolean> {
  const [given, name, resource, object, oldObject] = update;
  // Somebody may have scaled it up in between.
  const deps: UpdateDeps = {
    ...given,
    isScaled: (namespace, scaling) => given.isScaled(namespace, { ...scaling, wasZero: false }),
  };
  if (await canFollow(deps, name, resource, object, oldObject)) return true;
  const [after, before] = contentsOf(object, oldObject, deps.custom);
  const paths = changedFields(after, before, []);
  for (const path of paths)
    if (!(await canFollow(deps, name, resource, withValue(before, path, at(after, ...path)), before))) return false;
  return paths.length > 0;
}

function contentsOf(...states: Parameters<typeof comparableSides>): readonly [after: JsonObject, before: JsonObject] {
  const [after, before] = comparableSides(...states);
  return [contentOf(after), contentOf(before)];
}

/** A version that changed only these is not judged, so the old object may be from before it. */
function contentOf(object: JsonObject): JsonObject {
  return ['resourceVersion', 'generation', 'managedFields'].reduce(
    (result, field) => withValue(result, ['metadata', field], undefined),
    withoutLastApplied(object),
  );
}

/** Exclusions name single keys of these maps. */
const SHARED_MAPS = ['', 'spec', 'metadata', 'metadata/annotations', 'metadata/labels'];

function changedFields(after: Json | undefined, before: Json | undefined, path: Path): readonly Path[] {
  if (jsonEqual(after, before)) return [];
  const [now = {}, then = {}] = [after, before];
  if (!SHARED_MAPS.includes(path.join('/')) || !isObject(now) || !isObject(then)) return [path];
  return Object.keys({ ...now, ...then }).flatMap((key) => changedFields(at(now, key), at(then, key), [...path, key]));
}

/** Creates the maps on the path. Undefined removes the value. */
function withValue(object: Json | undefined, [key = '', ...rest]: Path, value: Json | undefined): JsonObject {
  return withMember(
    isObject(object) ? object : {},
    key,
    rest.length === 0 ? value : withValue(at(object, key), rest, value),
  );
}
