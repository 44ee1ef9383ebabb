import { findingBeganMs } from '../../../../../src/change/index.ts';
import { timeOf } from '../../../../../src/client/time-text.ts';
import { counted } from '../../../../../src/codec/english.ts';
import type {
  Finding,
  FindingKind,
  FindingPayload,
  FoundObject,
  FoundReason,
} from '../../../../../src/modules/findings/types.ts';
import { FINDING_OBJECTS_MAX } from '../../../../../src/schema/limits.ts';
import { qualifiedResource } from '../../../../../src/review/cluster/objects.ts';
import { when } from '../../../../../src/review/configuration/change-review.ts';
import {
  bypassesIn,
  objectKeyOf,
  type Bypass,
  type FoundWrite,
  type FoundWrites,
} from '../../history/approvals/bypasses.ts';
import type { Configuration } from '../configuration.ts';
import type { Decisions } from '../decisions.ts';
import { isOfOtherCluster } from '../gate/enforcement.ts';
import { reachesScope } from '../places.ts';
import { newRow, timeText, UNKNOWN_AUTHOR, type Row } from '../row.ts';
import { coversCluster, isInPeriod, overlapsPeriod, type Scope } from '../scope.ts';
import type { Source } from '../source/source.ts';

const REASONS: Readonly<Record<FoundReason, string>> = {
  'no-record': 'written without a record',
  'other-content': 'it differs from what was recorded',
  'content-withheld': 'no node shows the content of its record',
  unjustified: 'neither its owner nor an accepted mutator explains it',
  deleted: 'deleted without a record',
  'failed-open': 'admitted although a webhook did not answer',
  unasked: 'admitted without a call of the webhooks',
  impersonated: "written under another's name",
};
const OPEN_GATE: readonly FindingKind[] = ['webhook', 'canary'];
/** These are about the objects that they name. Any other kind puts the gate or the store of the whole cluster in doubt. */
const OF_OBJECTS: readonly FindingKind[] = ['unattributed', 'failed-open', 'impersonation'];
/** What a repair during an outage looks like. */
const OF_REPAIRS: readonly FoundReason[] = ['no-record', 'other-content', 'deleted', 'failed-open'];
/** The row of a finding names so many objects. Each has a row of its own. */
const NAMED_MAX = 50;
/** The first observer counts the objects that it has seen so far, and later reports add others. */
const FIRST_COUNT = /^\d+ objects? do(?:es)? not match any admitted record(?:, \d+ of them [^;]*)?/;

const nameOf = (object: FoundObject): string => `${qualifiedResource(object)}/${object.name}`;
const reasonsOf = (writes: readonly FoundObject[]): string =>
  [...new Set(writes.map(({ reason }) => REASONS[reason]))].join(', then ');

/** For writes of one object. */
export function foundText(...writes: readonly FoundObject[]): string {
  const [object] = writes as [FoundObject];
  return `${nameOf(object)}${object.namespace === '' ? '' : ` in ${object.namespace}`}: ${reasonsOf(writes)}`;
}

const episodeKey = (cluster: string, kind: FindingKind, subject: string, episode: number): string =>
  JSON.stringify([cluster, kind, subject, episode]);
const writeKey = (write: FoundObject): string =>
  `${objectKeyOf(write)} ${write.uid} ${write.resourceVersion} ${write.reason}`;

/** Findings that were open at any time in the period, and the changes that they reported in it. */
export class Findings {
  /** By finding and write: what the reports in the log name. The state keeps only the first writes, and also has those of later reports. */
  readonly #reported = new Map<string, Map<string, FoundWrite>>();
  /** By finding: how many objects each report in the log counts. The state has only the latest, which may be later than the period. */
  readonly #counts = new Map<string, { readonly objectCount: number; readonly reportedMs: number }[]>();

  add({ cluster, finding, subject, episode, objects, objectCount }: FindingPayload, reportedMs: number): void {
    const key = episodeKey(cluster, finding, subject, episode);
    this.#counts.getOrInsert(key, []).push({ objectCount, reportedMs });
    const writes = this.#reported.get(key) ?? new Map<string, FoundWrite>();
    this.#reported.set(key, writes);
    for (const { content: _content, ...object } of objects) {
      const first = writes.get(writeKey(object));
      // An observer that was away may lack a side that another one has.
      const snapshots = { ...object.snapshots, ...first?.snapshots };
      writes.set(writeKey(object), { ...object, reportedMs, ...first, snapshots });
    }
  }

