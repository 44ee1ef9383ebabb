import { setTimeout } from 'node:timers/promises';
import { votedExclusions } from '../../change/index.ts';
import { escapedPolicy } from '../../governance/match.ts';
import { possiblePolicy } from '../../governance/possible-policy.ts';
import { readRevision } from '../../kube/consistent-read.ts';
import { Informer } from '../../kube/informer.ts';
import type { FoundObject } from '../../modules/findings/types.ts';
import type { DetectorContext } from '../context.ts';
import type { Detector } from '../detectors/detector.ts';
import type { Attribution } from '../drift/attribution.ts';
import { progressOf, type WatchProgress } from '../health.ts';
import { RecordReader, type RecordSources } from '../log/record-reader.ts';
import { attestationAt } from '../../views/stored-leaf.ts';
import { leafOfTransaction } from '../log/transaction-leaf.ts';
import { hasRead, type ResourceWatch } from '../watch/resource-watch.ts';
import { AuditDetector } from './audit-detector.ts';
import { admittedWrite, isDryRun, refusedWithProposal, requestIn } from './audit-event.ts';
import { AuditTail, type AuditPosition } from './audit-tail.ts';
import { ControllerTokens } from './controller-tokens.ts';
import { wasBeingDeleted } from './repeated-deletion.ts';
import { API_SERVICES, isAggregatedApi, UnaskedDetector } from './unasked-detector.ts';

/** Node-local values. */
const positionName = 'guard/audit';
const unaskedPositionName = 'guard/audit-unasked';
const tokensName = 'guard/taken-tokens';

interface Deps {
  /** The audit log of the API server. */
  readonly file: string;
  readonly log: RecordSources;
  /** True once everything that was decided before the call is executed here. */
  readonly caughtUp: () => Promise<boolean>;
  /** What it finds in the objects themselves is not reported again. */
  readonly attribution: Pick<Attribution, 'hasJudged' | 'isNamed'>;
  /** Whether the entry of a webhook is currently missing or changed; undefined while that is not known. */
  readonly isGateOpen: () => boolean | undefined;
  /** The API server admitted a write of the control plane although the record webhook did not answer. */
  readonly recordPassed: () => void;
  /** There may be something to report. */
  readonly onChange: () => void;
}

/**
 * Reads the API server's audit log from where the last process stopped. Each detector has a reader of its own, so that a
 * backlog of one does not delay the findings of the other.
 */
export class AuditLogDetectors {
  readonly detectors: readonly Detector[];
  readonly #parts: readonly (Informer | AuditTail)[];

  constructor(context: DetectorContext, deps: Deps) {
    const { http, local, warn } = context;
    const apiServices = new Informer(API_SERVICES, { http, onChange: deps.onChange, warn });
    const audit = auditDetector(context, deps, () => auditTail.progress);
    const unasked = unaskedDetector(context, deps, () => unaskedTail.progress, apiServices);
    // Earlier releases stored one position for both.
    const shared = local.text(positionName);
    if (shared !== undefined && local.text(unaskedPositionName) === undefined) local.save(unaskedPositionName, shared);
    const auditTail: AuditTail = tailFor(context, deps.file, positionName, audit, (line) => {
      const refused = refusedWithProposal(line);
      if (refused !== undefined) return audit.readRefused(refused);
      const event = admittedWrite(line);
      if (event !== undefined) audit.read(event);
    });
    const unaskedTail: AuditTail = tailFor(context, deps.file, unaskedPositionName, unasked, (line) => {
      const event = admittedWrite(line);
      if (event !== undefined && !isDryRun(event)) unasked.read(event);
    });
    this.detectors = [audit, unasked];
    this.#parts = [apiServices, auditTail, unaskedTail];
  }

