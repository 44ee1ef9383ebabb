import { scopeHistoryKey, scopePeriodKey } from '../../../../../src/modules/findings/state-keys.ts';
import type { ScopePeriod } from '../../../../../src/modules/findings/types.ts';
import type { Configuration } from '../configuration.ts';
import type { Row } from '../row.ts';
import { overlapsPeriod, type Scope } from '../scope.ts';
import { documentsOf, type Source } from '../source/source.ts';
import { protectionIn } from './protection.ts';
import { spanRow, spansOf, type Span } from './span.ts';

/** Oldest first. They may reach beyond the head of the report. */
export async function scopePeriods(source: Source, cluster: string): Promise<readonly ScopePeriod[]> {
  const [history] = await documentsOf(source, [scopeHistoryKey(cluster)]);
  const keys = Array.from({ length: history?.periods ?? 0 }, (_, number) => scopePeriodKey(cluster, number));
  return (await documentsOf(source, keys)) as readonly ScopePeriod[];
}

/** The times in which observers saw that the installed gate did not cover what the policies require, unless it lacked only other namespaces. */
export async function openGates(
  source: Source,
  scope: Scope,
  cluster: string,
  configuration: Configuration,
): Promise<readonly Row[]> {
  const periods = await scopePeriods(source, cluster);
  const lacksOnlyOthers = ([sinceMs, untilMs]: Span): boolean => {
    if (scope.namespace === null && scope.team === null) return false;
    const inPeriod: Span = [Math.max(sinceMs, scope.sinceMs), Math.min(untilMs, scope.untilMs + 1)];
    // Only the gate that was confirmed before is known to have been there.
    const before = periods.filter((period) => period.sinceMs <= sinceMs);
    return protectionIn(inPeriod, cluster, before, configuration, scope).isCovered;
  };
  const steps = periods.map(({ sinceMs, isInstalled }) => ({ atMs: sinceMs, isOpen: !isInstalled }));
  return spansOf(steps.filter(({ atMs }) => atMs <= scope.head.header.timeMs))
    .filter((span) => overlapsPeriod(scope, ...span) && !lacksOnlyOthers(span))
    .map((span) =>
      spanRow(scope, span, {
        exception: 'gate-open',
        cluster,
        object: `the gate of cluster ${cluster} was not installed for all that the policies govern`,
        notes: ['governed writes may have been admitted without votes'],
      }),
    );
}
