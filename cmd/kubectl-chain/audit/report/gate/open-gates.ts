import { scopeHistoryKey, scopePeriodKey } from '../../../../../src/modules/findings/state-keys.ts';
import type { ScopeHistory, ScopePeriod } from '../../../../../src/modules/findings/types.ts';
import { newRow, timeOf, timeText, UNKNOWN_AUTHOR, type Row } from '../row.ts';
import { overlapsPeriod, type Scope } from '../scope.ts';
import { documentsOf, type Source } from '../source/source.ts';

/** The times in which observers saw that the installed gate did not cover what the policies require. */
export async function openGates(source: Source, scope: Scope, cluster: string): Promise<readonly Row[]> {
  const [history] = await documentsOf<ScopeHistory>(source, [scopeHistoryKey(cluster)]);
  const keys = Array.from({ length: history?.periods ?? 0 }, (_, number) => scopePeriodKey(cluster, number));
  const periods = (await documentsOf<ScopePeriod>(source, keys)) as readonly ScopePeriod[];
  // Openings and closings alternate.
  const timesMs = periods
    .filter(({ isInstalled }, i) => isInstalled !== (periods[i - 1]?.isInstalled ?? true))
    .map(({ sinceMs }) => sinceMs)
    .filter((timeMs) => timeMs <= scope.head.header.timeMs);
  return timesMs.flatMap((sinceMs, i) => {
    const untilMs = timesMs[i + 1] ?? Infinity;
    return i % 2 === 0 && overlapsPeriod(scope, sinceMs, untilMs)
      ? [{ ...rowOf(cluster, sinceMs, untilMs), unresolved: untilMs > scope.untilMs }]
      : [];
  });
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