  start(): void {
    for (const part of this.#parts) part.start();
  }

  stop(): void {
    for (const part of this.#parts) part.stop();
  }
}

function tailFor(
  { local, warn }: DetectorContext,
  file: string,
  savedAs: string,
  queue: { readonly isWaiting: boolean; readonly isFull?: boolean },
  onLine: (line: string) => void,
): AuditTail {
  return new AuditTail({
    file,
    from: local.json<AuditPosition>(savedAs) ?? null,
    onLine,
    isPaused: () => queue.isFull === true,
    onPosition: (position) => {
      // What is not on the log yet is read again after a restart.
      if (!queue.isWaiting) local.save(savedAs, JSON.stringify(position));
    },
    warn,
  });
}

function auditDetector(
  { settings, local, findings, policies, exclusions }: DetectorContext,
  { log: { cluster, reader, store }, recordPassed }: Deps,
  progress: () => WatchProgress,
): AuditDetector {
  return new AuditDetector({
    hooks: () => findings.gates(),
    exclusions: exclusions.list,
    namespaces: () => findings.namespaces(),
    isOperator: (user) => exclusions.operators().known.some((writes) => writes.user === user),
    loginProxies: settings.loginProxies,
    tokens: new ControllerTokens({
      exclusions: exclusions.list,
      kept: () => local.text(tokensName) ?? '',
      keep: (text) => local.save(tokensName, text),
    }),
    escaped: (record, { username = '', groups = [] }, write) => {
      // Without receipts, an answer names only the transaction if its outcome is unknown.
      if (typeof record !== 'number' && reader.epoch() === null) return null;
      const leaf = typeof record === 'number' ? record : leafOfTransaction(reader, store, record, write);
      if (leaf === null) return null;
      if (leaf === undefined || store.readLeaf(leaf) === undefined) return undefined;
      const change = attestationAt(store, leaf)?.attributes;
      const policy = change && escapedPolicy(policies(), change, { user: username, groups });
      return policy?.name ?? null;
    },
    policyFor: (event, { username = '', groups = [], uid }) =>
      possiblePolicy(
        policies(),
        { cluster, ...requestIn(event) },
        { user: username, groups, ...(uid !== undefined && { credential: 'token' }) },
      )?.name,
    recordPassed,
    progress,
  });
}

function unaskedDetector(
  { http, watches, findings, exclusions, now }: DetectorContext,
  { attribution, isGateOpen, log, caughtUp }: Deps,
  progress: () => WatchProgress,
  apiServices: Informer,
): UnaskedDetector {
  const watchOf = (object: FoundObject): ResourceWatch | undefined => watches().closest({ ...object, version: '' });
  const sleep = (ms: number): Promise<void> => setTimeout(ms, undefined, { ref: false });
  // Each run is a transaction.
  const caughtUpOnce = batched(caughtUp);
  return new UnaskedDetector({
    hooks: () => findings.hooks(),
    hookedSinceMs: () => (findings.hooks().length === 0 ? undefined : findings.expectedGate()?.sinceMs),
    exclusions: () => [...exclusions.list, ...exclusions.operators().known.flatMap(votedExclusions)],
    namespaces: () => findings.namespaces(),
    isServedElsewhere: (group) => (apiServices.isSynced ? isAggregatedApi(apiServices.objects, group) : undefined),
    isGateOpen,
    revision: async (object) => {
      const watch = watchOf(object);
      if (watch !== undefined) return readRevision(http, watch.resource, object);
      return watches().coverage.isComplete ? null : undefined;
    },
    hasRead: (object, through) => {
      const watch = watchOf(object);
      return watch !== undefined && hasRead(watch, through);
    },
    hasJudged: (untilMs) => attribution.hasJudged(untilMs),
    isNamed: (object) => attribution.isNamed(object),
    wasBeingDeleted: (object, atMs) =>
      wasBeingDeleted({ records: new RecordReader(log), caughtUp: caughtUpOnce, sleep }, object, atMs),
    progress: () => (apiServices.isSynced ? progress() : progressOf(apiServices)),
    now,
  });
}

/** Calls of one tick share a run that starts after all of them. */
function batched<T>(run: () => Promise<T>): () => Promise<T> {
  let next: Promise<T> | undefined;
  return () =>
    (next ??= Promise.resolve().then(() => {
      next = undefined;
      return run();
    }));
}
