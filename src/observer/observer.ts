import { exclusionsFor, soleNamespace, type AttestContext, type ControllerPrecondition } from '../change/index.ts';
import type { ClusterConfig } from '../kube/kubeconfig.ts';
import { readObject, readRevision } from '../kube/consistent-read.ts';
import { discoverKind } from '../kube/discovery.ts';
import { checkAccess } from './permissions.ts';
import { canaryLateAfterMs } from './detectors/canary-detector.ts';
import { KubeHttp } from '../kube/kube-http.ts';
import { DetectorHealth } from './health.ts';
import { NeverStoredReporter } from './persistence/never-stored.ts';
import { PersistenceTracker } from './persistence/persistence-tracker.ts';
import { ControllerWriteCheck } from '../kube/controller-write-check.ts';
import { MemoryBudget, memoryLimitBytes } from './watch/memory-budget.ts';
import type { WatchPosition } from './watch/resource-watch.ts';
import { governsDeletion } from '../governance/match.ts';
import type { Application } from '../ports/application.ts';
import type { LedgerReader } from '../ports/ledger-reader.ts';
import type { NodeDatabase } from '../db/index.ts';
import type { Hash, LeafIndex, OrgId } from '../types/brand.ts';
import type { ChangeAttributes, EvictionFacts } from '../types/change.ts';
import type { CheckName, ObserverStatus } from '../types/observing.ts';
import type { ObservedResult } from '../modules/admission/types.ts';
import type { ObservedApprovals } from './drift/observed-approvals.ts';
import { attestationAt } from '../views/stored-leaf.ts';
import { nodeAgentsOf, type NodeConfig } from '../config/config.ts';
import { BaselineReporter, type BaselineReport } from './baseline/baseline-reporter.ts';
import type { ComparisonStatus } from './gaps/comparison.ts';
import { BypassDetector, type BypassOutputs } from './bypass-detector.ts';
import { PendingDecisions } from './persistence/pending-decisions.ts';
import { recordedWrites } from './persistence/recorded-writes.ts';
import { ReleaseApplier } from './release-applier.ts';
import { reportTaskResults } from './task-results.ts';
import type { DetectorContext } from './context.ts';
import { governedBy } from './governed-resources.ts';
import { ClusterFindings } from './log/cluster-findings.ts';
import { evictionObstacle, type ReplacementDeps } from './pod-replacement.ts';
import { RecordReader, type RecordSources } from './log/record-reader.ts';
import { OnDemandMeter } from './metering/on-demand.ts';
import type { OwnReading } from './metering/tally.ts';
import { MirrorWriter } from './mirrors/mirror-writer.ts';
import type { Turns } from './turns.ts';
import type { CanaryTimeline } from '../modules/gaps/types.ts';
import { operatorsOf } from '../views/voted-operators.ts';

/** How often changes that were never stored are reported, in one transaction each time. */
const neverStoredEveryMs = 5_000;
const baselinesEveryMs = 1_000;
/** Listing a large cluster takes minutes. */
const baselinesLateMs = 600_000;
const tasksEveryMs = 5_000;
/** A lost right is found within a minute. */
const accessEveryMs = 15_000;
const CHECKS: readonly CheckName[] = [
  'api-server',
  'webhooks',
  'canaries',
  'guard-policy',
  'certificates',
  'objects',
  'approvals',
  'never-stored',
  'tasks',
  'new-hooks',
  'reports',
];
const applyEveryMs = 2_000;
/** Admission takes up to 40 s for each object of a release. */
const applyLateMs = 600_000;
/** Only with an audit log. */
const AUDIT_CHECKS: readonly CheckName[] = ['audit-log', 'unasked-writes'];
/** Node-local value: all records before this leaf were checked. */
const checkedName = 'observed/never-stored';

/** The observers of all clusters share the memory of the process. */
const memory = new MemoryBudget(memoryLimitBytes());

