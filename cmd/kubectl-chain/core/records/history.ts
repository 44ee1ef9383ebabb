import type { RecordQuery } from '../../../../src/client/history.ts';
import type { LogReader, RecordList } from '../../../../src/client/log-reader.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { objectKey } from '../../../../src/modules/admission/state-keys.ts';
import { auditKey } from '../../../../src/schema/audit-keys.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import type { ObjectName } from './latest-change.ts';

/** The newest `limit` records of an object, proven without a gap. */
export function objectHistory(reader: LogReader, object: ObjectName, limit: number): Promise<RecordList> {
  const latestKey = objectKey(nativeBackend.sha256, object as ChangeAttributes);
  return reader.history('object', auditKey.object(object), latestKey, limit);
}

/** The pages of a list, newest first. A node could omit records. */
export async function* recordPages(reader: LogReader, query: RecordQuery): AsyncGenerator<RecordList> {
  let page = await reader.records(query);
  yield page;
  while (page.next !== null) {
    page = await reader.records({ ...query, before: String(page.next) });
    yield page;
  }
}
