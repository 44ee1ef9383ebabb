import { ChainError } from '../errors/chain-error.ts';
import { auditEntries, previousLeaf } from '../ledger/audit-index.ts';
import type { VerifiedRecord } from './answer.ts';

export type ChainedBy = 'object' | 'namespace';
export type RecordQuery = Readonly<Record<string, string>>;

const filters = ['object', 'namespace', 'actor', 'decision', 'operation', 'proposal', 'kind'];

/** Throws CLIENT_FOREIGN_RECORD if a record does not match the requested filter. */
export function checkMatchesQuery(record: VerifiedRecord, query: RecordQuery): void {
  const { index, leaf, transaction } = record;
  const entries = auditEntries(index, transaction.payload, leaf.result, 0);
  for (const by of filters) {
    const key = query[by];
    if (key !== undefined && !entries.some(([entryBy, entryKey]) => entryBy === by && entryKey === key)) {
      throw new ChainError('CLIENT_FOREIGN_RECORD', { list: `${by}=${key}`.slice(0, 200), index });
    }
  }
}

/**
 * Follows the records of one object or namespace from the newest to the first. The state names the newest record, and each record the previous one,
 * so a missing, added or moved record breaks a link.
 */
export class ChainWalk {
  readonly #by: ChainedBy;
  readonly #key: string;
  /** Newest record according to the proven state, until it was found. */
  #latest: number | null;
  /** The next expected index. Undefined at the beginning, because there may be records newer than the proven state. */
  #expected: number | null | undefined;

  /** `key` is that of the audit index. A leaf for many objects has several previous records, and the key selects one. */
  constructor(by: ChainedBy, key: string, latest: number | null) {
    this.#by = by;
    this.#key = key;
    this.#latest = latest;
  }

  /** The next older record. Throws CLIENT_INCOMPLETE. */
  step(record: VerifiedRecord): void {
    const { index, leaf } = record;
    // An admission request that expired before its block is listed, but was never executed: it has no links.
    if (leaf.result.decision === 'EXPIRED' && index > (this.#expected ?? this.#latest ?? -1)) return;
    if (this.#expected !== undefined && index !== this.#expected) throw this.#missing(this.#expected ?? index);
    if (this.#latest !== null) {
      if (index < this.#latest) throw this.#missing(this.#latest);
      if (index === this.#latest) this.#latest = null;
    }
    this.#expected = previousLeaf(record.transaction.payload, record.leaf.prev, this.#by, this.#key);
  }

  /** There are no more records. Throws CLIENT_INCOMPLETE unless the last one was the first of its object or namespace. */
  end(): void {
    if (this.#latest !== null) throw this.#missing(this.#latest);
    if (typeof this.#expected === 'number') throw this.#missing(this.#expected);
  }

  #missing(index: number): ChainError {
    return new ChainError('CLIENT_INCOMPLETE', { list: this.#by, missing: index });
  }
}
