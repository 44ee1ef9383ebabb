import { gunzipSync } from 'node:zlib';
import { parse } from 'yaml';
import { jsonEqual, listAt, textAt } from '../../../../src/change/json.ts';
import { fromBase64, parseJson, utf8Decode } from '../../../../src/codec/index.ts';
import { pathOf } from '../../../../src/codec/object-path.ts';
import { ChainError, isChainError } from '../../../../src/errors/chain-error.ts';
import type { Namespace } from '../../../../src/kube/objects.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import type { KubeApi } from '../cluster/kube-api.ts';
import { nameOf } from '../../../../src/review/cluster/objects.ts';
import { asAppliedBy, isHelmHook, type HelmRelease } from './applied-by.ts';
import type { PredictedRequest } from './canonical.ts';
import { asWritten } from './custom-kinds.ts';
import { adopted, mergeFor } from './helm-merge.ts';
import {
  checkObstacles,
  conflictObstacles,
  isLasting,
  isLeftOver,
  leftOverObstacle,
  ownershipObstacles,
  withObstacleWarnings,
} from './helm-obstacles.ts';
import { hasClientSideFields, isServerSideHelm, predictMigrations } from './helm-server-side.ts';
import { keyOf, predictHooks, predictRemovals } from './hooks-and-removals.ts';
import { underNewSchemas } from './new-schema.ts';
import {
  locateObjects,
  missingNamespaces,
  predictRequests,
  withLive,
  withoutManagedFields,
  writeRequest,
  type ApplyContext,
  type LocatedObject,
  type ObjectWithLive,
} from './predict-request.ts';
import { withRecreations } from './recreation.ts';
import { ifPermitted } from '../../../../src/review/cluster/api-status.ts';
import { tell } from '../terminal/tell.ts';
import type { Terminal } from '../terminal/terminal.ts';

/** The objects of a release before an upgrade; null if the release does not exist, undefined if they are unknown. */
export type PreviousManifest = readonly JsonObject[] | null | undefined;

/** What a prediction needs besides the rendered objects. */
export interface Chart {
  readonly former: PreviousManifest;
  /** See `definitionsIn`. */
  readonly definitions: ReadonlySet<string>;
  /** Helm's --timeout, --no-hooks and --cleanup-on-fail, if its command is known. */
  readonly timeoutMs?: number | undefined;
  readonly skipsHooks?: boolean;
  readonly cleansUp?: boolean;
  /** Helm's --force: it replaces objects instead of patching them. */
  readonly replaces?: boolean;
  /** Helm 4's --create-namespace applies a Namespace that exists, which adds a label. */
  readonly appliesNamespace?: boolean;
  /** Helm's --force-conflicts and --take-ownership; undefined if its command is unknown, or if Flux runs it. */
  readonly forcesConflicts?: boolean;
  readonly takesOwnership?: boolean;
  /** It is known how Helm will run, so what would make it fail is an error instead of a warning. */
  readonly isCertain?: boolean;
}

/** Helm keeps a release in a Secret of 1 MiB at most, compressed. */
const RELEASE_BYTES_MAX = 64 * 1024 * 1024;

/**
 * The requests of `helm upgrade --install` (pkg/kube/client.go and pkg/action of Helm 3; with --server-side of Helm 4): it merges objects with the cluster and the former
 * manifest, deletes objects that are no longer in the release, and recreates hooks.
 */
