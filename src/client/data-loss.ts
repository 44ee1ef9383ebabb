import type { DataLoss } from '../modules/gaps/types.ts';
import type { LastSeen } from './last-seen.ts';

/** The recorded loss that took this head, if any. A head from after a restore is not excused by it. */
export function lossOf(losses: readonly DataLoss[] | undefined, seen: LastSeen): DataLoss | undefined {
  return losses?.find(({ height, untilMs }) => height < seen.height && (seen.timeMs ?? 0) < untilMs);
}

export function describeLoss({ height, sinceMs, untilMs, nodes, reason }: DataLoss): string {
  const [since, until] = [sinceMs, untilMs].map((ms) => new Date(ms).toISOString());
  return `${nodes.join(', ')} restored a backup of height ${height}, and gave up all records from ${since} to ${until}: ${JSON.stringify(reason)}`;
}
