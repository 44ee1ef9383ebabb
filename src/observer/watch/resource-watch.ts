import { textAt } from '../../change/index.ts';
import { listAt } from '../../change/json.ts';
import { pathOf } from '../../codec/object-path.ts';
import { matchesAnyGlob } from '../../governance/pattern.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import { Reflector } from '../../kube/reflector.ts';
import type { KubeHttp } from '../../kube/kube-http.ts';
import { HeldObjects } from './held-objects.ts';
import type { MemoryBudget } from './memory-budget.ts';
import { holderName, NameHolders } from './name-holders.ts';
import { ObjectHistory } from './object-history.ts';
import { revisionOf } from '../../kube/resource-version.ts';
import { withType } from '../../kube/consistent-read.ts';
import type { ApiResource } from '../../kube/discovery.ts';

/** Receives whole objects, each version once. A resource and a `scope` name one watch: see `watch-plan.ts`. */
export interface ObjectSink {
  /** The watch has started; its list follows. */
  willWatch(resource: ApiResource, scope: string): void;
  /** Everything up to this version has been handed over. */
  readTo(resource: ApiResource, resourceVersion: bigint, scope: string): void;
  /** The watch hands nothing over at the moment. */
  interrupted(resource: ApiResource, scope: string): void;
  /** Whether one of its objects has a problem: then only this watch can show a repair. */
  hasProblem(resource: ApiResource, scope: string): boolean;
  /** The watch has ended. `isCompared`: whether another watch of the resource still hands over a namespace. */
  stopped(resource: ApiResource, scope: string, isCompared: (namespace: string) => boolean): void;
  /** Everything that the watch has shown is reported, and need not be read again. */
  isReported(resource: ApiResource, scope: string): boolean;
  /** All objects of the watch at this version, in the namespaces that match these globs: any other there is deleted. */
  listed(
    resource: ApiResource,
    objects: readonly JsonObject[],
    listVersion: bigint,
    namespaces: readonly string[],
    scope: string,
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
  readonly awaitsRemoval: boolean;
}

/** What all watches of a cluster share. */
export interface SharedWatchDeps {
  readonly sink?: ObjectSink | undefined;
  /** Limits what the sink gets. */
  readonly memory: MemoryBudget;
  readonly http: Pick<KubeHttp, 'get' | 'watch'>;
  /** Lists wait for each other, because each takes memory. */
  readonly limitLists?: (list: () => Promise<void>) => Promise<void>;
  /** Hash of the normalised, redacted object, comparable with what was approved; null if it cannot be made. */
  readonly contentOf: (resource: ApiResource, object: JsonObject) => string | null;
  readonly onChange: () => void;
  readonly now: () => number;
  readonly warn: (message: string, details: object) => void;
}

interface Deps extends SharedWatchDeps {
  readonly scope: string;
  readonly position?: WatchPosition | undefined;
  /** Globs of the namespaces whose objects the sink gets. Of the others, only versions and hashes are kept. */
  readonly compared: readonly string[];
  /** Whether another watch hands over this namespace. */
  readonly hasOwnWatch: (namespace: string) => boolean;
}

/** Every version of the objects of one resource, in all namespaces or in one. */
export class ResourceWatch {
  readonly resource: ApiResource;
  readonly scope: string;
  readonly history = new ObjectHistory();
  /** Only for pods, because evictions name a pod without its uid. */
  readonly holders: NameHolders | undefined;
  readonly #deps: Deps;
  readonly #list: Reflector<SeenObject | null>;
  readonly #held: HeldObjects;
  #sinceMs = Infinity;
  #compared: readonly string[];

