import type { VerifiedRecord } from '../../../../src/client/answer.ts';
import type { ObjectPlace } from '../../../../src/types/change.ts';
import type { Session } from '../../core/chain/session.ts';
import { objectHistory } from '../../core/records/history.ts';
import { orUndefined } from '../../core/terminal/or-undefined.ts';

export const READ_AT_ONCE_MAX = 8;
const RECORDS_MAX = 500;

/** Newest first. Empty if no node answers, which must not keep anybody from voting. */
export async function recentRecords({ reader }: Session, place: ObjectPlace): Promise<readonly VerifiedRecord[]> {
  return (await objectHistory(reader, place, RECORDS_MAX).catch(orUndefined))?.records ?? [];
}
