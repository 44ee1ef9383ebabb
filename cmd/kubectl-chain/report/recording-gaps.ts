import { blocksIn } from '../../../src/client/log-range.ts';
import type { ChainReader } from '../../../src/client/reader.ts';
import { spoolsKey } from '../../../src/modules/admission/state-keys.ts';
import type { SpoolTotals } from '../../../src/modules/admission/types.ts';
import { documentOf } from '../chain/state-documents.ts';
import { when } from '../config/change-review.ts';
import type { Progress } from './progress.ts';
import { newRow, timeText, type Row } from './row.ts';
import { coversCluster, overlapsPeriod, type Scope } from './scope.ts';

/**
 * The start and the end of each gap in the records of the control plane that overlaps the period. A node may record them any time later, so they can be
 * anywhere in the log. The state counts them: the log is read only up to the last one, and not at all if there is none.
 */
export async function recordingGaps(reader: ChainReader, scope: Scope, progress: Progress): Promise<readonly Row[]> {
  const totals = await totalsByNode(reader);
  let unseen = [...totals.values()].reduce((sum, { gaps, lost }) => sum + gaps + lost, 0);
  if (unseen === 0) return [];
  const rows: Row[] = [];
  const open = new Map<string, readonly Row[]>();
  const keep = (gap: readonly Row[], untilMs: number): void => {
    const fromMs = Math.min(...gap.map(({ time }) => Date.parse(time)));
    if (overlapsPeriod(scope, fromMs, untilMs)) rows.push(...gap.filter((row) => coversCluster(scope, row.cluster)));
  };
  const { logSize } = scope.head.state;
  for await (const { index, block, records } of blocksIn(reader.range(scope.head, { from: 0, to: logSize }))) {
    for (const { index: record, leaf, transaction } of records) {
      const { payload } = transaction;
      if (payload.kind !== 'spooled-record' || leaf.result.decision !== 'RECORDED') continue;
      const { node, cluster } = payload;
      for (const [entry, mark] of payload.entries.entries()) {
        if (!('gap' in mark)) continue;
        const isStart = mark.gap === 'open';
        // The clock of the node may be ahead.
        const atMs = Math.min(mark.atMs, block.timeMs);
        const lost = `${mark.count ?? 'an unknown number of'} writes are missing`;
        const row = newRow('event', atMs, {
          exception: 'unobserved',
          record,
          entry,
          cluster,
          author: `node ${node}`,
          object: `writes without a decision were ${isStart ? 'no longer recorded' : 'recorded again'}`,
          notes: [`from ${timeText(atMs)}`, ...when(!isStart, lost)],
        });
        const gap = [...(open.get(node) ?? []), row];
        unseen -= isStart ? 1 : (mark.count ?? 0);
        if (isStart) open.set(node, gap);
        else {
          open.delete(node);
          keep(gap, atMs);
        }
      }
    }
    if (unseen === 0 && open.keys().every((node) => totals.get(node)?.openSinceMs !== null)) break;
    progress.show('the log, for gaps', index + 1, logSize);
  }
  for (const gap of open.values()) keep(gap, Infinity);
  return rows;
}

/** Also of nodes that have left. */
async function totalsByNode(reader: ChainReader): Promise<ReadonlyMap<string, SpoolTotals>> {
  const sets = await reader.validatorSets();
  const totals = new Map<string, SpoolTotals>();
  for (const node of new Set(sets.flatMap(({ validators }) => validators.map(({ id }) => id)))) {
    const found = documentOf<SpoolTotals>((await reader.state([spoolsKey(node)])).values, spoolsKey(node));
    if (found !== undefined) totals.set(node, found);
  }
  return totals;
}
