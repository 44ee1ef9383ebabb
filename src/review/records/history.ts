import type { RecordQuery } from '../../client/history.ts';
import type { LogReader, RecordList } from '../../client/log-reader.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { objectKey } from '../../modules/admission/state-keys.ts';
import { auditKey } from '../../schema/audit-keys.ts';
import type { ChangeAttributes, ObjectPlace } from '../../types/change.ts';
import type { ObjectName } from './latest-change.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import type { AcceptedStates } from '../../modules/admission/results/accepted-state.ts';
import { acceptedStatesOf, historyOf } from '../../modules/admission/results/history.ts';

/** The newest `limit` records of an object, proven without a gap. */
export function objectHistory(reader: LogReader, object: ObjectName, limit: number): Promise<RecordList> {
  const latestKey = objectKey(nativeBackend.sha256, object as ChangeAttributes);
  return reader.history('object', auditKey.object(object), latestKey, limit);
}

/** What votes have accepted of an object, for a rule that `evaluateOnState` runs. */
export const acceptedIn = (docs: ReadDocuments, object: ObjectPlace): AcceptedStates =>
  acceptedStatesOf(historyOf(docs, nativeBackend.sha256, object));

/** The pages of a list, newest first. A node could omit records. */
export async function* recordPages(reader: LogReader, query: RecordQuery): AsyncGenerator<RecordList> {
  let page = await reader.records(query);
  yield page;
  while (page.next !== null) {
    page = await reader.records({ ...query, before: String(page.next) });
    yield page;
  }
}
