import type { PathSecretStatus } from '../types/path-secret.ts';
import type { Hash } from '../types/brand.ts';
import type { AppState, BlockHeader, Certificate, EngineName } from '../types/chain.ts';
import type { Json } from '../types/json.ts';
import type { ObserverStatus } from '../types/observing.ts';
import type { TxResult } from '../types/transaction.ts';
import type { ProposalQuery, ProposedChange } from '../modules/proposals/types.ts';
import type { ErrorCode } from '../errors/registry.ts';
import type { ReceiversStatus } from '../types/receiver-status.ts';
import type { RefusedController } from '../types/refused-controller.ts';
import type { Problem } from '../types/problem.ts';

/** A decided header with its certificate and the parts of its app hash. Everything that a node returns is proven against one. */
export interface CertifiedHeader {
  readonly header: BlockHeader;
  readonly certificate: Certificate;
  readonly state: AppState;
}

export interface LogLeaf {
  readonly index: number;
  readonly leaf: Uint8Array;
}

export interface LeafProof extends LogLeaf {
  /** RFC 6962 inclusion proof in the tree of the head's size. */
  readonly proof: readonly Hash[];
}

/**
 * The handover from one set to the next: the certified block with the change, its leaf with the next set, and the notes of both quorums for the log
 * up to there.
 */
export interface HandoverProof {
  readonly n: number;
  readonly head: CertifiedHeader;
  readonly leaf: LeafProof;
  /** Null until they are on the chain. */
  readonly before: string | null;
  readonly after: string | null;
}

export interface PeerStatus {
  readonly id: string;
  readonly address: string;
  readonly connected: boolean;
}

/** The status that a node reports. Only the head is proven. */
export interface SpoolStatus {
  readonly pending: number;
  readonly bytes: number;
  /** When the oldest of these was received; null if there is none. */
  readonly oldestMs: number | null;
  /** Since when the spool accepts nothing; null if it does. */
  readonly gapSinceMs: number | null;
  /** Writes that were lost in the current gap. */
  readonly lost: number;
}

export interface NodeStatus {
  readonly org: string;
  /** Only if the company runs replicas. `fence` says why this one does not sign, and is empty if it does. */
  readonly replica?: { readonly number: number; readonly fence: string };
  readonly version: string;
  /** Rules of the next block, and the newest that this binary knows. */
  readonly appVersion: number;
  readonly appVersionNewest: number;
  /** The engine of the next block. */
  readonly engine: EngineName;
  readonly chain: Hash;
  readonly chainName: string;
  readonly height: number;
  readonly logSize: number;
  readonly timeMs: number;
  readonly round: number;
  readonly proposer: string | null;
  readonly validators: number;
  readonly quorum: number;
  readonly quorumReachable: boolean;
  readonly catchingUpTo: number | null;
  /** The state that the node is fetching, and how many of its buckets it has; null if there is none. */
  readonly snapshot: { readonly height: number; readonly buckets: number; readonly of: number } | null;
  /** Heights before the snapshot with which this node started that it does not have yet; null if it has all. */
  readonly historyGap: { readonly from: number; readonly to: number } | null;
  readonly mempool: number;
  readonly halted: string | null;
  readonly ready: boolean;
  readonly notReady: readonly string[];
  /** Those of `notReady` that have a time or a command. */
  readonly problems?: readonly Problem[];
  readonly peers: readonly PeerStatus[];
  readonly cluster: {
    readonly name: string;
    readonly hook: string | null;
    /** When the API server first called the webhook of this node since the node started; null if it has not. */
    readonly askedSinceMs: number | null;
    /** The addresses that have called its webhook in the last hour. Only a node in a pod reports them, because the members of other companies can read this. */
    readonly callers?: readonly string[];
    /** Those that the webhook of this node keeps refusing. */
    readonly refusedControllers?: readonly RefusedController[];
    /** Absent with mutual TLS. */
    readonly pathSecret?: PathSecretStatus;
    readonly hasKey: boolean;
    /** `observing` as a sentence, for the released plugin. */
    readonly observer: string;
    /** Null if this node does not observe the cluster. */
    readonly observing: ObserverStatus | null;
    /** Entries of the record webhook that are not in the log yet; null if this node serves no webhook. */
    readonly spool: SpoolStatus | null;
  } | null;
  /** Further clusters that this node only observes. */
  readonly observes: readonly { readonly name: string; readonly observing: ObserverStatus | null }[];
  /** Null if the node is not configured for the store. */
  readonly store: StoreStatus | null;
  /** Null if the file system does not answer. */
  readonly volume: VolumeStatus | null;
  readonly receivers?: ReceiversStatus;
}

export interface ReplicaStatus {
  readonly id: string;
  /** Null if it does not answer the replica that was asked. */
  readonly status: NodeStatus | null;
}

