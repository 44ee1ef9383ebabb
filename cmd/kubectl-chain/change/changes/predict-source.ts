import { statSync } from 'node:fs';
import { isToolHook } from '../../../../src/change/index.ts';
import { jsonEqual, textAt } from '../../../../src/change/json.ts';
import { orUndefined } from '../../../../src/errors/or-undefined.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { Session } from '../../core/chain/session.ts';
import {
  chosenForServerSide,
  methodOf,
  migrationTargetOf,
  predictedFlagsOf,
  type Method,
  type MethodOptions,
} from './apply-method.ts';
import { changeCounter } from './change-counter.ts';
import type { ApplyOptions, Prediction } from './author-apply/propose-and-apply.ts';
import { withWarningsOfGuess } from './guess-warnings.ts';
import { checkClientSide } from './large-objects.ts';
import { checkObjects } from './source-limits.ts';
import { withRandomPaths } from './source.ts';
import type { ManifestSource } from '../../core/cluster/manifests/source.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { asAppliedBy, helmReleaseOf, type HelmRelease } from '../../core/prediction/applied-by.ts';
import type { PredictedRequest } from '../../core/prediction/canonical.ts';
import { deletionRequest, type RecreationOptions } from '../../core/prediction/deletion.ts';
import { withoutServerFields } from '../../core/prediction/exported.ts';
import { liveGenerations } from '../../core/prediction/generations.ts';
import { aftermathOf, helmTermsOf, type Aftermath } from '../../core/prediction/helm-aftermath.ts';
import { objectsIn, predictHelmUpgrade, type Chart } from '../../core/prediction/helm-release.ts';
import { isArgoHook, predictArgoHooks, predictRemovals } from '../../core/prediction/hooks-and-removals.ts';
import { withWebhookWarnings } from '../../core/prediction/mutating-webhooks.ts';
import { underNewSchemas } from '../../core/prediction/new-schema.ts';
import {
  locateObjects,
  missingNamespaces,
  predictRequests,
  retryOnConflict,
  withLive,
  withoutManagedFields,
  type ApplyContext,
  type LocatedObject,
  type ObjectWithLive,
} from '../../core/prediction/predict-request.ts';
import { withRecreations } from '../../core/prediction/recreation.ts';
import { bindsRoleOf, ROLE_OF_EVERYBODY, withRoleOf } from '../../core/prediction/role-bindings.ts';
import { checkStoredRevisions } from '../../core/prediction/stored-revisions.ts';
import { readText } from '../../core/terminal/files.ts';

export interface ProposeChangeOptions extends ApplyOptions, MethodOptions, ManifestSource, RecreationOptions {
  readonly namespace?: string;
  /** File with the objects that the tool applied last. */
  readonly previous?: string;
  /** File with a second rendering of the source. */
  readonly renderedAgain?: string;
  /** The label by which Argo CD tracks objects, if it does not use its annotation. */
  readonly trackingLabel?: string;
  /** As in `kubectl apply`: delete objects that were applied before, match the selector, and are missing in the source. */
  readonly prune?: boolean;
  readonly selector?: string;
  readonly all?: boolean;
  readonly pruneAllowlist?: readonly string[];
  /** Records whose changes are undone; instead of a source. */
  readonly undo?: readonly string[];
  /** For several clusters, one release is proposed. */
  readonly clusterNames?: readonly string[];
}

interface ReadObjects {
  readonly source: readonly JsonObject[];
  /** A second rendering, or else `source` itself. */
  readonly again: readonly JsonObject[];
  readonly previous?: readonly JsonObject[] | undefined;
  /** Called if Helm applies them. */
  readonly chart?: (release: HelmRelease) => Promise<Chart>;
}

