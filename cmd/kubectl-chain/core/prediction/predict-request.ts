import { randomBytes } from 'node:crypto';
import { isList, isObject, newObject, textAt, without } from '../../../../src/change/json.ts';
import { pathOf } from '../../../../src/codec/object-path.ts';
import { ChainError, isChainError } from '../../../../src/errors/chain-error.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import { mapConcurrently } from '../../../../src/review/chain/concurrency.ts';
import type { KubeApi, UserInfo } from '../cluster/kube-api.ts';
import type { ServedResource } from '../../../../src/review/cluster/objects.ts';
import { nameOf } from '../../../../src/review/cluster/objects.ts';
import { failedWith } from '../../../../src/review/cluster/api-status.ts';
import { dryRunSubstitute, isMutatedByPlugins, type EarlierObject } from './admission-plugins.ts';
import { withNullBytes, withNullsInMetadata, withoutDefaultStatus } from './admitted-form.ts';
import type { PredictedRequest } from './canonical.ts';
import { withConflictsNamed } from './conflicts.ts';
import { appliedLocally, customKinds, type ApplyMethod, type CustomKind } from './custom-kinds.ts';
import type { RecreationOptions } from './deletion.ts';
import { ARGO_MANAGER } from './field-ownership.ts';
import { bindsRoleOf, ROLE_OF_EVERYBODY, withRoleOf } from './role-bindings.ts';
import { withSchemaWarnings } from './schema-check.ts';
import { withMigrations } from './server-side-migration.ts';

/** How a source is applied, and by which user. */
export interface ApplyContext extends ApplyMethod {
  readonly kube: KubeApi;
  readonly user: UserInfo;
  /** For objects that do not set one. */
  readonly namespace: string;
  /** Namespaces that the source creates. */
  readonly missing: ReadonlySet<string>;
  /** All objects of the release, of which one call may predict only some. */
  readonly source?: readonly JsonObject[];
  readonly recreation: RecreationOptions;
  readonly counter?: ChangeCounter;
}

/** Enforces the limit of changes in one proposal while a large source is predicted. */
export interface ChangeCounter {
  /** How many more changes are certain to fit. */
  readonly room: () => number;
  /** Throws CLI_USAGE once they are too many. An object counts only once. */
  readonly add: (requests: readonly PredictedRequest[]) => Promise<void>;
}

/** An object of a source, with its resource and namespace. */
export interface LocatedObject {
  readonly object: JsonObject;
  readonly resource: ServedResource;
  readonly namespace: string;
  /** Set if the source defines its kind, and the API server does not serve this definition yet. */
  readonly kind: CustomKind | undefined;
}

/** Also with the current object in the cluster. */
export type ObjectWithLive = LocatedObject & { readonly old: JsonObject | null };

/** A namespace that every cluster has. */
export const ANY_NAMESPACE = 'default';
/** With this many objects of one resource and namespace, one list replaces the single requests. */
const LISTED_FROM = 5;
/** With a random suffix, such a name is still within the limit of every kind; the lowest is that of a CronJob, 52. */
const SHORT_NAME_CHARS = 32;
const requestsAtOnceMax = 8;
const createOptions: JsonObject = { kind: 'CreateOptions', apiVersion: 'meta.k8s.io/v1' };
const updateOptions: JsonObject = { kind: 'UpdateOptions', apiVersion: 'meta.k8s.io/v1' };

export async function missingNamespaces(kube: KubeApi, source: readonly JsonObject[]): Promise<ReadonlySet<string>> {
  const missing = new Set<string>();
  for (const object of source) {
    if (textAt(object, 'apiVersion') !== 'v1' || textAt(object, 'kind') !== 'Namespace') continue;
    const name = nameOf(object);
    if ((await kube.get(`/api/v1/namespaces/${encodeURIComponent(name)}`)) === undefined) missing.add(name);
  }
  return missing;
}

