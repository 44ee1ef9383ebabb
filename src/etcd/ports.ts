import type { Logger } from 'pino';
import type { Registry } from 'prom-client';
import type { NodeConfig, StoreSettings } from '../config/config.ts';
import type { Bodies } from '../replica/bodies.ts';
import type { ConsensusHost } from '../replica/host.ts';
import type { OwnTransactions } from '../replica/signing/own-transactions.ts';
import type { Hash, OrgId } from '../types/brand.ts';
import type { BlockHeader } from '../types/chain.ts';

/** The bytes of an etcd key, one character for each (latin1), so that `<` is etcd's order and a `Map` can hold it. */
export type Key = string;

/** Where the compactors of API servers note the revision that they compact next. */
export const COMPACTION_KEY = 'compact_rev_key';
/** 31 days. A lease cannot be revoked, so it must expire. */
export const LEASE_SECONDS_MAX = 31 * 86_400;

export interface KeyValue {
  readonly key: Key;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  /** 0: none. */
  readonly lease: number;
  /** Who wrote it; '' for an imported value. */
  readonly org: string;
  /** Reads and decrypts, at each call. Call it in the turn of the event loop that gave you this object. */
  readonly value: () => Buffer;
}

/** A put or deletion of one key, if the comparison holds. A missing key has revision 0 and version 0. */
export interface Write {
  readonly key: Key;
  readonly compare: { readonly target: 'mod' | 'version'; readonly equals: number } | null;
  /** Null deletes the key. */
  readonly value: Uint8Array | null;
  readonly lease: number;
}

export interface WriteResult {
  readonly succeeded: boolean;
  /** Of the store directly after this write. Deleting a missing key succeeds and makes no revision. */
  readonly revision: number;
  /** What the comparison saw. */
  readonly previous: KeyValue | undefined;
}

export interface KeyRange {
  readonly key: Key;
  /** As in etcd: '' for `key` alone, '\0' for all from `key` on, else the first key that is not included. */
  readonly end: Key;
}

export interface StoreEvent {
  readonly type: 'put' | 'delete';
  /** Of a deletion: the key and `modRevision`, all else zero or empty. */
  readonly current: KeyValue;
  readonly previous: KeyValue | undefined;
}

/** Only after `timed-out` is the outcome of a write unknown. After any other refusal it is not stored, and never will be. */
export type RefusalReason =
  | 'compacted'
  | 'future-revision'
  | 'lease-not-found'
  | 'too-large'
  | 'no-space'
  | 'too-many-requests'
  | 'no-leader'
  | 'denied'
  | 'timed-out';

export class StoreRefusal extends Error {
  readonly reason: RefusalReason;

  constructor(reason: RefusalReason, detail: string = reason) {
    super(detail);
    this.reason = reason;
  }
}

/** Synchronous reads of this node's copy. All reads in one turn of the event loop belong to one state. */
export interface StoreView {
  /** 1 in an empty store. */
  readonly revision: number;
  /** The oldest revision that can be read or watched; 0 before the first compaction. */
  readonly compactedRevision: number;
  get(key: Key): KeyValue | undefined;
  /**
   * Up to `limit` keys as they were at `revision`, in order. For the next slice, ask again from the last key + '\0'. Throws StoreRefusal
   * (`compacted`, `future-revision`), as `count` does.
   */
  range(range: KeyRange, revision: number, limit: number): KeyValue[];
  /** Reads no value, and no disk. */
  count(range: KeyRange, revision: number): number;
  /**
   * The events in the range from revision `from` on, of at most `revisionsMax` whole revisions. Continue at `next`, which is above `revision`
   * when there are no more. Throws StoreRefusal (`compacted`).
   */
  events(range: KeyRange, from: number, revisionsMax: number): { readonly events: StoreEvent[]; readonly next: number };
}

/** What the etcd API is served from. Promises reject with StoreRefusal, within seconds, and resolve once the reads above show the result. */
export interface KeyValueStore extends StoreView {
  /** Keys and values with their history: what the quota limits. */
  readonly sizeBytes: number;
  /** Of the last block. */
  readonly height: number;
  /** False after 5 s without a quorum. */
  readonly hasLeader: boolean;
  /** In etcd's terms: this replica has halted; its quota is used up. */
  readonly alarms: readonly ('CORRUPT' | 'NOSPACE')[];
  write(write: Write): Promise<WriteResult>;
  grant(ttlSeconds: number): Promise<{ readonly id: number; readonly revision: number }>;
  compact(revision: number): Promise<{ readonly revision: number }>;
  /** Resolves when this copy has every write that any node acknowledged, or showed to a reader, before the call. */
  barrier(): Promise<void>;
  /** Calls the listener after `revision`, `compactedRevision` or `hasLeader` has changed. Returns the function that ends this. */
  subscribe(listener: () => void): () => void;
}

