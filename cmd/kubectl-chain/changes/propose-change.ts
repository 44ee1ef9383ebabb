import { statSync } from 'node:fs';
import { isToolHook } from '../../../src/change/index.ts';
import { jsonEqual, textAt } from '../../../src/change/json.ts';
import { ChainError } from '../../../src/errors/chain-error.ts';
import type { JsonObject } from '../../../src/types/json.ts';
import { identityOf } from '../chain/identity.ts';
import { policiesInForce } from '../chain/policies-in-force.ts';
import { sessionInCluster, withClusterContext, withSession, type Session } from '../chain/session.ts';
import { changeCounter, proposerOf } from './change-counter.ts';
import { checkApplyFlags, proposeSource, type ApplyOptions, type Source } from './author-apply/propose-and-apply.ts';
import { checkObjects } from './source-limits.ts';
import { filesOf, isSource, stdinFor, withRandomPaths, type SourceOptions } from './source.ts';
import { undoRequest } from './undo.ts';
import { KubeApi } from '../cluster/kube-api.ts';
import { asAppliedBy, helmReleaseOf, lastApplierOf } from '../prediction/applied-by.ts';
import type { PredictedRequest } from '../prediction/canonical.ts';
import { deletionRequest, type RecreationOptions } from '../prediction/deletion.ts';
import { liveGenerations } from '../prediction/generations.ts';
import { definitionsIn, objectsIn, predictHelmUpgrade, previousManifest } from '../prediction/helm-release.ts';
import { isArgoHook, predictArgoHooks, predictRemovals } from '../prediction/hooks-and-removals.ts';
import { withWebhookWarnings } from '../prediction/mutating-webhooks.ts';
import { underNewSchemas } from '../prediction/new-schema.ts';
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
} from '../prediction/predict-request.ts';
import { withRecreations } from '../prediction/recreation.ts';
import { recordByIndex, recordIndex } from '../records/record-reference.ts';
import { localTexts, readText } from '../terminal/files.ts';
import type { Terminal } from '../terminal/terminal.ts';

export interface ProposeChangeOptions extends ApplyOptions, SourceOptions, RecreationOptions {
  readonly namespace?: string;
  /** As in `kubectl apply`, for a tool that applies with its own field manager. */
  readonly serverSide?: boolean;
  readonly forceConflicts?: boolean;
  readonly fieldManager?: string;
  /** The tool that will apply the objects, if it adds labels or annotations. */
  readonly appliedBy?: string;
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
  /** It is one Job, whose results in all clusters are compared. */
  readonly isTask?: true;
}

/** Creates one proposal for all objects, with the result of `kubectl apply` or of the named tool. */
export async function proposeChange(terminal: Terminal, options: ProposeChangeOptions): Promise<void> {
  checkApplyFlags(options);
  if (options.previous !== undefined && options.appliedBy === undefined)
    throw new ChainError('CLI_USAGE', { problem: '--previous needs --applied-by' });
  if (options.trackingLabel !== undefined && options.appliedBy?.startsWith('argocd/') !== true)
    throw new ChainError('CLI_USAGE', { problem: '--tracking-label needs --applied-by argocd/APPLICATION' });
  if (isSource(options) === (options.undo !== undefined))
    throw new ChainError('CLI_USAGE', { problem: 'use either -f, -k or --undo' });
  const clusters = [...new Set(options.clusterNames)];
  if (options.undo !== undefined && clusters.length > 1)
    throw new ChainError('CLI_USAGE', { problem: '--undo needs exactly one --cluster-name' });
  if (options.undo !== undefined) return proposeUndo(terminal, options.undo.map(recordIndex), options);
  const stdin = await stdinFor(terminal, options);
  const source: Source = async (there) => {
    const predict = await readSource(there, { ...options, ...there.options }, stdin);
    return async () => {
      const requests = await predict();
      if (options.isTask === true) checkJob(there.options.clusterName ?? '', requests);
      return requests;
    };
  };
  await withSession(terminal, options, (session) => {
    const sessions =
      clusters.length < 2 ? [withClusterContext(session)] : clusters.map((name) => sessionInCluster(session, name));
    return proposeSource(sessions, source, options);
  });
}

