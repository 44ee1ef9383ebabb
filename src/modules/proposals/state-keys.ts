import type { Hash, StateKey, LeafIndex } from '../../types/brand.ts';
import type { Sha256 } from '../../ports/crypto.ts';
import { stateKey } from '../../ledger/state/state-key.ts';
import type { CommentExcerpt, Proposal, Review, Target, ChangeUse } from './types.ts';
import type { Expiring } from '../../execution/documents.ts';

export const LIVE_PROPOSALS_KEY = 'proposals/live' as StateKey<readonly number[]>;
/** The queue of ended proposals that are still in the state. */
export const ENDED_KEY = 'proposals/ended' as StateKey<Queue>;
/** Proposals of the newest releases: see `release.ts`. */
export const RELEASES_KEY = 'releases' as StateKey<readonly Released[]>;
/** `{last}`: the id of the newest comment. */
export const COMMENTS_KEY = 'comments' as StateKey<{ readonly last: number }>;

/** For notifications: how many approvals members have stopped, and the last of them, newest first. */
export const STOPS_KEY = 'stops' as StateKey<{ readonly last: number; readonly proposals: readonly number[] }>;

export const commentKey = (id: number) => `comment/${id}` as StateKey<CommentExcerpt>;
export const proposalKey = (id: number) => `proposal/${id}` as StateKey<Proposal>;
/** An entry of the queue `ENDED_KEY`. */
export const endedKey = (sequence: number) => `proposals/ended/${sequence}` as StateKey<Ended>;
/** Digests of a proposal's changes, in order. */
export const proposalDigestsKey = (id: number) =>
  `proposal/${id}/digests` as StateKey<{ readonly digests: readonly Hash[] }>;
/** Its changes that have a review; see `reviews.ts`. */
export const reviewedKey = (id: number) =>
  `proposal/${id}/reviewed` as StateKey<readonly Pick<Review, 'change' | 'object'>[]>;
export const targetsKey = (id: number) => `proposal/${id}/targets` as StateKey<readonly Target[]>;
/** The last rejection of a digest, or of any change of an object; see `rejections.ts`. */
export const rejectedKey = (digest: Hash) => `rejected/${digest}` as StateKey<RejectedDocument>;
export const rejectedObjectKey = (object: Hash) => `rejected/object/${object}` as StateKey<RejectedDocument>;
export const reviewPageKey = (hash: Hash) => `reviews/${hash}` as StateKey<PageDocument>;
export const changeUseKey = (id: number, index: number) => `proposal/${id}/use/${index}` as StateKey<ChangeUse>;
export const digestKey = (cluster: string, digest: Hash) => `digest/${cluster}/${digest}` as StateKey<DigestDocument>;
/** Open proposals of one requester, and of one organisation (`-` for none). */
export function requesterKey(sha256: Sha256, cluster: string, requester: string): StateKey<readonly number[]> {
  return stateKey(sha256, 'open', 'requester', cluster, requester);
}

export const orgOpenKey = (org: string | null) => `open/org/${org ?? '-'}` as StateKey<readonly number[]>;

export interface Queue {
  readonly head: number;
  readonly tail: number;
}

/** The part of a release in one cluster, as listed under `releases`. */
export interface Released {
  readonly proposal: number;
  readonly cluster: string;
}

export interface Ended {
  readonly proposal: number;
  readonly endedMs: number;
}

/** Stored under `rejected/<digest>` and `rejected/object/<object>`, until an approval or the retirement of the proposal. From app version 8 on. */
export interface RejectedDocument {
  readonly proposal: number;
}

export interface PageDocument extends Expiring {
  readonly reviews: readonly Review[];
}

/**
 * The latest proposal for a digest, and the position of the digest in it. `instance` increases with each proposal that
 * has the digest, while the earlier ones are in the state.
 */
export interface DigestDocument {
  readonly proposal: number;
  readonly instance: number;
  readonly index: number;
  /** Leaf of the refusal that added it, if another one opened the proposal. */
  readonly leaf?: LeafIndex;
  /** Members (`org/member`) who proposed it without success since it was last approved; see `isReplaceableBy`. From app version 7 on. */
  readonly failed?: readonly string[];
}
