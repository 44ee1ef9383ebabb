import { nativeBackend } from '../../../src/crypto/index.ts';
import type { LoggedRecord } from '../../../src/client/log-range.ts';
import { actorOf } from '../../../src/ledger/audit-index.ts';
import { scopeReportHash } from '../../../src/modules/findings/scope-periods.ts';
import { scopeHistoryKey, scopePeriodKey } from '../../../src/modules/findings/state-keys.ts';
import type { ScopeHistory, ScopePeriod } from '../../../src/modules/findings/types.ts';
import type { Configuration } from './configuration.ts';
import { newRow, timeOf, timeText, UNKNOWN_AUTHOR, type Row, type SearchedRows } from './row.ts';
import { overlapsPeriod, type Scope } from './scope.ts';
import { documentsOf, type Source } from './source/source.ts';

const { sha256 } = nativeBackend;

/** The times in which observers saw that the installed gate did not cover what the policies require. */
export async function openGates(
  source: Source,
  scope: Scope,
  cluster: string,
  configuration: Configuration,
): Promise<SearchedRows> {
  const [history] = await documentsOf<ScopeHistory>(source, [scopeHistoryKey(cluster)]);
  const keys = Array.from({ length: history?.periods ?? 0 }, (_, number) => scopePeriodKey(cluster, number));
  const periods = (await documentsOf<ScopePeriod>(source, keys)) as readonly ScopePeriod[];
  // Openings and closings alternate.
  const turns = [...periods.entries()].filter(
    ([i, { isInstalled }]) => isInstalled !== (periods[i - 1]?.isInstalled ?? true),
  );
  const reports = turns.length === 0 ? [] : await source.search('scopes');
  const timesMs: number[] = [];
  for (const [number, period] of turns) {
    const agreeing = reports.filter(
      ({ transaction: { payload } }) =>
        payload.kind === 'scope-seen' &&
        payload.cluster === cluster &&
        payload.period === number &&
        scopeReportHash(sha256, payload) === scopeReportHash(sha256, period),
    );
    const timeMs = await agreedMs(agreeing);
    if (timeMs === undefined)
      return { rows: [], problems: [`reports on the scope of the gate of ${cluster} are missing`] };
    if (timeMs === Infinity) break;
    timesMs.push(timeMs);
  }
  const rows = timesMs.flatMap((sinceMs, i) => {
    const untilMs = timesMs[i + 1] ?? Infinity;
    return i % 2 === 0 && overlapsPeriod(scope, sinceMs, untilMs)
      ? [{ ...rowOf(cluster, sinceMs, untilMs), unresolved: untilMs > scope.untilMs }]
      : [];
  });
  return { rows, problems: [] };

  /** When enough observers had agreed; Infinity if that was after the last block. */
  async function agreedMs(agreeing: readonly LoggedRecord[]): Promise<number | undefined> {
    const nodes = new Set<string>();
    for (const record of agreeing) {
      const timeMs = record.index < scope.head.state.logSize ? await source.timeOf(record) : Infinity;
      nodes.add(actorOf(record.transaction.payload));
      if (nodes.size >= configuration.observersAt(cluster, timeMs).needed) return timeMs;
    }
    return undefined;
  }
}

function rowOf(cluster: string, sinceMs: number, untilMs: number): Row {
  return newRow('event', sinceMs, {
    exception: 'gate-open',
    author: UNKNOWN_AUTHOR,
    cluster,
    object: `the gate of cluster ${cluster} was not installed for all that the policies govern`,
    until: untilMs === Infinity ? null : timeOf(untilMs),
    notes: [
      untilMs === Infinity ? 'not ended' : `until ${timeText(untilMs)}`,
      'governed writes may have been admitted without votes',
    ],
  });
}
