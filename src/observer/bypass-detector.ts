import type { Finding, SeenHook } from '../modules/findings/types.ts';
import type { CanaryTimeline } from '../modules/gaps/types.ts';
import type { ObserverStatus } from '../types/observing.ts';
import { AuditLogDetectors } from './audit/audit-log-detectors.ts';
import type { DetectorContext } from './context.ts';
import { GateDetectors } from './detectors/gate-detectors.ts';
import type { Attribution } from './drift/attribution.ts';
import { DriftDetector, type DriftDeps, type FindingDelay } from './drift/drift-detector.ts';
import { Comparison } from './gaps/comparison.ts';
import { GapReporter, type OtherReplicas } from './gaps/gap-reporter.ts';
import type { CanaryReportDraft } from './gaps/local-timeline.ts';
import type { PeerNode } from './gaps/outages.ts';
import type { DetectorHealth } from './health.ts';
import type { FindingReportDraft } from './report/finding-reporter.ts';
import { ReportLoop } from './report/report-loop.ts';
import type { ScopeReport } from './report/scope-reporter.ts';
import type { ZoneRequest } from '../governance/zone-rules.ts';

/** Where the results of the detectors go: to the log, and to the metrics. */
export interface BypassOutputs {
  /** True if it is on the log. */
  readonly publishFinding: (report: FindingReportDraft) => Promise<boolean>;
  readonly publishHooks: (hooks: readonly SeenHook[], throughVersion: string) => Promise<void>;
  readonly publishScope: (report: ScopeReport) => Promise<void>;
  readonly eventWritten: () => void;
  /** Rejects unless it is on the log. */
  readonly publishCanaries: (report: CanaryReportDraft) => Promise<void>;
  readonly otherReplicas: OtherReplicas;
  /** Pings the other validators, and says what was last heard from each. */
  readonly probePeers: () => readonly PeerNode[];
  /** The API server admitted a write of the control plane although the record webhook did not answer. */
  readonly recordPassed: () => void;
  readonly measured: (open: readonly Finding[], compared: number) => void;
  /** The report of a found object is on the log. */
  readonly delayed: (name: string, delay: FindingDelay) => void;
}

/** Connects the detectors of the gate, of the objects and of the audit log to the loop that reports what they find. */
export class BypassDetector {
  /** Receives the watched objects. */
  readonly attribution: Attribution;
  readonly comparison: Comparison;
  readonly #gate: GateDetectors;
  readonly #drift: DriftDetector;
  readonly #gaps: GapReporter;
  readonly #parts: readonly { start(): void; stop(): void }[];
  readonly #comparesTemplates: boolean;

  constructor(context: DetectorContext, deps: DriftDeps, health: DetectorHealth, outputs: BypassOutputs) {
    const { auditLog: file, podsRewritten } = context.settings;
    const { publishHooks, publishScope, recordPassed } = outputs;
    const onChange = (): void => reports.runSoon();
    const gate = new GateDetectors({
      ...context,
      publishHooks,
      publishScope,
      caughtUp: deps.caughtUp,
      isCurrent: deps.isCurrent,
      appVersion: () => deps.attestContext()?.appVersion,
      nodeLocal: deps.log.store.local,
      onChange,
      onRound: (round) => this.#gaps.add(round),
    });
    this.#gaps = new GapReporter(context, {
      health,
      publish: outputs.publishCanaries,
      connected: deps.log.connected,
      probePeers: outputs.probePeers,
      otherReplicas: outputs.otherReplicas,
      sendCanaries: () => gate.sendCanaries(),
    });
    const isPartOfGate = gate.isPartOfGate.bind(gate);
    const drift = new DriftDetector(context, { ...deps, isPartOfGate, onFound: onChange });
    const { attribution } = drift;
    const auditDeps = { ...deps, attribution, isGateOpen: () => gate.isOpen, recordPassed, onChange };
    const audit = file === undefined ? undefined : new AuditLogDetectors(context, { file, ...auditDeps });
    const reports: ReportLoop = new ReportLoop(context, {
      detectors: [...gate.detectors, drift.detector, ...(audit?.detectors ?? [])],
      health,
      publish: outputs.publishFinding,
      reportNewHooks: () => gate.reportNewHooks(),
      onReported: (kind, objects, sentMs) => {
        if (kind !== 'unattributed') return;
        for (const object of objects) {
          const delay = drift.delayOf(object, sentMs);
          if (delay !== undefined) outputs.delayed(`${object.namespace}/${object.name}`, delay);
        }
      },
      onOpenFindings: (open) => outputs.measured(open, attribution.counts.compared),
      onEventWritten: outputs.eventWritten,
    });
    this.attribution = attribution;
    this.comparison = new Comparison({
      org: context.org,
      observers: () => context.findings.record()?.observers ?? [],
      needed: () => context.findings.needed(),
      timeline: (org) => context.findings.timeline(org),
      wallClock: Date.now,
      looks: () => health.status(),
      hasJudged: (untilMs) => gate.isRecognised && drift.absences.isComplete && attribution.hasJudged(untilMs),
      now: context.now,
    });
    this.#gate = gate;
    this.#drift = drift;
    this.#parts = [gate, this.#gaps, ...(audit === undefined ? [] : [audit]), reports, drift];
    this.#comparesTemplates = podsRewritten !== true;
  }

  start(): void {
    for (const part of this.#parts) part.start();
  }

  stop(): void {
    for (const part of this.#parts) part.stop();
  }

  readonly failsClosed = (request: ZoneRequest): boolean => this.#gate.failsClosed(request);

  get isStarting(): boolean {
    return this.#gaps.isStarting;
  }

  timeline(): CanaryTimeline {
    return this.#gaps.timeline();
  }

  status(): Omit<ObserverStatus, 'looks' | 'coverage'> {
    return {
      ...this.#gate.status(),
      ...this.#gaps.status(),
      ...this.#drift.mutators.status(),
      templatesCompared: this.#comparesTemplates,
    };
  }
}