/** `own` is the namespace of objects that do not set one. Throws CLI_OBJECT for a kind that neither the API server nor the source has. */
export async function locateObjects(
  kube: KubeApi,
  own: string,
  source: readonly JsonObject[],
): Promise<readonly LocatedObject[]> {
  const earlier = customKinds(source);
  const found: LocatedObject[] = [];
  for (const object of source) {
    const [apiVersion, name] = [textAt(object, 'apiVersion'), textAt(object, 'kind')];
    const served = await kube.resourceOf(apiVersion, name);
    const kind = served === undefined ? earlier.get(`${apiVersion} ${name}`) : undefined;
    const resource = served ?? kind?.resource;
    if (resource === undefined)
      throw new ChainError('CLI_OBJECT', {
        object: `${apiVersion} ${name}`,
        reason: 'the API server does not know this kind, and the files contain no CustomResourceDefinition for it',
      });
    const namespace = resource.isNamespaced ? textAt(object, 'metadata', 'namespace') || own : '';
    found.push({ object: inNamespace(object, namespace), resource, namespace, kind });
  }
  return found;
}

export async function withLive(kube: KubeApi, objects: readonly LocatedObject[]): Promise<readonly ObjectWithLive[]> {
  const folderOf = ({ resource, namespace }: LocatedObject): string => pathOf(resource, namespace, '');
  const folders = Map.groupBy(objects, folderOf);
  const lists = new Map<string, Promise<ReadonlyMap<string, JsonObject>>>();
  // The list of all definitions has many megabytes in a cluster with operators.
  const isListed = (one: LocatedObject): boolean =>
    (folders.get(folderOf(one))?.length ?? 0) >= LISTED_FROM && one.resource.kind !== 'CustomResourceDefinition';
  await kube.readAhead(
    objects
      .map((one) => ({ ...one, name: nameOf(one.object) }))
      .filter((one) => one.kind === undefined && one.name !== '' && !isListed(one)),
  );
  return mapConcurrently(objects, requestsAtOnceMax, async (one) => {
    const { resource, namespace, kind } = one;
    const [name, folder] = [nameOf(one.object), folderOf(one)];
    if (kind !== undefined || name === '') return { ...one, old: null };
    if (!isListed(one)) return { ...one, old: (await kube.get(pathOf(resource, namespace, name))) ?? null };
    const list = lists.get(folder) ?? kube.list(resource, namespace);
    lists.set(folder, list);
    return { ...one, old: (await list).get(name) ?? null };
  });
}

/** The requests to the API server when the objects are applied, each with the resulting object. `created`: what will exist by then. */
export async function predictRequests(
  context: ApplyContext,
  objects: readonly ObjectWithLive[],
  created: readonly EarlierObject[] = [],
): Promise<readonly PredictedRequest[]> {
  const { first = [], late = [] } = Object.groupBy(objects, ({ resource, old }) =>
    old === null && isMutatedByPlugins(resource) ? 'late' : 'first',
  );
  const made = await results(context, first, []);
  const earlier = first.flatMap((one) => (one.old === null ? [{ ...one, object: made.get(one) as JsonObject }] : []));
  for (const [one, object] of await results(context, late, [...created, ...earlier])) made.set(one, object);
  const requests = objects.map((one) => ({
    ...writeRequest(context.user, one, withNullBytes(one.resource, one.object, made.get(one) as JsonObject)),
    manifest: manifestOf(context, one),
  }));
  const { kube, migratesTo } = context;
  const kinds = objects.map(({ kind }) => kind);
  const checked = await withSchemaWarnings(kube, context, requests, kinds);
  if (migratesTo === undefined) return checked;
  const migrated = await withMigrations(kube, migratesTo, checked);
  // Argo CD rewrites the metadata before it sends them.
  return migratesTo === ARGO_MANAGER ? migrated : migrated.map(withNullsInMetadata);
}

/** With the patches of `KubeApi.dryRun`. */
export function manifestOf(
  { flags }: ApplyContext,
  { object }: LocatedObject,
): NonNullable<PredictedRequest['manifest']> {
  return { command: ['apply', '--openapi-patch=false', ...flags], object };
}