/** Throws CLI_USAGE. */
function checkJob(cluster: string, [job, ...others]: readonly PredictedRequest[]): void {
  const isJob = job?.resource.group === 'batch' && job.resource.resource === 'jobs';
  const completions = (job?.object?.['spec'] as JsonObject | undefined)?.['completions'] ?? 1;
  if (isJob && job.operation === 'CREATE' && completions === 1 && others.length === 0) return;
  throw new ChainError('CLI_USAGE', {
    problem: `a task must be one new Job with one completion, which is not so in cluster ${cluster}. To run a Job again, give it another name`,
  });
}

/** Reads the files, and returns the prediction of the requests to the API server when they are applied there. */
async function readSource(
  session: Session,
  options: ProposeChangeOptions,
  stdin: string | undefined,
): ReturnType<Source> {
  const { terminal } = session;
  const kube = new KubeApi(terminal, options);
  const namespace = options.namespace ?? session.context.namespace;
  // Helm always applies a whole release, and deletes what is missing.
  const selector = helmReleaseOf(options.appliedBy, namespace) === undefined ? options.selector : undefined;
  const source = await kube.read(filesOf(options), stdin, selector);
  const again = options.renderedAgain === undefined ? source : await objectsOfFile(kube, options.renderedAgain);
  const previous = options.previous === undefined ? undefined : await objectsOfFile(kube, options.previous);
  kube.readOnce();
  await checkObjects(session, kube, namespace, source);
  const applied = options.apply === true ? options : await asAppliedLast(session, kube, namespace, source, options);
  const { appliedBy, trackingLabel } = applied;
  const helm = helmReleaseOf(appliedBy, namespace);
  const how: Omit<ApplyContext, 'missing'> = {
    kube,
    user: await kube.whoAmI(),
    namespace,
    flags: flagsOf(applied),
    creates: helm === undefined || applied.serverSide === true ? 'apply' : 'create',
    recreation: options,
  };
  // Helm's own labels and annotations depend on the directory of an object.
  const isLabelled = appliedBy !== undefined && (helm === undefined || !appliedBy.startsWith('helm/'));
  const labelled = isLabelled ? asAppliedBy(appliedBy, source, namespace, trackingLabel) : source;
  const former = helm === undefined ? previous : (previous ?? (await previousManifest(terminal, kube, helm)));
  const predict = async (): Promise<readonly PredictedRequest[]> => {
    const counted = { ...how, counter: changeCounter(session, options) };
    if (helm === undefined)
      return predictApply(
        counted,
        labelled,
        { former: former ?? [], isSame: jsonEqual(source, former ?? []) },
        options,
      );
    const texts = [stdin ?? '', ...localTexts(options.filename ?? [], options.recursive === true)];
    const definitions = new Set(texts.flatMap((text) => [...definitionsIn(text)]));
    const all = await predictHelmUpgrade(counted, helm.release, labelled, former, definitions);
    // The files may contain only some objects of a release that the user did not name, so the others are not deleted.
    const isKept = ({ operation, old, recreates }: PredictedRequest): boolean =>
      operation === 'DELETE' && old !== null && !isToolHook(old) && recreates === undefined;
    return options.appliedBy === undefined ? all.filter((one) => !isKept(one)) : all;
  };
  return async () => {
    const requests = await retryOnConflict(kube, predict);
    const warned = await withWebhookWarnings(
      kube,
      again === source ? requests : withRandomPaths(requests, source, again),
    );
    // The next prediction reads the cluster again.
    kube.readOnce();
    return warned;
  };
}

/** It may be empty, or a pipe of the shell, which kubectl does not inherit. */
async function objectsOfFile(kube: KubeApi, file: string): Promise<readonly JsonObject[]> {
  const found = statSync(file, { throwIfNoEntry: false });
  if (found?.isFIFO() === true || found?.size === 0) return objectsIn(kube, readText(file));
  return kube.read([`--filename=${file}`]);
}

