import { isObservedOnly, soleNamespace, type AttestContext } from '../../change/index.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import type { JsonObject } from '../../types/json.ts';
import { discoverResources } from '../../kube/discovery.ts';
import type { KubeHttp } from '../../kube/kube-http.ts';
import { contentHash, normalisedOrNull } from './normalised-object.ts';
import { ResourceWatch, type ObjectSink, type WatchPosition } from './resource-watch.ts';
import type { ApiResource } from '../../kube/discovery.ts';

const keepIntervalMs = 1_000;
/** Deleted objects are remembered for minutes, so looking at all of them after each block would be a waste. */
const pruneIntervalMs = 1_000;
const discoverIntervalMs = 30_000;
/** An API server that has just started does not list all its resources yet. So only the watch of a resource that is not listed and does not answer for this long is over. */
const goneAfterMs = 60_000;
/** Number of lists read at the same time, because each is in memory while it is read. */
const listConcurrency = 8;

type ServedName = Pick<ApiResource, 'group' | 'version' | 'resource'>;

export interface WatchesDeps {
  readonly http: KubeHttp;
  readonly attestContext: () => AttestContext | undefined;
  /** Globs of the namespaces whose objects of this resource the sink needs; none if no policy could match one. */
  readonly governing: () => (resource: ApiResource) => readonly string[];
  /** The only ones that the gate covers; absent or undefined: the whole cluster. */
  readonly namespaces?: () => readonly string[] | undefined;
  /** Also receives every version of every watched object. */
  readonly sink?: ObjectSink;
  /** Read position of each resource, kept over restarts. */
  readonly positions?: {
    readonly load: (key: string) => WatchPosition | undefined;
    readonly save: (key: string, position: WatchPosition) => void;
  };
  readonly now: () => number;
  readonly warn: (message: string, details: object) => void;
}

export interface Coverage {
  readonly watched: number;
  readonly synced: number;
  /** All required resources are watched now. */
  readonly isComplete: boolean;
  /** Since when all of them have been watched without a gap; 0 if there is no watch. */
  readonly sinceMs: number;
  /** The oldest `ResourceWatch.lastContactMs` of all watches; infinite without a watch. */
  readonly lastContactMs: number;
}

/** Watches every resource that a policy governs, in each served version, and every resource with a change that waits for its outcome. */
export class GovernedWatches {
  readonly #deps: WatchesDeps;
  readonly #onChange: () => void;
  readonly #watches = new Map<string, ResourceWatch>();
  #resources: readonly ApiResource[] = [];
  #served: ReadonlySet<string> = new Set();
  /** True when each governed resource has its watch. */
  #isWatchingAll = false;
  #lists = 0;
  readonly #waitingLists: (() => void)[] = [];
  #namespaceCount: number | undefined;
  #discoveredMs = -Infinity;
  #keptMs = -Infinity;
  #prunedMs = -Infinity;
  readonly #kept = new Map<string, string>();

  constructor(deps: WatchesDeps, onChange: () => void) {
    this.#deps = deps;
    this.#onChange = onChange;
  }

