/** If the author has not said how the objects will be applied, we assume the way of last time. These warnings say where that assumption matters. */
import { normalDifference } from '../../../../src/change/index.ts';
import { at, jsonEqual, textAt } from '../../../../src/change/json.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { withWarning, type PredictedRequest } from '../../core/prediction/canonical.ts';
import { conflictsOf } from '../../core/prediction/conflicts.ts';
import { isExported, LAST_APPLIED, withoutServerFields } from '../../core/prediction/exported.ts';
import { KUBECTL_MANAGER } from '../../core/prediction/field-ownership.ts';
import { isContained } from '../../core/prediction/helm-merge.ts';
import { locateObjects, type ApplyContext } from '../../core/prediction/predict-request.ts';
import { contentOf } from '../../core/prediction/server-side-migration.ts';
import { ifReadable } from '../../../../src/review/cluster/api-status.ts';
import { flagsOf, type ApplyFlags, type Method } from './apply-method.ts';

type Context = Pick<ApplyContext, 'kube' | 'namespace' | 'source'>;
type Warnings = ReadonlyMap<PredictedRequest, string>;

/** Adds a warning to each request with which the author's real command may fail after the vote. */
export async function withWarningsOfGuess(
  context: Context,
  method: Method,
  requests: readonly PredictedRequest[],
): Promise<readonly PredictedRequest[]> {
  const { isGuessed, forceConflicts, ofPlainApply } = method;
  if (!isGuessed && ofPlainApply === undefined) return requests;
  const { updates = [], idle = [] } = Object.groupBy(
    requests.filter((one) => one.operation === 'UPDATE' && !one.isComputed && one.growsTo === undefined),
    (one) => (differ(one, one.old as JsonObject) ? 'updates' : 'idle'),
  );
  const [ofIdle, ...found] = await Promise.all([
    // In a dry run of their own, so that a refusal of one of them does not cost the other warnings.
    ofPlainApply &&
      plainApplyWarnings(context, method, ofPlainApply, idle, (file, old) => mayChange(ofPlainApply, file, old)),
    isGuessed && forceConflicts !== true ? conflictWarnings(context, method, updates) : undefined,
    ofPlainApply && plainApplyWarnings(context, method, ofPlainApply, updates),
  ]);
  const mayBeClientSide = ofPlainApply !== undefined && !ofPlainApply.serverSide && context.source?.some(isExported);
  return requests.map((one) => {
    const idleWarning = ofIdle?.get(one);
    if (idleWarning !== undefined) return { ...one, idleWarning };
    if (mayBeClientSide && idle.includes(one)) return { ...one, mayBeClientSide };
    return found.flatMap((warnings) => warnings?.get(one) ?? []).reduce(withWarning, one);
  });
}

/** It saves the dry run for most objects of a large release. A client-side apply removes only what it applied before, and what is null in the file. */
function mayChange({ serverSide }: ApplyFlags, file: JsonObject, old: JsonObject): boolean {
  const wasApplied = textAt(old, 'metadata', 'annotations', LAST_APPLIED) !== '';
  return serverSide === true || wasApplied || JSON.stringify(file).includes(':null') || !isContained(file, old);
}

async function conflictWarnings(
  { kube }: Context,
  method: Method,
  updates: readonly PredictedRequest[],
): Promise<Warnings> {
  const byObject = new Map(updates.flatMap((one) => (one.manifest ? [[one.manifest.object, one] as const] : [])));
  const conflicts = await conflictsOf(kube, [...byObject.keys()], flagsOf(method));
  return new Map(
    [...conflicts].map(([object, text]) => [
      byObject.get(object) as PredictedRequest,
      `a server-side apply would fail with a conflict, because ${text}. Apply with --force-conflicts, or remove the field from your files and propose again`,
    ]),
  );
}

async function plainApplyWarnings(
  { kube, namespace, source = [] }: Context,
  { appliedBy, fieldManager }: Method,
  plain: ApplyFlags,
  updates: readonly PredictedRequest[],
  isWorthTrying: (file: JsonObject, old: JsonObject) => boolean = () => true,
): Promise<Warnings> {
  // The manifests of the requests have the labels of the guessed tool.
  const files = await locateObjects(kube, namespace, source);
  const tried = updates.flatMap((request) => {
    const file = files.find(
      (one) =>
        jsonEqual({ ...one.resource }, { ...request.resource }) &&
        one.namespace === request.namespace &&
        textAt(one.object, 'metadata', 'name') === request.name,
    );
    const object = file && withoutServerFields({ ...file, old: request.old }).object;
    return object && isWorthTrying(object, request.old as JsonObject) ? [{ request, object }] : [];
  });
  const objects = tried.map(({ object }) => object);
  const answers = await ifReadable(kube.dryRun('apply', objects, flagsOf(plain)));
  const manager = fieldManager === KUBECTL_MANAGER ? '' : ` --field-manager=${fieldManager}`;
  const tool = appliedBy === undefined ? `kubectl apply --server-side${manager}` : 'Helm';
  const flag = plain.serverSide === true ? '--server-side' : '--server-side=false';
  const warning = `this proposal assumes ${tool}, which was used last time. A plain kubectl apply would give a different result; to propose that instead, add ${flag}`;
  return new Map(
    tried.flatMap(({ request }, i) =>
      answers?.[i] && differ(request, answers[i]) ? [[request, warning] as const] : [],
    ),
  );
}

/** As an approval compares them: without the status, and without the labels of tools. */
function differ({ resource, object }: PredictedRequest, other: JsonObject): boolean {
  const [a, b] = [comparable(object as JsonObject), comparable(other)];
  return (
    normalDifference(resource, a, b).length > 0 || !jsonEqual(at(a, 'spec', 'replicas'), at(b, 'spec', 'replicas'))
  );
}

/** A controller may write the status between two dry runs. */
function comparable(object: JsonObject): JsonObject {
  const content = contentOf(object);
  return { ...content, metadata: { ...(content['metadata'] as JsonObject), resourceVersion: '' } };
}
