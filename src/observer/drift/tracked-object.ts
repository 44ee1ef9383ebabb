import { isTerminating, textAt } from '../../change/index.ts';
import type { FoundObject } from '../../modules/findings/types.ts';
import type { JsonObject } from '../../types/json.ts';
import type { ApiResource } from '../../kube/discovery.ts';

/**
 * How many changes of one object may wait to be judged. If there are more, only the latest is judged, as after an
 * absence.
 */
const waitingMax = 64;

export interface ObjectName {
  readonly group: string;
  readonly resource: string;
  readonly namespace: string;
  readonly name: string;
}

export interface WatchedObject {
  readonly resource: ApiResource;
  readonly object: JsonObject;
}

/** A stored version with other content than the one before it, or the deletion. */
export interface ObjectVersion {
  readonly resourceVersion: bigint;
  /** The version before it; null if one may have been missed. */
  readonly previous: string | null;
  /** A watch showed it as the first version of its object. */
  readonly isNew: boolean;
  /** When it was seen, by a clock that never jumps. */
  readonly seenMs: number;
  readonly isDeleted: boolean;
  /** It was there before any policy asked for votes on it. */
  readonly isOld: boolean;
  /** Since when this version waits only for the log. */
  behindMs?: number;
  /** Another replica has reported the same bypass at this version. */
  listedAt?: bigint;
  /** For a deletion that no watch has shown: the version that the report names. It may be older than what votes have accepted. */
  readonly reportedAs?: bigint;
  /** The object was deleted before this process saw it, so `objects` has only its name and its owners. */
  readonly isUnseen?: boolean;
  /** By served version, because each has its own watch. */
  readonly objects: Map<string, WatchedObject>;
}

/** A problem, and the version of the cluster at which it was found. */
export interface FoundAt {
  readonly at: bigint;
  readonly object: FoundObject;
  /** By the same clock: when the version was seen, since when only the log was waited for, and when it was found. */
  readonly seenMs: number;
  readonly behindMs: number;
  readonly foundMs: number;
  /** A starting API server makes such writes. */
  readonly isBootstrap: boolean;
}

/** How and when a version of an object was seen. */
export interface Sighting {
  readonly content: string | null;
  readonly isDeleted: boolean;
  readonly isComplete: boolean;
  readonly isOnlyVersion: boolean;
  readonly isOld: boolean;
  readonly nowMs: number;
}

/** The state of one object: the last judged version, and the waiting ones. */
export class TrackedObject {
  readonly name: ObjectName;
  readonly uid: string;
  waiting: ObjectVersion[] = [];
  /** Highest version that was seen. */
  last = -1n;
  /** The last judged version, whatever the result; the next change is compared with it. */
  base: ReadonlyMap<string, WatchedObject> | undefined;
  /** The latest version with which nothing was wrong; kept of objects about which the API server asks no webhook. */
  baseline: ReadonlyMap<string, WatchedObject> | undefined;
  /** The problem of the base. */
  problem: FoundAt | undefined;
  /** Content of the latest version seen, by served version; equal content is bookkeeping or status. */
  readonly #content = new Map<string, string>();

  constructor(resource: ApiResource, object: JsonObject) {
    this.name = objectNameOf(resource, object);
    this.uid = uidOf(object);
  }

  /**
   * Equal `content` means that nothing changed but status and bookkeeping; null if that is not known. `isOnlyVersion`:
   * no other served version could show a difference.
   */
  saw(resourceVersion: bigint, shown: WatchedObject, state: Sighting): void {
    const { version } = shown.resource;
    const known = this.waiting.find((waits) => waits.resourceVersion === resourceVersion);
    if (known !== undefined) known.objects.set(version, shown);
    else if (resourceVersion === this.last && this.base !== undefined)
      this.base = new Map([...this.base, [version, shown]]);
    if (known !== undefined || resourceVersion <= this.last) return;
    const previous = state.isComplete && this.last >= 0n ? String(this.last) : null;
    const isNew = state.isComplete && this.last < 0n;
    this.last = resourceVersion;
    const isSame = state.content !== null && this.#content.get(version) === state.content;
    if (state.content === null || state.isDeleted) this.#content.delete(version);
    else this.#content.set(version, state.content);
    // Status is written often, and many times while one change waits for its record.
    if (isSame && state.isOnlyVersion && !state.isDeleted) return;
    const { isDeleted, isOld, nowMs: seenMs } = state;
    const objects = new Map([[version, shown]]);
    this.waiting.push({ resourceVersion, previous, isNew, seenMs, isDeleted, isOld, objects });
    // A later list of another served version may already lack the object.
    this.waiting.sort((a, b) => Number(a.resourceVersion - b.resourceVersion));
    if (this.waiting.length > waitingMax)
      this.waiting = this.waiting.slice(-1).map((latest) => ({ ...latest, previous: null }));
  }

  /** A previous process found no problem with it. */
  accept(shown: WatchedObject, resourceVersion: bigint): void {
    this.baseline = new Map([...(this.baseline ?? []), [shown.resource.version, shown]]);
    this.base = this.baseline;
    if (resourceVersion > this.last) this.last = resourceVersion;
  }

  /** The object is missing from a list taken at `resourceVersion`: it is gone, but nobody knows since when. */
  vanished(resourceVersion: bigint, nowMs: number, facts: Pick<ObjectVersion, 'reportedAs' | 'isUnseen'> = {}): void {
    if (this.last >= resourceVersion || this.waiting.some(({ isDeleted }) => isDeleted)) return;
    this.waiting.push({
      ...facts,
      resourceVersion,
      previous: null,
      isNew: false,
      seenMs: nowMs,
      isDeleted: true,
      isOld: false,
      objects: new Map(this.waiting.at(-1)?.objects ?? this.base),
    });
  }

  /** A deletion is reported at the last version that was seen, because each observer sees the deletion at another version. */
  found(
    version: ObjectVersion,
    facts: Pick<FoundObject, 'reason' | 'content' | 'snapshots'>,
    foundMs: number,
    isBootstrap: boolean,
  ): FoundAt {
    const { listedAt, isDeleted, seenMs, behindMs = foundMs } = version;
    const at = listedAt ?? version.resourceVersion;
    const resourceVersion = String(isDeleted ? (listedAt ?? version.reportedAs ?? this.last) : at);
    const object = { ...this.name, uid: this.uid, resourceVersion, ...facts };
    return { at, object, seenMs, behindMs, foundMs, isBootstrap };
  }
}

export function objectNameOf({ group, resource, namespaced }: ApiResource, object: JsonObject): ObjectName {
  const name = textAt(object, 'metadata', 'name');
  // For the API server, a Namespace is in itself.
  const own = !namespaced && group === '' && resource === 'namespaces' ? name : '';
  return { group, resource, namespace: textAt(object, 'metadata', 'namespace') || own, name };
}

export function nameKey({ group, resource, namespace, name }: ObjectName): string {
  return `${group}/${resource}/${namespace}/${name}`;
}

/** Whether the object was already being deleted when it was last judged. */
export function wasTerminating({ base }: Pick<TrackedObject, 'base'>): boolean {
  return [...(base?.values() ?? [])].some(({ object }) => isTerminating(object));
}

export function uidOf(object: JsonObject): string {
  return textAt(object, 'metadata', 'uid');
}
