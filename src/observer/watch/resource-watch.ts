import { textAt } from '../../change/index.ts';
import { pathOf } from '../../codec/object-path.ts';
import { matchesAnyGlob } from '../../governance/pattern.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import { Reflector } from '../../kube/reflector.ts';
import type { KubeHttp } from '../../kube/kube-http.ts';
import { holderName, NameHolders } from './name-holders.ts';
import { ObjectHistory } from './object-history.ts';
import { revisionOf } from '../../kube/resource-version.ts';
import { withType } from '../../kube/consistent-read.ts';
import type { ApiResource } from '../../kube/discovery.ts';

/** Receives whole objects, each version once. */
export interface ObjectSink {
  /** The resource will be watched; its list follows. */
  willWatch(resource: ApiResource): void;
  /** Everything up to this version has been handed over. */
  readTo(resource: ApiResource, resourceVersion: bigint): void;
  /** The resource is not watched at the moment. */
  interrupted(resource: ApiResource): void;
  /** Whether an object of this resource has a problem: then only its watch can show a repair. */
  hasProblem(resource: ApiResource): boolean;
  /** All watches of the resource were stopped permanently. */
  stopped(resource: ApiResource): void;
  /** Everything seen so far has been reported, and need not be read again. */
  isReported(resource: ApiResource): boolean;
  /** All objects of a list at this version, in the namespaces that match these globs: any other object is deleted. */
  listed(
    resource: ApiResource,
    objects: readonly JsonObject[],
    listVersion: bigint,
    namespaces: readonly string[],
  ): void;
  /** `content` is equal for two versions that differ only in bookkeeping or status; null if that cannot be told. */
  changed(resource: ApiResource, object: JsonObject, isDeleted: boolean, content: string | null): void;
}

/** How far a previous process had read and reported everything. */
export interface WatchPosition {
  readonly resourceVersion: string;
  /** When that was. */
  readonly atMs: number;
  /** Since when nothing was missed. */
  readonly sinceMs: number;
}

interface SeenObject {
  readonly name: string;
  readonly uid: string;
  readonly resourceVersion: string;
  readonly content: string | null;
  readonly deleting: boolean;
}

interface ListedObject {
  readonly seen: SeenObject | null;
  /** Only if the sink gets it. */
  readonly object: JsonObject | undefined;
}

interface Deps {
  /** The only namespace that is read; absent: all. */
  readonly namespace?: string | undefined;
  readonly position?: WatchPosition | undefined;
  readonly sink?: ObjectSink | undefined;
  /** Globs of the namespaces whose objects the sink gets; absent: all. Of the others, only hashes are kept. */
  readonly compared?: readonly string[];
  readonly http: Pick<KubeHttp, 'get' | 'watch'>;
  /** Lists wait for each other, because each takes memory. */
  readonly limitLists?: (list: () => Promise<void>) => Promise<void>;
  /** Hash of the normalised, redacted object, comparable with what was approved; null if it cannot be made. */
  readonly contentOf: (resource: ApiResource, object: JsonObject) => string | null;
  readonly onChange: () => void;
  readonly now: () => number;
  readonly warn: (message: string, details: object) => void;
}

/** Every version of the objects of one resource, in all namespaces or in one. */
export class ResourceWatch {
  readonly resource: ApiResource;
  readonly history = new ObjectHistory();
  /** Only for pods, because evictions name a pod without its uid. */
  readonly holders: NameHolders | undefined;
  readonly #deps: Deps;
  readonly #list: Reflector<ListedObject>;
  #sinceMs = Infinity;
  #compared: readonly string[];