export async function predictHelmUpgrade(
  how: Omit<ApplyContext, 'missing'>,
  release: string,
  source: readonly JsonObject[],
  chart: Chart,
): Promise<readonly PredictedRequest[]> {
  const { former, definitions, skipsHooks = false, cleansUp = false, appliesNamespace = false } = chart;
  const { kube, namespace } = how;
  const isDefinition = (object: JsonObject): boolean =>
    textAt(object, 'kind') === 'CustomResourceDefinition' && definitions.has(nameOf(object));
  // The namespace that `--create-namespace` creates.
  const own: Namespace = {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name: namespace, labels: { name: namespace } },
  };
  const inSource = await missingNamespaces(kube, source);
  const created =
    former === null && !inSource.has(namespace) ? await missingNamespaces(kube, [own]) : new Set<string>();
  const context = { ...how, missing: inSource.union(created) };
  const { crds = [], templates = [] } = Object.groupBy(source, (one) => (isDefinition(one) ? 'crds' : 'templates'));
  const labelled = await locateObjects(kube, namespace, [
    ...(created.size > 0 || appliesNamespace ? [own] : []),
    ...crds,
    ...asAppliedBy(`helm/${release}`, templates, namespace),
  ]);
  const live = await withLive(
    kube,
    labelled.filter(({ object }) => !isHelmHook(object)),
  );
  // Only the first release writes the definitions in the directory `crds`, and only a server-side apply changes those that exist.
  const isOnServer = isServerSideHelm(context);
  const objects = await underNewSchemas(
    kube,
    live.filter(({ object, old }) => !isDefinition(object) || (old === null ? !former : former === null && isOnServer)),
  );
  const before = await locateObjects(kube, namespace, former ?? []);
  const isReleased = ({ object }: LocatedObject): boolean => !isDefinition(object) && object !== own;
  const { ofRelease = [], beside = [] } = Object.groupBy(objects, (one) => (isReleased(one) ? 'ofRelease' : 'beside'));
  const migrates = isOnServer && ofRelease.some(hasClientSideFields) && (await wasClientSide(context, release, former));
  const migrating = new Set(migrates ? ofRelease.filter((one) => !one.kind && hasClientSideFields(one)) : []);
  const requests = await withRecreations(context, objects, (those) =>
    predictWrites(context, those, before, migrating, chart),
  );
  const run = former === undefined ? /-(install|upgrade)$/ : former === null ? /-install$/ : /-upgrade$/;
  const hooks = await withLive(
    kube,
    labelled.filter(({ object }) => !skipsHooks && hookEvents(object).some((event) => run.test(event))),
  );
  const recreated = new Set(requests.flatMap(({ recreates, old }) => (recreates && old ? [old] : [])));
  const updated = ofRelease.filter(({ old }) => old !== null && !recreated.has(old));
  const checksConflicts = isOnServer && chart.forcesConflicts === false;
  const obstacles = [
    ...(chart.takesOwnership === true || former === undefined ? [] : ownershipObstacles(updated, before)),
    ...(checksConflicts ? await conflictObstacles(context, updated, migrates) : []),
    ...(checksConflicts ? await conflictObstacles(context, beside, false) : []),
    ...(context.flags.includes('--server-side') ? [] : hooks.filter(isLeftOver).map(leftOverObstacle)),
  ];
  if (chart.isCertain === true) checkObstacles(obstacles);
  const isKept = ({ old, object, resource, name }: PredictedRequest): boolean => {
    if (old !== null || object === null) return false;
    if (isDefinition(object) || (resource.kind === 'Namespace' && created.has(name))) return true;
    // The cleanup of an upgrade ignores the resource policy.
    return isKeptByHelm(object) && !(cleansUp && former !== null);
  };
  const all = [
    ...requests.map((one) => (isKept(one) ? { ...one, isKept: true as const } : one)),
    ...(await predictRemovals(context, objects, before, isKeptByHelm)),
    ...(await predictHelmHooks(context, hooks)),
  ];
  return withObstacleWarnings(all, obstacles);
}

/** One request for each object, in their order. */
async function predictWrites(
  context: ApplyContext,
  objects: readonly ObjectWithLive[],
  before: readonly LocatedObject[],
  migrating: ReadonlySet<ObjectWithLive>,
  chart: Chart,
): Promise<readonly PredictedRequest[]> {
  const {
    applied = [],
    patches = [],
    migrated = [],
  } = Object.groupBy(objects, (one) => {
    if (one.old !== null && !context.flags.includes('--server-side')) return 'patches';
    return migrating.has(one) ? 'migrated' : 'applied';
  });
  const found = [
    ...(await predictRequests(context, applied)),
    ...(await patched(context, patches, before, chart)),
    ...(await predictMigrations(context, migrated)),
  ];
  const requestOf = new Map([...applied, ...patches, ...migrated].map((one, i) => [one, found[i]]));
  return objects.map((one) => requestOf.get(one) as PredictedRequest);
}

/** A server-side apply updates a hook that is left from an earlier run, and never forces a conflict there. */
async function predictHelmHooks(
  context: ApplyContext,
  hooks: readonly ObjectWithLive[],
): Promise<readonly PredictedRequest[]> {
  const { updated = [], created = [] } = Object.groupBy(hooks, (one) =>
    isServerSideHelm(context) && isLeftOver(one) && isLasting(one) ? 'updated' : 'created',
  );
  const flags = context.flags.filter((flag) => flag !== '--force-conflicts');
  return [...(await predictHooks(context, created)), ...(await predictRequests({ ...context, flags }, updated))];
}

