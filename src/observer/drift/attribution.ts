import { isGated, isObservedOnly, isTerminating, textAt } from '../../change/index.ts';
import { matchesAnyGlob } from '../../governance/pattern.ts';
import type { FoundObject, FoundSnapshots } from '../../modules/findings/types.ts';
import type { JsonObject } from '../../types/json.ts';
import type { StartVerdict } from './api-server-starts.ts';
import { isBootstrapVersion } from './bootstrap-versions.ts';
import type { Bypasses } from './bypasses.ts';
import { FollowedObjects, keyOf, REMEMBERED_MS } from './followed-objects.ts';
import { contentToRatify } from './found-content.ts';
import { FoundObjects } from './found-objects.ts';
import { isSound } from './judge.ts';
import type { KnownObjects } from '../vanished/known-objects.ts';
import type { MissingObject } from '../vanished/missing-object.ts';
import { ReadProgress } from './read-progress.ts';
import { RecentKeys } from '../recent-keys.ts';
import { Rounds } from '../rounds.ts';
import { revisionOf } from '../../kube/resource-version.ts';
import type { ObjectSink } from '../watch/resource-watch.ts';
import { ALL_NAMESPACES } from '../watch/watch-plan.ts';
import type { ApiResource } from '../../kube/discovery.ts';
import {
  nameKey,
  type TrackedObject,
  uidOf,
  type FoundAt,
  type ObjectName,
  type ObjectVersion,
  type Sighting,
  wasTerminating,
  type WatchedObject,
} from './tracked-object.ts';
import { VersionJudge, type Settled, type VersionDeps } from './version-judge.ts';

interface Deps extends Omit<VersionDeps, 'known' | 'lastJudged'> {
  /** The only ones that the gate covers; undefined: the whole cluster. */
  readonly namespaces: () => readonly string[] | undefined;
  /**
   * Objects that have not changed since this resourceVersion are accepted. Undefined while the chain expects no webhook.
   */
  readonly acceptedThrough: (uid?: string) => bigint | undefined;
  /** Whether the start of an API server explains a write of its built-in objects; never, unless given. */
  readonly startVerdict?: (found: FoundAt) => StartVerdict;
  readonly bypasses?: Bypasses;
  readonly inventory?: Pick<KnownObjects, 'saw' | 'forget'>;
  /** There is something to report. */
  readonly onFound?: () => void;
}

/**
 * Compares every version of every followed object with the log. Each must have a record that admitted exactly it, or be
 * something that the control plane writes under an exclusion; anything else is found. A version that was seen as it
 * came must also follow the version that its record was admitted against, so that nothing old can be written again. An
 * observer that is behind the log reports nothing: it first executes everything that was decided when it saw the object.
 */
export class Attribution implements ObjectSink {
  readonly #deps: Deps;
  readonly #judge: VersionJudge;
  readonly #rounds: Rounds<[key: string, tracked: TrackedObject]>;
  readonly #followed = new FollowedObjects();
  readonly #found: FoundObjects;
  /** Names of objects with findings. */
  readonly #named = new RecentKeys(REMEMBERED_MS);
  readonly #progress = new ReadProgress();
  /** Time of the last complete list. */
  #listedMs = -Infinity;
  #watchChanges = 0;
  #compared = 0;
  #uncompared = 0;