  /** All that the report has read, which may be more than the state lists. */
  writesOf(finding: Finding, knownMs: number): readonly FoundWrite[] {
    const { cluster, kind, subject, episode } = finding;
    return writesOf(finding, knownMs, this.#reported.get(episodeKey(cluster, kind, subject, episode)));
  }

  /** False only if, at the end of the period, all its objects were known by name, and none of them reaches the scope. */
  mayReach(finding: Finding, scope: Scope, configuration: Configuration): boolean {
    const reaches = (write: FoundWrite): boolean =>
      reachesScope(scope, configuration, { ...write, cluster: finding.cluster }, write.reportedMs);
    return this.#allWritesOf(finding, scope)?.some(reaches) ?? true;
  }

  /** As of the end of the period. Undefined if the finding is about more than the objects that it names. */
  #allWritesOf(finding: Finding, { sinceMs, untilMs, head }: Scope): readonly FoundWrite[] | undefined {
    const { cluster, kind, subject, episode, openedMs } = finding;
    const isKnown = ({ reportedMs }: { readonly reportedMs: number }): boolean =>
      reportedMs <= Math.min(untilMs, head.header.timeMs);
    const writes = this.writesOf(finding, Infinity).filter(isKnown);
    const counts = this.#counts.get(episodeKey(cluster, kind, subject, episode))?.filter(isKnown) ?? [];
    const mayLackNames =
      writes.length === 0 ||
      counts.some(({ objectCount }) => objectCount > writes.length) ||
      // The state lists only so many, and the reports from before the period were not read.
      (writes.length >= FINDING_OBJECTS_MAX && openedMs < sinceMs);
    return OF_OBJECTS.includes(kind) && !mayLackNames ? writes : undefined;
  }

  async rows(source: Source, scope: Scope, decisions: Decisions): Promise<readonly Row[]> {
    const headMs = scope.head.header.timeMs;
    const { configuration } = decisions;
    const reaches = (write: FoundWrite, { cluster }: Finding): boolean =>
      reachesScope(scope, configuration, { ...write, cluster }, write.reportedMs);
    const rows: Row[] = [];
    const found: FoundWrites[] = [];
    for (const finding of decisions.findings) {
      const { cluster, openedMs, confirmedMs, closedMs } = finding;
      // Observers report a reinstalled gate only when they are back.
      const knownMs = scope.usesLaterReports === true && openedMs > headMs ? (confirmedMs ?? openedMs) : headMs;
      if (openedMs > knownMs || !coversCluster(scope, cluster)) continue;
      const isListed = overlapsPeriod(scope, findingBeganMs(finding), closedMs ?? Infinity);
      if (isListed && openedMs < scope.sinceMs) {
        const { payload } = (await source.record(finding.openedLeaf)).transaction;
        // A `refused-write` finding opens with a refusal of the store, which names no objects.
        if (payload.kind === 'finding') this.add(payload, openedMs);
      }
      const writes = this.writesOf(finding, knownMs);
      found.push({ finding, writes });
      const unresolved = (closedMs ?? Infinity) > Math.min(scope.untilMs, knownMs);
      if (!isListed || !this.mayReach(finding, scope, configuration)) continue;
      const named = writes.filter((write) => scope.team === null || reaches(write, finding));
      const carriedOver = openedMs < scope.sinceMs && this.#allWritesOf(finding, scope) !== undefined;
      const row = {
        ...findingRow(decisions, finding, knownMs, named),
        unresolved,
        ...(carriedOver && { carriedOver }),
      };
      if (writes.some((write) => reaches(write, finding)) || !isOfOtherCluster(row, configuration, scope))
        rows.push(row);
    }
    const isMeant = (write: FoundWrite, finding: Finding): boolean =>
      isInPeriod(scope, write.reportedMs) && reaches(write, finding);
    for (const bypass of bypassesIn(found, isMeant)) {
      const unresolved = (bypass.finding.closedMs ?? Infinity) > Math.min(scope.untilMs, headMs);
      rows.push({ ...bypassRow(decisions, bypass, headMs), unresolved });
    }
    return rows;
  }
}

/** The writes that were known at `knownMs`. Before rules 8, the state does not say when each was added, so only the log tells. */
export function writesOf(
  { objects, openedMs, closedMs }: Finding,
  knownMs: number,
  reported: ReadonlyMap<string, FoundWrite> = new Map(),
): readonly FoundWrite[] {
  const writes = new Map<string, FoundWrite>();
  for (const object of objects) {
    const logged = reported.get(writeKey(object));
    if (logged !== undefined || (object.reportedMs ?? closedMs ?? Infinity) <= knownMs)
      writes.set(writeKey(object), { reportedMs: openedMs, ...logged, ...object });
  }
  for (const [key, write] of reported) if (!writes.has(key)) writes.set(key, write);
  return [...writes.values()];
}

