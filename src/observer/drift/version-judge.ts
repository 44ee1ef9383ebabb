import { isObservedOnly, unlimitedExclusions } from '../../change/index.ts';
import { isChainError } from '../../errors/chain-error.ts';
import type { OperatorWrites } from '../../types/chain.ts';
import type { ClusterScopes } from '../../views/cluster-scopes.ts';
import { findingAfter, isSound, judge, type JudgeDeps, type Judgement } from './judge.ts';
import type { ListedVersions } from './listed-versions.ts';
import { judgeObserved, type ObservedDeps } from './observed-only.ts';
import type { OlderObjects } from './older-objects.ts';
import { possibleWrites } from './open-writes.ts';
import type { ReadProgress } from './read-progress.ts';
import { recheck, type RecheckDeps } from './recheck.ts';
import type { ObjectName, ObjectVersion, TrackedObject } from './tracked-object.ts';
import type { UnkeptValues } from '../log/unkept-values.ts';

/** A record nearly always arrives before the object is seen. Only after this time is it worth searching the whole log for a missing one. */
const graceMs = 1_000;
/** How long an approved version waits for its record after another one has replaced it. */
const replacedMs = 30_000;
/** How long an object that is missing from a list waits for the watches of other served versions. */
const vanishedMs = 15_000;

export interface VersionDeps extends Omit<JudgeDeps, 'operators' | 'progress'> {
  /** Data for kinds for which the API server calls no webhook. */
  readonly observed: ObservedDeps;
  /** The writes that the committee currently exempts for operators. */
  readonly operators: () => readonly OperatorWrites[];
  readonly recheck?: RecheckDeps;
  readonly unkept?: UnkeptValues;
  readonly older?: OlderObjects;
  readonly listed?: ListedVersions;
  /** Whether this node is one of several replicas. */
  readonly hasReplicas?: () => boolean;
  readonly scopes?: Pick<ClusterScopes, 'predatesScope' | 'isReported'>;
  /**
   * True once this node has executed everything that was decided before the call; false if the log is unavailable now.
   * Whatever the API server stored was decided before it was seen here. So a version that still has no record then has
   * none.
   */
  readonly caughtUp: () => Promise<boolean>;
  /** Whether the record of a version that was seen at this time may still come, because a ticket admitted it without a quorum. */
  readonly isLate?: (name: ObjectName, seenMs: number) => boolean;
  /** How long after a change was stored its record usually arrives; 0 unless given. */
  readonly recordedAfterMs?: () => number;
  /** Milliseconds of a clock that never jumps. */
  readonly now: () => number;
}

export type Settled = Exclude<Judgement, 'unreachable' | 'waiting' | 'absent'>;

/** Decides when the judgement of a version is final: once no record can still come, and nothing exempts the version from having one. */
export class VersionJudge {
  readonly #deps: VersionDeps;
  readonly #progress: ReadProgress;
  /** Everything that was decided before this time is executed here. */
  #caughtUpMs = -Infinity;
  #isBehind = false;
  #catchingUp = false;

  constructor(deps: VersionDeps, progress: ReadProgress) {
    this.#deps = deps;
    this.#progress = progress;
  }