/** `server/server.ts` exports it as `serveEtcd`. Throws NODE_PORT_IN_USE, NODE_FILE_UNREADABLE. */
export type ServeEtcd = (deps: {
  readonly store: KeyValueStore;
  readonly settings: StoreSettings['api'];
  readonly registry: Registry;
  readonly log: Logger;
}) => Promise<{ stop(): Promise<void> }>;

/** A record of the main log that permits one write. The state machine refuses a second use, and any use after `notAfterMs` of block time. */
export interface RecordUse {
  /** At most 200 ASCII characters. */
  readonly id: string;
  readonly notAfterMs: number;
}

/** A write whose comparison by `mod` can never hold again changes nothing, and is not checked. */
export interface ProposedWrite extends Write {
  /** The organisation whose signature is first on the batch. */
  readonly sender: OrgId;
  /**
   * With a comparison by `mod`: exactly what the write replaces if it succeeds (undefined for 0). Otherwise only the present value, which may
   * change before the block. Its `value()` stays readable.
   */
  readonly previous: KeyValue | undefined;
  /** What the sender's check answered; undefined in that check itself. A signer signs only if its own answer is the same. */
  readonly claimed: RecordUse | null | undefined;
}

export type Verdict =
  { readonly ok: true; readonly record: RecordUse | null } | { readonly ok: false; readonly reason: string };

/** What the sender and each signer ask about every write. Answer without a promise where nothing has to be waited for; else within 3 s, or reject as `barrier` does. */
export type WriteCheck = (write: ProposedWrite) => Verdict | Promise<Verdict>;

/** A decided block of the store. The main chain verifies it. */
export interface Anchor {
  readonly header: BlockHeader;
  /** `encodeCertificate` of the block's certificate. */
  readonly certificate: Uint8Array;
}

/** A batch of another node with a write that the check refused here. */
export interface RefusedBatch {
  readonly sender: OrgId;
  readonly hash: Hash;
  /** Of the sender's vote key over `batchSignBytes`. */
  readonly signature: Uint8Array;
  readonly reason: string;
}

/** What a `WriteCheck` reads. */
export interface CheckedStore extends StoreView, Pick<KeyValueStore, 'barrier'> {
  isUsed(record: string): boolean;
  /** The values in the range that were replaced or deleted in the last `ageMs`, at most a minute, newest first. By block time: a node that catches up must not take old values for recent ones. */
  replaced(range: KeyRange, ageMs: number): KeyValue[];
}

/** What the store needs from the main chain, beyond its validators. */
export interface StoreRules {
  /** Undefined until the committee has the store; then it never changes. The validators of `sinceHeight` decide the first block. */
  definition(): { readonly chain: Hash; readonly sinceHeight: number; readonly importHash: Hash | null } | undefined;
  /** The last main height that changed what `WriteCheck` answers. Once the store has followed it, no signer below it counts. */
  changedAtHeight(): number;
  /** The highest that the main log has: no snapshot below it is accepted. 0 if there is none. */
  anchoredHeight(): number;
  anchor(head: Anchor): Promise<void>;
  report(batch: RefusedBatch): void;
  createCheck(store: CheckedStore): WriteCheck;
  /** A write of this node's client was refused for certain. Gives back the use of break-glass that admitted it, if any. Never rejects. */
  refund(key: Key, store: CheckedStore): Promise<void>;
}

export type FindBody = Bodies['find'];

/** `admission/rules.ts` exports it as `createStoreRules`. The main height is `host.app.info().height`; `host.allowedAreRecorded()` waits for records. */
export type CreateStoreRules = (deps: {
  readonly config: NodeConfig;
  readonly cluster: string;
  readonly host: ConsensusHost;
  readonly own: OwnTransactions;
  /** Undefined until this node has K_cluster. The store starts only then. */
  readonly clusterKey: () => Uint8Array | undefined;
  readonly findBody: FindBody;
  readonly log: Logger;
}) => StoreRules;

export interface DumpEntry extends Pick<KeyValue, 'key' | 'createRevision' | 'modRevision' | 'version'> {
  readonly value: Uint8Array;
}

/** All keys without a lease at one revision, in order. A store that starts from it is at `revision` + 1, with all history compacted. */
export interface Dump {
  readonly revision: number;
  readonly entries: AsyncIterable<DumpEntry> | Iterable<DumpEntry>;
}

/** `transfer/dump-file.ts` exports it as `readDump`. Throws if the file does not have the hash that the committee voted for. */
export type ReadDump = (file: string, hash: Hash) => Promise<Dump>;
