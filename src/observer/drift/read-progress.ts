import type { ApiResource } from '../../kube/discovery.ts';

type ResourceName = Pick<ApiResource, 'group' | 'resource'>;

/** How far each resource has been read, separately for each served version, because each has its own watch. */
export class ReadProgress {
  readonly #read = new Map<string, Map<string, bigint>>();
  readonly #listedAt = new Map<string, bigint>();

  /** This served version will be listed: until then nothing of the resource counts as read. */
  expect(resource: ApiResource): void {
    this.readTo(resource, -1n);
  }

  readTo(resource: ApiResource, resourceVersion: bigint): void {
    const key = keyOf(resource);
    const versions = this.#read.get(key) ?? new Map<string, bigint>();
    this.#read.set(key, versions);
    if (resourceVersion > (versions.get(resource.version) ?? -2n)) versions.set(resource.version, resourceVersion);
  }

  listed(resource: ApiResource, resourceVersion: bigint): void {
    this.readTo(resource, resourceVersion);
    this.#listedAt.set(keyOf(resource), resourceVersion);
  }

  /** Whether the last list is newer than this version, so that an object of that time may never have been seen. */
  mayHaveMissed(name: ResourceName, resourceVersion: bigint): boolean {
    return (this.#listedAt.get(keyOf(name)) ?? -1n) > resourceVersion;
  }

  /** This served version is not watched at the moment, so nothing waits for it. */
  interrupted(resource: ApiResource): void {
    this.#read.get(keyOf(resource))?.delete(resource.version);
  }

  stopped(resource: ApiResource): void {
    this.#read.delete(keyOf(resource));
  }

  /** Number of watched served versions; undefined if no watch of the resource was started, or all were stopped. */
  versionsOf(name: ResourceName): number | undefined {
    return this.#read.get(keyOf(name))?.size;
  }

  /** Whether every watched served version has been read this far. */
  isReadTo(name: ResourceName, resourceVersion: bigint): boolean {
    const versions = this.#read.get(keyOf(name))?.values() ?? [];
    return [...versions].every((read) => read >= resourceVersion);
  }
}

function keyOf({ group, resource }: ResourceName): string {
  return `${group}/${resource}`;
}
