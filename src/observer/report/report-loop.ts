import type { Finding, FindingKind, FoundObject } from '../../modules/findings/types.ts';
import type { DetectorContext } from '../context.ts';
import type { Detector } from '../detectors/detector.ts';
import type { DetectorHealth } from '../health.ts';
import { FindingEvents } from './finding-events.ts';
import { FindingReporter, type FindingReportDraft } from './finding-reporter.ts';
import { WitnessedFindings } from './witnessed-findings.ts';

const everyMs = 500;
/** Several objects often change together, so wait this long before reporting. */
const debounceMs = 50;

interface Deps {
  readonly detectors: readonly Detector[];
  readonly health: DetectorHealth;
  /** True if it is on the log. */
  readonly publish: (report: FindingReportDraft) => Promise<boolean>;
  readonly reportNewHooks: () => Promise<void>;
  /** A report is on the log: the objects that it names for the first time, and when it was sent. */
  readonly onReported: (kind: FindingKind, objects: readonly FoundObject[], sentMs: number) => void;
  readonly onOpenFindings: (open: readonly Finding[]) => void;
  readonly onEventWritten: () => void;
}

/** Puts what the detectors see on the log, and the findings of the log into Kubernetes Events. */
export class ReportLoop {
  readonly #context: DetectorContext;
  readonly #deps: Deps;
  readonly #reporter: FindingReporter;
  readonly #events: FindingEvents;
  #interval: NodeJS.Timeout | undefined;
  #debounce: NodeJS.Timeout | undefined;

  constructor(context: DetectorContext, deps: Deps) {
    const { org, http, watches, local, findings, turns, now, warn } = context;
    this.#context = context;
    this.#deps = deps;
    this.#reporter = new FindingReporter({
      org,
      detectors: deps.detectors,
      latest: (kind, subject) => findings.latest(kind, subject),
      open: () => findings.open(),
      closed: (kind, subject) => findings.closed(kind, subject),
      needed: () => findings.needed(),
      replicas: { turns, witnessed: new WitnessedFindings(local) },
      publish: deps.publish,
      reported: deps.onReported,
      health: deps.health,
      now,
      wallClock: () => Date.now(),
    });
    this.#events = new FindingEvents({
      http,
      org,
      kindOf: (group, resource) => watches().kindOf(group, resource),
      written: deps.onEventWritten,
      warn,
    });
  }

  start(): void {
    this.#interval = setInterval(() => this.#run(), everyMs);
  }

  stop(): void {
    clearInterval(this.#interval);
    clearTimeout(this.#debounce);
  }

  /** There may be something to report. */
  runSoon(): void {
    this.#debounce ??= setTimeout(() => {
      this.#debounce = undefined;
      this.#run();
    }, debounceMs);
  }

  /** Starts without waiting for earlier passes: a report may wait long for a quorum, or never get into the log. */
  #run(): void {
    this.#report().catch((error: Error) => this.#context.warn('could not report a finding', { reason: error.message }));
  }

  async #report(): Promise<void> {
    if (!this.#context.findings.isObserver(this.#context.org)) return;
    void this.#deps.health.run('new-hooks', this.#deps.reportNewHooks);
    this.#announceOpen();
    await this.#reporter.report();
    this.#announceOpen();
  }

  /** Shows the open findings of the log in metrics and Kubernetes Events, before this node adds its own reports. */
  #announceOpen(): void {
    const { findings } = this.#context;
    const open = findings.open();
    this.#deps.onOpenFindings(open);
    this.#events.announce(open, (id) => findings.byId(id));
  }
}
