import type { ApiResource } from '../../kube/discovery.ts';
import type { JsonObject } from '../../types/json.ts';
import { RecentKeys } from '../recent-keys.ts';
import { TrackedObject, uidOf } from './tracked-object.ts';

/** How long deleted objects are remembered: longer than objects that were made from them wait. */
export const REMEMBERED_MS = 600_000;

export const keyOf = (resource: ApiResource, uid: string): string => `${resource.group}/${resource.resource}/${uid}`;

/** The objects that the watches have shown, and those that have recently gone. */
export class FollowedObjects {
  /** By `keyOf`. */
  readonly objects = new Map<string, TrackedObject>();
  readonly uids = new Map<string, TrackedObject>();
  /** Objects with versions that still wait to be judged. */
  readonly busy = new Map<string, TrackedObject>();
  /** Uids of objects that were judged and have gone, with the version up to which they were followed. */
  readonly gone = new RecentKeys<bigint>(REMEMBERED_MS);

  track(resource: ApiResource, object: JsonObject): TrackedObject {
    const key = keyOf(resource, uidOf(object));
    const tracked = this.objects.get(key) ?? new TrackedObject(resource, object);
    this.objects.set(key, tracked);
    this.uids.set(tracked.uid, tracked);
    return tracked;
  }

  forget(key: string, tracked: TrackedObject, nowMs: number, through: bigint): void {
    this.objects.delete(key);
    this.busy.delete(key);
    this.uids.delete(tracked.uid);
    if (tracked.base !== undefined) this.gone.add(tracked.uid, nowMs, through);
  }

  known(uid: string): 'judged' | 'waiting' | undefined {
    const tracked = this.uids.get(uid);
    if (tracked === undefined) return this.gone.has(uid) ? 'judged' : undefined;
    return tracked.base === undefined ? 'waiting' : 'judged';
  }

  get oldestWaiting(): bigint | undefined {
    let oldest: bigint | undefined;
    for (const { waiting } of this.busy.values())
      for (const { resourceVersion } of waiting)
        if (oldest === undefined || resourceVersion < oldest) oldest = resourceVersion;
    return oldest;
  }
}
