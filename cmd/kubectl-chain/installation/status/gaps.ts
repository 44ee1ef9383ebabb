import { fault, note, type Problem } from '../../../../src/client/problems/problem.ts';
import { command, moment, say } from '../../../../src/text/sentence.ts';
import { timeOf } from '../../../../src/client/time-text.ts';
import { observersNeeded } from '../../../../src/execution/active-config.ts';
import { gapsOf, isGap } from '../../../../src/modules/gaps/gaps.ts';
import { lastState } from '../../../../src/modules/gaps/timeline.ts';
import type { CanaryState } from '../../../../src/modules/gaps/types.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import { loggedTimelines } from '../../core/chain/canary-timelines.ts';
import type { Session } from '../../core/chain/session.ts';
import type { ClusterReport } from '../gate/observer-reports.ts';
import { humanDuration } from '../../../../src/text/durations.ts';
import type { InstalledGate } from './way-out.ts';

/** Of each cluster. `report` has all. */
const GAPS_MAX = 5;
/** Older gaps are only in the JSON. */
const MENTIONED_FOR_MS = 7 * 86_400_000;
const RISK = 'ungoverned writes may be admitted without being recorded';

export interface GapJson {
  readonly cluster: string;
  /** Null: the gap is not on the log yet. */
  readonly since: string | null;
  /** Null: the gap is going on. */
  readonly until: string | null;
}

interface Context {
  readonly validators: number;
  /** Until when the log is known to have no further reports. */
  readonly provenMs: number;
  readonly reports: readonly ClusterReport[];
  /** Organisations whose nodes are down. */
  readonly missing: readonly string[];
}

/** The last gaps of a cluster, newest first. Without a quorum nothing reaches the log, so the nodes' own word can add a current one. */
export async function clusterGaps(
  reader: Session['reader'],
  record: ClusterRecord,
  { validators, provenMs, reports, missing }: Context,
): Promise<readonly GapJson[]> {
  const { name: cluster, observers, failClosed } = record;
  if (failClosed === undefined) return [];
  const timelines = await loggedTimelines(reader, cluster, observers);
  const set = { fromMs: 0, observers, needed: observersNeeded(validators, record) };
  const gaps: GapJson[] = gapsOf(timelines, [set], provenMs).map(({ sinceMs, untilMs }) => ({
    cluster,
    since: timeOf(sinceMs),
    until: untilMs === null ? null : timeOf(untilMs),
  }));
  const stateNow = (org: string): CanaryState | undefined => {
    const logged = timelines.has(org) ? lastState(timelines.get(org)) : undefined;
    const report = reports.find((one) => one.org === org && one.cluster === cluster);
    const isDown = report === undefined ? missing.includes(org) : !report.observing?.coverage;
    return (logged === 'proven' && isDown) || report?.observing?.openZoneProven === false ? 'unproven' : logged;
  };
  if (gaps.at(-1)?.until !== null && isGap(set, stateNow)) gaps.push({ cluster, since: null, until: null });
  return gaps.slice(-GAPS_MAX).toReversed();
}

export function currentGaps(gaps: readonly GapJson[]): readonly Problem[] {
  return gaps
    .filter(({ until }) => until === null)
    .map(({ cluster, since }) => {
      const from = since === null ? 'now' : say`since ${moment(since)}`;
      return fault(
        'gap',
        say`cluster ${cluster} has a gap in its records ${from}: too few nodes can confirm that every webhook is answering, so ${RISK}`,
      );
    });
}

/** One line for each cluster: every restart of the only node leaves a gap. */
export function pastGaps(gaps: readonly GapJson[], nowMs: number): readonly Problem[] {
  return [...Map.groupBy(gaps, ({ cluster }) => cluster)].flatMap(([cluster, ofCluster]) => {
    const [last, ...earlier] = ofCluster.flatMap(({ since, until }) =>
      since === null || until === null || nowMs - Date.parse(until) > MENTIONED_FOR_MS ? [] : { since, until },
    );
    if (last === undefined) return [];
    const length = humanDuration(Date.parse(last.until) - Date.parse(last.since));
    const before = earlier.length === 0 ? '' : ', and earlier this week';
    return note(
      'past-gap',
      say`cluster ${cluster} had a gap in its records for ${length} from ${moment(last.since)}${before}, so writes from that time may be missing from the log: ${command('kubectl chain report -A --since 7d')}`,
    );
  });
}

/** If no node answers, the gate says whether there is an open zone. */
export function unreachableGapLine({ mode, last }: InstalledGate): string {
  const known = last?.mode ?? mode;
  if (known === 'all' || known === 'none') return '';
  const condition = known === 'unknown' ? ', and the gate has failClosed: governed' : '';
  return `warning: if the nodes are down${condition}, the cluster has a gap in its records now: ${RISK}\n`;
}