export interface ObserverDeps extends RecordSources, BypassOutputs {
  readonly config: NodeConfig;
  /** How to reach the cluster; read again and again. */
  readonly access: () => ClusterConfig;
  readonly org: OrgId;
  readonly turns: Turns;
  readonly reader: LedgerReader & Pick<Application, 'info'>;
  /** What this node stores about the cluster. */
  readonly local: NodeDatabase['local'];
  readonly attestContext: () => AttestContext | undefined;
  readonly approvals: ObservedApprovals;
  /** True if it is on the log. */
  readonly publish: (results: readonly ObservedResult[]) => Promise<boolean>;
  /** Counts recorded writes whose outcome is unknown. */
  readonly missed: (count: number) => void;
  /** True once everything that was decided before the call is executed here; false if the log is unavailable now. */
  readonly caughtUp: () => Promise<boolean>;
  /** False while this node has no quorum, or catches up. */
  readonly isCurrent: () => boolean;
  /** What the Job of a task wrote; without a secret, its seal. */
  readonly publishResult: (proposal: number, result: Hash, secret: Hash | null) => Promise<void>;
  /** Rejects unless it is on the log. */
  readonly publishReading: (reading: OwnReading) => Promise<void>;
  /** Rejects unless it is on the log. */
  readonly publishBaseline: (report: BaselineReport) => Promise<void>;
  readonly info: (message: string, details: object) => void;
  readonly warn: (message: string, details: object) => void;
}

export interface RunningObserver {
  /** A block was committed: there may be something new to check. */
  poke(): void;
  /**
   * Whether the cluster shows that a write is not the work of the controller whose name it has. Checked only for resources
   * that a policy governs, and for deletions that include such. May reject.
   */
  isForged(
    precondition: ControllerPrecondition,
    of: { readonly group: string; readonly resource: string },
  ): Promise<boolean>;
  /** Why this eviction would cost more than a restart; undefined if it would not. May reject. */
  readonly evictionObstacle: (eviction: ChangeAttributes, facts: EvictionFacts) => Promise<string | undefined>;
  status(): ObserverStatus;
  /** True until it knows the installed gate, and has sent its first canaries. */
  isStarting(): boolean;
  /** How far it has compared the cluster since the last gap; undefined if there was none. */
  comparison(): ComparisonStatus | undefined;
  /** What the canaries of this node have proven until now. */
  timeline(): CanaryTimeline;
  /** Pods and claims that count now; undefined without a tariff. */
  meteredObjects(): number | undefined;
  stop(): void;
}

/**
 * Starts the cluster observer of this node. It reports changes only while the chain names its organisation as an
 * observer of the cluster.
 */
