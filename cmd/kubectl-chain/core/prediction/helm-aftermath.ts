import { at, jsonEqual, listAt, textAt } from '../../../../src/change/json.ts';
import { canonicalText } from '../../../../src/codec/index.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import { FOLLOW_UPS_MAX } from '../../../../src/schema/limits.ts';
import type { FollowUpGrant, HelmTerms } from '../../../../src/types/grant.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { UserInfo } from '../cluster/kube-api.ts';
import { nameOf } from '../../../../src/review/cluster/objects.ts';
import { asAppliedBy, isHelmHook, type HelmRelease } from './applied-by.ts';
import type { PredictedRequest } from './canonical.ts';
import { deletionRequest } from './deletion.ts';
import { isContained, mergeFor, threeWayMerge } from './helm-merge.ts';
import {
  hookEvents,
  isKeptByHelm,
  replacementOf,
  rollbackTarget,
  type Chart,
  type RollbackTarget,
} from './helm-release.ts';
import { helmConflicts, isServerSideHelm, wasAppliedByHelm } from './helm-server-side.ts';
import { keyOf } from './hooks-and-removals.ts';
import {
  dryRunAsNew,
  locateObjects,
  predictRequests,
  withLive,
  withoutManagedFields,
  writeRequest,
  type ApplyContext,
  type LocatedObject,
  type ObjectWithLive,
} from './predict-request.ts';

// What Helm may request after a release: its tests, and the way back (`failRelease` in pkg/action of Helm).

/** For requests of a Helm that the user has named. */
export interface HelmPrediction {
  readonly terms: HelmTerms;
  /** Undefined if Flux runs Helm. */
  readonly user: UserInfo | undefined;
  /** Absent for `helm uninstall`, which has no way back. */
  readonly aftermath?: (forward: readonly PredictedRequest[]) => Promise<Aftermath>;
}

export interface Aftermath {
  /** Found without dry runs, since most need none. */
  readonly steps: readonly LaterStep[];
  /** Omits the steps that the API server refuses today, and tells `warn`. */
  readonly predict: (steps: readonly LaterStep[], warn: (why: string) => void) => Promise<readonly PredictedRequest[]>;
  /** Why steps may be missing. */
  readonly unknown: string | undefined;
  /** The objects whose way back changes a field that somebody else owns. */
  readonly conflicts: readonly string[];
}

/** `object` is what Helm writes, and `old` what the cluster has today. */
export interface LaterStep extends ObjectWithLive {
  readonly key: string;
  readonly grant: FollowUpGrant;
  readonly operation: 'CREATE' | 'UPDATE' | 'DELETE';
  /** The object after the release. */
  readonly released: JsonObject | null;
  /** It leads back to `old`. False in case of doubt. */
  readonly isInverse: boolean;
}

const DEFAULT_TIMEOUT_MS = 300_000;
/** Helm's timeout applies separately to the hooks before, the objects, and the hooks after. */
export const PHASES = 3;

export const helmTermsOf = ({ release, storage }: HelmRelease, timeoutMs = DEFAULT_TIMEOUT_MS): HelmTerms => ({
  namespace: storage,
  name: release,
  finishMs: PHASES * timeoutMs,
});

export const requestKey = ({ resource, namespace, name }: PredictedRequest): string =>
  keyOf({ resource, namespace, object: { metadata: { name } } });

