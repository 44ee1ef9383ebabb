/** Whether a gap counts against a report. All evidence is from the log, as it stood at the end of the period, so that an export gives the same answer. */
import { findingBeganMs } from '../../../../../src/change/index.ts';
import { isClosed } from '../../../../../src/governance/zone.ts';
import type { Finding, FindingKind, ScopePeriod } from '../../../../../src/modules/findings/types.ts';
import type { Zone } from '../../../../../src/types/zone.ts';
import { when } from '../../../../../src/review/configuration/change-review.ts';
import type { FoundWrite } from '../../history/approvals/bypasses.ts';
import type { Decisions } from '../decisions.ts';
import type { Findings } from '../observed/findings.ts';
import type { Observers } from '../observed/observers.ts';
import type { GapEffect, Row } from '../row.ts';
import type { Scope } from '../scope.ts';
import { protectionIn, type Protection } from './protection.ts';
import type { Span } from './span.ts';

/** The audit log is read a little later than the objects, and observers join what they find within a minute. */
const LATE_REPORT_MS = 60_000;
/** Ample for a large cluster. What a later comparison finds may have been written long after the gap. */
const COMPARISON_MS_MAX = 3_600_000;
/** What a write looks like that the gate let pass by its rules. */
const OF_REPAIRS: readonly FindingKind[] = ['unattributed', 'failed-open'];
const OF_GATE: readonly FindingKind[] = ['webhook', 'canary', 'guard', 'unasked'];

/** Of the findings of a harmless gap. */
export const HANDLED: GapEffect = {
  harmless: true,
  why: 'the rules let it pass during an outage, and it was ratified afterwards',
};

/** Nodes of 0.6 compare only the objects that exist, and only rules 12 shut them out. */
export const NO_SEARCH_FOR_DELETIONS =
  'before rules 12, the log does not show that observers looked for deleted objects afterwards';

/** What the log says about one cluster. */
export interface GapEvidence {
  readonly cluster: string;
  readonly scope: Scope;
  readonly decisions: Decisions;
  readonly observers: Observers;
  readonly reports: Findings;
  readonly periods: readonly ScopePeriod[];
  /** The rows of the times without any gate, and of those whose records were lost. */
  readonly holes: readonly Row[];
}

export interface JudgedGap {
  readonly row: Row;
  /** Only if it is harmless: from its start until observers had compared everything. */
  readonly covered?: Span;
  /** The findings about what passed in a harmless gap. */
  readonly handled: readonly number[];
}

const spanOf = ({ time, until }: Row): Span => [Date.parse(time), until ? Date.parse(until) : Infinity];
const overlap = (a: Span, b: Span): boolean => a[0] <= b[1] && b[0] <= a[1];

