import type { Store } from '../../store/index.ts';
import { contentHash, normalisedStored, type NormaliseDeps } from '../watch/normalised-object.ts';
import type { ObjectVersion } from './tracked-object.ts';

/**
 * The content of objects that were accepted without a record: they are older than the gate or than their policy. A status update gives such an object
 * a newer resourceVersion, so after a restart only its content shows that nobody has changed it.
 */
export class AcceptedContents {
  readonly #local: Store['local'];
  readonly #deps: NormaliseDeps;

  constructor(local: Store['local'], deps: NormaliseDeps) {
    this.#local = local;
    this.#deps = deps;
  }

  matches(uid: string, version: ObjectVersion): boolean {
    const accepted = this.#local.json<readonly string[]>(keyOf(uid));
    return accepted !== undefined && this.#hashesOf(version).some((hash) => accepted.includes(hash));
  }

  save(uid: string, version: ObjectVersion): void {
    const text = JSON.stringify(this.#hashesOf(version));
    if (this.#local.text(keyOf(uid)) !== text) this.#local.save(keyOf(uid), text);
  }

  /** Follows what controllers make of an accepted object. Any other change ends its acceptance. */
  update(uid: string, version: ObjectVersion, isDerived: boolean): void {
    if (this.#local.text(keyOf(uid)) === undefined) return;
    if (isDerived && !version.isDeleted) this.save(uid, version);
    // This fails only while the node stops, and the next process then judges the version again.
    else this.#local.delete(keyOf(uid)).catch(() => undefined);
  }

  /** One for each served version. Values of Secrets enter only as keyed hashes. */
  #hashesOf({ objects }: ObjectVersion): readonly string[] {
    const context = this.#deps.context();
    return [...objects.values()].flatMap((shown) => {
      const normal = normalisedStored(this.#deps, shown, 'UPDATE', null);
      return normal === null || context === undefined ? [] : [contentHash(normal, context)];
    });
  }
}

const keyOf = (uid: string): string => `accepted/${uid}`;
