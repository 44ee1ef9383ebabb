import { mayHaveOpenZone } from '../../modules/gaps/timeline.ts';
import type { CanaryTimeline } from '../../modules/gaps/types.ts';
import type { ObserverStatus } from '../../types/observing.ts';
import type { DetectorContext } from '../context.ts';
import { canaryLateAfterMs, type CanaryRound } from '../detectors/canary-detector.ts';
import type { DetectorHealth } from '../health.ts';
import { LocalTimeline, type CanaryReportDraft } from './local-timeline.ts';
import { Outages, type PeerNode } from './outages.ts';

const EVERY_MS = 500;
const SAVED_NAME = 'canary/timeline';
/** A replica whose own canaries keep failing always has a reason to ask the others. */
const ASK_EVERY_MS = 2_000;
/** A replica that is connected but does not answer may hold the only proof of some time. A gap waits this long for it. */
const ANSWER_WAIT_MS = 30_000;

export interface OtherReplicas {
  readonly haveQuorum: () => boolean;
  /** Of each one that is connected; undefined if it does not answer. */
  readonly timelines: () => Promise<readonly (CanaryTimeline | undefined)[]>;
}

interface Deps {
  readonly health: Pick<DetectorHealth, 'run' | 'remove'>;
  /** Rejects unless the report is on the log. */
  readonly publish: (report: CanaryReportDraft) => Promise<void>;
  /** The peers of this node. */
  readonly connected: () => readonly string[];
  readonly probePeers: () => readonly PeerNode[];
  readonly otherReplicas: OtherReplicas;
  readonly sendCanaries: () => void;
}

/** Keeps this observer's timeline on the log up to date, while its cluster has an open zone. */
export class GapReporter {
  readonly #context: DetectorContext;
  readonly #deps: Deps;
  readonly #timeline: LocalTimeline;
  readonly #outages: Outages;
  #isOutage = false;
  #timer: NodeJS.Timeout | undefined;
  #peers = '';
  #hasRound = false;
  #askedMs = -Infinity;
  #unansweredSinceMs: number | undefined;

  constructor(context: DetectorContext, deps: Deps) {
    const { org, local, findings, settings, now } = context;
    this.#context = context;
    this.#deps = deps;
    this.#timeline = new LocalTimeline({
      saved: local.json<CanaryTimeline>(SAVED_NAME),
      save: (timeline) => local.save(SAVED_NAME, JSON.stringify(timeline)),
      logged: () => findings.timeline(org),
      lateAfterMs: canaryLateAfterMs(settings.canary?.everyMs),
    });
    const webhooks = (): readonly (readonly string[])[] =>
      (findings.record()?.hooks ?? []).flatMap(({ name, orgs }) => (findings.gates().includes(name) ? [orgs] : []));
    this.#outages = new Outages({ org, peers: deps.probePeers, webhooks, now, wallClock: () => Date.now() });
  }

  start(): void {
    this.#timer = setInterval(() => this.#check(), EVERY_MS);
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  add(round: CanaryRound): void {
    this.#watch();
    this.#timeline.add({ ...round, hasFailed: round.hasFailed || this.#isOutage }, Date.now());
    this.#hasRound = true;
    // One round proves only a moment. If this replica stopped before the next, the others would lack the time until their own first round.
    const { transitions, throughMs } = this.#timeline.at(Date.now());
    const last = transitions.at(-1);
    if (this.#context.turns.isShared && last?.state === 'proven' && last.atMs === throughMs) this.#deps.sendCanaries();
  }

  /** True until this process has the result of its first canaries. */
  get isStarting(): boolean {
    return !this.#hasRound && this.#context.findings.gates().length > 0;
  }

  timeline(): CanaryTimeline {
    // After a pause of this process, the question of another replica may come before the timer.
    this.#watch();
    return this.#timeline.at(Date.now());
  }

  status(): Pick<ObserverStatus, 'openZoneProven'> {
    const { state } = this.#timeline;
    return state === 'closed' ? {} : { openZoneProven: state === 'proven' };
  }

  get #isNeeded(): boolean {
    const { org, findings } = this.#context;
    return findings.isObserver(org) && mayHaveOpenZone(findings.record(), findings.timeline(org));
  }

  #watch(): void {
    if (!this.#isNeeded) {
      this.#isOutage = false;
      return this.#outages.suspend();
    }
    const check = this.#outages.check();
    this.#timeline.note(check);
    if (this.#isOutage && !check.isOutage) this.#deps.sendCanaries();
    this.#isOutage = check.isOutage;
  }

  #check(): void {
    const { health, publish, connected, sendCanaries } = this.#deps;
    this.#watch();
    if (!this.#isNeeded) return health.remove('gaps');
    // A peer that left may have taken a webhook with it. After one has returned, this node may be the next of a rolling restart, and needs a recent proof.
    const peers = connected().toSorted().join();
    if (peers !== this.#peers) sendCanaries();
    this.#peers = peers;
    void health.run('gaps', async () => {
      const own = this.#timeline.dueReport(Date.now());
      const report = own !== undefined && this.#context.turns.isShared ? await this.#jointReport() : own;
      if (report !== undefined) await publish(report);
    });
  }

  /** The log has one timeline for a company, so a replica reports what all of them have proven together. */
  async #jointReport(): Promise<CanaryReportDraft | undefined> {
    const { turns, now } = this.#context;
    if (!this.#deps.otherReplicas.haveQuorum()) throw new Error('the results of its canaries are waiting for a quorum');
    if (now() - this.#askedMs < ASK_EVERY_MS) return undefined;
    this.#askedMs = now();
    const answers = await this.#deps.otherReplicas.timelines();
    const timelines = answers.filter((answer) => answer !== undefined);
    const report = this.#timeline.jointReport(timelines, Date.now());
    const isGap = report?.transitions.some(({ state }) => state === 'unproven') === true;
    this.#unansweredSinceMs =
      isGap && timelines.length < answers.length ? (this.#unansweredSinceMs ?? now()) : undefined;
    if (report === undefined || now() - (this.#unansweredSinceMs ?? -Infinity) < ANSWER_WAIT_MS) return undefined;
    return turns.isDue(`canaries ${report.previous?.throughMs}`) ? report : undefined;
  }
}
