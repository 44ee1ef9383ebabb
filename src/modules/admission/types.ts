import type { ChangeAttestation, ChangeAttributes, Commitments } from '../../types/change.ts';
import type { ClusterId, ValidatorId, Hash, LeafIndex } from '../../types/brand.ts';
import type { NodePayload, PayloadHead } from '../../types/payload-base.ts';
import type { TicketUse } from '../emergency/types.ts';

/** Recorded mutation. It is sent as an in-toto Statement v1 with this predicate. Signed by the txKey of a node. */
export interface MutationPayload extends NodePayload {
  readonly kind: 'mutation';
  readonly attestation: ChangeAttestation;
  /** The node has already admitted the change, because there was no quorum. From app version 5 on. */
  readonly ticket?: TicketUse;
  /** The last block of the node when it signed. Only with receipts; then the natural key is the hash of the transaction. */
  readonly height?: number;
  /**
   * The imperative kubectl command, such as `set`, of a request that needs votes. The client states it, and nobody checks it: it only keeps refusals
   * from sharing a proposal. From app version 10 on.
   */
  readonly imperative?: string;
}

/**
 * How often a node refused repeated changes that have an open proposal. It refuses them with the committed state, without a transaction for each.
 * Natural key (cluster, node, sinceMs).
 */
export interface RefusalsPayload extends NodePayload {
  readonly kind: 'refusals';
  readonly cluster: ClusterId;
  /** By the clock of the node; an hour or more. */
  readonly sinceMs: number;
  readonly untilMs: number;
  readonly proposals: readonly { readonly proposal: number; readonly count: number }[];
  /** Refusals for proposals beyond the 500 that are named. */
  readonly others: number;
}

/** One of the ownerReferences of the object, as in the review. */
export interface Owner {
  /** Empty for the core group. */
  readonly group: string;
  readonly kind: string;
  readonly name: string;
  readonly uid: string;
  readonly controller: boolean;
}

/** A write of the control plane, or an undecided one. The digest can be computed from attributes and commitment; its body is not stored. */
export interface RecordedChange {
  readonly attributes: ChangeAttributes;
  readonly commitment: Commitments;
  /** After the change, or before it for DELETE; at most 8, controllers first. */
  readonly owners: readonly Owner[];
  /** When the node received it, by its own clock. */
  readonly receivedMs: number;
  /** Marks anybody's write in the open zone that the node admitted without a quorum: the error code that says why. From app version 8 on. */
  readonly undecided?: string;
}

/** From `open` to `closed` the spool accepted nothing. The count is null if the node ended meanwhile, so that nobody knows it. */
export interface SpoolGap {
  readonly gap: 'open' | 'closed';
  readonly atMs: number;
  /** Number of lost writes; 0 when the gap opens. */
  readonly count: number | null;
}

export type SpoolEntry = RecordedChange | SpoolGap;

/**
 * Entries of the spool of one node, in order. They were acknowledged once they were in the spool of the node, so they never expire, and they
 * never use an approval. Natural key (node, spool, first): the entries of a spool are recorded without a gap and only once. Signed by the txKey of
 * the node.
 */
export interface SpooledRecordPayload extends PayloadHead {
  readonly kind: 'spooled-record';
  readonly node: ValidatorId;
  readonly cluster: ClusterId;
  /** Id of the K_cluster of all commitments. */
  readonly keyId: Hash;
  /** 32 hexadecimal digits, created with the directory of the spool. A node that lost the directory starts another spool. */
  readonly spool: string;
  /** Number of the first entry in the spool, from 0. */
  readonly first: number;
  /** Hash of all earlier entries; empty for the first entry of a spool. */
  readonly previous: Hash | '';
  readonly entries: readonly SpoolEntry[];
}

/** Under `spool/<node>/<spool>` in the state: the position of the spool in the log. */
export interface SpoolHead {
  /** Number of the next expected entry. */
  readonly next: number;
  /** Hash of all earlier entries. */
  readonly hash: Hash;
  /** The transaction with the last entries, and its leaf. */
  readonly tx: Hash;
  readonly leaf: number;
}

/** Under `spools/<node>` in the state: totals of all spools of the node. */
export interface SpoolTotals {
  readonly records: number;
  /** How often the spool was full. */
  readonly gaps: number;
  /** Lost writes, if they could be counted. */
  readonly lost: number;
  /** The start of the current gap, by the clock of the node; null if there is none. */
  readonly openSinceMs: number | null;
}

export interface ObservedResult {
  /** Leaf of the decision whose result is reported. */
  readonly decision: LeafIndex;
  readonly persisted: boolean;
  readonly uid: string;
  /** resourceVersion with which the object was seen; empty if it was not stored. */
  readonly resourceVersion: string;
}

/** Signed by the txKey of a node; natural key (cluster, node, sequence). One without results only tells its node how far the log is. */
export interface ObservationPayload extends NodePayload {
  readonly kind: 'observation';
  readonly cluster: ClusterId;
  readonly sequence: number;
  readonly results: readonly ObservedResult[];
  /** Whether the observer sees the cluster now. It repeats this while the cluster has a release. From app version 5 on. */
  readonly sees?: boolean;
}

/** The first node in the record of a cluster publishes the id of K_cluster. Natural key (cluster, keyId). */
export interface ClusterKeyPayload extends NodePayload {
  readonly kind: 'cluster-key';
  readonly cluster: ClusterId;
  readonly keyId: Hash;
}

declare module '../../types/transaction.ts' {
  interface Payloads {
    mutation: MutationPayload;
    'spooled-record': SpooledRecordPayload;
    observation: ObservationPayload;
    refusals: RefusalsPayload;
    'cluster-key': ClusterKeyPayload;
  }
}
