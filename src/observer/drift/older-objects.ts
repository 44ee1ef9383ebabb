import { at, isList, isObservedOnly, textAt } from '../../change/index.ts';
import { matchesAnyGlob } from '../../governance/pattern.ts';
import type { ApiResource } from '../../kube/discovery.ts';
import type { NodeDatabase } from '../../db/index.ts';
import type { JsonObject } from '../../types/json.ts';
import { objectNameOf, uidOf, type ObjectVersion } from './tracked-object.ts';

const CONTROL_PLANE = ['kube-controller-manager', 'kube-scheduler', 'kubelet'];

interface Deps {
  /** When the chain first expected a webhook; undefined before that. */
  readonly gateSinceMs: () => number | undefined;
  readonly isFound: (uid: string) => boolean;
}

/**
 * Recognises objects that are older than the gate, although their status has given them a newer resourceVersion. Only their own timestamps show that, and
 * whoever bypasses the gate can forge those. So they count only once: in the list with which this observer begins to compare a namespace.
 */
export class OlderObjects {
  readonly #local: NodeDatabase['local'];
  readonly #deps: Deps;
  readonly #older = new WeakSet<JsonObject>();
  readonly #firstListed = new WeakSet<JsonObject>();

  constructor(local: NodeDatabase['local'], deps: Deps) {
    this.#local = local;
    this.#deps = deps;
  }

  /** `namespaces`: the globs that the list covers. */
  listed(resource: ApiResource, objects: readonly JsonObject[], namespaces: readonly string[]): void {
    // These have no records at all: see `StoredBaselines`.
    if (isObservedOnly(resource.group)) return;
    const key = `compared/${resource.group}/${resource.resource}`;
    const before = this.#local.json<readonly string[]>(key) ?? [];
    const added = namespaces.filter((glob) => !matchesAnyGlob(before, glob));
    if (added.length === 0) return;
    this.#local.save(key, JSON.stringify([...before, ...added]));
    const sinceMs = this.#deps.gateSinceMs() ?? -Infinity;
    for (const object of objects) {
      if (matchesAnyGlob(before, objectNameOf(resource, object).namespace)) continue;
      this.#firstListed.add(object);
      if (isWrittenBefore(object, sinceMs)) this.#older.add(object);
    }
  }

  /** The same test for another time. */
  isUnchangedSince({ objects }: ObjectVersion, timeMs: number): boolean {
    return [...objects.values()].some(({ object }) => this.#firstListed.has(object) && isWrittenBefore(object, timeMs));
  }

  has({ objects }: ObjectVersion): boolean {
    return [...objects.values()].some(({ object }) => this.#older.has(object) && !this.#deps.isFound(uidOf(object)));
  }
}

/** Apart from its status, its scale and what the control plane writes. */
function isWrittenBefore(object: JsonObject, timeMs: number): boolean {
  const managers = at(object, 'metadata', 'managedFields');
  const writes = (isList(managers) ? managers : []).filter(
    (one) =>
      !['status', 'scale'].includes(textAt(one, 'subresource')) && !CONTROL_PLANE.includes(textAt(one, 'manager')),
  );
  return (
    Date.parse(textAt(object, 'metadata', 'creationTimestamp')) <= timeMs &&
    !writes.some((one) => Date.parse(textAt(one, 'time')) > timeMs)
  );
}
