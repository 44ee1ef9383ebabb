import { mayHaveOpenZone } from '../../modules/gaps/timeline.ts';
import type { CanaryTimeline } from '../../modules/gaps/types.ts';
import type { ObserverStatus } from '../../types/observing.ts';
import type { DetectorContext } from '../context.ts';
import { canaryLateAfterMs, type CanaryRound } from '../detectors/canary-detector.ts';
import type { DetectorHealth } from '../health.ts';
import { LocalTimeline, type CanaryReportDraft } from './local-timeline.ts';

const EVERY_MS = 500;
const SAVED_NAME = 'canary/timeline';

interface Deps {
  readonly health: Pick<DetectorHealth, 'run' | 'remove'>;
  /** Rejects unless the report is on the log. */
  readonly publish: (report: CanaryReportDraft) => Promise<void>;
  /** The peers of this node. */
  readonly connected: () => readonly string[];
  readonly sendCanaries: () => void;
}

/** Keeps this observer's timeline on the log up to date, while its cluster has an open zone. */
export class GapReporter {
  readonly #context: DetectorContext;
  readonly #deps: Deps;
  readonly #timeline: LocalTimeline;
  #timer: NodeJS.Timeout | undefined;
  #peers = '';

  constructor(context: DetectorContext, deps: Deps) {
    const { org, local, findings, settings } = context;
    this.#context = context;
    this.#deps = deps;
    this.#timeline = new LocalTimeline({
      saved: local.json<CanaryTimeline>(SAVED_NAME),
      save: (timeline) => local.save(SAVED_NAME, JSON.stringify(timeline)),
      logged: () => findings.timeline(org),
      lateAfterMs: canaryLateAfterMs(settings.canary?.everyMs),
    });
  }

  start(): void {
    this.#timer = setInterval(() => this.#check(), EVERY_MS);
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  add(round: CanaryRound): void {
    this.#timeline.add(round, Date.now());
  }

  status(): Pick<ObserverStatus, 'openZoneProven'> {
    const { state } = this.#timeline;
    return state === 'closed' ? {} : { openZoneProven: state === 'proven' };
  }

  #check(): void {
    const { org, findings } = this.#context;
    const { health, publish, connected, sendCanaries } = this.#deps;
    if (!findings.isObserver(org) || !mayHaveOpenZone(findings.record(), findings.timeline(org)))
      return health.remove('gaps');
    // A peer that left may have taken a webhook with it. After one has returned, this node may be the next of a rolling restart, and needs a recent proof.
    const peers = connected().toSorted().join();
    if (peers !== this.#peers) sendCanaries();
    this.#peers = peers;
    void health.run('gaps', async () => {
      const report = this.#timeline.dueReport(Date.now());
      if (report !== undefined) await publish(report);
    });
  }
}
