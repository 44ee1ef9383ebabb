import {
  DEFINITIONS,
  referencesOf,
  textAt,
  isExcludedWrite,
  isTerminating,
  type Exclusion,
} from '../../change/index.ts';
import { isChainError } from '../../errors/chain-error.ts';
import { isBefore, type AdmittedRecord } from './admitted-record.ts';
import { NAMESPACES, type ControllerWriteCheck } from '../../kube/controller-write-check.ts';
import { revisionOf } from '../../kube/resource-version.ts';
import type { ApiResource } from '../../kube/discovery.ts';
import type { TraceDeps } from './owner-chain.ts';
import { wasTerminating, type ObjectName, type WatchedObject, type TrackedObject } from './tracked-object.ts';

export interface DeletionDeps extends Pick<TraceDeps, 'records' | 'exclusions' | 'live' | 'needsNoRecord'> {
  readonly writeCheck: Pick<ControllerWriteCheck, 'isForged'>;
}

type Deletion = 'recorded' | 'uncompared' | 'deleted';

/**
 * Looks for a DELETE of the object, of its namespace, of its kind, or of its owner, or a finished eviction. `previous`: the version right before the
 * deletion or its beginning, if that is known.
 */
export async function deletionOf(
  deps: DeletionDeps,
  { name, uid, base }: Pick<TrackedObject, 'name' | 'uid' | 'base'>,
  shown: WatchedObject | undefined,
  previous: string | null = null,
): Promise<Deletion> {
  if (deps.needsNoRecord?.({ ...name, operation: 'DELETE', subresource: '' }) === true) return 'recorded';
  const owners = referencesOf(shown?.object ?? null);
  const { group, resource, namespace } = name;
  const watched = { group, version: '', resource, kind: '', namespaced: namespace !== '' };
  const isExplained = (exclusions: readonly Exclusion[]): boolean =>
    shown !== undefined && isExcludedWrite(exclusions, 'DELETE', watched, null, shown.object);
  if (isExplained(deps.exclusions.filter(({ precondition }) => precondition !== 'cascade'))) return 'recorded';
  // The object was already being deleted, and that was judged.
  const hadBegun = wasTerminating({ base });
  const isNamespaced = namespace !== '' && resource !== 'namespaces';
  const cascade = { kind: 'cascade', namespace: isNamespaced ? namespace : '', isDeletion: true, owners } as const;
  if (owners.length > 0 && (hadBegun || !(await deps.writeCheck.isForged(cascade)))) return 'recorded';
  // The API server deletes only the version that it has had reviewed. So a DELETE on an earlier one was never stored.
  const since = hadBegun ? undefined : revisionOf(previous ?? '');
  const own = await findDeletion(deps, name, uid, since);
  if (own === 'recorded') return own;
  const object = { shown, createdLeaf: await creationOf(deps, name, uid) };
  const deleted = [
    own,
    ...(isNamespaced ? [await deletionOfContainer(deps, NAMESPACES, { namespace, name: namespace }, object)] : []),
    ...(group.includes('.')
      ? [await deletionOfContainer(deps, DEFINITIONS, { namespace: '', name: `${resource}.${group}` }, object)]
      : []),
  ];
  return deleted.find((one) => one === 'recorded') ?? deleted.find((one) => one === 'uncompared') ?? 'deleted';
}

/**
 * The DELETE of a namespace or CRD does not count if one of this name is there, not terminating, and unchanged since before the object's last version.
 * Then the record is of an earlier one, or was never stored.
 */
async function deletionOfContainer(
  deps: DeletionDeps,
  container: ApiResource,
  name: Pick<ObjectName, 'namespace' | 'name'>,
  { shown, createdLeaf }: { readonly shown: WatchedObject | undefined; readonly createdLeaf: number },
): Promise<Deletion> {
  const named = { group: container.group, resource: container.resource, ...name };
  const found = (await isOlder(deps, named, createdLeaf)) ? 'deleted' : await findDeletion(deps, named);
  const live = found === 'deleted' ? undefined : await deps.live(container, named).catch(unlessForbidden);
  if (live === undefined || isTerminating(live)) return found;
  const [since, last] = [live, shown?.object].map((one) => revisionOf(textAt(one, 'metadata', 'resourceVersion')));
  return since !== undefined && last !== undefined && since < last ? 'deleted' : found;
}

/** The leaf that admitted the creation of the object; -1 if there is none. */
async function creationOf(deps: DeletionDeps, name: ObjectName, uid: string): Promise<number> {
  for await (const record of deps.records(name)) {
    const attributes = record?.attestation.attributes;
    if (record && attributes?.uid === uid && attributes.operation === 'CREATE' && attributes.subresource === '')
      return record.leaf;
  }
  return -1;
}

/** Whether the namespace or CRD was created before this leaf, and not deleted since. Then each DELETE in the log is of an earlier one. */
async function isOlder(deps: DeletionDeps, container: ObjectName, leaf: number): Promise<boolean> {
  for await (const record of deps.records(container)) {
    const operation = record?.attestation.attributes.operation;
    if (record === null || operation === 'DELETE') return false;
    if (operation === 'CREATE' && record.leaf < leaf) return true;
  }
  return false;
}

/** An observer of some namespaces may not read cluster-scoped objects. */
export function unlessForbidden(error: unknown): undefined {
  if (isChainError(error, 'CLUSTER_REQUEST') && error.payload.reason === 'HTTP 403') return undefined;
  throw error;
}

async function findDeletion(deps: DeletionDeps, name: ObjectName, uid?: string, since = 0n): Promise<Deletion> {
  let created: AdmittedRecord | undefined;
  for await (const record of deps.records(name)) {
    if (record === null) return 'uncompared';
    if (isBefore(record, created)) return 'deleted';
    const { operation, subresource, uid: target, resourceVersion } = record.attestation.attributes;
    const isOfIt = uid === undefined || target === uid || target === '';
    const isStale = (revisionOf(resourceVersion) ?? since) < since;
    if (isOfIt && !isStale && (operation === 'DELETE' || subresource === 'eviction')) return 'recorded';
    if (target !== uid || operation !== 'CREATE' || subresource !== '') continue;
    if (record.mayBeLate !== true) return 'deleted';
    created = record;
  }
  return 'deleted';
}
