/** Write-ahead log of the consensus: append-only, with checksums; its segments are allocated early and used again. See `src/db/wal`. */
export interface WriteAheadLog {
  /**
   * Appends the records as one write and makes them durable (fdatasync). Resolves after that. Rejects with WAL_IO, and then refuses all further
   * calls. `truncateBefore` uses `height`: the height of the records, or that of the triple if left out. Calls run one after the other, and waiting
   * ones share one sync.
   */
  append(records: readonly Uint8Array[], triple: SignedTriple, height?: number): Promise<void>;
  /** Drops the oldest records below `height`, once the blocks of these heights are durable in the database: call it with h + 1 when h is stored. */
  truncateBefore(height: number): Promise<void>;
  close(): Promise<void>;
}

/** The last signed (height, round, step). Steps: 0 none, 1 proposal, 2 prevote, 3 precommit. Stored in a second place with a checksum. */
export interface SignedTriple {
  readonly height: number;
  readonly round: number;
  readonly step: number;
}

export interface WalReplay {
  readonly records: readonly Uint8Array[];
  readonly triple: SignedTriple | null;
  /**
   * clean; torn: an incomplete end, of which nothing was sent, was dropped; corrupt: do not sign, see `detail`; missing: the data directory says that
   * there was a log.
   */
  readonly condition: 'clean' | 'torn' | 'damaged' | 'missing';
  readonly detail: string;
}
