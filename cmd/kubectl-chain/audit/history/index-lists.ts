// This file chooses the lists of the node's index that together have every record which a query can match. It prefers
// short lists, so that a search for something rare does not read through everything else.

import { recordOf, type VerifiedRecord } from '../../../../src/client/answer.ts';
import type { RecordQuery } from '../../../../src/client/history.ts';
import type { ChainReader } from '../../../../src/client/reader.ts';
import { KEY } from '../../../../src/execution/state-keys.ts';
import { mapConcurrently, READ_AT_ONCE_MAX } from '../../../../src/review/chain/concurrency.ts';
import { readDocument } from '../../../../src/review/chain/state-documents.ts';
import { RECORDED_AS, type ShownDecision } from '../../../../src/review/records/decisions.ts';
import { recordPages } from '../../../../src/review/records/history.ts';
import { kindsWith } from '../../../../src/review/records/transaction-views.ts';

export interface IndexList {
  readonly index: RecordQuery;
  /** The list has reports of observers, and the changes that they report as not stored are searched too. */
  readonly lost?: 'approved' | 'all';
}

interface Filters {
  /** A type of the chain's own objects. */
  readonly type: string | undefined;
  readonly actors: readonly string[];
  readonly operation: string | undefined;
  readonly decision: ShownDecision | undefined;
  readonly persisted: string | null;
  readonly findings: boolean;
}

/** The decisions that `audit` tells apart, although the log has one word for them and for far more ordinary writes. */
const RARE_DECISIONS: Partial<Record<ShownDecision, readonly RecordQuery[]>> = {
  WARNED: [{ admitted: 'warned' }],
  'BREAK-GLASS': [{ admitted: 'break-glass' }],
  ADOPTED: [{ admitted: 'baseline' }],
  ACCESS: [{ admitted: 'access' }],
  'NO-QUORUM': [{ topic: 'events' }, { topic: 'gaps' }],
};

export async function indexListsFor(reader: ChainReader, filters: Filters): Promise<readonly IndexList[]> {
  const { type, actors, operation, decision, persisted, findings } = filters;
  if (findings || persisted === 'no') {
    const lost = findings ? 'approved' : 'all';
    const older = (findings ? ['finding', 'evidence', 'observation'] : ['observation']).map((kind) => ({ kind }));
    return (await byAge(reader, [{ topic: 'findings' }], older)).map((index) => ({ index, lost }));
  }
  const lists = (indexes: readonly RecordQuery[]): readonly IndexList[] => indexes.map((index) => ({ index }));
  if (actors.length > 0) return lists([...new Set(actors)].map((actor) => ({ actor })));
  if (decision !== undefined) {
    const [rare, all] = [RARE_DECISIONS[decision], [{ decision: RECORDED_AS[decision] }]];
    return lists(rare === undefined ? all : await byAge(reader, rare, all));
  }
  // Only an admitted change can be stored.
  if (persisted !== null) return lists([{ decision: 'ADMITTED' }]);
  const ofKinds = (kinds: readonly string[]): readonly IndexList[] => lists(kinds.map((kind) => ({ kind })));
  if (operation === undefined) return type === undefined ? lists([{}]) : ofKinds(kindsWith('resources', type));
  if (operation.startsWith('GAP-'))
    return lists(await byAge(reader, [{ topic: 'gaps' }], [{ kind: 'spooled-record' }]));
  const kinds = kindsWith('operations', operation);
  return kinds.includes('mutation') ? lists([{ operation }]) : ofKinds(kinds);
}

/** Nodes have the indexes of `newer` for every record since the chain began to keep topics. `older` finds the records before that. */
export async function byAge(
  reader: ChainReader,
  newer: readonly RecordQuery[],
  older: readonly RecordQuery[],
): Promise<readonly RecordQuery[]> {
  const start = await readDocument(reader, KEY.topics);
  if (start === undefined) return older;
  return [...newer, ...(start.fromLeaf === 0 ? [] : older.map((one) => ({ ...one, before: String(start.fromLeaf) })))];
}

/**
 * The changes that observers report as not stored in these records, each with all its reports. For approved ones, it
 * returns all records of their proposals, because the same request may have been stored later.
 */
export async function lostChanges(
  reader: ChainReader,
  records: readonly VerifiedRecord[],
  lost: NonNullable<IndexList['lost']>,
): Promise<readonly VerifiedRecord[]> {
  const indexes = records.flatMap(({ index, transaction: { payload } }) =>
    payload.kind === 'observation'
      ? payload.results.flatMap(({ decision, persisted }) => (persisted || decision >= index ? [] : [decision]))
      : [],
  );
  const unique = [...new Set(indexes)];
  const read = async (query: RecordQuery): Promise<readonly VerifiedRecord[]> =>
    (await Array.fromAsync(recordPages(reader, { ...query, blocks: '1' }))).flatMap((page) => page.records);
  if (lost === 'all') {
    const pages = await mapConcurrently(unique, READ_AT_ONCE_MAX, (index) =>
      reader.records({ before: String(index + 1), limit: '1', blocks: '1' }),
    );
    return pages.flatMap((page) => page.records);
  }
  const proposals = (await reader.leaves(unique)).flatMap((leaf) =>
    leaf.decoded.kind === 'transaction' ? (recordOf(leaf).leaf.result.proposal ?? []) : [],
  );
  const lists = [...new Set(proposals)].map((proposal) => ({ proposal: String(proposal) }));
  return (await mapConcurrently(lists, READ_AT_ONCE_MAX, read)).flat();
}