  constructor(deps: Deps) {
    const lastJudged = (uid: string): WatchedObject | undefined =>
      this.#followed.uids.get(uid)?.base?.values().next().value;
    this.#deps = deps;
    this.#judge = new VersionJudge({ ...deps, known: (uid) => this.#followed.known(uid), lastJudged }, this.#progress);
    this.#found = new FoundObjects((uid) => deps.acceptedThrough(uid) ?? 0n, deps.startVerdict);
    this.#rounds = new Rounds({
      begin: () => {
        if (deps.acceptedThrough() === undefined || deps.context() === undefined) return undefined;
        this.#judge.beginRound();
        return [...this.#followed.busy];
      },
      work: (next) => this.#work(...next),
      // The next call of `evaluate` reports an error.
      onEnd: () => void this.#judge.catchUp(() => this.evaluate().catch(() => undefined)),
      now: () => deps.now(),
    });
  }

  /** `compared` counts versions, `uncompared` those of which only the existence of a record could be checked. */
  get counts(): { readonly compared: number; readonly uncompared: number; readonly followed: number } {
    return { compared: this.#compared, uncompared: this.#uncompared, followed: this.#followed.objects.size };
  }

  /** Why an object could not be judged in the last round, if the reason is an error in this binary; otherwise empty. The object still waits. */
  get defect(): string {
    return this.#rounds.defect;
  }

  /** Counts the events after which an object may have gone without a watch showing it. */
  get watchChanges(): number {
    return this.#watchChanges;
  }

  /** Whether a watch has shown the object, or its deletion is being judged or reported. */
  knows(uid: string): boolean {
    return this.#followed.uids.has(uid) || this.#found.hasDeletion(uid);
  }

  hasSeenGo(uid: string): boolean {
    return this.#followed.gone.has(uid);
  }

  followedNames(): Set<string> {
    return new Set(this.#followed.objects.values().map(({ name }) => nameKey(name)));
  }

  /** The object should exist, and did not at this version of the cluster. */
  missing(resource: ApiResource, found: MissingObject, clusterVersion: bigint): void {
    const { namespace, name, uid, resourceVersion, ownerReferences, reportedAs } = found;
    if (this.#found.hasDeletion(uid)) return;
    const object = {
      metadata: { name, ...(resource.namespaced && { namespace }), uid, resourceVersion, ownerReferences },
    };
    const isUnseen = !this.#followed.uids.has(uid);
    const tracked = this.#followed.track(resource, object);
    if (isUnseen) tracked.accept({ resource, object }, 0n);
    this.#listedMs = this.#deps.now();
    tracked.vanished(clusterVersion, this.#listedMs, { reportedAs, isUnseen });
    if (tracked.waiting.length > 0) this.#followed.busy.set(keyOf(resource, uid), tracked);
  }

  /** Each problem, oldest first, with the version of the cluster up to which a vote must accept objects to accept it. */
  problemVersions(): ReadonlyMap<FoundObject, bigint> {
    return new Map(this.#found.all().map(({ object, at }) => [object, at]));
  }

  /** The oldest version that still waits to be judged. */
  get oldestWaiting(): bigint | undefined {
    return this.#followed.oldestWaiting;
  }

  /** True once everything from the first lists has been judged. */
  get isComplete(): boolean {
    return this.hasJudged(this.#listedMs);
  }

  /**
   * Whether everything that was seen until then, and everything that lists showed, has been judged. Later changes do
   * not count: on a busy cluster something always waits.
   */
  hasJudged(untilMs: number): boolean {
    const until = Math.max(untilMs, this.#listedMs);
    return ![...this.#followed.busy.values()].some(({ waiting }) => waiting.some(({ seenMs }) => seenMs <= until));
  }

  /**
   * Whether this observer would have found the problem of an object that others name: it has read the resource that far, and no version of the object
   * waits.
   */
  hasReached({ uid, resourceVersion, ...place }: Omit<FoundObject, 'reason'>): boolean {
    const followed = this.#progress.versionsOf(place);
    // This observer does not watch the resource there, so nothing more will be seen of it.
    if (followed === undefined) return true;
    // Other organisations write this field, so it may not be a version: then there is nothing to wait for.
    const named = revisionOf(resourceVersion);
    if (named === undefined) return true;
    const isRead = followed > 0 && this.#progress.isReadTo(place, named);
    const tracked = this.#followed.uids.get(uid);
    return isRead && (tracked?.waiting.length ?? 0) === 0 && !this.#found.isPending(tracked?.problem);
  }

  /** Whether a recent finding names an object with this name. */
  isNamed(name: ObjectName): boolean {
    return this.#named.has(nameKey(name));
  }

  /** Current problems, and past ones that were not reported yet, oldest first. */
  problems(): readonly FoundObject[] {
    return this.#found.all().map(({ object }) => object);
  }

  /** The times when this problem was seen and found; only for problems that are not ratified and may still have to be reported. */
  timesOf(object: FoundObject): Pick<FoundAt, 'seenMs' | 'behindMs' | 'foundMs'> | undefined {
    return this.#found.get(object);
  }

  reported(objects: readonly FoundObject[]): void {
    this.#found.reported(objects);
    for (const { uid, reason } of objects) if (reason === 'deleted') this.#deps.inventory?.forget(uid);
  }

  listed(
    resource: ApiResource,
    objects: readonly JsonObject[],
    listVersion: bigint,
    namespaces: readonly string[] = ['*'],
    scope = ALL_NAMESPACES,
  ): void {
    this.#deps.older?.listed(resource, objects, namespaces);
    this.#progress.listed(resource, scope, listVersion);
    this.#watchChanges += 1;
    this.#listedMs = this.#deps.now();
    const isNew = isObservedOnly(resource.group) && this.#deps.observed.baseline.load(resource) === undefined;
    if (isNew) this.#deps.observed.baseline.begin(resource);
    const there = new Set<string>();
    for (const object of objects) {
      there.add(keyOf(resource, uidOf(object)));
      // Before the resource was governed, nobody had to approve it, and no webhook was called for it.
      const isOld = isNew && !this.#deps.observed.isFound(uidOf(object));
      this.#saw(resource, object, { content: null, isDeleted: false, isComplete: false, isOld });
    }
    for (const [key, tracked] of this.#followed.objects) {
      if (!this.#progress.isIn(resource, scope, tracked.name) || there.has(key)) continue;
      if (resource.namespaced && !matchesAnyGlob(namespaces, tracked.name.namespace)) continue;
      tracked.vanished(listVersion, this.#deps.now());
      if (tracked.waiting.length > 0) this.#followed.busy.set(key, tracked);
    }
  }

  changed(resource: ApiResource, object: JsonObject, isDeleted: boolean, content: string | null): void {
    const scope = this.#progress.scopeOf(resource, textAt(object, 'metadata', 'namespace'));
    this.#progress.readTo(resource, scope, revisionOf(textAt(object, 'metadata', 'resourceVersion')) ?? -1n);
    this.#saw(resource, object, { content, isDeleted, isComplete: true, isOld: false });
  }

  willWatch(resource: ApiResource, scope = ALL_NAMESPACES): void {
    this.#progress.expect(resource, scope);
    const baseline = isObservedOnly(resource.group) ? this.#deps.observed.baseline.load(resource) : undefined;
    for (const object of baseline ?? []) {
      const resourceVersion = revisionOf(textAt(object, 'metadata', 'resourceVersion')) ?? -1n;
      this.#followed.track(resource, object).accept({ resource, object }, resourceVersion);
    }
  }

  readTo(resource: ApiResource, resourceVersion: bigint, scope = ALL_NAMESPACES): void {
    this.#progress.readTo(resource, scope, resourceVersion);
  }

  interrupted(resource: ApiResource, scope = ALL_NAMESPACES): void {
    this.#progress.interrupted(resource, scope);
    this.#watchChanges += 1;
  }

  hasProblem(resource: ApiResource, scope = ALL_NAMESPACES): boolean {
    return this.problems().some((object) => this.#progress.isIn(resource, scope, object));
  }

  /** Forgets the objects that no watch follows any more, as a restart would. */
  stopped(resource: ApiResource, scope = ALL_NAMESPACES, isCompared?: (namespace: string) => boolean): void {
    const isLeft = (name: ObjectName): boolean =>
      this.#progress.isIn(resource, scope, name) && !isCompared?.(name.namespace);
    for (const [key, tracked] of this.#followed.objects) if (isLeft(tracked.name)) this.#forget(key, tracked);
    this.#found.dropPending(isLeft);
    this.#progress.stopped(resource, scope);
  }

  isReported(resource: ApiResource, scope: string): boolean {
    const isIn = (name: ObjectName): boolean => this.#progress.isIn(resource, scope, name);
    return !this.#followed.busy.values().some(({ name }) => isIn(name)) && !this.#found.hasUnreported(isIn);
  }

  #saw(resource: ApiResource, object: JsonObject, state: Omit<Sighting, 'isOnlyVersion' | 'nowMs'>): void {
    const uid = uidOf(object);
    const resourceVersion = revisionOf(textAt(object, 'metadata', 'resourceVersion'));
    if (uid === '' || resourceVersion === undefined) return;
    const { group, resource: plural } = resource;
    const namespace = textAt(object, 'metadata', 'namespace');
    if (!isGated(this.#deps.namespaces(), { group, resource: plural, namespace })) return;
    // The watch of another served version can lag: what it shows of an object that has gone is no creation.
    const isPast = !this.#followed.uids.has(uid) && resourceVersion <= (this.#followed.gone.get(uid) ?? -1n);
    const isComplete = state.isComplete && !isPast;
    const tracked = this.#followed.track(resource, object);
    const isOnlyVersion = (this.#progress.versionsOf(tracked.name) ?? 0) <= 1;
    tracked.saw(
      resourceVersion,
      { resource, object },
      { ...state, isComplete, isOnlyVersion, nowMs: this.#deps.now() },
    );
    if (tracked.waiting.length === 0) return;
    this.#followed.busy.set(keyOf(resource, uid), tracked);
    if (!state.isDeleted && !isPast && !isTerminating(object)) this.#deps.inventory?.saw({ resource, object });
  }

  /** An object that had no problem has lacked a record since this version of the cluster. The caller repeats this while it is so. */
  reject(uid: string, resourceVersion: bigint, lastAccepted: JsonObject | null): void {
    const tracked = this.#followed.uids.get(uid);
    const shown = tracked?.base?.values().next().value;
    if (tracked === undefined || shown === undefined || tracked.problem !== undefined || tracked.waiting.length > 0)
      return;
    const seen = { previous: null, isNew: false, isDeleted: false, isOld: false, seenMs: this.#deps.now() };
    const version = { ...seen, resourceVersion, objects: new Map(tracked.base) };
    this.#settle(keyOf(shown.resource, uid), tracked, version, 'no-record');
    // So that restoring that content is a repair; without one, its deletion.
    tracked.baseline = lastAccepted
      ? new Map([[shown.resource.version, { ...shown, object: lastAccepted }]])
      : undefined;
  }

  /** Judges the waiting versions. Versions without an answer yet stay in the queue. */
  evaluate(): Promise<void> {
    return this.#rounds.run();
  }

  close(): void {
    this.#rounds.close();
  }

  async #work(key: string, tracked: TrackedObject): Promise<void> {
    if (this.#followed.objects.get(key) !== tracked) return;
    const accepted = this.#deps.acceptedThrough(tracked.uid);
    if (accepted === undefined) return;
    // A vote has accepted what was found: from now on the object has to stay like that.
    if (tracked.problem !== undefined && tracked.problem.at <= accepted) tracked.baseline = tracked.base;
    for (let version = tracked.waiting[0]; version !== undefined; version = tracked.waiting[0]) {
      const judgement =
        version.resourceVersion <= accepted
          ? this.#judge.accept(tracked, version)
          : await this.#verdict(tracked, version);
      if (judgement === 'wait') return;
      const snapshots = isSound(judgement) ? undefined : await this.#deps.bypasses?.add(tracked, version, judgement);
      if (this.#followed.objects.get(key) !== tracked) return;
      tracked.waiting = tracked.waiting.filter((other) => other !== version);
      this.#settle(key, tracked, version, judgement, snapshots);
    }
    if (this.#followed.busy.get(key) === tracked && tracked.waiting.length === 0) this.#followed.busy.delete(key);
  }

  /** A recorded write that keeps bypassed content keeps the problem too. After a restart, it is found again. */
  async #verdict(tracked: TrackedObject, version: ObjectVersion): Promise<'wait' | Settled> {
    const judgement = await this.#judge.verdict(tracked, version);
    if (judgement === 'wait' || !isSound(judgement)) return judgement;
    const { bypasses, listed } = this.#deps;
    if (bypasses === undefined || !(await bypasses.remainsIn(tracked, version))) return judgement;
    if (tracked.problem !== undefined) return 'derived';
    const foundAt = bypasses.revisionOf(tracked.uid);
    if (foundAt !== undefined && listed?.has(tracked.uid, foundAt) === true) version.listedAt = foundAt;
    return 'other-content';
  }

  #settle(
    key: string,
    tracked: TrackedObject,
    version: ObjectVersion,
    judgement: Settled,
    snapshots?: FoundSnapshots,
  ): void {
    this.#compared += 1;
    if (judgement === 'uncompared') this.#uncompared += 1;
    const isFound = !isSound(judgement);
    // A version that follows from a wrong one is wrong too, but is not reported again.
    const stays = judgement === 'derived' && !version.isDeleted && !this.#isAccepted(tracked.problem, version);
    const kept = stays ? tracked.problem : undefined;
    const content = isFound ? contentToRatify(version, this.#deps.context()) : undefined;
    const found = isFound
      ? tracked.found(
          version,
          { reason: judgement, ...(content && { content }), ...(snapshots && { snapshots }) },
          this.#deps.now(),
          isBootstrapVersion(tracked, version),
        )
      : kept;
    if (tracked.problem !== undefined && tracked.problem !== found) this.#found.keepPast(tracked.problem);
    tracked.problem = found;
    this.#deps.contents?.update(tracked.uid, version, found?.at);
    this.#found.setPresent(key, found);
    if (isFound) {
      this.#named.add(nameKey(tracked.name), this.#deps.now());
      this.#deps.onFound?.();
    }
    tracked.base = new Map([...(tracked.base ?? []), ...version.objects]);
    if (isObservedOnly(tracked.name.group) && found === undefined) this.#saveBaseline(tracked, version);
    if (!isFound && (version.isDeleted || wasTerminating(tracked))) this.#deps.inventory?.forget(tracked.uid);
    if (!version.isDeleted) return;
    this.#forget(key, tracked, version.resourceVersion);
    // Only a write around the gate brings a uid back. It is judged as a new object.
    for (const { resourceVersion, objects, isDeleted } of tracked.waiting.splice(0))
      if (resourceVersion <= tracked.last)
        for (const { resource, object } of objects.values())
          this.#saw(resource, object, { content: null, isDeleted, isComplete: true, isOld: false });
  }

  #forget(key: string, tracked: TrackedObject, through = tracked.last): void {
    if (tracked.problem !== undefined) this.#found.keepPast(tracked.problem);
    this.#found.setPresent(key, undefined);
    this.#followed.forget(key, tracked, this.#deps.now(), through);
  }

  #saveBaseline(tracked: TrackedObject, version: ObjectVersion): void {
    tracked.baseline = tracked.base;
    for (const shown of version.objects.values())
      if (version.isDeleted) this.#deps.observed.baseline.remove(shown);
      else this.#deps.observed.baseline.save(shown);
  }

  #isAccepted(problem: FoundAt | undefined, { resourceVersion }: ObjectVersion): boolean {
    const accepted = this.#deps.acceptedThrough(problem?.object.uid) ?? 0n;
    return problem === undefined || problem.at <= accepted || resourceVersion <= accepted;
  }
}
