import { matchesAnyGlob } from '../../governance/pattern.ts';
import type { ApiResource } from '../../kube/discovery.ts';
import { revisionOf } from '../../kube/resource-version.ts';
import { ResourceWatch, type SharedWatchDeps, type WatchPosition } from './resource-watch.ts';
import { ALL_NAMESPACES } from './watch-plan.ts';

/** Where each watch resumes after a restart. */
export interface WatchPositions {
  readonly load: (key: string) => WatchPosition | undefined;
  readonly save: (key: string, position: WatchPosition) => void;
  readonly delete: (key: string) => void;
  /** The scopes below the key of a watch of all that have a position. */
  readonly namespacesOf: (key: string) => readonly string[];
}

export type ServedName = Pick<ApiResource, 'group' | 'version' | 'resource'>;

/** Names a watch, and its stored position. */
export function watchKey({ group, version, resource }: ServedName, scope = ALL_NAMESPACES): string {
  return `${group}/${version}/${resource}${scope === ALL_NAMESPACES ? '' : `/${scope}`}`;
}

const revisionAt = (position?: WatchPosition): bigint => revisionOf(position?.resourceVersion ?? '') ?? -1n;

/** The watches of one served version of a resource. Exactly one of them hands a namespace to the sink. */
export class ScopedWatches {
  readonly resource: ApiResource;
  readonly #deps: SharedWatchDeps;
  readonly #positions: WatchPositions | undefined;
  readonly #byScope = new Map<string, ResourceWatch>();
  readonly #savedVersions = new WeakMap<ResourceWatch, string>();

  constructor(resource: ApiResource, deps: SharedWatchDeps, positions?: WatchPositions) {
    this.resource = resource;
    this.#deps = deps;
    this.#positions = positions;
  }

  get all(): readonly ResourceWatch[] {
    return [...this.#byScope.values()];
  }

  /** The watch that sees every version in this namespace. */
  of(namespace: string): ResourceWatch | undefined {
    return this.#byScope.get(namespace) ?? this.#byScope.get(ALL_NAMESPACES);
  }

  /** Starts the watches of a plan. Returns false if one cannot compare its namespaces yet: the caller must repeat it. */
  start(plan: ReadonlyMap<string, readonly string[]>): boolean {
    const missing = [...plan].filter(([scope]) => !this.#byScope.has(scope));
    for (const [scope, compared] of missing) this.#start(scope, compared);
    // A namespace that is governed later must not start from there.
    if (missing.length > 0 && !this.#byScope.has(ALL_NAMESPACES)) this.#positions?.delete(watchKey(this.resource));
    return [...plan].map(([scope, compared]) => this.#byScope.get(scope)?.compare(compared)).every(Boolean);
  }

  /** Whether it may stop. Otherwise the watch of all would take over its namespace without having listed it. */
  mayStop({ scope }: ResourceWatch): boolean {
    return scope === ALL_NAMESPACES || this.#byScope.get(ALL_NAMESPACES)?.compares(scope) !== true;
  }

  remove(watch: ResourceWatch): void {
    watch.stop();
    this.#byScope.delete(watch.scope);
  }

  /** A position never passes a version that waits to be judged or reported: the next process must read it again. */
  savePositions(): void {
    const { all } = this;
    for (const watch of all) {
      const { scope, comparedPosition: position } = watch;
      if (position === undefined || this.#savedVersions.get(watch) === position.resourceVersion) continue;
      // After a restart, the watch of all may read the other scopes too.
      const covered = scope === ALL_NAMESPACES ? all : [watch];
      if (!covered.every((one) => one.isComparing && this.#deps.sink?.isReported(this.resource, one.scope) !== false))
        continue;
      this.#savedVersions.set(watch, position.resourceVersion);
      this.#positions?.save(watchKey(this.resource, scope), position);
    }
  }

  #start(scope: string, compared: readonly string[]): void {
    if (scope === ALL_NAMESPACES) this.#mergePositions(compared);
    const watch = new ResourceWatch(this.resource, {
      ...this.#deps,
      scope,
      compared,
      position: this.#startPosition(scope),
      hasOwnWatch: (namespace) => namespace !== scope && this.#byScope.has(namespace),
    });
    this.#byScope.set(scope, watch);
    watch.start();
  }

  /** The policies may have changed while this node was away. Then the watch of all continues for the namespaces that had their own. */
  #mergePositions(compared: readonly string[]): void {
    const positions = this.#positions;
    if (positions === undefined) return;
    const key = watchKey(this.resource);
    const left = positions.namespacesOf(key).filter((namespace) => !this.#byScope.has(namespace));
    const taken = left
      .filter((namespace) => matchesAnyGlob(compared, namespace))
      .flatMap((namespace) => positions.load(watchKey(this.resource, namespace)) ?? []);
    const [oldest] = taken.toSorted((a, b) => Number(revisionAt(a) - revisionAt(b)));
    if (oldest !== undefined && positions.load(key) === undefined)
      positions.save(key, { ...oldest, sinceMs: Math.max(...taken.map(({ sinceMs }) => sinceMs)) });
    for (const namespace of left) positions.delete(watchKey(this.resource, namespace));
  }

  /** A namespace that gets its own watch continues where the watch of all was, also that of an earlier process. */
  #startPosition(scope: string): WatchPosition | undefined {
    const key = watchKey(this.resource, scope);
    const [own, ofAll] = [this.#positions?.load(key), this.#positions?.load(watchKey(this.resource))];
    const isInherited = ofAll !== undefined && revisionAt(ofAll) > revisionAt(own);
    if (isInherited) this.#positions?.save(key, ofAll);
    return this.#byScope.get(ALL_NAMESPACES)?.comparedPosition ?? (isInherited ? ofAll : own);
  }
}