/** The file system of the data directory. Growth and writers are those of the last week, or of the time since the node first started. */
export interface VolumeStatus {
  readonly totalBytes: number;
  readonly freeBytes: number;
  /** The growth of the databases; null during the first seconds. */
  readonly bytesPerDay: number | null;
  /** Null without growth. */
  readonly fullInMs: number | null;
  /** The Kubernetes users with the most writes, from a sample of the records. */
  readonly writers: readonly { readonly user: string; readonly percent: number }[];
  /** Those whose writes take the most bytes; an estimate. */
  readonly writersByBytes?: VolumeStatus['writers'];
  readonly lastBackupMs: number | null;
  /** Each with its remedy. */
  readonly warnings: readonly string[];
  /** The same, with their parts. */
  readonly problems?: readonly Problem[];
}

export interface StoreStatus {
  /** `starting`: the replica waits for the vote or the cluster's key; `syncing`: for its first state. */
  readonly state: 'starting' | 'syncing' | 'halted' | 'no-quorum' | 'no-space' | 'ready';
  readonly height: number;
  readonly revision: number;
  readonly sizeBytes: number;
  readonly quotaBytes: number;
}

export type RecordFilter =
  | {
      readonly by:
        | 'object'
        | 'namespace'
        | 'actor'
        | 'decision'
        | 'operation'
        | 'proposal'
        | 'kind'
        | 'topic'
        | 'admitted'
        | 'word';
      readonly key: string;
    }
  | { readonly by: 'all' };

export interface RecordQuery {
  readonly filter: RecordFilter;
  /** With the leaf of each block that a record of the page is in: it contains the time of the block. */
  readonly withBlocks: boolean;
  /** Block times, inclusive; null for no limit. */
  readonly sinceMs: number | null;
  readonly untilMs: number | null;
  /** Only leaves below this index; null to start with the newest. */
  readonly before: number | null;
  readonly limit: number;
}

export interface RecordPage {
  readonly items: readonly (LogLeaf & { readonly observations: readonly number[] })[];
  /** Results that observers reported for the items, each once, because one report is about many records. */
  readonly observations: readonly LogLeaf[];
  /** Leaves of the blocks of the items, each once; empty unless they were requested. */
  readonly blocks: readonly LogLeaf[];
  /** `before` of the next page; null at the end. */
  readonly next: number | null;
}

export type SubmitAnswer =
  | {
      readonly kind: 'committed';
      readonly hash: Hash;
      readonly height: number;
      readonly leaf: number;
      readonly result: TxResult;
    }
  | { readonly kind: 'unknown'; readonly hash: Hash }
  | { readonly kind: 'rejected'; readonly code: ErrorCode; readonly message: string };

/** The data of the HTTP API. Reads are synchronous, so that one answer belongs to one state. */
export interface ApiBackend {
  genesis(): Uint8Array;
  status(): NodeStatus;
  replicas(): Promise<readonly ReplicaStatus[]>;
  /** Undefined before the first block. */
  head(): CertifiedHeader | undefined;
  block(height: number): (CertifiedHeader & { readonly txCount: number }) | undefined;
  leaf(index: number, size: number): LeafProof | undefined;
  /** One proof for all these leaves in the log of this size. */
  sharedProof(indexes: readonly number[], size: number): readonly Hash[];
  consistency(from: number, to: number): readonly Hash[];
  /** A node of the log's tree, and a leaf without proof; undefined if the log does not have it. */
  node(level: number, index: number): Uint8Array | undefined;
  entry(index: number): Uint8Array | undefined;
  /** Changes of the validator set from set `from` on, oldest first, at most `limit`. */
  handovers(from: number, limit: number): readonly HandoverProof[];
  /** Proven against the head. */
  state(key: string): { readonly value: Uint8Array | null; readonly proof: unknown };
  /** Newest first. If there would be too many bytes, it returns fewer, with `next`. All its leaves are in the log of the head before the first wait. */
  records(query: RecordQuery): Promise<RecordPage>;
  submit(envelope: Uint8Array): Promise<SubmitAnswer>;
  /** The body for a signed request of a member. */
  body(envelope: Uint8Array): Promise<Uint8Array>;
  /** The command line that a body does not show, for a signed request of a member of an organisation that votes on it. */
  command(envelope: Uint8Array): Promise<Json>;
  /** The canonical form of a change, for a signed request of a member of this node's organisation. */
  canonicalize(envelope: Uint8Array): Promise<{ readonly change: ProposedChange; readonly body: Uint8Array }>;
  /** Body of a proposal; undefined if neither this node nor a peer has one with this hash. */
  details(hash: Hash): Promise<Uint8Array | undefined>;
  /** Stores the body of a proposal that a member of this node's organisation is about to create, and returns its hash. */
  putDetails(envelope: Uint8Array): Promise<Hash>;
  /** Proposals that are no longer in the state, if this node has them: see `src/ledger/archive.ts`. Each comes with the leaf that proves it. */
  archived(proposals: readonly number[]): readonly { readonly archived: Uint8Array; readonly leaf: LeafProof }[];
  /** Ids of the proposals that match: those of people first, and the newest first. */
  searchProposals(query: ProposalQuery): Promise<readonly number[]>;
  /** Resolves when the log of this node has every change that was allowed before the call, and soon if nobody can say so. */
  settled(): Promise<void>;
  /** Signed note of the current tree. If `fresh`, the tree has everything that was acknowledged before the call, and a quorum cosigns it now. */
  checkpoint(fresh: boolean): Promise<string>;
}