/** Helm 4 migrates the objects of a release that was last deployed by client-side patches, and those that a first installation adopts. */
async function wasClientSide(
  { kube, namespace }: ApplyContext,
  release: string,
  former: PreviousManifest,
): Promise<boolean> {
  const stored = former ? await ifPermitted(storedHelmRelease(kube, release, namespace)) : undefined;
  return textAt(stored, 'apply_method') !== 'ssa';
}

export const isKeptByHelm = (object: JsonObject): boolean =>
  textAt(object, 'metadata', 'annotations', 'helm.sh/resource-policy') === 'keep';

/** The requests of `helm uninstall`. Throws CLI_NOT_FOUND, CLI_KUBECTL. */
export async function predictHelmUninstall(
  how: Pick<ApplyContext, 'kube' | 'user' | 'namespace'>,
  { release, storage }: HelmRelease,
): Promise<readonly PredictedRequest[]> {
  const { kube, namespace } = how;
  const stored = await storedHelmRelease(kube, release, storage);
  if (stored === undefined)
    throw new ChainError('CLI_NOT_FOUND', { what: `the Helm release ${release} in ${storage}` });
  const context: ApplyContext = { ...how, missing: new Set(), flags: [], creates: 'create', recreation: {} };
  const objectsOf = async (text: string): Promise<readonly LocatedObject[]> =>
    locateObjects(kube, namespace, await objectsIn(kube, text));
  const hooks = (await objectsOf(yamlStream(hookManifests(stored)))).filter(({ object }) =>
    hookEvents(object).some((event) => event.endsWith('-delete')),
  );
  const objects = await objectsOf(textAt(stored, 'manifest'));
  return [...(await predictHooks(context, hooks)), ...(await predictRemovals(context, [], objects, isKeptByHelm))];
}

/**
 * Definitions in the `crds` directory of a chart, found by the comments that `helm template --include-crds` writes. Helm
 * installs them unchanged.
 */
export function crdDocuments(rendered: string): readonly string[] {
  let isOfFolder = false;
  return rendered.split(/^---.*$/m).filter((text) => {
    const [, source] = /^# Source: (\S+)/m.exec(text) ?? [];
    // A file may contain several definitions with only one comment.
    if (source !== undefined) isOfFolder = source.includes('/crds/') && !source.includes('/templates/');
    return isOfFolder;
  });
}

/** The names of these definitions. */
export function definitionsIn(rendered: string): ReadonlySet<string> {
  const documents = crdDocuments(rendered).map((text) => parse(text) as Json);
  return new Set(documents.flatMap((one) => (one === null ? [] : [nameOf(one)])));
}

/** kubectl reads a text that begins with a brace as JSON, which has no separators. */
export const yamlStream = (documents: readonly string[]): string => documents.map((text) => `---\n${text}\n`).join('');

export const hookManifests = (revision: Json): readonly string[] =>
  listAt(revision, 'hooks').map((hook) => textAt(hook, 'manifest'));

export function hookEvents(object: JsonObject): readonly string[] {
  const events = textAt(object, 'metadata', 'annotations', 'helm.sh/hook');
  return events === '' ? [] : events.split(',').map((event) => event.trim());
}

/** Existing objects, after the patches of Helm 3, or after their replacement. */
async function patched(
  { kube, user }: ApplyContext,
  objects: readonly ObjectWithLive[],
  before: readonly LocatedObject[],
  chart: Chart,
): Promise<readonly PredictedRequest[]> {
  const { replaces = false } = chart;
  // A first installation with --take-ownership sets all fields of a custom resource, and not only those that differ between two manifests.
  const setsAll = chart.former === null && chart.takesOwnership === true;
  const formerOf = new Map(before.map((one) => [keyOf(one), one.object]));
  const wanted = objects.map(({ object, old, ...place }) => {
    const [former, live] = [formerOf.get(keyOf({ ...place, object })), old as JsonObject];
    const merged = () =>
      former === undefined && setsAll ? adopted(place, object, live) : mergeFor(place)(former ?? object, object, live);
    const result = replaces ? replacementOf(old, object) : merged();
    return place.kind === undefined ? result : asWritten(result, old, place.kind);
  });
  // Helm sends no request if nothing differs.
  const changed = wanted.filter(
    (object, i) => objects[i]?.kind === undefined && !jsonEqual(object, objects[i]?.old ?? null),
  );
  const results = await kube.dryRun('replace', changed.map(withoutManagedFields));
  return objects.map((one, i) => {
    const at = changed.indexOf(wanted[i] as JsonObject);
    return writeRequest(user, one, (at < 0 ? wanted[i] : results[at]) as JsonObject);
  });
}