export function startObserver(deps: ObserverDeps): RunningObserver {
  const { config, cluster, org, turns, reader, warn, publish, attestContext } = deps;
  const http = new KubeHttp(deps.access);
  const pending = new PendingDecisions(deps);
  const policies = () => reader.policies();
  const findings = new ClusterFindings(reader, cluster);
  const namespaces = (): readonly string[] | undefined => findings.namespaces();
  const isObserver = (): boolean => findings.isObserver(org);
  const settings = { nodeAgents: nodeAgentsOf(config) };
  const writeCheck = new ControllerWriteCheck({
    resourceOf: (apiVersion, kind) => persistence.watches.resourceOf(apiVersion, kind),
    live: (resource, name) => readObject(http, resource, name),
    now: () => performance.now(),
  });
  const health = new DetectorHealth(config.cluster?.auditLog === undefined ? CHECKS : [...CHECKS, ...AUDIT_CHECKS], {
    lateAfterMs: {
      canaries: canaryLateAfterMs(config.cluster?.canary?.everyMs),
      releases: applyLateMs,
      baselines: baselinesLateMs,
    },
    now: () => performance.now(),
    warn,
  });
  const governing = governedBy(() => ({
    policies: policies(),
    cluster,
    hasOpenZone: findings.record()?.failClosed === 'governed',
  }));
  const context: DetectorContext = {
    org,
    settings: config.cluster ?? {},
    http,
    watches: () => persistence.watches,
    local: deps.local,
    findings,
    turns,
    policies,
    governedIn: (resource) => governing()(resource),
    exclusions: { settings, list: exclusionsFor(settings), operators: operatorsOf(reader, cluster) },
    now: () => performance.now(),
    warn,
  };
  const bypass = new BypassDetector(
    context,
    {
      ...deps,
      log: deps,
      logSize: () => reader.info().state.logSize,
      writeCheck,
      stored: (record, isNext) => neverStored.stored(record, isNext),
    },
    health,
    deps,
  );
  const persistence: PersistenceTracker = new PersistenceTracker({
    http,
    sink: bypass.attribution,
    positions: {
      load: (key) => deps.local.json<WatchPosition>(`watch/${key}`),
      save: (key, position) => deps.local.save(`watch/${key}`, JSON.stringify(position), 'soon'),
      // This fails only while the node stops.
      delete: (key) => void deps.local.delete(`watch/${key}`).catch(() => undefined),
      namespacesOf: (key) => deps.local.within(`watch/${key}/`).names(''),
    },
    attestContext,
    governing,
    memory,
    namespaces,
    pending: () => (isObserver() ? pending.list() : []),
    publish,
    turns,
    health,
    now: () => Date.now(),
    warn,
  });
  const neverStored: NeverStoredReporter = new NeverStoredReporter({
    logSize: () => reader.info().state.logSize,
    records: (from, to) => recordedWrites(deps.store, cluster, from, to, Date.now()),
    isObserver,
    isStandby: () => !turns.isFirst,
    watchOf: (attributes) => persistence.watches.closest(attributes),
    revision: (watch, attributes) => readRevision(http, watch.resource, attributes),
    publish,
    position: {
      load: () => deps.local.json<number>(checkedName),
      save: (leaf) => deps.local.save(checkedName, String(leaf), 'soon'),
    },
    missed: deps.missed,
    now: () => performance.now(),
  });
  const taskDeps = {
    ...deps,
    http,
    now: () => Date.now(),
    attestationAt: (leaf: LeafIndex) => attestationAt(deps.store, leaf),
  };
  const applier =
    config.cluster?.apply === true
      ? new ReleaseApplier({
          ...deps,
          http,
          now: () => performance.now(),
          alive: () => health.update('releases'),
        })
      : undefined;
  const replacement: ReplacementDeps = {
    records: (name) => new RecordReader(deps).of(name),
    live: (resource, name) => readObject(http, resource, name),
    discover: (apiVersion, kind) => discoverKind(http, apiVersion, kind),
    policies,
    operators: () => context.exclusions.operators().known,
    failsClosed: bypass.failsClosed,
  };
  const meter = new OnDemandMeter({ ...deps, http, health, now: () => Date.now() });
  const mirrors = new MirrorWriter({ ...deps, http });
  const baselines = new BaselineReporter(context, { ...deps, attribution: bypass.attribution });
  const timers = [
    setInterval(() => void health.run('baselines', () => baselines.check()), baselinesEveryMs),
    setInterval(() => void health.run('tasks', () => reportTaskResults(taskDeps)), tasksEveryMs),
    ...(applier === undefined
      ? []
      : [setInterval(() => void health.run('releases', async () => turns.isFirst && applier.check()), applyEveryMs)]),
    setInterval(() => void health.run('never-stored', () => neverStored.check()), neverStoredEveryMs),
    setInterval(
      () =>
        void health.run('api-server', () =>
          checkAccess(http, persistence.watches.followed, soleNamespace(namespaces())),
        ),
      accessEveryMs,
    ),
  ];
  persistence.start();
  bypass.start();
  meter.follow();
  mirrors.start();
  return {
    poke: () => {
      meter.follow();
      // The answers that waited for this block leave first.
      setImmediate(() => void persistence.evaluate());
    },
    isStarting: () => bypass.isStarting,
    comparison: () => bypass.comparison.check(),
    timeline: () => bypass.timeline(),
    meteredObjects: () => meter.objects,
    isForged: async (precondition, { group, resource }) =>
      policies().some(({ spec }) => governsDeletion(spec, cluster, group, resource)) &&
      writeCheck.isForged(precondition),
    evictionObstacle: (eviction, facts) => evictionObstacle(replacement, eviction, facts),
    status: () => {
      const { watched, synced, sinceMs } = persistence.watches.coverage;
      const { compared, uncompared } = bypass.attribution.counts;
      const coverage = { resources: watched, synced, sinceMs, compared, comparedByRecord: uncompared };
      const applying = applier === undefined ? {} : { notApplied: turns.isFirst ? applier.refused : [] };
      const used = { ...memory.status(), uncompared: persistence.watches.overBudget };
      return { looks: health.status(), coverage, memory: used, ...bypass.status(), ...applying };
    },
    stop: () => {
      for (const timer of timers) clearInterval(timer);
      meter.stop();
      mirrors.stop();
      bypass.stop();
      persistence.stop();
      http.close();
    },
  };
}
