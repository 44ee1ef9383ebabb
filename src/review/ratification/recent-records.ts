import type { VerifiedRecord } from '../../client/answer.ts';
import type { ObjectPlace } from '../../types/change.ts';
import { objectHistory } from '../records/history.ts';
import { orUndefined } from '../../errors/or-undefined.ts';
import type { ChainAccess } from '../sources.ts';

export const READ_AT_ONCE_MAX = 8;
const RECORDS_MAX = 500;

/**
 * The records of an object from the leaf `readFrom` on, newest first. There are none if no node answers, which must not keep anybody from
 * voting.
 */
export async function recentHistory(
  { reader }: ChainAccess,
  place: ObjectPlace,
): Promise<{ readonly records: readonly VerifiedRecord[]; readonly readFrom: number }> {
  const records = (await objectHistory(reader, place, RECORDS_MAX).catch(orUndefined))?.records;
  if (records === undefined) return { records: [], readFrom: Infinity };
  return { records, readFrom: records[RECORDS_MAX - 1]?.index ?? 0 };
}