  stop(): void {
    for (const watch of this.#watches.values()) watch.stop();
  }

  /** How many resources are followed, how many of them right now, and whether each one that must be is. */
  get coverage(): Coverage {
    const watches = [...this.#watches.values()];
    const served = watches.filter((watch) => this.#isServed(watch));
    return {
      watched: watches.length,
      synced: watches.filter((watch) => watch.isSynced).length,
      isComplete: this.#isWatchingAll && served.every((watch) => watch.isSynced),
      sinceMs: Math.max(0, ...watches.map(({ sinceMs }) => sinceMs).filter(Number.isFinite)),
      lastContactMs: Math.min(...served.map(({ lastContactMs }) => lastContactMs)),
    };
  }

  get followed(): readonly ApiResource[] {
    return [...this.#watches.values()].map(({ resource }) => resource);
  }

  kindOf(group: string, resource: string): ApiResource | undefined {
    return this.#resources.find((known) => known.group === group && known.resource === resource);
  }

  /** Undefined if the API server does not serve the kind, or if this observer may not read it. With access to one namespace, it reads nodes and what is in that namespace. */
  resourceOf(apiVersion: string, kind: string): ApiResource | undefined {
    const isReadable = soleNamespace(this.#deps.namespaces?.()) === undefined;
    return this.#resources.find(
      (known) =>
        (isReadable || known.namespaced || kind === 'Node') &&
        known.kind === kind &&
        (known.group === '' ? '' : `${known.group}/`) + known.version === apiVersion,
    );
  }

  /** The watch of exactly this served version. */
  get(name: ServedName): ResourceWatch | undefined {
    return this.#watches.get(keyOf(name));
  }

  /** A watch of this resource, of the given version if there is one. */
  closest({ group, version, resource }: ServedName): ResourceWatch | undefined {
    const watches = [...this.#watches.values()].filter(
      ({ resource: followed }) => followed.group === group && followed.resource === resource,
    );
    return watches.find((watch) => watch.resource.version === version) ?? watches[0];
  }

  /**
   * Starts the missing watches, before any change of these resources is decided, and stops those that are not needed any
   * more. `awaited`: changes that wait for their outcome.
   */
  async follow(awaited: readonly ChangeAttributes[]): Promise<void> {
    if (this.#deps.attestContext() === undefined) return;
    if (this.#deps.now() - this.#discoveredMs > discoverIntervalMs) {
      this.#resources = await discoverResources(this.#deps.http);
      this.#served = new Set(this.#resources.map(keyOf));
      this.#discoveredMs = this.#deps.now();
    }
    const pending = new Set(awaited.map(keyOf));
    const governedIn = this.#deps.governing();
    const namespaces = this.#deps.namespaces?.();
    const isWholeCluster = namespaces === undefined;
    // The gate covers a further namespace, whose objects the running watches have skipped.
    if (namespaces?.length !== this.#namespaceCount) for (const [key, watch] of this.#watches) this.#stop(key, watch);
    this.#namespaceCount = namespaces?.length;
    const wanted = new Set<string>();
    for (const resource of this.#resources) {
      const key = keyOf(resource);
      const compared = governedIn(resource);
      const isNeeded = pending.has(key) || compared.length > 0 || this.#isKept(key, resource);
      if (!isNeeded || !(resource.namespaced || isWholeCluster)) continue;
      wanted.add(key);
      if (!this.#watches.has(key)) this.#start(key, resource, compared.length > 0 ? compared : ['*']);
      this.#watches.get(key)?.compare(compared);
    }
    for (const [key, watch] of this.#watches) if (!wanted.has(key) && this.#isOver(watch)) this.#stop(key, watch);
    this.#isWatchingAll = true;
  }

  #isServed({ resource }: ResourceWatch): boolean {
    return this.#served.has(keyOf(resource));
  }

  /** Whether this watch, which no policy needs, has nothing more to show. */
  #isOver(watch: ResourceWatch): boolean {
    const { sink } = this.#deps;
    // A change that was seen before may still wait for its comparison.
    const isEnded = this.#isServed(watch)
      ? sink?.isReported(watch.resource) !== false
      : performance.now() - watch.lastContactMs > goneAfterMs;
    return isEnded && sink?.hasProblem(watch.resource) !== true;
  }

  /**
   * Whether a resource stays watched without a policy. Changes for which the API server calls no webhook have no record:
   * under the next policy, those made in the meantime would look like changes that avoided it.
   */
  #isKept(key: string, { group }: ApiResource): boolean {
    return isObservedOnly(group) && (this.#watches.has(key) || this.#deps.positions?.load(key) !== undefined);
  }

  #stop(key: string, watch: ResourceWatch): void {
    watch.stop();
    this.#watches.delete(key);
    if (this.closest(watch.resource) === undefined) this.#deps.sink?.stopped(watch.resource);
  }

  #start(key: string, resource: ApiResource, compared: readonly string[]): void {
    const { http, namespaces, sink, positions, now, warn } = this.#deps;
    const watch = new ResourceWatch(resource, {
      http,
      contentOf: (of, object) => this.#contentOf(of, object),
      onChange: this.#onChange,
      sink,
      compared,
      position: positions?.load(key),
      namespace: soleNamespace(namespaces?.()),
      limitLists: (list) => this.#limitLists(list),
      now,
      warn,
    });
    this.#watches.set(key, watch);
    watch.start();
  }

  async #limitLists(list: () => Promise<void>): Promise<void> {
    if (this.#lists === listConcurrency) await new Promise<void>((resolve) => this.#waitingLists.push(resolve));
    else this.#lists += 1;
    try {
      await list();
    } finally {
      const next = this.#waitingLists.shift();
      if (next === undefined) this.#lists -= 1;
      else next();
    }
  }

  /** Positions do not go beyond versions that still wait to be judged or reported: the next process reads these again. */
  keepPositions(): void {
    const nowMs = this.#deps.now();
    if (nowMs - this.#keptMs < keepIntervalMs) return;
    this.#keptMs = nowMs;
    for (const [key, watch] of this.#watches) {
      const { position } = watch;
      if (!watch.isSynced || position === undefined || this.#kept.get(key) === position.resourceVersion) continue;
      if (this.#deps.sink?.isReported(watch.resource) === false) continue;
      this.#kept.set(key, position.resourceVersion);
      this.#deps.positions?.save(key, position);
    }
  }

  /** Forgets deleted objects, except those that are still needed. */
  prune(isAwaited: (uid: string) => boolean): void {
    const nowMs = this.#deps.now();
    if (nowMs - this.#prunedMs < pruneIntervalMs) return;
    this.#prunedMs = nowMs;
    for (const { history } of this.#watches.values()) history.prune(isAwaited, nowMs);
  }

  /** Hash of the object as an admission request of it would be digested. */
  #contentOf(resource: ApiResource, object: JsonObject): string | null {
    const context = this.#deps.attestContext();
    if (context === undefined) return null;
    const normal = normalisedOrNull(resource, object, 'UPDATE', context);
    return normal === null ? null : contentHash(normal, context);
  }
}

function keyOf({ group, version, resource }: ServedName): string {
  return `${group}/${version}/${resource}`;
}
