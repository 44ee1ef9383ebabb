import { timeOf } from '../../../../../src/client/time-text.ts';
import { LOSSES_KEY } from '../../../../../src/modules/gaps/state-keys.ts';
import type { DataLoss } from '../../../../../src/modules/gaps/types.ts';
import { newRow, timeText, type Row, type SearchedRows } from '../row.ts';
import { overlapsPeriod, type Selection } from '../scope.ts';
import { documentsOf, type Source } from '../source/source.ts';

/** The losses that overlap the period, also those recorded after `--as-of`: without them, a lost time would look like a quiet one. */
export async function dataLosses(source: Source, scope: Selection): Promise<SearchedRows> {
  const [all = []] = await documentsOf(source, [LOSSES_KEY]);
  const losses = all.filter(({ sinceMs, untilMs }) => overlapsPeriod(scope, sinceMs + 1, untilMs));
  return { rows: losses.map(rowOf), problems: losses.map(lostTime) };
}

const lostTime = ({ sinceMs, untilMs }: DataLoss): string =>
  `all records from ${timeText(sinceMs)} to ${timeText(untilMs)} were lost`;

function rowOf(loss: DataLoss): Row {
  const { height, sinceMs, untilMs, nodes, reason, record } = loss;
  return newRow('event', sinceMs, {
    exception: 'data-loss',
    until: timeOf(untilMs),
    record,
    author: nodes.map((node) => `node ${node}`).join(', '),
    object: `the chain was restored from a backup of height ${height}`,
    reason,
    notes: [lostTime(loss)],
  });
}
