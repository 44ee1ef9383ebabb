import { HEARTBEAT_MS, isTransition, lastState } from '../../modules/gaps/timeline.ts';
import {
  TRANSITIONS_MAX,
  type CanaryReportPayload,
  type CanaryState,
  type CanaryTimeline,
  type LoggedTimeline,
  type Transition,
} from '../../modules/gaps/types.ts';
import type { CanaryRound } from '../detectors/canary-detector.ts';
import { jointTimeline } from './joint-timeline.ts';
import type { OutageCheck } from './outages.ts';

/** An observer may see a new open entry before the API server calls it. */
const WARM_UP_MS = 5_000;

export type CanaryReportDraft = Pick<CanaryReportPayload, 'previous' | 'transitions' | 'throughMs'>;

interface Deps {
  /** From the previous process. It may be outdated or lost: whatever it lacks is `unproven`. */
  readonly saved: CanaryTimeline | undefined;
  readonly save: (timeline: CanaryTimeline) => void;
  readonly logged: () => LoggedTimeline | undefined;
  /** Two successful canaries that are further apart prove nothing about the time between them. */
  readonly lateAfterMs: number;
}

/** What this observer's canaries have proven. `unproven` begins when the last successful ones were sent, and ends when the next ones were answered. */
export class LocalTimeline {
  readonly #deps: Deps;
  #transitions: readonly Transition[];
  #throughMs: number;
  /** The open zone is new, and neither proven nor unproven yet. */
  #isWarmingUp = false;
  /** A later proof may still be withdrawn, because it takes some seconds to notice an outage. */
  #calmUntilMs = Infinity;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#transitions = deps.saved?.transitions ?? [];
    this.#throughMs = deps.saved?.throughMs ?? 0;
    // However short the restart was, the webhooks may have been down with this node.
    this.#enter('unproven', this.#throughMs);
  }

  /** As the log will show it. */
  get state(): CanaryState {
    const logged = this.#deps.logged();
    return unreported(this.#transitions, logged).at(-1)?.state ?? lastState(logged);
  }

  add({ hasOpenZone, hasFailed, proofAgeMs }: CanaryRound, nowMs: number): void {
    this.#expire(nowMs);
    if (hasOpenZone && this.state === 'closed') {
      this.#enter('proven', nowMs);
      this.#isWarmingUp = true;
    }
    if (hasFailed) {
      if (!this.#isWarmingUp || nowMs - this.#throughMs > WARM_UP_MS) this.#enter('unproven', this.#throughMs);
    } else if (proofAgeMs <= this.#deps.lateAfterMs) {
      this.#enter(hasOpenZone ? 'proven' : 'closed', nowMs);
      this.#throughMs = Math.max(this.#throughMs, Math.floor(nowMs - proofAgeMs));
    }
    if (this.#transitions.some(({ state }) => state === 'proven'))
      this.#deps.save({ transitions: this.#transitions, throughMs: this.#throughMs });
  }

  /** An outage outweighs the canaries, which may all have reached a node that worked. */
  note(check: OutageCheck): void {
    if (check.isOutage) this.#enter('unproven', this.#settledMs);
    else this.#calmUntilMs = check.calmUntilMs;
  }

  get #settledMs(): number {
    return Math.max(this.#transitions.at(-1)?.atMs ?? 0, Math.min(this.#throughMs, this.#calmUntilMs));
  }

  /** The transitions that the log lacks, or a heartbeat; undefined if neither is due. */
  dueReport(nowMs: number): CanaryReportDraft | undefined {
    const own = this.at(nowMs);
    return this.#isWarmingUp ? undefined : reportOf(own, this.#deps.logged(), HEARTBEAT_MS);
  }

  /** The same, with what the other replicas have proven. Once they have covered the time in which this one was down, a heartbeat puts that on the log. */
  jointReport(others: readonly CanaryTimeline[], nowMs: number): CanaryReportDraft | undefined {
    const own = this.at(nowMs);
    const logged = this.#deps.logged();
    const last = own.transitions.at(-1);
    const untilBackMs = last?.state === 'proven' ? last.atMs - (logged?.throughMs ?? 0) : 0;
    const heartbeatMs = untilBackMs > 0 ? Math.min(untilBackMs, HEARTBEAT_MS) : HEARTBEAT_MS;
    return reportOf(jointTimeline([own, ...others]), logged, heartbeatMs);
  }

  /** All that is known at this time. */
  at(nowMs: number): CanaryTimeline {
    this.#expire(nowMs);
    const transitions = this.#transitions;
    return { transitions, throughMs: transitions.at(-1)?.state === 'unproven' ? nowMs : this.#settledMs };
  }

  #expire(nowMs: number): void {
    if (nowMs < this.#throughMs) {
      // The clock was set back.
      this.#transitions = this.#transitions.filter(({ atMs }) => atMs < nowMs);
      this.#throughMs = nowMs;
      this.#enter('unproven', nowMs);
    } else if (nowMs - this.#throughMs > this.#deps.lateAfterMs) this.#enter('unproven', this.#throughMs);
  }

  #enter(state: CanaryState, atMs: number): void {
    this.#isWarmingUp = false;
    if (this.#transitions.at(-1)?.state === state) return;
    // A report needs room for one more, which stands for the dropped ones.
    this.#transitions = [...this.#transitions, { atMs, state }].slice(1 - TRANSITIONS_MAX);
    this.#throughMs = atMs;
  }
}

function unreported(transitions: readonly Transition[], logged: LoggedTimeline | undefined): readonly Transition[] {
  const fromMs = logged?.throughMs ?? 0;
  const state = transitions.findLast(({ atMs }) => atMs <= fromMs)?.state ?? 'unproven';
  const lacking: Transition[] = [];
  for (const next of [{ atMs: fromMs, state }, ...transitions.filter(({ atMs }) => atMs > fromMs)])
    if (isTransition(lacking.at(-1)?.state ?? lastState(logged), next.state)) lacking.push(next);
  return lacking;
}

function reportOf(
  timeline: CanaryTimeline,
  logged: LoggedTimeline | undefined,
  heartbeatMs: number,
): CanaryReportDraft | undefined {
  const lacking = unreported(timeline.transitions, logged);
  // The timelines of several replicas can have more transitions than one report.
  const transitions = lacking.slice(0, TRANSITIONS_MAX);
  const throughMs = lacking[TRANSITIONS_MAX]?.atMs ?? timeline.throughMs;
  const addedMs = throughMs - (logged?.throughMs ?? 0);
  const isDue = transitions.length > 0 ? addedMs > 0 : lastState(logged) === 'proven' && addedMs >= heartbeatMs;
  if (!isDue) return undefined;
  return { previous: logged ? { leaf: logged.leaf, throughMs: logged.throughMs } : null, transitions, throughMs };
}
