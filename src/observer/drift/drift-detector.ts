import { explainingExclusions, type AttestContext, BUILT_IN_USERS } from '../../change/index.ts';
import { holdsForAnybody, matchedPolicies } from '../../governance/match.ts';
import { possiblePolicy } from '../../governance/possible-policy.ts';
import { apiServerProcess } from '../../kube/api-server-process.ts';
import { readObject } from '../../kube/consistent-read.ts';
import type { FoundObject } from '../../modules/findings/types.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { acceptedState } from '../../modules/admission/results/accepted-state.ts';
import { historyOf, acceptedStatesOf } from '../../modules/admission/results/history.ts';
import { committedDocuments } from '../../replica/state-document.ts';
import { batchDelayMs } from '../../replica/pool/mempool.ts';
import type { JsonObject } from '../../types/json.ts';
import type { DetectorContext } from '../context.ts';
import type { Detector } from '../detectors/detector.ts';
import { UnattributedDetector } from '../detectors/unattributed-detector.ts';
import { RecordReader, type RecordSources } from '../log/record-reader.ts';
import { Mutators } from '../mutators/mutators.ts';
import { isUnvotedEviction } from '../pod-replacement.ts';
import { AbsenceCheck } from '../vanished/absence-check.ts';
import { AcceptedContents } from './accepted-contents.ts';
import type { AdmittedRecord } from './admitted-record.ts';
import { ApiServerStarts } from './api-server-starts.ts';
import { Attribution } from './attribution.ts';
import type { ControllerWriteCheck } from '../../kube/controller-write-check.ts';
import { isScaled, wasScaled } from './autoscalers.ts';
import { Bypasses } from './bypasses.ts';
import { KnownObjects } from '../vanished/known-objects.ts';
import { LateTickets } from './late-tickets.ts';
import { ListedVersions } from './listed-versions.ts';
import type { ObservedApprovals } from './observed-approvals.ts';
import { UnkeptValues } from '../log/unkept-values.ts';
import { OlderObjects } from './older-objects.ts';
import { ungovernedOpenWrites } from './open-writes.ts';
import { firstOwner } from './orphans.ts';
import { StoredBaselines } from './stored-baselines.ts';
import type { ObjectName } from './tracked-object.ts';
import { hasRole } from '../../governance/controllers/roles.ts';

const compareEveryMs = 200;
const LOOK_FOR_MISSING_EVERY_MS = 1_000;
/** A start also explains an imitation that follows within this time. */
const pollStartsEveryMs = 5_000;
/** A receipted change waits for its block. */
const recordedAfterMs = batchDelayMs + 50;

/** What objects are compared with. */
export interface DriftDeps {
  readonly log: RecordSources;
  /** Leaves of the log that are executed here. */
  readonly logSize: () => number;
  /** True once everything that was decided before the call is executed here. */
  readonly caughtUp: () => Promise<boolean>;
  /** False while this node has no quorum, or catches up. */
  readonly isCurrent: () => boolean;
  readonly attestContext: () => AttestContext | undefined;
  /** For changes for which the API server calls no webhook. */
  readonly approvals: Pick<ObservedApprovals, 'of' | 'attest' | 'isApproved'>;
  readonly writeCheck: Pick<ControllerWriteCheck, 'isForged'>;
  /** A version of an object is exactly what this record admitted. */
  readonly stored: (record: AdmittedRecord, isNext: boolean) => void;
}

interface Deps extends DriftDeps {
  readonly isPartOfGate: (object: JsonObject) => boolean;
  readonly onFound: () => void;
}

/**
 * Milliseconds of each step from the watch event to the leaf: to judge the object, to catch up with the log before it
 * is reported, to send the report, and to commit it.
 */
export interface FindingDelay {
  readonly judgeMs: number;
  readonly logMs: number;
  readonly reportMs: number;
  readonly commitMs: number;
}