/** Each object as the API server would store it, after the earlier objects of the source. */
async function results(
  context: ApplyContext,
  objects: readonly ObjectWithLive[],
  earlier: readonly EarlierObject[],
): Promise<Map<ObjectWithLive, JsonObject>> {
  const { creates, missing } = context;
  const made = new Map<ObjectWithLive, JsonObject>();
  const [moved, applied, created]: [ObjectWithLive[], ObjectWithLive[], ObjectWithLive[]] = [[], [], []];
  for (const one of objects) {
    const { object, old, kind, namespace } = one;
    if (kind) made.set(one, appliedLocally(context, object, old, kind));
    else if (missing.has(namespace)) moved.push(one);
    else if (old !== null || (creates === 'apply' && !isUnnamed(object))) applied.push(one);
    else created.push(one);
  }
  const whole = withSource(context, objects);
  const marked = (one: ObjectWithLive): TriedObject => (one.old === null ? asNew(whole, one) : one);
  const answers = [
    ...(await dryRunAsNew(whole, moved, earlier)),
    ...(await dryRun(context, 'apply', applied.map(marked), earlier)),
    ...(await dryRun(context, 'create', created.map(marked), earlier)),
  ];
  for (const [i, one] of [...moved, ...applied, ...created].entries()) made.set(one, answers[i] as JsonObject);
  return made;
}

/** It only has `generateName`: `kubectl create` accepts this, `kubectl apply` does not. */
const isUnnamed = (object: JsonObject): boolean => nameOf(object) === '';

/** `bindsNewRole`: it is a new binding of a role of the same source, which may not exist yet. */
type TriedObject = LocatedObject & { readonly isNew?: true; readonly bindsNewRole?: boolean };

const withSource = (context: ApplyContext, objects: readonly LocatedObject[]): ApplyContext => ({
  ...context,
  source: [...(context.source ?? []), ...objects.map(({ object }) => object)],
});

const asNew = ({ source = [], namespace }: ApplyContext, one: LocatedObject): TriedObject => ({
  ...one,
  isNew: true,
  bindsNewRole: bindsRoleOf(source, namespace, one.object),
});

async function dryRun(
  { kube, flags }: ApplyContext,
  command: 'apply' | 'create',
  objects: readonly TriedObject[],
  earlier: readonly EarlierObject[],
): Promise<readonly JsonObject[]> {
  const those = objects.map(({ object, resource, namespace }) =>
    dryRunSubstitute(object, resource, namespace, earlier),
  );
  const send = (requests: readonly JsonObject[]): Promise<readonly JsonObject[]> =>
    kube.dryRun(command, requests, command === 'apply' ? flags : []).catch(async (error: unknown) => {
      throw await withConflictsNamed(error, kube, requests, flags);
    });
  const requests = those.map(({ request }) => request);
  // The real roles are tried first, because admission policies may care which role is bound.
  const answers = await send(requests).catch(async (error: unknown) => {
    const isBinding = objects.map(({ bindsNewRole }) => bindsNewRole === true);
    if (!isBinding.includes(true) || !failedWith(error, 'NotFound')) throw error;
    const found = await send(requests.map((one, i) => (isBinding[i] ? withRoleOf(ROLE_OF_EVERYBODY, one) : one)));
    return found.map((one, i) => (isBinding[i] ? withRoleOf(requests[i] as JsonObject, one) : one));
  });
  return Promise.all(
    those.map(async ({ complete }, i) => {
      const [{ isNew, resource }, answer] = [objects[i] as TriedObject, complete(answers[i] as JsonObject)];
      return isNew ? withoutDefaultStatus(kube, resource, answer) : answer;
    }),
  );
}

const ATTEMPTS_MAX = 5;

/** Controllers write to the objects of a release for some time after each change. If one does while they are read, they are read again. */
export async function retryOnConflict<T>(kube: KubeApi, read: () => Promise<T>, attempt = 1): Promise<T> {
  try {
    return await read();
  } catch (error) {
    const isChanged =
      (isChainError(error, 'CLI_OBJECT') && error.payload.isChanged === true) || failedWith(error, 'replace-conflict');
    if (!isChanged || attempt === ATTEMPTS_MAX) throw error;
    kube.readOnce();
    return retryOnConflict(kube, read, attempt + 1);
  }
}