export function judgedGap(gap: Row, evidence: GapEvidence): JudgedGap {
  const { cluster, scope, decisions, observers, reports, periods, holes } = evidence;
  const judged = (effect: GapEffect): Row => ({ ...gap, effect });
  const counts = (why: string): JudgedGap => ({ row: judged({ harmless: false, why }), handled: [] });
  const [sinceMs, untilMs] = spanOf(gap);
  if (untilMs > scope.untilMs) return counts('it had not ended by the end of the period');
  const inPeriod: Span = [Math.max(sinceMs, scope.sinceMs), untilMs];
  const hole = holes.find((row) => overlap(spanOf(row), inPeriod));
  if (hole !== undefined)
    return counts(hole.exception === 'data-loss' ? 'records of that time were lost' : 'observers had seen no gate');
  const protection = protectionIn(inPeriod, cluster, periods, decisions.configuration, scope);
  const { isGoverned, isCovered, zones } = protection;
  if (!isGoverned) {
    const why = 'no policy was enforced here, so no control applied; any write may lack a record';
    return { row: judged({ harmless: true, why }), handled: [] };
  }
  if (!isCovered) return counts('the gate was not confirmed to fail closed for all that the policies govern here');
  const { needed } = decisions.configuration.observersAt(cluster, untilMs);
  const comparison = observers.comparison(untilMs, needed, untilMs + COMPARISON_MS_MAX);
  if (comparison === undefined) return counts('observers had not yet compared the cluster with the log afterwards');
  const { atMs: comparedMs, isProven } = comparison;
  if (!isProven) return counts(NO_SEARCH_FOR_DELETIONS);
  if (comparedMs > untilMs + COMPARISON_MS_MAX)
    return counts('observers reported no comparison of the cluster with the log within an hour of its end');

  const knownMs = Math.min(scope.untilMs, scope.head.header.timeMs);
  const reported: Span = [sinceMs, comparedMs + LATE_REPORT_MS];
  const findings = decisions.findings.filter(
    (one) =>
      one.cluster === cluster && one.openedMs <= knownMs && reports.mayReach(one, scope, decisions.configuration),
  );
  const ofGate = findings.find(
    (one) =>
      OF_GATE.includes(one.kind) && overlap([findingBeganMs(one), one.closedMs ?? Infinity], [sinceMs, comparedMs]),
  );
  if (ofGate !== undefined) return counts(`the gate was removed, changed or not asked (finding/${ofGate.id})`);
  const writesOf = (one: Finding): readonly FoundWrite[] => reports.writesOf(one, knownMs);
  const timesOf = (one: Finding): number[] => [one.openedMs, ...writesOf(one).map(({ reportedMs }) => reportedMs)];
  const isAfterGap = (ms: number): boolean => overlap([ms, ms], reported);
  const found = findings.filter((one) => OF_REPAIRS.includes(one.kind) && timesOf(one).some(isAfterGap));
  const open = found.find(({ closedMs }) => (closedMs ?? Infinity) > knownMs);
  if (open !== undefined) return counts(`what passed was neither ratified nor undone (finding/${open.id})`);
  const forced = found.find((one) => !mayHavePassed(writesOf(one), zones));
  if (forced !== undefined) return counts(`something changed that the gate had to refuse (finding/${forced.id})`);
  // Whoever made a change can also undo it, so only a vote settles it.
  const undone = found.find(({ state }) => state !== 'RATIFIED');
  if (undone !== undefined) return counts(`what passed was undone, but never ratified (finding/${undone.id})`);
  const unnamed = found.find((one) => writesOf(one).length < Math.max(1, ...one.reports.map((it) => it.objectCount)));
  if (unnamed !== undefined) return counts(`not all that passed is known by name (finding/${unnamed.id})`);
  return {
    row: judged({ harmless: true, why: whyHarmless(found, protection) }),
    covered: [sinceMs, comparedMs],
    // A finding may also have collected writes from before or after the outage.
    handled: found.filter((one) => timesOf(one).every(isAfterGap)).map(({ id }) => id),
  };
}

/** Whether the gate's own rules let these writes pass during an outage: as repairs, or in the recovery set. */
function mayHavePassed(writes: readonly FoundWrite[], zones: readonly Zone[]): boolean {
  return writes.every(({ reason, ...object }) =>
    zones.some((zone) => {
      // A controller made it from what somebody repaired.
      if (reason === 'unjustified' && zone.recoveryUsers !== undefined) return true;
      const operations = reason === 'deleted' ? (['DELETE'] as const) : (['CREATE', 'UPDATE'] as const);
      const user = zone.recoveryUsers?.[0] ?? '';
      return operations.some((operation) => !isClosed(zone, { ...object, operation, subresource: '', user }));
    }),
  );
}

function whyHarmless(found: readonly Finding[], { zones, reachesRecovery }: Protection): string {
  const repairers = [...new Set(zones.flatMap(({ recoveryUsers = [] }) => recoveryUsers))].join(', ');
  const names = found.map(({ id }) => `finding/${id}, which was ratified`);
  const open = [...when(repairers !== '', `repairs by ${repairers}`), ...when(reachesRecovery, 'the recovery set')];
  return [
    `the gate stayed closed for what the policies govern here${open.length === 0 ? '' : `, except for ${open.join(' and ')}`}`,
    `the governed objects of every kind that the API server served were then compared with the log; that comparison also looked for deleted ones, and found ${names.length === 0 ? 'no difference' : `only ${names.join(', and ')}`}`,
    ...when(open.length > 0, 'such a change that left no trace in an object cannot be ruled out'),
  ].join('; ');
}