/** The requests with which the tool of the options applies these objects. */
export async function predictionOf(
  session: Session,
  kube: KubeApi,
  options: ProposeChangeOptions,
  { source, again, previous = [], chart }: ReadObjects,
): Promise<Prediction> {
  const namespace = options.namespace ?? session.context.namespace;
  if (!kube.readsOnce) kube.readOnce();
  await checkObjects(session, kube, namespace, source);
  const [applied] = await Promise.all([
    methodOf(session, kube, namespace, source, options),
    // If this fails, it is asked again below. That would be a second login.
    session.context.hasCredentialPlugin ? undefined : kube.whoAmI().catch(orUndefined),
  ]);
  const { appliedBy } = applied;
  const release = helmReleaseOf(appliedBy, namespace);
  if (release !== undefined && options.appliedBy !== undefined)
    await checkStoredRevisions(session, kube, release, namespace);
  const helm = release && chart && { ...release, ...(await chart(release)) };
  const how: Omit<ApplyContext, 'missing'> = {
    kube,
    user: await kube.whoAmI(),
    namespace,
    source,
    ...applyingBy(applied),
    creates: helm === undefined || applied.serverSide === true ? 'apply' : 'create',
    recreation: options,
  };
  // Helm's own labels and annotations depend on the directory of an object.
  const isLabelled = appliedBy !== undefined && (helm === undefined || !appliedBy.startsWith('helm/'));
  const labelled = isLabelled ? asAppliedBy(appliedBy, source, namespace, options.trackingLabel) : source;
  const predictOnce = async (): Promise<readonly PredictedRequest[]> => {
    const counted = { ...how, counter: changeCounter(session, options) };
    if (helm === undefined)
      return predictApply(counted, labelled, previous, jsonEqual(source, previous), options, applied);
    const all = await predictHelmUpgrade(counted, helm.release, labelled, helm);
    // The files may contain only some objects of a release that the user did not name, so the others are not deleted.
    const isKept = ({ operation, old, recreates }: PredictedRequest): boolean =>
      operation === 'DELETE' && old !== null && !isToolHook(old) && recreates === undefined;
    return options.appliedBy === undefined ? all.filter((one) => !isKept(one)) : all;
  };
  const withRandom = (requests: readonly PredictedRequest[]) =>
    again === source ? requests : withRandomPaths(requests, source, again);
  const predict = async () => {
    const requests = withRandom(await retryOnConflict(kube, predictOnce));
    const warned = await withWarningsOfGuess(how, applied, await withWebhookWarnings(kube, requests));
    // The next prediction reads the cluster again.
    kube.readOnce();
    return warned;
  };
  // Grants for Helm are never guessed.
  if (helm === undefined || options.appliedBy === undefined) return { predict };
  const aftermath = async (forward: readonly PredictedRequest[]): Promise<Aftermath> => {
    const found = await aftermathOf(how, helm, labelled, helm, forward);
    return { ...found, predict: async (steps, warn) => withRandom(await found.predict(steps, warn)) };
  };
  const user = options.appliedBy.startsWith('helm/') ? how.user : undefined;
  return { predict, helm: { terms: helmTermsOf(helm, helm.timeoutMs), user, aftermath } };
}

/** It may be empty, or a pipe of the shell, which kubectl does not inherit. */
export async function objectsOfFile(kube: KubeApi, file: string): Promise<readonly JsonObject[]> {
  const found = statSync(file, { throwIfNoEntry: false });
  if (found?.isFIFO() === true || found?.size === 0) return objectsIn(kube, readText(file));
  return kube.read({ filename: [file] });
}

/** The requests of `kubectl apply`, Argo CD and Flux. `former`: the objects that the tool applied last; `isSame`: the source equals them. */
async function predictApply(
  how: Omit<ApplyContext, 'missing'>,
  source: readonly JsonObject[],
  former: readonly JsonObject[],
  isSame: boolean,
  options: ProposeChangeOptions,
  method: Method,
): Promise<readonly PredictedRequest[]> {
  const { kube, namespace } = how;
  const context = { ...how, missing: await missingNamespaces(kube, source) };
  const all = await locateObjects(kube, namespace, source);
  const isOfHooks = (one: LocatedObject): boolean =>
    options.appliedBy?.startsWith('argocd/') === true && isArgoHook(one);
  const { ofHooks = [], others = [] } = Object.groupBy(all, (one) => (isOfHooks(one) ? 'ofHooks' : 'others'));
  const live = (await withLive(kube, others)).map(withoutServerFields);
  const objects = await underNewSchemas(kube, live);
  const requests = await predictWrites(context, objects, method);
  const before = (await locateObjects(kube, namespace, former)).filter((one) => !isOfHooks(one));
  // A version that the tool never prunes must not make an unchanged source need votes.
  const released = live.filter(({ old }) => !isSame || old === null);
  const generations = former.length === 0 ? [] : await liveGenerations(kube, released);
  const hooks = await predictArgoHooks(context, ofHooks);
  return [
    ...requests,
    ...hooks.map((one) => ({ ...one, ...(isSame && { isOnlyInSync: isSame }) })),
    ...(await predictRemovals(context, all, [...before, ...generations], isNeverPruned)),
    ...(await pruned(context, live, requests, options)),
  ];
}

