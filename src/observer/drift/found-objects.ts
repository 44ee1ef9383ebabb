import type { FoundObject } from '../../modules/findings/types.ts';
import type { StartVerdict } from './api-server-starts.ts';
import type { FoundAt } from './tracked-object.ts';

/** Problems of objects, until they are on the log or accepted by a vote. */
export class FoundObjects {
  /** Problems of the current objects. */
  readonly #present = new Map<string, FoundAt>();
  /** Problems of objects that have changed or been deleted since. */
  readonly #past = new Map<string, FoundAt>();
  readonly #acceptedThrough: (uid: string) => bigint;
  readonly #verdict: (found: FoundAt) => StartVerdict;

  constructor(acceptedThrough: (uid: string) => bigint, startVerdict?: (found: FoundAt) => StartVerdict) {
    this.#verdict = (found) => (found.isBootstrap && startVerdict ? startVerdict(found) : 'unexplained');
    this.#acceptedThrough = acceptedThrough;
  }

  /** Oldest first, without problems that a vote has accepted, or that the start of an API server may explain. */
  all(): readonly FoundAt[] {
    for (const [key, found] of this.#past) if (this.#verdict(found) === 'explained') this.#past.delete(key);
    return [...this.#past.values(), ...this.#present.values()].filter(
      (found) => found.at > this.#acceptedThrough(found.object.uid) && this.#verdict(found) === 'unexplained',
    );
  }

  /** Whether it still waits for the start of an API server. */
  isPending(found: FoundAt | undefined): boolean {
    return found !== undefined && this.#verdict(found) === 'pending';
  }

  /** No policy governs these objects any more. */
  dropPending(isUngoverned: (object: FoundObject) => boolean): void {
    for (const [key, found] of this.#past)
      if (isUngoverned(found.object) && this.isPending(found)) this.#past.delete(key);
  }

  get(object: FoundObject): FoundAt | undefined {
    const key = keyOfFound(object);
    return this.#past.get(key) ?? [...this.#present.values()].find((found) => keyOfFound(found.object) === key);
  }

  hasDeletion(uid: string): boolean {
    return this.#past.values().some(({ object }) => object.uid === uid && object.reason === 'deleted');
  }

  /** Sets the current problem of an object; undefined if there is none. */
  setPresent(object: string, found: FoundAt | undefined): void {
    if (found === undefined) this.#present.delete(object);
    else this.#present.set(object, found);
  }

  /** The object has changed or been deleted; its problem must still be reported. */
  keepPast(found: FoundAt): void {
    if (found.at > this.#acceptedThrough(found.object.uid)) this.#past.set(keyOfFound(found.object), found);
  }

  /**
   * A report that names these is on the log, so those that are gone can be forgotten. Deletions stay until they are
   * ratified.
   */
  reported(objects: readonly FoundObject[]): void {
    for (const object of objects) if (object.reason !== 'deleted') this.#past.delete(keyOfFound(object));
  }

  /** Whether there is a past problem that is not reported yet and that only this process knows. */
  hasUnreported(isAsked: (object: FoundObject) => boolean): boolean {
    return this.#past.values().some(({ object }) => object.reason !== 'deleted' && isAsked(object));
  }
}

export function keyOfFound({ group, resource, uid, resourceVersion, reason }: FoundObject): string {
  return `${group}/${resource}/${uid}/${resourceVersion}/${reason}`;
}
