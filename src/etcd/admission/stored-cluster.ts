import { CustomResource, type ControllerPrecondition, type OwnerReference } from '../../change/index.ts';
import type { ApiResource } from '../../kube/discovery.ts';
import { ControllerWriteCheck } from '../../kube/controller-write-check.ts';
import type { JsonObject } from '../../types/json.ts';
import type { KeyValue, StoreView } from '../ports.ts';
import { BUILT_IN, folderOf, keyOf, REGISTRY, type ObjectKey } from './keys.ts';
import { groupOf, readObject } from './stored-object.ts';
import type { RecentObjects } from './templates/recent-objects.ts';

const DEFINITIONS = 'apiextensions.k8s.io/customresourcedefinitions';
/** CRDs of a cluster. */
const LISTED_MAX = 10_000;

export type StoreReads = Pick<StoreView, 'revision' | 'get' | 'range'>;

/**
 * The other objects on which a write depends, from this node's copy of the store. A signer never asks an API server. The copy may be behind, unless
 * the caller has waited for the read barrier.
 */
export class StoredCluster {
  readonly #store: StoreReads;
  readonly #definitions = new Map<string, { readonly revision: number; readonly read: CustomResource }>();

  constructor(store: StoreReads) {
    this.#store = store;
  }

  /** Undefined unless a CRD defines the objects of this directory. */
  customResource(folder: string): CustomResource | undefined {
    const [group, plural] = folder.split('/');
    if (plural === undefined) return undefined;
    const key = keyOf({ folder: DEFINITIONS, namespace: '', name: `${plural}.${group}` });
    const stored = this.#store.get(key);
    if (stored === undefined) this.#definitions.delete(key);
    const read = stored && this.#definitionOf(stored);
    return read?.resource.group === group && read?.resource.resource === plural ? read : undefined;
  }

  get(folder: string, namespace: string, name: string): JsonObject | undefined {
    return objectOf(this.#store.get(keyOf({ folder, namespace, name })));
  }

  /** Of the owner of an object in this namespace. Undefined if its kind is not served. */
  ownerKey({ apiVersion, kind, name }: OwnerReference, namespace: string): ObjectKey | undefined {
    const resource = this.#resourceOf(groupOf(apiVersion), kind);
    return resource && { folder: folderOf(resource), namespace: resource.namespaced ? namespace : '', name };
  }

  /** True if the store proves that no controller can have seen this. */
  isForged(precondition: ControllerPrecondition): Promise<boolean> {
    // A new one each time, because it remembers what was missing, and this copy may have been behind.
    return new ControllerWriteCheck({
      resourceOf: (apiVersion, kind) => this.#resourceOf(groupOf(apiVersion), kind),
      live: (resource, { namespace, name }) => Promise.resolve(this.get(folderOf(resource), namespace, name)),
      now: () => 0,
    }).isForged(precondition);
  }

  #resourceOf(group: string, kind: string): ApiResource | undefined {
    const custom = this.#list(DEFINITIONS)
      .filter(({ key }) => key.endsWith(`.${group}`))
      .flatMap((stored) => this.#definitionOf(stored)?.resource ?? []);
    const found = [...BUILT_IN.values(), ...custom].find((one) => one.group === group && one.kind === kind);
    return found && { ...found, version: '' };
  }

  #definitionOf(stored: KeyValue): CustomResource | undefined {
    const known = this.#definitions.get(stored.key);
    if (known?.revision === stored.modRevision) return known.read;
    const object = objectOf(stored);
    const read = object && new CustomResource(object);
    if (read !== undefined) this.#definitions.set(stored.key, { revision: stored.modRevision, read });
    return read;
  }

  #list(folder: string): readonly KeyValue[] {
    // `0` is the character after `/`.
    const range = { key: `${REGISTRY}${folder}/`, end: `${REGISTRY}${folder}0` };
    return this.#store.range(range, this.#store.revision, LISTED_MAX);
  }
}

function objectOf(stored: KeyValue | undefined): JsonObject | undefined {
  const object = stored && readObject(stored.value());
  return typeof object === 'string' ? undefined : object;
}

/** An API server goes on decoding by a CRD for a moment after it was changed. */
export function withRecentEditions(custom: CustomResource, recent: RecentObjects): CustomResource {
  const { group, resource } = custom.resource;
  const former = [...recent.replaced(DEFINITIONS, '', `${resource}.${group}`)];
  return former.length === 0 ? custom : new CustomResource(custom.definition, former);
}
