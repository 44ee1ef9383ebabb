import { gapsOf } from '../../../../../src/modules/gaps/gaps.ts';
import { timelineKey } from '../../../../../src/modules/gaps/state-keys.ts';
import type { CanaryReportPayload, CanaryTimeline, LoggedTimeline } from '../../../../../src/modules/gaps/types.ts';
import { when } from '../../../../../src/review/configuration/change-review.ts';
import type { Configuration } from '../configuration.ts';
import type { Row } from '../row.ts';
import { overlapsPeriod, type Scope } from '../scope.ts';
import { documentsOf, type Source } from '../source/source.ts';
import { spanRow, spansOf, type Span } from './span.ts';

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
  for (const [i, logged] of (await documentsOf(source, keys)).entries())
    if (logged !== undefined) timelines.set(orgs[i] as string, await timelineAsOf(source, scope, logged));
  const sets = [...configuration.sets, ...records]
    .filter(({ fromMs }) => fromMs <= scope.asOfMs)
    .map(({ fromMs }) => ({ fromMs, ...configuration.observersAt(cluster, fromMs) }))
    .toSorted((a, b) => a.fromMs - b.fromMs);
  const installed = [...timelines.values()].map(({ transitions }) =>
    transitions.map(({ atMs, state }) => ({ atMs, isOpen: state !== 'closed' })),
  );
  const isInPeriod = (span: Span): boolean => overlapsPeriod(scope, ...span);
  if (![voted, ...installed].flatMap(spansOf).some(isInPeriod)) return undefined;
  const gaps = gapsOf(timelines, sets, scope.asOfMs).map(({ sinceMs, untilMs }): Span => [
    sinceMs,
    untilMs ?? Infinity,
  ]);
  return gaps.filter(isInPeriod).map(([sinceMs, untilMs]) => {
    const during = records.filter(
      ({ fromMs }, i) => fromMs <= untilMs && (records[i + 1]?.fromMs ?? Infinity) > sinceMs,
    );
    const repairers = [...new Set(during.flatMap(({ value }) => value?.recoveryUsers ?? []))].join(', ');
    return spanRow(scope, [sinceMs, untilMs], {
      exception: 'gap',
      cluster,
      object: `gap in the open zone of cluster ${cluster}`,
      notes: [
        'writes outside the closed zone may have been admitted without a record',
        ...when(
          repairers !== '',
          `${repairers} could also change governed objects; a later finding names such repairs`,
        ),
      ],
    });
  });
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