/** As it stood at `knownMs`. */
export function findingRow(
  decisions: Decisions,
  finding: Finding,
  knownMs: number,
  writes: readonly FoundWrite[],
): Row {
  const { id, cluster, kind, subject, detail, openedLeaf, closedMs } = finding;
  const { state, isConfirmed, ratification } = decisions.outcomeOf(finding, knownMs);
  const objects = [...Map.groupBy(writes, objectKeyOf).values()];
  const { length } = objects;
  const count = `${counted(length, 'object')} ${length === 1 ? 'does' : 'do'} not match any admitted record`;
  return newRow('event', findingBeganMs(finding), {
    exception: 'finding',
    basis: length > 0 ? 'observed' : '',
    until: state === 'open' ? null : timeOf(closedMs as number),
    record: openedLeaf,
    cluster,
    object: `finding/${id}: ${kind} ${subject}`,
    author: UNKNOWN_AUTHOR,
    reason: length > 0 ? detail.replace(FIRST_COUNT, count) : detail,
    finding: id,
    // Most findings about the gate are repaired, so nobody is expected to propose a vote on them.
    ratification: ratification?.state === 'not-opened' ? null : ratification,
    notes: [
      ...when(state !== 'ratified', state === 'open' ? 'still open' : `repaired on ${timeText(closedMs ?? 0)}`),
      isConfirmed ? 'confirmed by enough observers' : 'not confirmed by enough observers',
      ...when(OPEN_GATE.includes(kind), 'the gate may have been open in this time'),
      ...objects.slice(0, NAMED_MAX).map((own) => foundText(...own)),
      ...when(length > NAMED_MAX, `and ${length - NAMED_MAX} more`),
    ],
  });
}

/** As it stood at `knownMs`. */
export function bypassRow(decisions: Decisions, bypass: Bypass, knownMs: number): Row {
  const { finding, writes, last, sameAs, isCounted } = bypass;
  const { id, cluster, kind, detail, openedLeaf, closedMs } = finding;
  const { state, isConfirmed, ratification, reason } = decisions.outcomeOf(finding, knownMs);
  const versions = [...new Set(writes.map(({ resourceVersion }) => resourceVersion))];
  const times = versions.length > 1 ? ` (${versions.length} writes)` : '';
  return newRow(isCounted ? 'change' : 'event', last.reportedMs, {
    exception: 'finding',
    ...(isCounted && { basis: 'observed', secondPerson: false, stored: isConfirmed ? 'yes' : 'unknown' }),
    record: openedLeaf,
    cluster,
    namespace: last.namespace,
    operation: operationOf(writes),
    object: nameOf(last),
    author: UNKNOWN_AUTHOR,
    appliedBy: UNKNOWN_AUTHOR,
    reason,
    ratification,
    bodyHash: last.snapshots?.after ?? last.snapshots?.before ?? '',
    finding: id,
    bypass: { state, object: objectKeyOf(last), versions },
    notes: [
      `finding/${id}: ${reasonsOf(writes)}${times}`,
      ...when(sameAs !== undefined, `the same change as in finding/${sameAs}, where it is counted`),
      ...when(isCounted, 'observers found it at this time; it was made earlier'),
      ...(isCounted && OF_REPAIRS.includes(last.reason) ? possibleAuthors(decisions, bypass) : []),
      ...when(kind === 'impersonation', detail),
      ...when(!isConfirmed, 'not confirmed by enough observers'),
      ...when(
        state === 'repaired',
        `undone or overwritten: observers closed the finding on ${timeText(closedMs ?? 0)}`,
      ),
    ],
  });
}

/** Empty if observers cannot tell whether the object was there before. */
function operationOf(writes: readonly FoundWrite[]): string {
  const [first, last] = [writes[0], writes.at(-1)] as [FoundWrite, FoundWrite];
  if (last.reason === 'deleted') return 'DELETE';
  if (first.reason === 'deleted' || first.snapshots?.before === null) return 'CREATE';
  return first.reason === 'other-content' || first.snapshots?.before !== undefined ? 'UPDATE' : '';
}

/** An administrator of the cluster could have made the same write, so this is a note and never the author. */
function possibleAuthors({ configuration }: Decisions, { finding: { cluster }, last }: Bypass): readonly string[] {
  const users = configuration.clusters.at(cluster, last.reportedMs)?.recoveryUsers ?? [];
  const people = [...new Set(users.map((user) => configuration.personAt(cluster, user, last.reportedMs)))];
  const who = people.length === 1 ? `only ${people[0]} had` : `${people.join(', ')} had`;
  return when(
    people.length > 0,
    `the author is not recorded and can only be inferred: ${who} the right to repair during an outage`,
  );
}