/** The requests of `kubectl apply`, Argo CD and Flux. `former`: the objects that the tool applied last; `isSame`: the source equals them. */
async function predictApply(
  how: Omit<ApplyContext, 'missing'>,
  source: readonly JsonObject[],
  { former, isSame }: { readonly former: readonly JsonObject[]; readonly isSame: boolean },
  options: ProposeChangeOptions,
): Promise<readonly PredictedRequest[]> {
  const { kube, namespace } = how;
  const context = { ...how, missing: await missingNamespaces(kube, source) };
  const all = await locateObjects(kube, namespace, source);
  const isOfHooks = (one: LocatedObject): boolean =>
    options.appliedBy?.startsWith('argocd/') === true && isArgoHook(one);
  const live = await withLive(
    kube,
    all.filter((one) => !isOfHooks(one)),
  );
  const objects = await underNewSchemas(kube, live);
  const requests = await withRecreations(context, objects, (those) => predictRequests(context, those));
  const before = (await locateObjects(kube, namespace, former)).filter((one) => !isOfHooks(one));
  // A version that the tool never prunes must not make an unchanged source need votes.
  const released = live.filter(({ old }) => !isSame || old === null);
  const generations = former.length === 0 ? [] : await liveGenerations(kube, released);
  const hooks = await predictArgoHooks(context, all.filter(isOfHooks));
  return [
    ...requests,
    ...hooks.map((one) => ({ ...one, ...(isSame && { isOnlyInSync: isSame }) })),
    ...(await predictRemovals(context, all, [...before, ...generations], isNeverPruned)),
    ...(await pruned(context, live, requests, options)),
  ];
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

/** The newest change is undone first. */
async function proposeUndo(
  terminal: Terminal,
  records: readonly number[],
  options: ProposeChangeOptions,
): Promise<void> {
  const source: Source = async (session) => {
    const identity = (await proposerOf(session, options)) ?? (await identityOf(session, options));
    const kube = new KubeApi(terminal, session.options);
    const by = { kube, user: await kube.whoAmI() };
    return async () => {
      const requests: PredictedRequest[] = [];
      for (const index of records.toSorted((a, b) => b - a)) {
        const { transaction } = await recordByIndex(session, index);
        const found = await undoRequest(session, identity, by, transaction.payload);
        if (found !== undefined) requests.push(found);
      }
      if (requests.length === 0 && options.apply !== true)
        throw new ChainError('CLI_NOTHING', { what: 'the objects do not exist' });
      return requests;
    };
  };
  await withSession(terminal, options, (session) => proposeSource([withClusterContext(session)], source, options));
}

/** With a policy that approves results, nobody has to name the tool: it is the one that applied the objects last. */
async function asAppliedLast(
  session: Session,
  kube: KubeApi,
  namespace: string,
  source: readonly JsonObject[],
  options: ProposeChangeOptions,
): Promise<ProposeChangeOptions> {
  const isServed = options.serverSide !== undefined || options.fieldManager !== undefined;
  if (!isServed && options.appliedBy?.startsWith('flux/') === true)
    return { ...options, serverSide: true, forceConflicts: true, fieldManager: 'kustomize-controller' };
  if (!isServed && options.appliedBy === 'opentofu')
    return { ...options, serverSide: true, forceConflicts: true, fieldManager: 'Terraform' };
  if (isServed || (await policiesInForce(session)).every(({ spec }) => spec.binding !== 'result')) return options;
  const { release, fieldManager } = lastApplierOf(await withLive(kube, await locateObjects(kube, namespace, source)));
  const appliedBy = options.appliedBy ?? (release === undefined ? undefined : `helm/${release}`);
  return {
    ...options,
    ...(appliedBy !== undefined && { appliedBy }),
    ...(fieldManager !== undefined && { serverSide: true, forceConflicts: true, fieldManager }),
  };
}

/** Deletions that the same `kubectl apply --prune` requests. */
async function pruned(
  { kube, user, namespace, missing, flags }: ApplyContext,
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
  const uidOf = (old: JsonObject | null): string => textAt(old ?? undefined, 'metadata', 'uid');
  // A dry run refuses the new form of these, so it gets the old one.
  const untried = new Set(
    requests.flatMap((one) => (one.recreates !== undefined || one.isComputed ? [uidOf(one.old)] : [])),
  );
  const known = objects.filter((one) => one.kind === undefined && !missing.has(one.namespace));
  const left = await kube.pruned(
    known.map(({ object, old }) => (old !== null && untried.has(uidOf(old)) ? withoutManagedFields(old) : object)),
    [...flags, ...which],
  );
  const gone = await withLive(kube, await locateObjects(kube, namespace, left));
  return gone.flatMap((one) => (one.old === null ? [] : [deletionRequest(user, one, one.old)]));
}

function flagsOf({ serverSide, forceConflicts, fieldManager }: ProposeChangeOptions): readonly string[] {
  return [
    ...(serverSide === true ? ['--server-side'] : []),
    ...(forceConflicts === true ? ['--force-conflicts'] : []),
    ...(fieldManager === undefined ? [] : [`--field-manager=${fieldManager}`]),
  ];
}
