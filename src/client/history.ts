// This file catches a node that lies about a list of records. A Merkle proof shows that a record is in the log, but not
// that it belongs in the list, or that the list is complete. So we check that each record matches the query and, for
// the history of an object or namespace, that each record links to the next older one.

import { ChainError } from '../errors/chain-error.ts';
import { auditEntries, previousLeaf } from '../ledger/audit-index.ts';
import { RECORD_FILTERS } from '../schema/audit-keys.ts';
import type { VerifiedRecord } from './answer.ts';

export type ChainedBy = 'object' | 'namespace' | 'topic';
export type RecordQuery = Readonly<Record<string, string>>;

/** Throws CLIENT_FOREIGN_RECORD if a record does not match the requested filter. */
export function checkMatchesQuery(record: VerifiedRecord, query: RecordQuery): void {
  const { index, leaf, transaction } = record;
  const entries = auditEntries(index, transaction.payload, leaf.result, 0);
  for (const by of RECORD_FILTERS) {
    const key = query[by];
    if (key !== undefined && !entries.some(([entryBy, entryKey]) => entryBy === by && entryKey === key)) {
      throw new ChainError('CLIENT_FOREIGN_RECORD', { list: `${by}=${key}`.slice(0, 200), index });
    }
  }
}

/**
 * Follows the records of one object, namespace or topic, from the newest back to the first. The state points to the newest
 * record, and each record points to the previous one, so a missing, added or moved record breaks a link.
 */
export class ChainWalk {
  readonly #by: ChainedBy;
  readonly #key: string;
  /** The newest record according to the proven state. It becomes null once the walk has reached that record. */
  #latest: number | null;
  /**
   * The index that the next record must have. It is undefined at first, because the list may begin with records that
   * are newer than the proven state.
   */
  #expected: number | null | undefined;

  /**
   * `key` identifies the object or namespace, as in the audit index. A record that covers many objects links to several
   * previous records, and the key selects which link to follow.
   */
  constructor(by: ChainedBy, key: string, latest: number | null) {
    this.#by = by;
    this.#key = key;
    this.#latest = latest;
  }

  /** Checks the next older record. Throws CLIENT_INCOMPLETE if it is not the one that the links lead to. */
  step(record: VerifiedRecord): void {
    const { index, leaf } = record;
    // An admission request that expired before it reached a block is listed, but it was never executed, so it has no
    // links.
    if (leaf.result.decision === 'EXPIRED' && index > (this.#expected ?? this.#latest ?? -1)) return;
    if (this.#expected !== undefined && index !== this.#expected) throw this.#missing(this.#expected ?? index);
    if (this.#latest !== null) {
      if (index < this.#latest) throw this.#missing(this.#latest);
      if (index === this.#latest) this.#latest = null;
    }
    this.#expected = previousLeaf(record.transaction.payload, record.leaf.prev, this.#by, this.#key);
  }

  /**
   * Call this when the node has no more records. Throws CLIENT_INCOMPLETE unless the last one really was the first of
   * its object or namespace.
   */
  end(): void {
    if (this.#latest !== null) throw this.#missing(this.#latest);
    if (typeof this.#expected === 'number') throw this.#missing(this.#expected);
  }

  #missing(index: number): ChainError {
    return new ChainError('CLIENT_INCOMPLETE', { list: this.#by, missing: index });
  }
}
