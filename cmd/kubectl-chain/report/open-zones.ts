import type { ChainReader } from '../../../src/client/reader.ts';
import { nativeBackend } from '../../../src/crypto/index.ts';
import { decodeTransaction } from '../../../src/ledger/index.ts';
import { observersNeeded } from '../../../src/machine/active-config.ts';
import { gapsOf, type Gap, type ObserverSet } from '../../../src/modules/gaps/gaps.ts';
import type { CanaryReportPayload, CanaryTimeline, LoggedTimeline } from '../../../src/modules/gaps/types.ts';
import type { ClusterRecord } from '../../../src/types/chain.ts';
import { loggedTimelines } from '../chain/canary-timelines.ts';
import type { Version } from './configuration.ts';
import { newRow, timeOf, timeText, type Row } from './row.ts';
import { overlapsPeriod, type Scope } from './scope.ts';

export const openZoneLimit = (cluster: string): string =>
  `cluster ${cluster} fails closed only for what policies govern: the log may lack other writes, above all during a gap`;

/** The gaps of a cluster that overlap the period; undefined if the cluster had no open zone in it. `records`: all versions of its record. */
export async function openZoneGaps(
  reader: ChainReader,
  scope: Scope,
  cluster: string,
  records: readonly Version<ClusterRecord>[],
): Promise<readonly Row[] | undefined> {
  const voted = records.map(({ fromMs, value }) => ({ atMs: fromMs, isOpen: value?.failClosed === 'governed' }));
  if (!voted.some(({ isOpen }) => isOpen)) return undefined;
  const orgs = [...new Set(records.flatMap(({ value }) => value?.observers ?? []))];
  const timelines = new Map<string, CanaryTimeline>();
  for (const [org, logged] of await loggedTimelines(reader, cluster, orgs))
    timelines.set(org, await timelineAsOf(reader, scope, logged));
  const installed = [...timelines.values()].map(({ transitions }) =>
    transitions.map(({ atMs, state }) => ({ atMs, isOpen: state !== 'closed' })),
  );
  const rows = gapsOf(timelines, await observerSets(reader, scope, records), scope.asOfMs)
    .filter(({ sinceMs, untilMs }) => overlapsPeriod(scope, sinceMs, untilMs ?? Infinity))
    .map((gap) => rowOf(cluster, gap));
  const wasOpen = [voted, ...installed].some((steps) =>
    steps.some(({ atMs, isOpen }, i) => isOpen && overlapsPeriod(scope, atMs, steps[i + 1]?.atMs ?? Infinity)),
  );
  return wasOpen ? rows : undefined;
}

/**
 * Follows the links between an observer's reports, so that no node can omit one. `throughMs` may come from a heartbeat after the scope's head, but
 * only from a punctual one: then the observer was not overdue before it either.
 */
async function timelineAsOf(reader: ChainReader, { head }: Scope, logged: LoggedTimeline): Promise<CanaryTimeline> {
  const reports: CanaryReportPayload[] = [];
  let { throughMs } = logged;
  for (let link: CanaryReportPayload['previous'] = logged; link !== null;) {
    const report = await reportAt(reader, link.leaf);
    if (link.leaf < head.state.logSize) reports.push(report);
    else throughMs = report.previous?.throughMs ?? 0;
    link = report.previous;
  }
  return { transitions: reports.toReversed().flatMap(({ transitions }) => transitions), throughMs };
}

async function reportAt(reader: ChainReader, index: number): Promise<CanaryReportPayload> {
  const [leaf] = await reader.leaves([index]);
  const payload =
    leaf?.decoded.kind === 'transaction' ? decodeTransaction(leaf.decoded.tx, nativeBackend.sha256).payload : undefined;
  if (payload?.kind !== 'canary-report') throw new Error(`the state links to leaf ${index}, which is no canary report`);
  return payload;
}

/** One for each change of the cluster's record or of the validators. */
async function observerSets(
  reader: ChainReader,
  { head }: Scope,
  records: readonly Version<ClusterRecord>[],
): Promise<readonly ObserverSet[]> {
  const sets = (await reader.validatorSets()).filter(({ fromHeight }) => fromHeight <= head.header.height);
  const blocks = await reader.blocks(sets.slice(1).map(({ fromHeight }) => fromHeight));
  const startsMs = [0, ...blocks.map(({ header }) => header.timeMs)];
  return [...startsMs, ...records.map(({ fromMs }) => fromMs)]
    .toSorted((a, b) => a - b)
    .map((fromMs) => {
      const observers = records.findLast((record) => record.fromMs <= fromMs)?.value?.observers ?? [];
      const validators = sets[startsMs.findLastIndex((startMs) => startMs <= fromMs)]?.validators ?? [];
      return { fromMs, observers, needed: observersNeeded(validators.length, { observers }) };
    });
}

function rowOf(cluster: string, { sinceMs, untilMs }: Gap): Row {
  // The text has whole seconds, and must not end before the gap.
  const end = untilMs === null ? 'not ended' : `until ${timeText(Math.ceil(untilMs / 1_000) * 1_000)}`;
  return newRow('event', sinceMs, {
    exception: 'gap',
    cluster,
    object: `gap in the open zone of cluster ${cluster}`,
    until: untilMs === null ? null : timeOf(untilMs),
    notes: [end, 'writes outside the closed zone may have been admitted without a record'],
  });
}