export async function aftermathOf(
  how: Omit<ApplyContext, 'missing'>,
  release: HelmRelease,
  source: readonly JsonObject[],
  { former, definitions, skipsHooks = false, replaces = false, forcesConflicts }: Chart,
  forward: readonly PredictedRequest[],
): Promise<Aftermath> {
  const { kube, namespace } = how;
  const created = forward.filter(({ operation }) => operation === 'CREATE');
  const missing = new Set(created.flatMap(({ resource, name }) => (resource.kind === 'Namespace' ? [name] : [])));
  const context = { ...how, missing };
  const locate = (objects: readonly JsonObject[]) =>
    locateObjects(kube, namespace, asAppliedBy(`helm/${release.release}`, objects, namespace));
  const own = (await locate(source)).filter(
    ({ object, resource }) => resource.kind !== 'CustomResourceDefinition' || !definitions.has(nameOf(object)),
  );
  const target = await rollbackTarget(kube, release, former);
  const oldHooks = await locate(target.hooks);
  const hookSteps = async (grant: FollowUpGrant, event: RegExp, hooks: readonly LocatedObject[]) => {
    const run = hooks.filter(({ object }) => hookEvents(object).some((one) => event.test(one)));
    const distinct = new Map(run.map((one) => [canonicalText(one.object), one]));
    return (await withLive(kube, [...distinct.values()])).map((one) => creation(grant, one, false));
  };
  const back = target.objects && (await locate(target.objects));
  const steps = [
    ...(await hookSteps('test', /^test(?:-success)?$/, [...own, ...oldHooks])),
    ...(await hookSteps('rollback-hook', /-rollback$/, oldHooks)),
    ...(await hookSteps('rollback-hook', /-delete$/, former === null && !skipsHooks ? own : [])),
    ...(back === undefined ? [] : await wayBack(context, own, back, { ...target, replaces }, forward)),
  ];
  const conflicts =
    isServerSideHelm(how) && forcesConflicts === false ? await conflictsOfRollback(context, back ?? [], steps) : [];
  return {
    steps,
    conflicts,
    unknown: target.unknown,
    predict: (those, warn) => predictPossible(context, those, created, warn),
  };
}

/** A release without force leaves the fields of others as they are, so today's conflicts are also those after it. */
async function conflictsOfRollback(
  context: ApplyContext,
  back: readonly LocatedObject[],
  steps: readonly LaterStep[],
): Promise<readonly string[]> {
  const oldOf = new Map(
    steps.flatMap(({ operation, key, old }) => (operation === 'UPDATE' ? [[key, old] as const] : [])),
  );
  // Helm rolls back by client-side patches to a revision that was made by them.
  const objects = back.map((one) => ({ ...one, old: oldOf.get(keyOf(one)) ?? null })).filter(wasAppliedByHelm);
  const conflicts = await helmConflicts(context, objects, true);
  return objects.flatMap(({ resource, object }) =>
    conflicts.has(object) ? [`${resource.resource}/${nameOf(object)}: ${conflicts.get(object)}`] : [],
  );
}

const creation = (grant: FollowUpGrant, one: ObjectWithLive, isInverse: boolean): LaterStep => ({
  ...one,
  key: keyOf(one),
  grant,
  operation: 'CREATE',
  released: null,
  isInverse,
});

/** From the objects of the release to those of the target, except the deletions of what the release creates. */
async function wayBack(
  { kube, flags }: ApplyContext,
  own: readonly LocatedObject[],
  target: readonly LocatedObject[],
  { isLast, replaces }: RollbackTarget & Pick<Chart, 'replaces'>,
  forward: readonly PredictedRequest[],
): Promise<readonly LaterStep[]> {
  const requests = new Map(forward.map((one) => [requestKey(one), one]));
  const wanted = new Map(target.map((one) => [keyOf(one), one]));
  const steps: LaterStep[] = [];
  for (const one of own.filter(({ object }) => !isHelmHook(object))) {
    const key = keyOf(one);
    const back = wanted.get(key);
    wanted.delete(key);
    const { old = null, object: released = null } = requests.get(key) ?? {};
    if (released === null || jsonEqual(back?.object, one.object)) continue;
    const step = { ...one, key, grant: 'revert', old, released, isInverse: false } as const;
    if (back === undefined) {
      if (old !== null && !isKeptByHelm(released)) steps.push({ ...step, operation: 'DELETE' });
    } else if (old === null) steps.push({ ...step, ...back, operation: 'UPDATE' });
    else {
      const merge = flags.includes('--server-side') ? threeWayMerge : mergeFor(one);
      const object = merge(one.object, back.object, released);
      // It leaves nothing that the object lacks today, and removes nothing that it has.
      const isInverse =
        isContained(object, old) &&
        isContained(merge(back.object, back.object, old), merge(one.object, back.object, old));
      steps.push({ ...step, operation: 'UPDATE', object, isInverse });
      // A failed upgrade passes --force on to its rollback. `helm rollback` may come without it.
      if (replaces && !(isInverse && isOnlyOfHelm(old)))
        steps.push({ ...step, operation: 'UPDATE', object: replacementOf(old, back.object) });
    }
  }
  for (const [key, one] of wanted) {
    const old = requests.get(key)?.old ?? null;
    if (old === null) continue;
    const isInverse = isLast && isOnlyOfHelm(old) && !choosesAddress(one) && isContained(one.object, old);
    steps.push(creation('revert', { ...one, old }, isInverse));
  }
  // Helm keeps these, or a failed revision has deleted them.
  const untouched = await withLive(
    kube,
    [...wanted.values()].filter((one) => !requests.has(keyOf(one))),
  );
  return [...steps, ...untouched.filter(({ old }) => old === null).map((one) => creation('revert', one, false))];
}

