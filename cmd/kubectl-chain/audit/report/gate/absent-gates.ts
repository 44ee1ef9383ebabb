/** A gate that nobody has installed raises no finding, and neither does one whose removal a vote has accepted. */
import { RECORD_HOOK } from '../../../../../src/change/index.ts';
import { factsOf } from '../../../../../src/modules/findings/finding-facts.ts';
import { expectedHooksKey } from '../../../../../src/modules/findings/state-keys.ts';
import type { Decisions } from '../decisions.ts';
import { newRow, UNKNOWN_AUTHOR, type Row, type SearchedRows } from '../row.ts';
import { overlapsPeriod, type Scope } from '../scope.ts';
import { documentsOf, type Source } from '../source/source.ts';
import { spanRow } from './span.ts';

/** From this time on, the chain expects a webhook, or no longer does. */
interface Turn {
  readonly hook: string;
  readonly timeMs: number;
  readonly isSeen: boolean;
}

/** The times in the period in which observers knew of no webhook of this cluster. */
export async function absentGates(
  source: Source,
  scope: Scope,
  cluster: string,
  decisions: Decisions,
): Promise<SearchedRows> {
  if (source.isEarlierExport === true) return { rows: [unknownRow(scope, cluster)], problems: [] };
  const turns = (await turnsOf(source, cluster, decisions))
    .filter(({ hook, timeMs }) => hook !== RECORD_HOOK && timeMs <= scope.head.header.timeMs)
    .toSorted((a, b) => a.timeMs - b.timeMs);
  const absences: [sinceMs: number, untilMs: number][] = [[await startOf(source, scope, cluster, decisions), Infinity]];
  const seen = new Set<string>();
  const problems: string[] = [];
  for (const { hook, timeMs, isSeen } of turns) {
    if (isSeen) seen.add(hook);
    else if (!seen.delete(hook))
      problems.push(`the records in which observers saw webhook ${hook} of ${cluster} are missing`);
    const { hooks = [] } = decisions.configuration.clusters.at(cluster, timeMs) ?? {};
    const last = absences.at(-1) as [number, number];
    if (isSeen) last[1] = Math.min(last[1], timeMs);
    else if (last[1] < Infinity && !hooks.some(({ name }) => seen.has(name))) absences.push([timeMs, Infinity]);
  }
  const rows = absences
    .filter(([sinceMs, untilMs]) => sinceMs < untilMs && overlapsPeriod(scope, sinceMs, untilMs - 1))
    .map((span) =>
      spanRow(scope, span, {
        exception: 'gate-open',
        cluster,
        object: `observers had seen no gate in cluster ${cluster}`,
        notes: ['any write may have been admitted without votes and without a record'],
      }),
    );
  return { rows, problems };
}

/** A later cluster is part of a report about all clusters only from its vote on. Otherwise the time before the chain knew it had no gate either. */
async function startOf(source: Source, scope: Scope, cluster: string, { configuration }: Decisions): Promise<number> {
  const votedMs = configuration.clusters.of(cluster)[0]?.fromMs ?? 0;
  if (votedMs > 0 && scope.cluster === null) return votedMs;
  const knownMs = Math.max(votedMs, (await source.genesis()).genesis.createdMs);
  return scope.sinceMs === 0 ? knownMs : Math.min(knownMs, scope.sinceMs);
}

/** The state says only when the present gate was first seen. After a removal, the earlier ones come from the log. */
async function turnsOf(
  source: Source,
  cluster: string,
  { configuration, findings }: Decisions,
): Promise<readonly Turn[]> {
  const [expected] = await documentsOf(source, [expectedHooksKey(cluster)]);
  const turns = findings.flatMap((finding): Turn[] => {
    const { kind, state, subject, confirmedMs, closedMs } = finding;
    if (
      finding.cluster !== cluster ||
      kind !== 'webhook' ||
      state !== 'RATIFIED' ||
      confirmedMs === null ||
      closedMs === null
    )
      return [];
    const { observers, needed } = configuration.observersAt(cluster, closedMs);
    return factsOf(finding, observers, needed).value === '' ? [{ hook: subject, timeMs: closedMs, isSeen: false }] : [];
  });
  if (turns.length === 0)
    return expected?.hooks.map(({ name }) => ({ hook: name, timeMs: expected.sinceMs, isSeen: true })) ?? [];
  const witnesses = new Map<string, Set<string>>();
  for (const record of await source.search('guard-seen')) {
    const { payload } = record.transaction;
    if (payload.kind !== 'guard-seen' || payload.cluster !== cluster || record.leaf.result.decision !== 'DONE')
      continue;
    const timeMs = await source.timeOf(record);
    for (const { name, hash } of payload.hooks) {
      const removals = turns.filter((one) => !one.isSeen && one.hook === name && one.timeMs <= timeMs).length;
      const key = `${name} ${hash} ${removals}`;
      const nodes = (witnesses.get(key) ?? new Set<string>()).add(payload.node);
      witnesses.set(key, nodes);
      if (nodes.size >= configuration.observersAt(cluster, timeMs).needed)
        turns.push({ hook: name, timeMs, isSeen: true });
    }
  }
  return turns;
}

const unknownRow = ({ untilMs }: Scope, cluster: string): Row =>
  newRow('event', untilMs, {
    exception: 'unobserved',
    author: UNKNOWN_AUTHOR,
    cluster,
    object: `this export does not show whether cluster ${cluster} had a gate`,
    notes: ['exports of 0.3 and earlier do not: ask for a new one'],
  });