/** The object with the fields that a replacement keeps. */
export function replacementOf(old: JsonObject | null, object: JsonObject): JsonObject {
  const [uid, resourceVersion] = [textAt(old, 'metadata', 'uid'), textAt(old, 'metadata', 'resourceVersion')];
  return { ...object, metadata: { ...(object['metadata'] as JsonObject), uid, resourceVersion } };
}

/** The current manifest of the release. */
export async function previousManifest(
  terminal: Terminal,
  kube: KubeApi,
  { release, storage }: HelmRelease,
): Promise<PreviousManifest> {
  let stored: Json | undefined;
  try {
    stored = await storedHelmRelease(kube, release, storage);
  } catch (error) {
    if (!isChainError(error, 'CLI_KUBECTL')) throw error;
    tell(
      terminal,
      `cannot read the current manifest of the release, so deletions are not proposed; pass the manifest with --previous. The cause: ${error.payload.reason}`,
    );
    return undefined;
  }
  return stored === undefined ? null : objectsIn(kube, textAt(stored, 'manifest'));
}

/** A chart with only hooks has no objects, which is an error for kubectl. */
export const objectsIn = async (kube: KubeApi, manifest: string): Promise<readonly JsonObject[]> =>
  /^[^#\n]*kind/m.test(manifest) ? kube.readStream(manifest) : [];

/** From the Secrets of Helm: the last deployed revision, or else the last attempt. */
export async function storedHelmRelease(kube: KubeApi, release: string, namespace: string): Promise<Json | undefined> {
  for (const status of ['status=deployed', 'status in (failed,superseded,uninstalling)']) {
    const last = (await revisionSecrets(kube, { release, storage: namespace }, status)).at(-1);
    if (last !== undefined) return revisionIn(last);
  }
  return undefined;
}

/** The revision to which Helm returns if a release fails. */
export interface RollbackTarget {
  /** Empty if it uninstalls; undefined if it cannot go back, or if they are unknown. */
  readonly objects: readonly JsonObject[] | undefined;
  readonly hooks: readonly JsonObject[];
  /** No failed revision has changed the objects since. */
  readonly isLast: boolean;
  /** What could not be read. */
  readonly unknown?: string;
}

/** It is the newest revision that is deployed or superseded. */
export async function rollbackTarget(
  kube: KubeApi,
  release: HelmRelease,
  former: PreviousManifest,
): Promise<RollbackTarget> {
  if (former === null) return { objects: [], hooks: [], isLast: true };
  try {
    const deployed = (await revisionSecrets(kube, release, 'status=deployed')).at(-1);
    const later = await revisionSecrets(kube, release, `version>${deployed === undefined ? 0 : versionOf(deployed)}`);
    const secret = later.findLast((one) => textAt(one, 'metadata', 'labels', 'status') === 'superseded') ?? deployed;
    if (secret === undefined) return { objects: undefined, hooks: [], isLast: false };
    const revision = revisionIn(secret);
    const hooks = hookManifests(revision).filter((text) => /test|rollback/.test(text));
    return {
      objects: secret === deployed ? former : await objectsIn(kube, textAt(revision, 'manifest')),
      hooks: await objectsIn(kube, yamlStream(hooks)),
      isLast: later.length === 0,
    };
  } catch (error) {
    if (!isChainError(error, 'CLI_KUBECTL')) throw error;
    return {
      objects: former,
      hooks: [],
      isLast: true,
      unknown: 'the earlier revisions and their hooks cannot be read',
    };
  }
}

const versionOf = (secret: JsonObject): number => Number(textAt(secret, 'metadata', 'labels', 'version'));

/** Oldest first. */
export async function revisionSecrets(
  kube: KubeApi,
  { release, storage }: HelmRelease,
  ...labels: readonly string[]
): Promise<readonly JsonObject[]> {
  const secrets = pathOf({ group: '', version: 'v1', resource: 'secrets' }, storage, '');
  const selector = encodeURIComponent(['owner=helm', `name=${release}`, ...labels].join());
  const found = await kube.items(`${secrets}?labelSelector=${selector}`);
  return found.toSorted((a, b) => versionOf(a) - versionOf(b));
}

export function revisionIn(secret: JsonObject): Json {
  // The Secret encodes the base64 text of Helm, which contains gzip, in base64 again.
  const packed = fromBase64(utf8Decode(fromBase64(textAt(secret, 'data', 'release'))));
  return parseJson(gunzipSync(packed, { maxOutputLength: RELEASE_BYTES_MAX }), { bytesMax: RELEASE_BYTES_MAX });
}