const isOnlyOfHelm = (object: JsonObject): boolean =>
  listAt(object, 'metadata', 'managedFields').every(
    (entry) => textAt(entry, 'manager').startsWith('helm') || textAt(entry, 'subresource') === 'status',
  );

/** No approved result contains such a value, and no dry run gets it while its Service exists. */
function choosesAddress({ resource: { group, resource }, object }: LocatedObject): boolean {
  if (group !== '' || resource !== 'services') return false;
  const hasNodePort = listAt(object, 'spec', 'ports').some((port) => Boolean(at(port, 'nodePort')));
  return hasNodePort || !['', 'None'].includes(textAt(object, 'spec', 'clusterIP'));
}

async function predictPossible(
  context: ApplyContext,
  steps: readonly LaterStep[],
  created: readonly PredictedRequest[],
  warn: (why: string) => void,
): Promise<readonly PredictedRequest[]> {
  try {
    return await predictSteps(context, steps, created);
  } catch (error) {
    if (!isChainError(error, 'CLI_KUBECTL')) throw error;
    if (steps.length > 1 && steps.length <= FOLLOW_UPS_MAX) {
      const found: PredictedRequest[] = [];
      for (const step of steps) found.push(...(await predictPossible(context, [step], created, warn)));
      return found;
    }
    const [{ resource, object }] = steps as readonly [LaterStep];
    const what = steps.length > 1 ? `${steps.length} objects` : `${resource.resource}/${nameOf(object)}`;
    // The API server quotes invalid values.
    const reason = steps.some((one) => one.resource.kind === 'Secret') ? '' : `: ${error.payload.reason}`;
    warn(`the dry run of ${what} failed${reason}`);
    return [];
  }
}

async function predictSteps(
  context: ApplyContext,
  steps: readonly LaterStep[],
  created: readonly PredictedRequest[],
): Promise<readonly PredictedRequest[]> {
  const { kube, user } = context;
  const {
    deleted = [],
    absent = [],
    updated = [],
    pinned = [],
    present = [],
  } = Object.groupBy(steps, (step) => {
    if (step.operation === 'DELETE') return 'deleted';
    if (step.old === null) return 'absent';
    if (step.operation === 'UPDATE') return 'updated';
    return choosesAddress(step) ? 'pinned' : 'present';
  });
  // A test Pod may run as a ServiceAccount that the release creates.
  const earlier = created.map((one) => ({ ...one, object: one.object as JsonObject }));
  const results = [
    ...(await predictRequests(context, absent, earlier)).map(({ object }) => object),
    ...(await dryRunAsNew(context, present, [...earlier, ...absent])),
    // Without a version, because controllers go on writing the status.
    ...(await kube.dryRun(
      'replace',
      updated.map(({ object }) => withVersionOf(null, withoutManagedFields(object))),
    )),
    ...pinned.map(asCreatedAgain),
  ];
  return [
    ...[...absent, ...present, ...updated, ...pinned].map((step, i) =>
      writeRequest(user, { ...step, old: step.released }, withVersionOf(step.released, results[i] as JsonObject)),
    ),
    ...deleted.map((step) => deletionRequest(user, step, step.released as JsonObject)),
  ];
}

function withVersionOf(other: JsonObject | null, object: JsonObject): JsonObject {
  const { resourceVersion: _version, ...metadata } = object['metadata'] as JsonObject;
  const resourceVersion = textAt(other, 'metadata', 'resourceVersion');
  return { ...object, metadata: { ...metadata, ...(resourceVersion !== '' && { resourceVersion }) } };
}

/** Today's Service stands in for the dry run. */
function asCreatedAgain({ object, old }: LaterStep): JsonObject {
  const { finalizers: _finalizers, ...metadata } = (old?.['metadata'] ?? {}) as JsonObject;
  return { ...old, metadata: { ...metadata, ...(object['metadata'] as JsonObject) }, status: { loadBalancer: {} } };
}
