import { at, isExcludedWrite, isObservedOnly, textAt, type Exclusion } from '../../change/index.ts';
import type { NodeDatabase } from '../../db/index.ts';
import type { JsonObject } from '../../types/json.ts';
import { isBootstrapDeletion } from '../drift/bootstrap-versions.ts';
import { objectNameOf, uidOf, type ObjectName, type WatchedObject } from '../drift/tracked-object.ts';

const PREFIX = 'known/';

/** As much of an object as it takes to judge its deletion. It has no contents, so it reveals nothing and never expires. */
export interface KnownObject extends ObjectName {
  readonly uid: string;
  /** A version that it has had; empty if only the log knows the object. */
  readonly resourceVersion: string;
  readonly ownerReferences: JsonObject[string];
}

/** The objects that must not disappear without a record. They are stored, so that a later process can look for them. */
export class KnownObjects {
  readonly #local: NodeDatabase['local'];
  readonly #exclusions: readonly Exclusion[];

  constructor(local: NodeDatabase['local'], exclusions: readonly Exclusion[]) {
    this.#local = local;
    // Whether the garbage collector may delete an object depends on its owners at that time.
    this.#exclusions = exclusions.filter(
      ({ operations, precondition }) => operations.includes('DELETE') && precondition !== 'cascade',
    );
  }

  uids(): readonly string[] {
    return this.#local.names(PREFIX).map((name) => name.slice(PREFIX.length));
  }

  get(uid: string): KnownObject | undefined {
    return this.#local.json<KnownObject>(PREFIX + uid);
  }

  /** Call this for each new content of an object. */
  saw(shown: WatchedObject): void {
    const { resource, object } = shown;
    const uid = uidOf(object);
    // `StoredBaselines` remembers the kinds for which the API server calls no webhook.
    if (isObservedOnly(resource.group) || this.mayDisappear(shown)) return this.forget(uid);
    const ownerReferences = at(object, 'metadata', 'ownerReferences') ?? [];
    if (JSON.stringify(this.get(uid)?.ownerReferences) === JSON.stringify(ownerReferences)) return;
    const resourceVersion = textAt(object, 'metadata', 'resourceVersion');
    this.save({ ...objectNameOf(resource, object), uid, resourceVersion, ownerReferences });
  }

  save(known: KnownObject): void {
    this.#local.save(PREFIX + known.uid, JSON.stringify(known), 'soon');
  }

  forget(uid: string): void {
    // This fails only while the node stops.
    if (this.#local.text(PREFIX + uid) !== undefined) this.#local.delete(PREFIX + uid).catch(() => undefined);
  }

  /** Whether the control plane may delete the object by itself, as it does with Pods and with Jobs that have a time to live. */
  mayDisappear(shown: WatchedObject): boolean {
    const { resource, object } = shown;
    // A cloud deletes a Node once it is unready, which it may become while nobody looks.
    if (resource.resource === 'nodes' && textAt(object, 'spec', 'providerID') !== '') return true;
    return isExcludedWrite(this.#exclusions, 'DELETE', resource, null, object) || isBootstrapDeletion(shown);
  }

  /** The same for an object whose content is unknown. Of Secrets it deletes only tokens, and the log has those deletions. */
  mayAnyDisappear({ group, resource }: ObjectName): boolean {
    return (
      resource !== 'secrets' && this.#exclusions.some((one) => one.group === group && one.resources.includes(resource))
    );
  }
}