  constructor(resource: ApiResource, deps: Deps) {
    this.resource = resource;
    this.holders = resource.group === '' && resource.resource === 'pods' ? new NameHolders() : undefined;
    this.#deps = deps;
    this.#compared = deps.compared ?? ['*'];
    this.#list = new Reflector(pathOf(resource, deps.namespace ?? '', ''), {
      http: deps.http,
      // etcd keeps five minutes of history, so that even objects that were created and deleted in between are seen.
      from: deps.position?.resourceVersion,
      ...(deps.limitLists && { limitLists: deps.limitLists }),
      read: (item) => {
        const object = withType(resource, item);
        return { seen: this.#read(object), object: this.#isCompared(object) ? object : undefined };
      },
      onList: (items, version, isResumed) => this.#onList(items, version, isResumed),
      onEvent: (type, object) => this.#onEvent(type, object),
      onState: (error) => this.#onState(error),
    });
  }

  /** True while the history is up to date with the API server. */
  get isSynced(): boolean {
    return this.#list.isSynced;
  }

  /** See `Reflector`. */
  get lastContactMs(): number {
    return this.#list.lastContactMs;
  }

  /** Everything up to here was handed over; undefined before the first list. */
  get position(): WatchPosition | undefined {
    const { version: resourceVersion } = this.#list;
    return resourceVersion === '' ? undefined : { resourceVersion, atMs: this.#deps.now(), sinceMs: this.#sinceMs };
  }

  /** Since when nothing was missed, including by previous processes; infinite before the first list. */
  get sinceMs(): number {
    return this.#sinceMs;
  }

  start(): void {
    this.#deps.sink?.willWatch(this.resource);
    this.#list.start();
  }

  stop(): void {
    this.#list.stop();
    this.#deps.sink?.interrupted(this.resource);
  }

  /** Makes the API server say soon how far this watch has read, even if nothing happens. No version is missed. */
  requestBookmark(): void {
    this.#list.requestBookmark();
  }

  /** Hands the sink the objects of these namespaces too. The caller repeats this: a watch that is not synced ignores it. */
  compare(namespaces: readonly string[]): void {
    const added = namespaces.filter((glob) => !matchesAnyGlob(this.#compared, glob));
    if (added.length === 0 || !this.isSynced) return;
    this.#compared = [...this.#compared, ...added];
    this.#list.relist();
  }

  /** Whether the sink has got the objects of this namespace. */
  hasListed(namespace: string): boolean {
    return this.isSynced && matchesAnyGlob(this.#compared, namespace);
  }

  /** For admission, a Namespace is in itself. */
  #isCompared(object: JsonObject): boolean {
    return matchesAnyGlob(this.#compared, textAt(object, 'metadata', this.resource.namespaced ? 'namespace' : 'name'));
  }

  #onList(items: readonly ListedObject[], version: string, isResumed: boolean): void {
    if (!isResumed) this.#beginHistory(items, version, undefined);
    else if (this.#sinceMs === Infinity) this.#beginHistory(items, version, this.#deps.position);
    const objects = items.map(({ object }) => object).filter((object) => object !== undefined);
    this.#deps.sink?.listed(this.resource, objects, BigInt(version), this.#compared);
  }

  #beginHistory(items: readonly ListedObject[], version: string, from: WatchPosition | undefined): void {
    const found = items.flatMap(({ seen }) => (seen === null ? [] : [{ ...seen, content: seen.content ?? '' }]));
    const atMs = from?.atMs ?? this.#deps.now();
    this.history.relist(version, found, atMs);
    this.holders?.listed(found, atMs);
    this.#sinceMs = from?.sinceMs ?? this.#deps.now();
  }

  #onEvent(type: string, object: JsonObject): void {
    const seen = this.#read(object);
    if (seen === null) return;
    const isDeleted = type === 'DELETED';
    this.history.saw(
      seen.uid,
      seen.resourceVersion,
      isDeleted ? null : (seen.content ?? ''),
      isDeleted || seen.deleting,
    );
    this.holders?.saw(seen.name, seen.uid, isDeleted || seen.deleting, this.#deps.now());
    if (this.#isCompared(object)) this.#deps.sink?.changed(this.resource, object, isDeleted, seen.content);
    else this.#deps.sink?.readTo(this.resource, revisionOf(seen.resourceVersion) ?? 0n);
    this.#deps.onChange();
  }

  #onState(error: Error | null): void {
    if (error === null) {
      this.#deps.sink?.readTo(this.resource, BigInt(this.#list.version));
      return this.#deps.onChange();
    }
    this.#deps.sink?.interrupted(this.resource);
    this.#deps.warn('watch interrupted', { resource: this.resource.resource, reason: error.message });
  }

  #read(object: JsonObject): SeenObject | null {
    const metadata = (object['metadata'] ?? {}) as JsonObject;
    const { uid, resourceVersion } = metadata as { uid?: Json; resourceVersion?: Json };
    if (typeof uid !== 'string' || typeof resourceVersion !== 'string') return null;
    return {
      name: holderName(textAt(metadata, 'namespace'), textAt(metadata, 'name')),
      uid,
      resourceVersion,
      content: this.#deps.contentOf(this.resource, object),
      deleting: metadata['deletionTimestamp'] !== undefined,
    };
  }
}

/**
 * Whether this watch has handed over everything up to this version. If not, the API server is made to say soon how far
 * it is.
 */
export function hasRead(
  watch: Pick<ResourceWatch, 'isSynced' | 'position' | 'requestBookmark'>,
  through: bigint,
): boolean {
  const read = revisionOf(watch.position?.resourceVersion ?? '');
  const isRead = watch.isSynced && read !== undefined && read >= through;
  if (!isRead) watch.requestBookmark();
  return isRead;
}
