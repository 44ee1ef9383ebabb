import { textAt, isTerminating, type OwnerReference, type ControllerPrecondition } from '../change/index.ts';
import type { Json, JsonObject } from '../types/json.ts';
import type { ApiResource } from './discovery.ts';

const namespaced = { version: 'v1', namespaced: true };
export const NAMESPACES: ApiResource = {
  group: '',
  resource: 'namespaces',
  kind: 'Namespace',
  version: 'v1',
  namespaced: false,
};
/** Resources whose controllers adopt existing objects. */
const ADOPTERS: readonly ApiResource[] = [
  { group: 'apps', resource: 'daemonsets', kind: 'DaemonSet', ...namespaced },
  { group: 'apps', resource: 'deployments', kind: 'Deployment', ...namespaced },
  { group: 'apps', resource: 'replicasets', kind: 'ReplicaSet', ...namespaced },
  { group: 'apps', resource: 'statefulsets', kind: 'StatefulSet', ...namespaced },
  { group: 'batch', resource: 'jobs', kind: 'Job', ...namespaced },
  { group: '', resource: 'pods', kind: 'Pod', ...namespaced },
  { group: '', resource: 'replicationcontrollers', kind: 'ReplicationController', ...namespaced },
]; // prettier-ignore
/** A deleted object never returns. An owner is identified by its uid, but a namespace only by its name. */
const ownerKeptMs = 600_000;
const namespaceKeptMs = 1_000;
const keptMax = 10_000;

interface Deps {
  readonly resourceOf: (apiVersion: string, kind: string) => ApiResource | undefined;
  /** A consistent read: the object as it is at some moment during the call; undefined if there is none. */
  readonly live: (
    resource: ApiResource,
    name: { readonly namespace: string; readonly name: string },
  ) => Promise<JsonObject | undefined>;
  readonly now: () => number;
}

/**
 * Checks whether a write with a controller's name can be the work of that controller. An honest controller has read the same data from the API server
 * before its request. If an owner exists now, it has existed since then, so the controller cannot have seen it deleted.
 */
export class ControllerWriteCheck {
  readonly #deps: Deps;
  /** Objects that were seen deleted or being deleted, and until when this is remembered. */
  readonly #deleted = new Map<string, number>();

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** True only if the cluster proves that the precondition is false. Throws read errors. */
  async isForged(precondition: ControllerPrecondition): Promise<boolean> {
    const { kind, namespace } = precondition;
    if (kind === 'namespace-deletion') {
      const read = (): Promise<JsonObject | undefined> =>
        this.#deps.live(NAMESPACES, { namespace: '', name: namespace });
      return this.#isAlive(namespace, namespaceKeptMs, read);
    }
    const answers =
      kind === 'cascade'
        ? precondition.owners.map((owner) => this.#ownerExists(precondition, owner))
        : precondition.owners.map((owner) => this.#isWrongAdopter(precondition, owner));
    return (await Promise.all(answers)).includes(true);
  }

  /** Then the controller cannot have seen it deleted. For a kind that is not served here, nothing is known. */
  async #ownerExists(
    { namespace, isDeletion }: Extract<ControllerPrecondition, { kind: 'cascade' }>,
    owner: OwnerReference,
  ): Promise<boolean> {
    const resource = this.#deps.resourceOf(owner.apiVersion, owner.kind);
    if (resource === undefined) return false;
    // The garbage collector never deletes a cluster-scoped object because of an owner in a namespace.
    if (isDeletion && resource.namespaced && namespace === '') return true;
    return this.#isAlive(JSON.stringify([namespace, owner]), ownerKeptMs, () => this.#read(resource, namespace, owner));
  }

  /** The owner does not exist, or would not have adopted this object. */
  async #isWrongAdopter(
    precondition: Extract<ControllerPrecondition, { kind: 'adoption' }>,
    owner: OwnerReference,
  ): Promise<boolean> {
    const resource = ADOPTERS.find(
      ({ group, version, kind }) =>
        kind === owner.kind && (group === '' ? version : `${group}/${version}`) === owner.apiVersion,
    );
    const object = resource && (await this.#read(resource, precondition.namespace, owner));
    return object === undefined || !isOwnerOf(object, precondition);
  }

  async #isAlive(key: string, keptMs: number, read: () => Promise<JsonObject | undefined>): Promise<boolean> {
    const nowMs = this.#deps.now();
    if ((this.#deleted.get(key) ?? -Infinity) > nowMs) return false;
    const object = await read();
    if (object !== undefined && !isTerminating(object)) return true;
    if (this.#deleted.size >= keptMax) this.#deleted.clear();
    this.#deleted.set(key, nowMs + keptMs);
    return false;
  }

  async #read(
    resource: ApiResource,
    namespace: string,
    { name, uid }: OwnerReference,
  ): Promise<JsonObject | undefined> {
    const object = await this.#deps.live(resource, { namespace: resource.namespaced ? namespace : '', name });
    return textAt(object, 'metadata', 'uid') === uid ? object : undefined;
  }
}

function isOwnerOf(
  owner: JsonObject,
  { name, labels }: Extract<ControllerPrecondition, { kind: 'adoption' }>,
): boolean {
  const { spec } = owner as { spec?: JsonObject };
  // Before it adopts objects by labels, a controller checks that it is not being deleted itself.
  if (labels !== null) return !isTerminating(owner) && selects(spec?.['selector'], labels);
  // A claim is deleted together with the StatefulSet that it was made for, or with its pod: `data-db-3` with `db` or with `db-3`.
  const [, stem = '', ordinal = ''] = /^(.+)(-\d+)$/.exec(name) ?? [];
  const ownerName = textAt(owner, 'metadata', 'name');
  const used = listOf(spec?.['volumes']).map((volume) => textAt(volume, 'persistentVolumeClaim', 'claimName'));
  const made = listOf(spec?.['volumeClaimTemplates']).map(
    (claim) => `${textAt(claim, 'metadata', 'name')}-${ownerName}`,
  );
  const isOfPod = ordinal !== '' && ownerName.endsWith(ordinal) && name.endsWith(`-${ownerName}`);
  return made.includes(stem) || (isOfPod && used.includes(name));
}

/** A LabelSelector, or the plain map of a ReplicationController. */
function selects(selector: Json | undefined, labels: Readonly<Record<string, string>>): boolean {
  if (selector === null || typeof selector !== 'object' || Array.isArray(selector)) return false;
  const { matchLabels, matchExpressions, ...plain } = selector as Record<string, Json>;
  const pairs = Object.entries((matchLabels ?? plain) as JsonObject);
  return (
    pairs.every(([key, value]) => labels[key] === value) &&
    listOf(matchExpressions).every((expression) => fits(expression as JsonObject, labels))
  );
}

function fits(expression: JsonObject, labels: Readonly<Record<string, string>>): boolean {
  const value = labels[textAt(expression, 'key')];
  const isListed = value !== undefined && listOf(expression['values']).includes(value);
  switch (textAt(expression, 'operator')) {
    case 'In':
      return isListed;
    case 'NotIn':
      return !isListed;
    case 'Exists':
      return value !== undefined;
    case 'DoesNotExist':
      return value === undefined;
    default:
      return true;
  }
}

function listOf(value: Json | undefined): readonly Json[] {
  return Array.isArray(value) ? (value as readonly Json[]) : [];
}
