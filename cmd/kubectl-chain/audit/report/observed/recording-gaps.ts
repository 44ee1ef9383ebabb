import { when } from '../../../../../src/review/configuration/change-review.ts';
import { newRow, timeText, type Row, type SearchedRows } from '../row.ts';
import { coversCluster, overlapsPeriod, type Scope } from '../scope.ts';
import { GapCount } from '../source/gap-count.ts';
import type { Source } from '../source/source.ts';

/** The start and the end of each gap in the records of the control plane that overlaps the period. A node may record them any time later. */
export async function recordingGaps(source: Source, scope: Scope): Promise<SearchedRows> {
  const count = await GapCount.of(source, scope.head.header.timeMs);
  const rows: Row[] = [];
  const open = new Map<string, readonly Row[]>();
  const keep = (gap: readonly Row[], untilMs: number): void => {
    const fromMs = Math.min(...gap.map(({ time }) => Date.parse(time)));
    if (!overlapsPeriod(scope, fromMs, untilMs)) return;
    for (const [i, row] of gap.entries())
      if (coversCluster(scope, row.cluster)) rows.push({ ...row, unresolved: i === 0 && untilMs > scope.untilMs });
  };
  for (const record of count.isComplete ? [] : await source.search('gap-marks')) {
    count.add(record);
    const { payload } = record.transaction;
    const isLater = record.index >= scope.head.state.logSize;
    if (payload.kind !== 'spooled-record' || (isLater && scope.usesLaterReports !== true)) continue;
    const { node, cluster } = payload;
    for (const [entry, mark] of payload.entries.entries()) {
      if (!('gap' in mark)) continue;
      const isStart = mark.gap === 'open';
      // The clock of the node may be ahead.
      const atMs = isLater ? mark.atMs : Math.min(mark.atMs, await source.timeOf(record));
      const lost = `${mark.count ?? 'an unknown number of'} writes are missing`;
      const row = newRow('event', atMs, {
        exception: 'unobserved',
        record: record.index,
        entry,
        cluster,
        author: `node ${node}`,
        object: `writes without a decision were ${isStart ? 'no longer recorded' : 'recorded again'}`,
        notes: [`from ${timeText(atMs)}`, ...when(!isStart, lost)],
      });
      const gap = [...(open.get(node) ?? []), row];
      if (isStart) open.set(node, gap);
      else {
        open.delete(node);
        keep(gap, atMs);
      }
    }
  }
  for (const gap of open.values()) keep(gap, Infinity);
  return {
    rows,
    problems: when(!count.isComplete, 'the state counts more gaps in the records of the control plane than were found'),
  };
}
