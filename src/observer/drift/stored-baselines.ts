import { canonicalJson, parseJson } from '../../codec/index.ts';
import { uidOf, type WatchedObject } from './tracked-object.ts';
import type { Baselines } from './observed-only.ts';
import type { ApiResource } from '../../kube/discovery.ts';
import type { NodeDatabase } from '../../db/index.ts';
import type { JsonObject } from '../../types/json.ts';

/** The position of a watch, which is kept too, may be this much older: after a restart it shows the object again. */
const removedAfterMs = 60_000;

/** In the node's own store: `observed/<group>/<version>/<resource>` once it is followed, and below it each object. */
export class StoredBaselines implements Baselines {
  readonly #local: NodeDatabase['local'];
  readonly #onSave: (shown: WatchedObject) => void;

  constructor(local: NodeDatabase['local'], onSave: (shown: WatchedObject) => void) {
    this.#onSave = onSave;
    this.#local = local;
  }

  load(resource: ApiResource): readonly JsonObject[] | undefined {
    const name = nameOf(resource);
    if (this.#local.get(name) === undefined) return undefined;
    return this.#local.names(`${name}/`).flatMap((key) => {
      const bytes = this.#local.get(key);
      return bytes === undefined ? [] : [parseJson(bytes) as JsonObject];
    });
  }

  begin(resource: ApiResource): void {
    this.#local.save(nameOf(resource), new Uint8Array([1]));
  }

  save({ resource, object }: WatchedObject): void {
    this.#local.save(`${nameOf(resource)}/${uidOf(object)}`, canonicalJson(object));
    this.#onSave({ resource, object });
  }

  remove({ resource, object }: WatchedObject): void {
    const name = `${nameOf(resource)}/${uidOf(object)}`;
    // If the node stops before that, the next process finds again that the object is gone.
    setTimeout(() => void this.#local.delete(name).catch(() => undefined), removedAfterMs).unref();
  }
}

function nameOf({ group, version, resource }: ApiResource): string {
  return `observed/${group}/${version}/${resource}`;
}