  /**
   * Judges one version. It reports a problem only after everything that was decided when the version was seen has been executed
   * here.
   */
  async verdict(tracked: TrackedObject, version: ObjectVersion): Promise<'wait' | Settled> {
    // Its record comes with the next block: until then, judging it would only cost time.
    if (this.#deps.now() - version.seenMs < (this.#deps.recordedAfterMs?.() ?? 0)) return 'wait';
    if (this.#awaitsOtherWatches(tracked, version)) return 'wait';
    const isFirstSight = tracked.base === undefined && !version.isDeleted;
    if (isFirstSight && this.#deps.contents?.matches(tracked.uid, version, this.#deps.acceptedThrough(tracked.uid)))
      return 'derived';
    // Read before the log, because later arrivals were not checked.
    const caughtUpMs = this.#caughtUpMs;
    const operators = unlimitedExclusions(this.#deps.operators());
    const deps = {
      ...this.#deps,
      exclusions: [...this.#deps.exclusions, ...operators],
      operators,
      progress: this.#progress,
    };
    const judging = isObservedOnly(tracked.name.group) ? judgeObserved : judge;
    const unkept = isFirstSight && judging === judge ? deps.unkept : undefined;
    const judgement = await judging(deps, tracked, version)
      .then((first) => (first === 'uncompared' && unkept ? unkept.judge(deps, tracked, version) : first))
      .catch(unlessUnanswered);
    if (judgement === 'wait' || judgement === 'recorded' || judgement === 'derived' || judgement === 'uncompared')
      return judgement;
    if (judgement === 'waiting') return 'wait';
    if (version.isOld && typeof judgement !== 'object') return 'recorded';
    const waitedMs = this.#deps.now() - version.seenMs;
    if (waitedMs < graceMs) return 'wait';
    if (caughtUpMs <= version.seenMs) {
      this.#isBehind = true;
      version.behindMs ??= this.#deps.now();
      return 'wait';
    }
    if (typeof judgement === 'object') {
      this.#deps.observed.attest(judgement.approved, judgement.body);
      return tracked.waiting.length > 1 && waitedMs > replacedMs ? 'recorded' : 'wait';
    }
    const { scopes, observed, older, needsNoRecord } = this.#deps;
    const isUnrecorded = judgement === 'no-record' || judgement === 'unjustified' || judgement === 'absent';
    if (isFirstSight && isUnrecorded && older?.has(version)) return this.accept(tracked, version);
    const writes = possibleWrites(tracked, version);
    if (writes.every((write) => needsNoRecord?.(write))) return this.accept(tracked, version);
    if (writes.some((write) => scopes?.predatesScope(write, version.resourceVersion)) && !observed.isFound(tracked.uid))
      return scopes?.isReported() === true ? this.accept(tracked, version) : 'wait';
    if (this.#deps.isLate?.(tracked.name, version.seenMs) === true) return 'wait';
    const informed = unkept?.withoutSeen(deps, tracked) ?? deps;
    const listed = await this.#deps.listed?.find(informed, tracked, version).catch(unlessUnanswered);
    if (listed === 'wait') return 'wait';
    if (listed?.isRatified === true) return this.accept(tracked, version);
    if (listed !== undefined) {
      version.listedAt = listed.resourceVersion;
      return listed.reason;
    }
    const isDifferent = judging === judge && ['no-record', 'other-content', 'unjustified'].includes(judgement);
    if (!isDifferent || deps.recheck === undefined) return this.#findingAfter(waitedMs, judgement);
    const again = await recheck({ ...informed, ...deps.recheck }, tracked, version).catch(unlessUnanswered);
    if (again === 'wait' || again === 'waiting') return 'wait';
    if (!isSound(again)) return this.#findingAfter(waitedMs, again);
    // What explains it now may be gone after a restart.
    this.accept(tracked, version);
    return again;
  }

  /** Replicas withhold nothing from each other. A body that none of them has was lost with a volume, like one that has expired. */
  #findingAfter(...judged: Parameters<typeof findingAfter>): 'wait' | Settled {
    const reason = findingAfter(...judged) ?? 'wait';
    return reason === 'content-withheld' && this.#deps.hasReplicas?.() === true ? 'uncompared' : reason;
  }

  /** Another served version may still show a difference. But a vanished object has the version of its list, which no event may ever reach. */
  #awaitsOtherWatches({ name, last }: TrackedObject, { resourceVersion, seenMs }: ObjectVersion): boolean {
    const isOverdue = resourceVersion > last && this.#deps.now() - seenMs > vanishedMs;
    return !this.#progress.isReadTo(name, isOverdue ? last : resourceVersion);
  }

  /** For a version that needs no record. That does not resolve an earlier problem of the object. */
  accept({ uid, problem }: TrackedObject, version: ObjectVersion): 'derived' {
    this.#deps.contents?.save(uid, version, problem?.at);
    return 'derived';
  }

  beginRound(): void {
    this.#isBehind = false;
  }

  /** If a version of this round waits for the log: executes what has been decided, and then calls `next`. */
  async catchUp(next: () => Promise<void>): Promise<void> {
    if (!this.#isBehind || this.#catchingUp) return;
    this.#catchingUp = true;
    const askedMs = this.#deps.now();
    const isDone = await this.#deps.caughtUp().catch(() => false);
    this.#catchingUp = false;
    if (!isDone) return;
    this.#caughtUpMs = askedMs;
    await next();
  }
}

/** The API server or another node did not answer: the next round asks again. */
function unlessUnanswered(error: unknown): 'wait' {
  if (isChainError(error)) return 'wait';
  throw error;
}