  constructor(resource: ApiResource, deps: Deps) {
    this.resource = resource;
    this.holders = resource.group === '' && resource.resource === 'pods' ? new NameHolders() : undefined;
    this.#deps = deps;
    this.scope = deps.scope;
    this.#compared = deps.compared;
    this.#held = new HeldObjects(deps.memory.claim());
    this.#list = new Reflector(pathOf(resource, deps.scope, ''), {
      http: deps.http,
      // etcd keeps five minutes of history, so that even objects that were created and deleted in between are seen.
      from: deps.position?.resourceVersion,
      ...(deps.limitLists && { limitLists: deps.limitLists }),
      read: (item) => this.#onListed(withType(resource, item)),
      onListFailed: () => this.#held.dropList(),
      onList: (items, version, isResumed) => this.#onList(items, version, isResumed),
      onEvent: (type, object) => this.#onEvent(type, object),
      onState: (error) => this.#onState(error),
    });
  }

  /** True while the history is up to date with the API server. */
  get isSynced(): boolean {
    return this.#list.isSynced;
  }

  /** Its objects do not fit in memory. The history goes on, but the sink gets nothing. */
  get isOverBudget(): boolean {
    return this.#held.isOverBudget;
  }

  /** True while the sink is up to date too. */
  get isComparing(): boolean {
    return this.isSynced && !this.isOverBudget;
  }

  /** See `Reflector`. */
  get lastContactMs(): number {
    return this.#list.lastContactMs;
  }

  /** The history has everything up to here; undefined before the first list. */
  get position(): WatchPosition | undefined {
    const { version: resourceVersion } = this.#list;
    return resourceVersion === '' ? undefined : { resourceVersion, atMs: this.#deps.now(), sinceMs: this.#sinceMs };
  }

  /** The same, if the sink has it too. */
  get comparedPosition(): WatchPosition | undefined {
    return this.isOverBudget ? undefined : this.position;
  }

  /** Since when nothing was missed, including by previous processes; infinite before the first list. */
  get sinceMs(): number {
    return this.#sinceMs;
  }

  start(): void {
    this.#deps.sink?.willWatch(this.resource, this.scope);
    this.#list.start();
  }

  stop(): void {
    this.#list.stop();
    this.#held.release();
    this.#deps.sink?.interrupted(this.resource, this.scope);
  }

  /** Makes the API server say soon how far this watch has read, even if nothing happens. No version is missed. */
  requestBookmark(): void {
    this.#list.requestBookmark();
  }

  /** Hands the sink the objects of these namespaces too. Returns false if the caller must repeat this once it is synced. */
  compare(namespaces: readonly string[]): boolean {
    const known = new Set(this.#compared);
    const added = namespaces.filter((glob) => !known.has(glob) && !this.compares(glob));
    if (added.length === 0) return true;
    if (!this.isSynced) return false;
    this.#compared = [...this.#compared, ...added];
    this.#list.relist();
    return true;
  }

  compares(namespace: string): boolean {
    return matchesAnyGlob(this.#compared, namespace);
  }

  /** Whether the sink has got the objects of this namespace. */
  hasListed(namespace: string): boolean {
    return this.isComparing && this.compares(namespace);
  }

  /** Lists again for the sink, if objects that did not fit in memory do now. Returns whether it does. */
  resumeComparing(): boolean {
    if (!this.isSynced || !this.#held.fitsAgain) return false;
    this.#list.relist();
    return true;
  }

  /** For admission, a Namespace is in itself. */
  #isCompared(object: JsonObject): boolean {
    const namespace = textAt(object, 'metadata', this.resource.namespaced ? 'namespace' : 'name');
    return this.compares(namespace) && !this.#deps.hasOwnWatch(namespace);
  }

  #onListed(object: JsonObject): SeenObject | null {
    const isCompared = this.#isCompared(object);
    if (isCompared) this.#held.listed(object);
    // Hashing is most of a list's cost, and no approval waits for what other namespaces hold.
    return this.#read(object, isCompared || !this.resource.namespaced || this.#compared.length === 0);
  }

  #onList(items: readonly (SeenObject | null)[], version: string, isResumed: boolean): void {
    const found = items.flatMap((seen) => (seen === null ? [] : [{ ...seen, content: seen.content ?? '' }]));
    if (!isResumed) this.#beginHistory(found, version, undefined);
    else if (this.#sinceMs === Infinity) this.#beginHistory(found, version, this.#deps.position);
    else this.history.fillContents(found);
    if (this.isOverBudget) this.#sinceMs = this.#deps.now();
    // A namespace may have got its own watch while the list was read.
    const objects = this.#held.takeList()?.filter((object) => this.#isCompared(object));
    if (objects === undefined) this.#onOverBudget();
    else this.#deps.sink?.listed(this.resource, objects, BigInt(version), this.#compared, this.scope);
  }

  #beginHistory(
    found: readonly (SeenObject & { readonly content: string })[],
    version: string,
    from: WatchPosition | undefined,
  ): void {
    const atMs = from?.atMs ?? this.#deps.now();
    this.history.relist(version, found, atMs);
    this.holders?.listed(found, atMs);
    this.#sinceMs = from?.sinceMs ?? this.#deps.now();
  }

  #onEvent(type: string, object: JsonObject): void {
    const seen = this.#read(object, true);
    if (seen === null) return;
    const isDeleted = type === 'DELETED';
    this.history.saw(
      seen.uid,
      seen.resourceVersion,
      isDeleted ? null : (seen.content ?? ''),
      isDeleted || seen.deleting,
      !isDeleted && seen.awaitsRemoval,
    );
    this.holders?.saw(seen.name, seen.uid, isDeleted || seen.deleting, this.#deps.now());
    if (this.#isCompared(object)) this.#handOver(object, isDeleted, seen.content);
    else this.#readTo(revisionOf(seen.resourceVersion) ?? 0n);
    this.#deps.onChange();
  }

  #handOver(object: JsonObject, isDeleted: boolean, content: string | null): void {
    const wasOverBudget = this.isOverBudget;
    this.#held.changed(object, isDeleted);
    if (!this.isOverBudget) this.#deps.sink?.changed(this.resource, object, isDeleted, content);
    else if (!wasOverBudget) this.#onOverBudget();
  }

  #readTo(resourceVersion: bigint): void {
    if (!this.isOverBudget) this.#deps.sink?.readTo(this.resource, resourceVersion, this.scope);
  }

  #onState(error: Error | null): void {
    if (error !== null) return this.#interrupt(error.message);
    this.#readTo(BigInt(this.#list.version));
    this.#deps.onChange();
  }

  #onOverBudget(): void {
    this.#interrupt('the governed objects do not fit in memory: `kubectl chain status` names the limit that they need');
  }

  #interrupt(reason: string): void {
    this.#deps.sink?.interrupted(this.resource, this.scope);
    this.#deps.warn('watch interrupted', { resource: this.resource.resource, namespace: this.scope, reason });
  }

  #read(object: JsonObject, isHashed: boolean): SeenObject | null {
    const metadata = (object['metadata'] ?? {}) as JsonObject;
    const { uid, resourceVersion } = metadata as { uid?: Json; resourceVersion?: Json };
    if (typeof uid !== 'string' || typeof resourceVersion !== 'string') return null;
    return {
      name: holderName(textAt(metadata, 'namespace'), textAt(metadata, 'name')),
      uid,
      resourceVersion,
      content: isHashed ? this.#deps.contentOf(this.resource, object) : null,
      deleting: metadata['deletionTimestamp'] !== undefined,
      awaitsRemoval: metadata['deletionGracePeriodSeconds'] === 0 && listAt(metadata, 'finalizers').length === 0,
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