/** The change from the current object to `object`. Throws CLI_OBJECT. */
export function writeRequest(
  user: UserInfo,
  {
    resource,
    namespace,
    old,
    kind,
  }: Pick<ObjectWithLive, 'resource' | 'namespace' | 'old'> & Partial<Pick<ObjectWithLive, 'kind'>>,
  object: JsonObject,
): PredictedRequest {
  const name = nameOf(object);
  const base = textAt(old, 'metadata', 'resourceVersion');
  if (old !== null && textAt(object, 'metadata', 'resourceVersion') !== base)
    throw new ChainError('CLI_OBJECT', {
      object: `${resource.resource}/${name}`,
      reason: 'the object changed in the meantime; run the command again',
      isChanged: true,
    });
  const operation = old === null ? 'CREATE' : 'UPDATE';
  const options = old === null ? createOptions : updateOptions;
  return { operation, resource, namespace, name, user, old, object, options, ...(kind && { isComputed: true }) };
}

/**
 * Dry runs of objects for which a normal one is impossible, because their namespace does not exist, or because an object with their name is deleted
 * first. The dry run uses another name, in an existing namespace.
 */
export async function dryRunAsNew(
  context: ApplyContext,
  objects: readonly LocatedObject[],
  earlier: readonly EarlierObject[] = [],
): Promise<readonly JsonObject[]> {
  const { creates, missing } = context;
  const aliases = objects.map(({ object }) => aliasOf(nameFor(object)));
  const whole = withSource(context, objects);
  const renamed = objects.map((one, i) => {
    const metadata = { ...(one.object['metadata'] as JsonObject), name: aliases[i] as string };
    const place = missing.has(one.namespace) ? ANY_NAMESPACE : one.namespace;
    return { ...asNew(whole, one), object: inNamespace({ ...one.object, metadata }, place) };
  });
  const answers = await dryRun(context, creates, renamed, [...earlier, ...[...missing].map(defaultAccountIn)]).catch(
    (error: unknown) => {
      throw isChainError(error, 'CLI_KUBECTL') ? withRealNames(error, objects, aliases) : error;
    },
  );
  return answers.map((answer, i) => {
    const { object, namespace } = objects[i] as LocatedObject;
    // The labels of a Job also contain its name.
    return inNamespace(replaced(answer, aliases[i] as string, nameFor(object)), namespace);
  });
}

/** It keeps the characters of the name, and the length of a long one, so that the API server refuses it if it would refuse the name. */
function aliasOf(name: string): string {
  const random = randomBytes(6).toString('hex');
  return name.length <= SHORT_NAME_CHARS ? `${name}-${random}` : name.slice(0, -random.length) + random;
}

/** The account of a new namespace has no pull secrets, whatever that of the namespace of the dry run has. */
const defaultAccountIn = (namespace: string): EarlierObject => ({
  resource: { group: '', version: 'v1', resource: 'serviceaccounts', kind: 'ServiceAccount', isNamespaced: true },
  namespace,
  object: { metadata: { name: 'default' } },
});

/** The form of the name that the API server generates. */
const nameFor = (object: JsonObject): string => nameOf(object) || `${textAt(object, 'metadata', 'generateName')}xxxxx`;

/** An error of the API server, with the real names instead of the temporary ones. */
function withRealNames(
  { payload: { command, reason } }: ChainError<'CLI_KUBECTL'>,
  objects: readonly LocatedObject[],
  aliases: readonly string[],
): ChainError {
  const own = aliases.reduce(
    (text, alias, i) => text.replaceAll(alias, nameFor((objects[i] as LocatedObject).object)),
    reason,
  );
  return new ChainError('CLI_KUBECTL', { command, reason: own });
}

export const withoutManagedFields = (object: JsonObject): JsonObject => ({
  ...object,
  metadata: without(object['metadata'] as JsonObject, ['managedFields']),
});

function inNamespace(object: JsonObject, namespace: string): JsonObject {
  return namespace === '' ? object : { ...object, metadata: { ...(object['metadata'] as JsonObject), namespace } };
}

function replaced<T extends Json>(value: T, text: string, by: string): T;
function replaced(value: Json, text: string, by: string): Json {
  if (value === text) return by;
  if (isList(value)) return value.map((one) => replaced(one, text, by));
  if (!isObject(value)) return value;
  const result = newObject();
  for (const key of Object.keys(value)) result[key] = replaced(value[key] as Json, text, by);
  return result;
}
