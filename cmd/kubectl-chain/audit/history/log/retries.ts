import { recordOf, type VerifiedRecord } from '../../../../../src/client/answer.ts';
import type { ChainReader } from '../../../../../src/client/reader.ts';
import { changesOf, previousLeaf } from '../../../../../src/ledger/audit-index.ts';
import { repeatKeyOf } from '../../../../../src/modules/emergency/repeated-reviews.ts';
import { auditKey } from '../../../../../src/schema/audit-keys.ts';
import type { RecordJson } from '../../../../../src/review/records/record.ts';
import type { SearchResult } from '../audit-search.ts';

/** After a conflict, the API server has a request reviewed again at once. A review takes this long at most. */
export const RETRY_MS = 10_000;

/** One line for a request that the API server had reviewed again after a conflict: the stored attempt, or else the last. The report joins the same records. */
export async function withoutRetries(
  reader: ChainReader,
  { lines, records }: SearchResult,
): Promise<readonly RecordJson[]> {
  const shown = new Set(lines);
  const newest = new Map<string, RecordJson>();
  for (const line of lines) {
    const request = requestOf(records.get(line.index) as VerifiedRecord);
    if (request === undefined || !isAllowed(line)) continue;
    const key = `${request} ${line.code} ${line.proposal}`;
    const later = newest.get(key);
    if (
      later !== undefined &&
      Date.parse(later.time) - Date.parse(line.time) <= RETRY_MS &&
      (await isNextWrite(reader, records.get(later.index) as VerifiedRecord, line))
    )
      shown.delete(line.persisted === true || later.persisted === false ? later : line);
    if (shown.has(line)) newest.set(key, line);
  }
  return [...shown];
}

export const isAllowed = ({ decision }: { readonly decision: string }): boolean =>
  decision === 'ADMITTED' || decision === 'RECORDED';

export const requestOf = ({ transaction: { payload } }: Pick<VerifiedRecord, 'transaction'>): string | undefined =>
  payload.kind === 'mutation' && payload.ticket === undefined ? repeatKeyOf(payload.attestation) : undefined;

/** Follows the links of the object's history, because a filter may hide the write that undid the earlier request. */
async function isNextWrite(reader: ChainReader, later: VerifiedRecord, earlier: RecordJson): Promise<boolean> {
  const [object = ''] = changesOf(later.transaction.payload).map(auditKey.object);
  let index: number | null = later.leaf.prev.object;
  while (index !== null && index > earlier.index) {
    const [record]: readonly VerifiedRecord[] = (await reader.leaves([index])).map((leaf) => recordOf(leaf));
    if (record === undefined) return false;
    const { payload } = record.transaction;
    // A controller's write of the status is the usual cause of the conflict.
    const isWrite = changesOf(payload).some(
      (one) => auditKey.object(one) === object && (one.subresource !== 'status' || earlier.subresource === 'status'),
    );
    if (isWrite && isAllowed(record.leaf.result) && requestOf(record) !== requestOf(later)) return false;
    index = previousLeaf(payload, record.leaf.prev, 'object', object);
  }
  return index === earlier.index;
}