const applyingBy = (method: Method): Pick<ApplyContext, 'flags' | 'migratesTo'> => ({
  flags: predictedFlagsOf(method),
  migratesTo: migrationTargetOf(method),
});

/** Throws CLI_OBJECT_TOO_LARGE. */
async function predictWrites(
  context: ApplyContext,
  objects: readonly ObjectWithLive[],
  method: Method,
): Promise<readonly PredictedRequest[]> {
  const chosen = new Set(chosenForServerSide(method, objects));
  if (method.serverSide !== true) checkClientSide(objects.filter((one) => !chosen.has(one)));
  const onServer = { ...context, ...applyingBy({ ...method, serverSide: true }) };
  // kubectl refuses --force-conflicts on the client side.
  const ofOthers = chosen.size === 0 ? context : { ...context, ...applyingBy({ ...method, forceConflicts: false }) };
  const contextOf = (one: ObjectWithLive): ApplyContext => (chosen.has(one) ? onServer : ofOthers);
  const predict = async (those: readonly ObjectWithLive[]): Promise<readonly PredictedRequest[]> => {
    const found = new Map<ObjectWithLive, PredictedRequest | undefined>();
    for (const [own, some] of Map.groupBy(those, contextOf)) {
      const requests = await predictRequests(own, some);
      some.forEach((one, i) => found.set(one, requests[i]));
    }
    return those.map((one) => found.get(one) as PredictedRequest);
  };
  return withRecreations(context, objects, predict, contextOf);
}

/** By the annotations of Argo CD and Flux. */
function isNeverPruned(object: JsonObject): boolean {
  const note = (name: string): string =>
    textAt(object, 'metadata', 'annotations', name) || textAt(object, 'metadata', 'labels', name);
  return (
    note('argocd.argoproj.io/sync-options').includes('Prune=false') ||
    note('kustomize.toolkit.fluxcd.io/prune') === 'disabled'
  );
}

/** Deletions that the same `kubectl apply --prune` requests. */
async function pruned(
  { kube, user, namespace, missing, flags, source = [] }: ApplyContext,
  objects: readonly ObjectWithLive[],
  requests: readonly PredictedRequest[],
  { prune, selector, all, pruneAllowlist = [] }: ProposeChangeOptions,
): Promise<readonly PredictedRequest[]> {
  if (prune !== true) return [];
  const which = [
    ...(selector === undefined ? [] : [`--selector=${selector}`]),
    ...(all === true ? ['--all'] : []),
    ...pruneAllowlist.map((kind) => `--prune-allowlist=${kind}`),
  ];
  const uidOf = (old: JsonObject | null): string => textAt(old, 'metadata', 'uid');
  // A dry run refuses the new form of these, so it gets the old one.
  const untried = new Set(
    requests.flatMap((one) => (one.recreates !== undefined || one.isComputed ? [uidOf(one.old)] : [])),
  );
  const known = objects.filter((one) => one.kind === undefined && !missing.has(one.namespace));
  const left = await kube.pruned(
    known.map(({ object, old }) => {
      if (old === null) return bindsRoleOf(source, namespace, object) ? withRoleOf(ROLE_OF_EVERYBODY, object) : object;
      return untried.has(uidOf(old)) ? withoutManagedFields(old) : object;
    }),
    [...flags, ...which],
  );
  const gone = await withLive(kube, await locateObjects(kube, namespace, left));
  return gone.flatMap((one) => (one.old === null ? [] : [deletionRequest(user, one, one.old)]));
}
