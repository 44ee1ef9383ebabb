import type { RecordQuery } from '../../../../src/client/history.ts';
import type { LogReader } from '../../../../src/client/log-reader.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';

const RECORDS_MAX = 500;

interface RecentRequest {
  readonly write: ChangeAttributes;
  readonly lackedVotes: boolean;
}

/** The requests to a cluster among the newest records of each list, each once. A node could omit some, but invent none. */
export async function recentRequests(
  reader: LogReader,
  cluster: string,
  lists: readonly RecordQuery[],
): Promise<readonly RecentRequest[]> {
  const pages = await Promise.all(lists.map((query) => reader.records({ ...query, limit: String(RECORDS_MAX) })));
  const records = new Map(pages.flatMap((page) => page.records).map((record) => [record.index, record]));
  return [...records.values()].flatMap(({ transaction: { payload }, leaf: { result } }) => {
    if (payload.kind !== 'mutation' || payload.attestation.attributes.cluster !== cluster) return [];
    const lackedVotes = result.decision === 'REFUSED' && result.code !== 'GOVERNANCE_BRAKE';
    return [{ write: payload.attestation.attributes, lackedVotes }];
  });
}
