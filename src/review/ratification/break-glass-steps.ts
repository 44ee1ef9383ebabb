import type { VerifiedRecord } from '../../client/answer.ts';
import { clusterKey, KEY } from '../../execution/state-keys.ts';
import { auditKey } from '../../schema/audit-keys.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import { mapConcurrently } from '../chain/concurrency.ts';
import { evaluateOnState } from '../chain/state-documents.ts';
import { bodyOrReason } from '../records/bodies.ts';
import { isNeverStored, isSeenStored } from '../records/record.ts';
import { isSameEdit, type Step } from './net-change.ts';
import { READ_AT_ONCE_MAX, recentHistory } from './recent-records.ts';
import type { ChainAccess, Requester } from '../sources.ts';
import type { Row } from '../diff/row.ts';
import { recordAt } from '../configuration/record-review.ts';
import { acceptedIn } from '../records/history.ts';

/** One record of a break-glass or a ticket. */
export interface Use extends Step {
  readonly place: ChangeAttributes;
  readonly record: VerifiedRecord;
  /** Its diff, or why it cannot be read. */
  readonly rows: readonly Row[];
}

/** Reads the changes among these records, in their order. */
export async function readUses(
  sources: ChainAccess,
  requester: Requester | undefined,
  indexes: readonly number[],
): Promise<readonly Use[]> {
  const uses = await mapConcurrently(indexes, READ_AT_ONCE_MAX, async (index): Promise<readonly Use[]> => {
    const record = await recordAt(sources, index);
    if (record?.transaction.payload.kind !== 'mutation') return [];
    const { attestation } = record.transaction.payload;
    const place = attestation.attributes;
    const { body, rows } = await bodyOrReason(sources, requester, attestation, null);
    const before = place.operation === 'CREATE' ? null : body?.whole.old;
    const after = place.operation === 'DELETE' ? null : body?.whole.new;
    return [{ place, uid: place.uid, leaf: index, before, after, record, rows }];
  });
  return uses.flat();
}

/**
 * Without connections, and without the writes that the API server refused after their admission. If a controller writes the object first, as it often
 * does during a rollout, the API server asks again about the same edit. Only the last of these attempts is a step.
 */
export async function storedWrites(sources: ChainAccess, uses: readonly Use[]): Promise<readonly Use[]> {
  const writes = uses.filter(({ place }) => place.operation !== 'CONNECT');
  const clusters = new Set(writes.map(({ place }) => clusterKey(place.cluster)));
  const { values } = await sources.reader.state([KEY.validators, ...clusters]);
  const objects = [...Map.groupBy(writes, ({ place }) => auditKey.object(place)).values()];
  const stored = await mapConcurrently(objects, READ_AT_ONCE_MAX, async (own) => {
    // Only the records of a history come with the reports of observers.
    const { records: history } = await recentHistory(sources, (own[0] as Use).place);
    const kept: Use[] = [];
    for (const [i, use] of [...own.entries()].toReversed()) {
      const record = history.find(({ index }) => index === use.record.index) ?? use.record;
      const [next] = kept;
      if (isSeenStored(record, values)) kept.unshift(use);
      else if (next && isSameEdit(use, next)) kept[0] = { ...next, attempts: [use.leaf, ...(next.attempts ?? [])] };
      else if (!isNeverStored(record, values) && !createsExisting(use, own[i + 1])) kept.unshift(use);
    }
    return kept;
  });
  return stored.flat();
}

/** Those that a ratification would accept. An observer's report comes too late for a write that many others have followed. */
export const stillCounted = ({ reader }: ChainAccess, uses: readonly Use[]): Promise<readonly Use[]> =>
  evaluateOnState(reader, (docs) =>
    uses.filter(({ place, leaf }) => acceptedIn(docs, place).unratified?.leaves.includes(leaf)),
  );

/** The next write suggests this at once, but a controller may also have replaced the object. Observers report a lost write only after a minute. */
const createsExisting = ({ place, uid }: Use, next: Use | undefined): boolean =>
  place.operation === 'CREATE' &&
  place.subresource === '' &&
  next !== undefined &&
  next.before !== null &&
  next.uid !== uid;
