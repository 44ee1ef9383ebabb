/** The versions of one object that were seen, oldest first. */
interface Version {
  readonly resourceVersion: bigint;
  /** Canonical text hash of the normalised, redacted object; null when it was deleted, and empty if it is not known. */
  content: string | null;
  readonly deleting: boolean;
  /** It is marked as deleted, and neither a grace period nor a finalizer holds it. */
  readonly awaitsRemoval?: boolean;
}

interface Entry {
  readonly versions: Version[];
  /** When it was first found deleted and not needed any more. */
  unwantedMs?: number;
}

/** Versions kept of an object: decisions are confirmed within seconds of the write. */
const versionsMax = 32;
/**
 * Deleted objects are remembered for longer than a reservation lasts (120 s), because this node may hear of a decision
 * only after the object has come and gone.
 */
const forgetAfterMs = 180_000;

export type Seen =
  /** First version after the given one. */
  | {
      readonly kind: 'version';
      readonly resourceVersion: string;
      readonly content: string | null;
      readonly deleting: boolean;
    }
  /** Nothing happened to the object since. */
  | { readonly kind: 'unchanged' }
  /** The version after the given one may have been missed. */
  | { readonly kind: 'unknown' };

/**
 * Every version of every object of one resource since it was listed. Within a resource, resourceVersions can be compared (KEP-5504). So the first
 * version after the reviewed one shows exactly whether a write was stored, if the watch was not interrupted since.
 */
export class ObjectHistory {
  readonly #objects = new Map<string, Entry>();
  /** Objects whose last version is a deletion. */
  readonly #deleted = new Set<string>();
  /** Versions above this one are complete. */
  #completeFrom = 0n;
  #completeSinceMs = Infinity;
  #forgottenMs = -Infinity;

  /** No version was missed since this time of this node's clock; infinite before the first list. */
  get completeSinceMs(): number {
    return this.#completeSinceMs;
  }

  /** When the latest forgotten object was found deleted. An object that was admitted after that, and is not known here, was never created. */
  get forgottenMs(): number {
    return this.#forgottenMs;
  }

  /** A new list replaces what was known, and the coverage starts again. `nowMs` is when the list was complete. */
  relist(
    resourceVersion: string,
    objects: readonly (Omit<Version, 'resourceVersion'> & { uid: string; resourceVersion: string; content: string })[],
    nowMs: number,
  ): void {
    this.#objects.clear();
    this.#deleted.clear();
    this.#completeFrom = BigInt(resourceVersion);
    this.#completeSinceMs = nowMs;
    for (const { uid, ...version } of objects) {
      this.#objects.set(uid, { versions: [{ ...version, resourceVersion: BigInt(version.resourceVersion) }] });
    }
  }

  /** Adds the contents that an earlier list has left out. */
  fillContents(objects: readonly { uid: string; resourceVersion: string; content: string }[]): void {
    for (const { uid, resourceVersion, content } of objects) {
      const last = this.#objects.get(uid)?.versions.at(-1);
      if (last?.content === '' && last.resourceVersion === BigInt(resourceVersion)) last.content = content;
    }
  }

  saw(uid: string, resourceVersion: string, content: string | null, deleting: boolean, awaitsRemoval = false): void {
    const entry = this.#objects.get(uid) ?? { versions: [] };
    entry.versions.push({ resourceVersion: BigInt(resourceVersion), content, deleting, awaitsRemoval });
    if (entry.versions.length > versionsMax) entry.versions.shift();
    this.#objects.set(uid, entry);
    if (content === null) this.#deleted.add(uid);
    else this.#deleted.delete(uid);
  }

  /** Whether the object with this uid was ever seen. */
  first(uid: string): Seen {
    const version = this.#objects.get(uid)?.versions[0];
    return version === undefined ? { kind: 'unknown' } : show(version);
  }

  /** Content of exactly this version; undefined if it is not kept or could not be read. */
  contentAt(uid: string, resourceVersion: string): string | undefined {
    const wanted = BigInt(resourceVersion);
    const found = this.#objects.get(uid)?.versions.find((version) => version.resourceVersion === wanted);
    return found?.content || undefined;
  }

  current(uid: string): Seen {
    const version = this.#objects.get(uid)?.versions.at(-1);
    return version === undefined ? { kind: 'unknown' } : show(version);
  }

  awaitsRemoval(uid: string): boolean {
    return this.#objects.get(uid)?.versions.at(-1)?.awaitsRemoval === true;
  }

  /** What happened to the object after `resourceVersion`. */
  after(uid: string, resourceVersion: string): Seen {
    const reviewed = BigInt(resourceVersion);
    const versions = this.#objects.get(uid)?.versions ?? [];
    const next = versions.find((version) => version.resourceVersion > reviewed);
    const oldest = versions[0];
    // Complete if the base itself is still known, or if everything since before it was watched.
    const isComplete =
      versions.some((version) => version.resourceVersion === reviewed) ||
      (this.#completeFrom <= reviewed && (oldest === undefined || versions.length < versionsMax));
    if (next === undefined) return isComplete ? { kind: 'unchanged' } : { kind: 'unknown' };
    return isComplete ? show(next) : { kind: 'unknown' };
  }

  /** Forgets deleted objects once nothing waits for them and no earlier decision can still turn up. */
  prune(keep: (uid: string) => boolean, nowMs: number): void {
    for (const uid of this.#deleted) {
      const entry = this.#objects.get(uid);
      if (entry === undefined || keep(uid)) continue;
      entry.unwantedMs ??= nowMs;
      if (nowMs - entry.unwantedMs < forgetAfterMs) continue;
      this.#objects.delete(uid);
      this.#deleted.delete(uid);
      this.#forgottenMs = Math.max(this.#forgottenMs, entry.unwantedMs);
    }
  }
}

function show({ resourceVersion, content, deleting }: Version): Seen {
  return { kind: 'version', resourceVersion: String(resourceVersion), content, deleting };
}
