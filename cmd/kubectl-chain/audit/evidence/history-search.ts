import type { VerifiedRecord } from '../../../../src/client/answer.ts';
import { clusterKey, KEY } from '../../../../src/execution/state-keys.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import { DEFINITIONS } from '../../../../src/change/index.ts';
import type { Session } from '../../core/chain/session.ts';
import { objectHistory } from '../../../../src/review/records/history.ts';
import { deletionIn, type ObjectName } from '../../../../src/review/records/latest-change.ts';
import { decisionRecords, isNeverStored } from '../../../../src/review/records/record.ts';

/** Records of an object that are read at first, and at most. */
const HISTORY_MIN = 500;
export const HISTORY_MAX = 10_000;

/**
 * What `find` finds in the history of the object, which it gets newest first, without changes that were never stored. Reads on until it finds
 * something, or nothing older exists.
 */
export async function searchHistory<T>(
  { reader }: Session,
  object: ObjectName,
  find: (records: readonly VerifiedRecord[], object: ObjectName) => T | undefined,
): Promise<{
  readonly found: T | undefined;
  readonly isComplete: boolean;
  readonly records: readonly VerifiedRecord[];
}> {
  const { values } = await reader.state([KEY.validators, clusterKey(object.cluster)]);
  for (let length = HISTORY_MIN; ; length = Math.min(HISTORY_MAX, 4 * length)) {
    const { records, isProvenComplete } = await objectHistory(reader, object, length);
    const stored = decisionRecords(records).filter((record) => !isNeverStored(record, values));
    const found = find(stored, object);
    if (found !== undefined || isProvenComplete || length === HISTORY_MAX)
      return { found, isComplete: isProvenComplete, records };
  }
}

/** The newest deletion of the object, or else of its definition: the API server deletes the instances of that without calling a webhook. */
export async function deletionOf(session: Session, object: ObjectName): Promise<ChangeAttributes | undefined> {
  const { cluster, group, resource } = object;
  const { found } = await searchHistory(session, object, deletionIn);
  if (found !== undefined || !group.includes('.')) return found;
  const definition = { cluster, ...DEFINITIONS, namespace: '', name: `${resource}.${group}` };
  return (await searchHistory(session, definition, deletionIn)).found;
}
