import { gapsOf, type Gap } from '../../../../../src/modules/gaps/gaps.ts';
import { timelineKey } from '../../../../../src/modules/gaps/state-keys.ts';
import type { CanaryReportPayload, CanaryTimeline, LoggedTimeline } from '../../../../../src/modules/gaps/types.ts';
import type { Configuration } from '../configuration.ts';
import { newRow, timeOf, timeText, UNKNOWN_AUTHOR, type Row } from '../row.ts';
import { overlapsPeriod, type Scope } from '../scope.ts';
import { documentsOf, type Source } from '../source/source.ts';

export const openZoneLimit = (cluster: string): string =>
  `cluster ${cluster} fails closed only for what policies govern: the log may lack other writes, above all during a gap`;

/** The gaps of a cluster that overlap the period; undefined if the cluster had no open zone in it. */
export async function openZoneGaps(
  source: Source,
  scope: Scope,
  cluster: string,
  configuration: Configuration,
): Promise<readonly Row[] | undefined> {
  const records = configuration.clusters.of(cluster).filter(({ fromMs }) => fromMs <= scope.asOfMs);
  const voted = records.map(({ fromMs, value }) => ({ atMs: fromMs, isOpen: value?.failClosed === 'governed' }));
  if (!voted.some(({ isOpen }) => isOpen)) return undefined;
  const orgs = [...new Set(records.flatMap(({ value }) => value?.observers ?? []))];
  const timelines = new Map<string, CanaryTimeline>();
  const keys = orgs.map((org) => timelineKey(cluster, org));
  for (const [i, logged] of (await documentsOf<LoggedTimeline>(source, keys)).entries())
    if (logged !== undefined) timelines.set(orgs[i] as string, await timelineAsOf(source, scope, logged));
  const sets = [...configuration.sets, ...records]
    .filter(({ fromMs }) => fromMs <= scope.asOfMs)
    .map(({ fromMs }) => ({ fromMs, ...configuration.observersAt(cluster, fromMs) }))
    .toSorted((a, b) => a.fromMs - b.fromMs);
  const installed = [...timelines.values()].map(({ transitions }) =>
    transitions.map(({ atMs, state }) => ({ atMs, isOpen: state !== 'closed' })),
  );
  const rows = gapsOf(timelines, sets, scope.asOfMs)
    .filter(({ sinceMs, untilMs }) => overlapsPeriod(scope, sinceMs, untilMs ?? Infinity))
    .map((gap) => ({ ...rowOf(cluster, gap), unresolved: (gap.untilMs ?? Infinity) > scope.untilMs }));
  const wasOpen = [voted, ...installed].some((steps) =>
    steps.some(({ atMs, isOpen }, i) => isOpen && overlapsPeriod(scope, atMs, steps[i + 1]?.atMs ?? Infinity)),
  );
  return wasOpen ? rows : undefined;
}

/**
 * Follows the links between an observer's reports, so that no node can omit one. `throughMs` may come from a heartbeat after the scope's head, but
 * only from a punctual one: then the observer was not overdue before it either.
 */
async function timelineAsOf(
  source: Source,
  { head, usesLaterReports }: Scope,
  logged: LoggedTimeline,
): Promise<CanaryTimeline> {
  const reports: CanaryReportPayload[] = [];
  let { throughMs } = logged;
  for (let link: CanaryReportPayload['previous'] = logged; link !== null;) {
    const report = await reportAt(source, link.leaf);
    if (usesLaterReports === true || link.leaf < head.state.logSize) reports.push(report);
    else throughMs = report.previous?.throughMs ?? 0;
    link = report.previous;
  }
  return { transitions: reports.toReversed().flatMap(({ transitions }) => transitions), throughMs };
}

async function reportAt(source: Source, index: number): Promise<CanaryReportPayload> {
  const { payload } = (await source.record(index)).transaction;
  if (payload.kind !== 'canary-report') throw new Error(`the state links to leaf ${index}, which is no canary report`);
  return payload;
}

function rowOf(cluster: string, { sinceMs, untilMs }: Gap): Row {
  // The text has whole seconds, and must not end before the gap.
  const end = untilMs === null ? 'not ended' : `until ${timeText(Math.ceil(untilMs / 1_000) * 1_000)}`;
  return newRow('event', sinceMs, {
    exception: 'gap',
    author: UNKNOWN_AUTHOR,
    cluster,
    object: `gap in the open zone of cluster ${cluster}`,
    until: untilMs === null ? null : timeOf(untilMs),
    notes: [end, 'writes outside the closed zone may have been admitted without a record'],
  });
}