/** Keeps comparing the watched objects with the log. */
export class DriftDetector {
  /** Receives the objects. */
  readonly attribution: Attribution;
  readonly absences: AbsenceCheck;
  readonly detector: Detector;
  readonly mutators: Mutators;
  readonly #context: DetectorContext;
  readonly #tickets: LateTickets;
  readonly #starts: ApiServerStarts;
  #timers: readonly NodeJS.Timeout[] = [];

  constructor(context: DetectorContext, deps: Deps) {
    const { findings, watches, now } = context;
    this.#context = context;
    this.#tickets = new LateTickets({ ...deps.log, now });
    this.#starts = startsOf(context);
    this.mutators = new Mutators(context, deps.attestContext, () => this.attribution);
    const known = new KnownObjects(context.local, context.exclusions.list);
    this.attribution = attributionOf(context, deps, this.#tickets, this.#starts, this.mutators, known);
    this.absences = new AbsenceCheck(context, { ...deps, known, attribution: this.attribution });
    this.detector = new UnattributedDetector({
      attribution: this.attribution,
      absences: this.absences,
      suspects: (objects) => this.mutators.suspectsOf(objects),
      coverage: () => watches().coverage,
      needed: () => findings.needed(),
      now,
    });
  }

  start(): void {
    const warn = ({ message }: Error): void => this.#context.warn('objects could not be compared', { reason: message });
    // The watches report an API server that does not answer, and a pending write becomes a finding without any answer.
    const poll = (): void => void this.#starts.poll().catch(() => undefined);
    poll();
    this.#timers = [
      setInterval(() => void this.#compare().catch(warn), compareEveryMs),
      setInterval(poll, pollStartsEveryMs),
      setInterval(() => void this.absences.run(), LOOK_FOR_MISSING_EVERY_MS),
    ];
  }

  stop(): void {
    for (const timer of this.#timers) clearInterval(timer);
    this.attribution.close();
    this.mutators.stop();
  }

  /** For an object whose report was sent at `sentMs`, and is on the log now; undefined if it is forgotten. */
  delayOf(object: FoundObject, sentMs: number): FindingDelay | undefined {
    const times = this.attribution.timesOf(object);
    if (times === undefined) return undefined;
    const { seenMs, behindMs, foundMs } = times;
    const commitMs = this.#context.now() - sentMs;
    return { judgeMs: behindMs - seenMs, logMs: foundMs - behindMs, reportMs: sentMs - foundMs, commitMs };
  }

  async #compare(): Promise<void> {
    const { findings, org } = this.#context;
    this.#tickets.check();
    if (!findings.isObserver(org)) return;
    this.mutators.follow();
    await Promise.all([this.attribution.evaluate(), this.mutators.reportWoken()]);
  }
}

function startsOf({ http, local, findings, org, now }: DetectorContext): ApiServerStarts {
  const isTrusted = (by: readonly string[]): boolean => by.includes(org) || by.length >= findings.needed();
  const isReported = (uid: string): boolean =>
    findings.open().some(({ objects }) => objects.some((object) => object.uid === uid && isTrusted(object.by)));
  return new ApiServerStarts({ server: apiServerProcess(http), local, isReported, now });
}

function listedVersionsOf(
  { findings, turns }: DetectorContext,
  log: RecordSources,
  older: OlderObjects,
): ListedVersions {
  const { cluster, reader, findBody } = log;
  return new ListedVersions({
    findings: () => [
      ...(turns.isShared ? findings.open().filter(({ kind }) => kind === 'unattributed') : []).toReversed(),
      ...[...findings.closed('unattributed', 'objects')].filter(({ state }) => state === 'RATIFIED'),
    ],
    isAgreed: (by) => by.length >= findings.needed(),
    acceptedBy: (name) =>
      acceptedState(acceptedStatesOf(historyOf(committedDocuments(reader), nativeBackend.sha256, { ...name, cluster })))
        ?.proposal,
    findBody,
    older,
  });
}

function attributionOf(
  context: DetectorContext,
  deps: Deps,
  tickets: LateTickets,
  starts: ApiServerStarts,
  mutators: Mutators,
  inventory: KnownObjects,
): Attribution {
  const { settings, http, watches, local, findings, policies, exclusions, now } = context;
  const { log, caughtUp, attestContext, approvals, writeCheck, stored, isPartOfGate, onFound } = deps;
  const records = new RecordReader(log);
  const isFound = (uid: string): boolean =>
    findings.open().some(({ objects }) => objects.some((object) => object.uid === uid));
  const needsNoRecord = ungovernedOpenWrites(log.cluster, () => findings.scopes.current().required.zone, policies);
  const mayLackRecords = (name: ObjectName): boolean =>
    needsNoRecord({ ...name, operation: 'UPDATE', subresource: '' }) ||
    exclusions.operators().known.some(({ group, role }) => role === undefined && group === name.group);
  const isAutoscaler = (user: string): boolean =>
    user === BUILT_IN_USERS.autoscaler || hasRole(exclusions.operators().known, 'autoscaler', user);
  const shared = {
    records: (name: ObjectName) => records.of(name),
    context: attestContext,
    acceptedThrough: (uid?: string) => findings.acceptedThrough(uid),
    contents: new AcceptedContents(local, { context: attestContext, isConcerned: (name) => records.isConcerned(name) }),
  };
  const older = new OlderObjects(local, { gateSinceMs: () => findings.expectedGate()?.sinceMs, isFound });
  return new Attribution({
    ...shared,
    bypasses: new Bypasses({ ...shared, local, keepBody: (...snapshot) => records.keepSnapshot(...snapshot) }),
    inventory,
    isGoverned: (name) =>
      possiblePolicy(policies(), { ...name, cluster: log.cluster, operation: 'UPDATE', subresource: '' }) !== undefined,
    needsVotes: (change) => matchedPolicies(policies(), change).length > 0,
    body: (record) => records.body(record),
    isConcerned: (name) => records.isConcerned(name),
    unkept: new UnkeptValues(records, shared.contents),
    stored,
    observed: {
      baseline: new StoredBaselines(local, (shown) => mutators.judgedSound(shown)),
      approvals: (name) => approvals.of(name),
      attest: (change, body) => approvals.attest(change, body),
      isApproved: (change) => approvals.isApproved(change),
      isDormant: (resource, sides, version) => mutators.isDormant(resource, sides, version),
      voted: (object) => mutators.dormant.voted(object),
      needsVotes: (change) => holdsForAnybody(policies(), change),
      isPartOfGate: ({ object }) => isPartOfGate(object),
      isFound,
    },
    exclusions: explainingExclusions(exclusions.list),
    operators: () => exclusions.operators().known,
    namespaces: () => findings.namespaces(),
    older,
    listed: listedVersionsOf(context, log, older),
    hasReplicas: () => context.turns.isShared,
    scopes: findings.scopes,
    resourceOf: (apiVersion, kind) => watches().resourceOf(apiVersion, kind),
    writeCheck,
    live: (resource, name) => readObject(http, resource, name),
    isUnvotedEviction: (name, object) =>
      isUnvotedEviction(
        { records: (of) => records.of(of), policies, operators: () => exclusions.operators().known },
        { ...name, cluster: log.cluster },
        object,
      ),
    isScaled: (namespace, scaling) => isScaled(http, namespace, scaling),
    recheck: {
      readAt: (resource, name, revision) => readObject(http, resource, name, revision),
      firstOwner: (tracked) => firstOwner(records, tracked),
      wasScaled: (tracked, version, scaling) =>
        wasScaled(
          { records, mayLackRecords, isAutoscaler },
          tracked,
          version,
          scaling,
          Date.now() - (now() - version.seenMs),
        ),
    },
    isExcused: async (mutated) => settings.podsRewritten === true || mutators.isExcused(mutated),
    verdicts: mutators.verdicts,
    caughtUp,
    isLate: (name, seenMs) => tickets.mayCover(name, seenMs),
    needsNoRecord,
    recordedAfterMs: () => (log.reader.epoch() === null ? 0 : recordedAfterMs),
    startVerdict: (found) => starts.verdict(found),
    onFound,
    now,
  });
}
