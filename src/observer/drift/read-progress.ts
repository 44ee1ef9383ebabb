import type { ApiResource } from '../../kube/discovery.ts';
import { ALL_NAMESPACES } from '../watch/watch-plan.ts';
import type { ObjectName } from './tracked-object.ts';

type Place = Omit<ObjectName, 'name'>;

interface Progress {
  /** Undefined while the watch is interrupted. */
  readTo: bigint | undefined;
  listedAt: bigint;
}

/** How far each watch has read. Each served version and scope has its own, and events are ordered only within one. */
export class ReadProgress {
  /** By resource, served version and scope. */
  readonly #watches = new Map<string, Map<string, Map<string, Progress>>>();

  /** This scope will be listed: until then nothing in it counts as read. */
  expect(resource: ApiResource, scope: string): void {
    this.readTo(resource, scope, -1n);
  }

  readTo(resource: ApiResource, scope: string, resourceVersion: bigint): void {
    const progress = this.#of(resource, scope);
    if (resourceVersion > (progress.readTo ?? -2n)) progress.readTo = resourceVersion;
  }

  listed(resource: ApiResource, scope: string, resourceVersion: bigint): void {
    this.readTo(resource, scope, resourceVersion);
    this.#of(resource, scope).listedAt = resourceVersion;
  }

  /** This watch hands nothing over at the moment, so nothing waits for it. */
  interrupted(resource: ApiResource, scope: string): void {
    this.#of(resource, scope).readTo = undefined;
  }

  stopped(resource: ApiResource, scope: string): void {
    this.#watches.get(keyOf(resource))?.get(resource.version)?.delete(scope);
  }

  /** The scope of the watch that hands over this namespace. */
  scopeOf(resource: ApiResource, namespace: string): string {
    return this.#watches.get(keyOf(resource))?.get(resource.version)?.has(namespace) ? namespace : ALL_NAMESPACES;
  }

  /** Whether the object belongs to this watch. */
  isIn(watched: ApiResource, scope: string, { group, resource, namespace }: ObjectName): boolean {
    return resource === watched.resource && group === watched.group && this.scopeOf(watched, namespace) === scope;
  }

  /** Whether the last list is newer than this version, so that an object of that time may never have been seen. */
  mayHaveMissed(place: Place, resourceVersion: bigint): boolean {
    return this.#at(place).some(({ listedAt }) => listedAt > resourceVersion);
  }

  /** Number of served versions that are being read there; undefined if there is no watch, not even an interrupted one. */
  versionsOf(place: Place): number | undefined {
    const watches = this.#at(place);
    return watches.length === 0 ? undefined : watches.filter(({ readTo }) => readTo !== undefined).length;
  }

  /** Whether every served version that is being read there has come this far. */
  isReadTo(place: Place, resourceVersion: bigint): boolean {
    return this.#at(place).every(({ readTo }) => readTo === undefined || readTo >= resourceVersion);
  }

  #at(place: Place): readonly Progress[] {
    const versions = this.#watches.get(keyOf(place))?.values() ?? [];
    return [...versions].flatMap((scopes) => scopes.get(place.namespace) ?? scopes.get(ALL_NAMESPACES) ?? []);
  }

  #of(resource: ApiResource, scope: string): Progress {
    const versions = this.#watches.get(keyOf(resource)) ?? new Map<string, Map<string, Progress>>();
    const scopes = versions.get(resource.version) ?? new Map<string, Progress>();
    const progress = scopes.get(scope) ?? { readTo: undefined, listedAt: -1n };
    this.#watches.set(keyOf(resource), versions.set(resource.version, scopes.set(scope, progress)));
    return progress;
  }
}

function keyOf({ group, resource }: Pick<ApiResource, 'group' | 'resource'>): string {
  return `${group}/${resource}`;
}
