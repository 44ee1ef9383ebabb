import { findingBeganMs } from '../../../../src/change/index.ts';
import { timeOf } from '../../../../src/client/time-text.ts';
import type {
  Finding,
  FindingKind,
  FindingPayload,
  FoundObject,
  FoundReason,
} from '../../../../src/modules/findings/types.ts';
import { FINDING_OBJECTS_MAX } from '../../../../src/schema/limits.ts';
import { qualifiedResource } from '../../core/cluster/objects.ts';
import { when } from '../../core/config/change-review.ts';
import { newRow, timeText, UNKNOWN_AUTHOR, type Row } from './row.ts';
import { coversCluster, overlapsPeriod, type Scope } from './scope.ts';
import type { Source } from './source/source.ts';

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

export function foundText({ group, resource, namespace, name, reason }: FoundObject): string {
  const object = `${qualifiedResource({ group, resource })}/${name}`;
  return `${object}${namespace === '' ? '' : ` in ${namespace}`}: ${REASONS[reason]}`;
}

/** Findings that were open at any time in the period. */
export class Findings {
  /** Objects that the reports in the log name. The state also has those of later reports. */
  readonly #objects = new Map<string, Set<string>>();

  add({ cluster, finding, subject, episode, objects }: FindingPayload): void {
    const key = JSON.stringify([cluster, finding, subject, episode]);
    const named = this.#objects.get(key) ?? new Set();
    this.#objects.set(key, named);
    for (const object of objects) if (named.size < FINDING_OBJECTS_MAX) named.add(foundText(object));
  }

  async rows(source: Source, scope: Scope, findings: readonly Finding[]): Promise<readonly Row[]> {
    const headMs = scope.head.header.timeMs;
    const rows: Row[] = [];
    for (const finding of findings) {
      const { cluster, kind, subject, episode, openedMs, confirmedMs, closedMs } = finding;
      // Observers report a reinstalled gate only when they are back.
      const knownMs = scope.usesLaterReports === true && openedMs > headMs ? (confirmedMs ?? openedMs) : headMs;
      if (
        openedMs > knownMs ||
        !coversCluster(scope, cluster) ||
        !overlapsPeriod(scope, findingBeganMs(finding), closedMs ?? Infinity)
      )
        continue;
      if (openedMs < scope.sinceMs) {
        const { payload } = (await source.record(finding.openedLeaf)).transaction;
        // A `refused-write` finding opens with a refusal of the store, which names no objects.
        if (payload.kind === 'finding') this.add(payload);
      }
      const objects = this.#objects.get(JSON.stringify([cluster, kind, subject, episode])) ?? [];
      const unresolved = (closedMs ?? Infinity) > Math.min(scope.untilMs, knownMs);
      rows.push({ ...findingRow(finding, knownMs, [...objects]), unresolved });
    }
    return rows;
  }
}

/** As it stood at `knownMs`. `reported`: its objects by the log, because before rules 8 the state does not say when each was added. */
export function findingRow(finding: Finding, knownMs: number, reported: readonly string[] = []): Row {
  const { id, cluster, kind, subject, state, detail, openedLeaf, confirmedMs, closedMs } = finding;
  const isConfirmed = confirmedMs !== null && confirmedMs <= knownMs;
  const isClosed = closedMs !== null && closedMs <= knownMs;
  const known = finding.objects.filter(({ reportedMs = closedMs ?? Infinity }) => reportedMs <= knownMs);
  const objects = [...new Set([...known.map(foundText), ...reported])];
  return newRow('event', findingBeganMs(finding), {
    exception: 'finding',
    basis: objects.length > 0 ? 'observed' : '',
    until: isClosed ? timeOf(closedMs) : null,
    record: openedLeaf,
    cluster,
    object: `finding/${id}: ${kind} ${subject}`,
    author: UNKNOWN_AUTHOR,
    reason: detail,
    notes: [
      isClosed ? `${state.toLowerCase()} on ${timeText(closedMs)}` : 'still open',
      isConfirmed ? 'confirmed by enough observers' : 'not confirmed by enough observers',
      ...when(OPEN_GATE.includes(kind), 'the gate may have been open in this time'),
      ...objects,
    ],
  });
}
