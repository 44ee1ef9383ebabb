import { isObservedOnly, soleNamespace, withHiddenPasswords, type AttestContext } from '../../change/index.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import type { JsonObject } from '../../types/json.ts';
import { discoverResources } from '../../kube/discovery.ts';
import type { KubeHttp } from '../../kube/kube-http.ts';
import { contentHash, normalisedOrNull } from './normalised-object.ts';
import type { ResourceWatch, SharedWatchDeps } from './resource-watch.ts';
import { ScopedWatches, watchKey, type ServedName, type WatchPositions } from './scoped-watches.ts';
import { ALL_NAMESPACES, planWatches, type WatchNeeds } from './watch-plan.ts';
import type { GovernedIn } from '../governed-resources.ts';
import type { ApiResource } from '../../kube/discovery.ts';

/** Looking at all watches and deleted objects after each block would be a waste. */
const MAINTAIN_INTERVAL_MS = 1_000;
const discoverIntervalMs = 30_000;
/** An API server that has just started does not list all its resources yet. So only the watch of a resource that is not listed and does not answer for this long is over. */
const goneAfterMs = 60_000;
/** Number of lists read at the same time, because each is in memory while it is read. */
const listConcurrency = 8;

type Place = ServedName & { readonly namespace: string };

export interface WatchesDeps extends Pick<SharedWatchDeps, 'sink' | 'memory' | 'now' | 'warn'> {
  readonly http: KubeHttp;
  readonly attestContext: () => AttestContext | undefined;
  /** The same function until its answers change. */
  readonly governing: () => GovernedIn;
  /** The only ones that the gate covers; absent or undefined: the whole cluster. */
  readonly namespaces?: () => readonly string[] | undefined;
  readonly positions?: WatchPositions;
}

export interface Coverage {
  /** Served versions of resources, and those of them that are being compared in all their namespaces. */
  readonly watched: number;
  readonly synced: number;
  /** All required resources are watched now. */
  readonly isComplete: boolean;
  /** Since when all of them have been watched without a gap; 0 if there is no watch. */
  readonly sinceMs: number;
  /** The oldest `ResourceWatch.lastContactMs` of all watches; infinite without a watch. */
  readonly lastContactMs: number;
}

/** Watches what a policy governs, in each served version, and wherever a change waits for its outcome. */
export class GovernedWatches {
  readonly #deps: WatchesDeps;
  readonly #shared: SharedWatchDeps;
  readonly #watches = new Map<string, ScopedWatches>();
  /** Resources whose watches are just those that the policies need. Planning all after each block would be slow. */
  readonly #settled = new Set<ApiResource>();
  #governedIn: GovernedIn | undefined;
  #resources: readonly ApiResource[] = [];
  #served: ReadonlySet<string> = new Set();
  /** True when each governed resource has its watch. */
  #isWatchingAll = false;
  #lists = 0;
  readonly #waitingLists: (() => void)[] = [];
  #namespaceCount: number | undefined;
  #discoveredMs = -Infinity;
  #maintainedMs = -Infinity;
  #isStopped = false;

