/**
 * The data that the deterministic state machine reads and writes. Synchronous, so that no value changes during a computation. Keys are ASCII, at most
 * 512 bytes; values are canonical JSON bytes.
 */
export interface StateReader {
  get(key: string): Uint8Array | undefined;
}
export interface StateWriter extends StateReader {
  put(key: string, value: Uint8Array): void;
  delete(key: string): void;
}

/** The stored buckets of the state tree and nodes of the Merkle tree; synchronous reads of committed data. */
export interface TreeSource {
  /** Encoded bucket 0..65535, or undefined if it is empty. */
  readBucket(bucket: number): Uint8Array | undefined;
  /** Numbers of the buckets that are not empty, ascending. If a source does not have this function, every bucket is read. */
  filledBuckets?(): readonly number[];
  /** RFC 6962 node hash: the 32-byte hash of the complete subtree of 2^level leaves that starts at index*2^level. */
  readNode(level: number, index: number): Uint8Array | undefined;
  /** Bytes of one leaf. */
  readLeaf(index: number): Uint8Array | undefined;
}

/** The writes of one executed block. The database applies them in one transaction. */
export interface BlockWrites {
  readonly buckets: readonly (readonly [bucket: number, bytes: Uint8Array | null])[];
  readonly nodes: readonly (readonly [level: number, index: number, hash: Uint8Array])[];
  readonly leaves: readonly (readonly [index: number, bytes: Uint8Array])[];
  /** Audit indexes: bucket name, key, leaf index. See `src/ledger/audit-index.ts`. */
  readonly indexes: readonly (readonly [index: string, key: string, leaf: number])[];
  /** Entries that left the state, by their key, each with the proof that it was there; see `src/ledger/archive.ts`. */
  readonly archive: readonly (readonly [key: string, bytes: Uint8Array])[];
}