  constructor(deps: WatchesDeps, onChange: () => void) {
    this.#deps = deps;
    this.#shared = {
      ...deps,
      onChange,
      contentOf: (resource, object) => this.#contentOf(resource, object),
      limitLists: (list) => this.#limitLists(list),
    };
  }

  stop(): void {
    this.#isStopped = true;
    for (const watch of this.#all) watch.stop();
  }

  get #all(): readonly ResourceWatch[] {
    return [...this.#watches.values()].flatMap(({ all }) => all);
  }

  get coverage(): Coverage {
    let [synced, isComplete, sinceMs, lastContactMs] = [0, this.#isWatchingAll, 0, Infinity];
    for (const [key, { all }] of this.#watches) {
      const isServed = this.#served.has(key);
      if (all.every((watch) => watch.isComparing)) synced += 1;
      else if (isServed) isComplete = false;
      for (const watch of all) {
        if (Number.isFinite(watch.sinceMs)) sinceMs = Math.max(sinceMs, watch.sinceMs);
        if (isServed) lastContactMs = Math.min(lastContactMs, watch.lastContactMs);
      }
    }
    return { watched: this.#watches.size, synced, isComplete, sinceMs, lastContactMs };
  }

  /** False until the kinds of the cluster are known, and the watches have started. */
  get isPlanned(): boolean {
    return this.#isWatchingAll;
  }

  /** What is not compared with the log for lack of memory, for people. */
  get overBudget(): readonly string[] {
    const titles = this.#all
      .filter((watch) => watch.isOverBudget)
      .map(({ resource: { resource }, scope }) => (scope === ALL_NAMESPACES ? resource : `${resource} in ${scope}`));
    return [...new Set(titles)];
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

  /** The watch that reads this namespace in exactly this served version. */
  get(place: Place): ResourceWatch | undefined {
    return this.#watches.get(watchKey(place))?.of(place.namespace);
  }

  /** A watch that reads this namespace, in the given version if there is one. */
  closest(place: Place): ResourceWatch | undefined {
    return this.get(place) ?? this.#versionsOf(place).flatMap((scoped) => scoped.of(place.namespace) ?? [])[0];
  }

  /** The watches of a resource, in all versions and scopes. */
  allOf(name: Omit<ServedName, 'version'>): readonly ResourceWatch[] {
    return this.#versionsOf(name).flatMap(({ all }) => all);
  }

  #versionsOf({ group, resource }: Omit<ServedName, 'version'>): readonly ScopedWatches[] {
    return [...this.#watches.values()].filter(
      (one) => one.resource.group === group && one.resource.resource === resource,
    );
  }

  /**
   * Starts the missing watches, before any change of these resources is decided, and stops those that are not needed any
   * more. `awaited`: changes that wait for their outcome.
   */
  async follow(awaited: readonly ChangeAttributes[]): Promise<void> {
    if (this.#deps.attestContext() === undefined) return;
    if (this.#deps.now() - this.#discoveredMs > discoverIntervalMs) {
      this.#resources = await discoverResources(this.#deps.http);
      this.#served = new Set(this.#resources.map((resource) => watchKey(resource)));
      this.#discoveredMs = this.#deps.now();
      this.#settled.clear();
    }
    if (this.#isStopped) return;
    const [governedIn, gated] = [this.#deps.governing(), this.#deps.namespaces?.()];
    // The gate covers a further namespace, whose objects the sink has skipped.
    const isGateChanged = gated?.length !== this.#namespaceCount;
    if (isGateChanged) for (const watch of this.#all) this.#remove(watch);
    if (isGateChanged || governedIn !== this.#governedIn) this.#settled.clear();
    [this.#governedIn, this.#namespaceCount] = [governedIn, gated?.length];
    const pending = Map.groupBy(awaited, (change) => watchKey(change));
    for (const resource of this.#resources) {
      const changes = pending.size === 0 ? undefined : pending.get(watchKey(resource));
      if (changes === undefined && this.#settled.has(resource)) continue;
      const namespaces = [...new Set(changes?.map(({ namespace }) => namespace))];
      const isPlanned = this.#follow(resource, { governed: governedIn(resource), gated, awaited: namespaces });
      if (isPlanned && changes === undefined) this.#settled.add(resource);
      else this.#settled.delete(resource);
    }
    for (const [key, scoped] of this.#watches)
      if (!this.#served.has(key)) for (const watch of scoped.all) this.#endIfOver(scoped, watch);
    this.#isWatchingAll = true;
  }

  /** Returns whether the resource has exactly the watches of its plan. */
  #follow(resource: ApiResource, needs: Omit<WatchNeeds, 'running'>): boolean {
    const key = watchKey(resource);
    const scoped = this.#watches.get(key) ?? new ScopedWatches(resource, this.#shared, this.#deps.positions);
    const governed = needs.governed.length === 0 && this.#isKept(key, resource) ? ['*'] : needs.governed;
    const plan = planWatches(resource, { ...needs, governed, running: scoped.all.map(({ scope }) => scope) });
    if (plan.size > 0) this.#watches.set(key, scoped);
    const isStarted = scoped.start(plan);
    for (const watch of scoped.all) if (!plan.has(watch.scope)) this.#endIfOver(scoped, watch);
    return isStarted && scoped.all.length === plan.size;
  }

  /** Ends a watch that no policy needs, once it has nothing more to show. */
  #endIfOver(scoped: ScopedWatches, watch: ResourceWatch): void {
    const { sink, positions } = this.#deps;
    const { resource, scope } = watch;
    if (!scoped.mayStop(watch)) return;
    // A change that was seen before may still wait for its comparison.
    const isEnded = this.#served.has(watchKey(resource))
      ? sink?.isReported(resource, scope) !== false
      : performance.now() - watch.lastContactMs > goneAfterMs;
    if (!isEnded || sink?.hasProblem(resource, scope) === true) return;
    this.#remove(watch);
    // Under a later policy, a watch from there would judge the time without one.
    if (resource.namespaced) positions?.delete(watchKey(resource, scope));
  }

  /**
   * Whether a resource stays watched without a policy. Changes for which the API server calls no webhook have no record:
   * under the next policy, those made in the meantime would look like changes that avoided it.
   */
  #isKept(key: string, { group }: ApiResource): boolean {
    return isObservedOnly(group) && (this.#watches.has(key) || this.#deps.positions?.load(key) !== undefined);
  }

  #remove(watch: ResourceWatch): void {
    const { resource, scope } = watch;
    const scoped = this.#watches.get(watchKey(resource));
    scoped?.remove(watch);
    if (scoped?.all.length === 0) this.#watches.delete(watchKey(resource));
    const versions = this.#versionsOf(resource);
    this.#deps.sink?.stopped(resource, scope, (namespace) =>
      versions.some((one) => one.of(namespace)?.compares(namespace)),
    );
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

  /** Saves positions, forgets deleted objects that are not awaited, and resumes what fits in memory again. */
  maintain(isAwaited: (uid: string) => boolean): void {
    const nowMs = this.#deps.now();
    if (this.#isStopped || nowMs - this.#maintainedMs < MAINTAIN_INTERVAL_MS) return;
    this.#maintainedMs = nowMs;
    for (const scoped of this.#watches.values()) scoped.savePositions();
    const all = this.#all;
    for (const { history } of all) history.prune(isAwaited, nowMs);
    // One at a time: two that fit alone could make each other fail for ever.
    if (this.#lists === 0) all.some((watch) => watch.resumeComparing());
  }

  /** Hash of the object as an admission request of it would be digested. */
  #contentOf(resource: ApiResource, object: JsonObject): string | null {
    const context = this.#deps.attestContext();
    if (context === undefined) return null;
    const normal = normalisedOrNull(resource, object, 'UPDATE', context);
    return normal === null ? null : contentHash(withHiddenPasswords(normal, context), context);
  }
}
