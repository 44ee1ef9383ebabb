import type { Hash } from '../../types/brand.ts';
import type { Sha256 } from '../../ports/crypto.ts';
import { stateKey } from '../../ledger/state/state-key.ts';

export const LIVE_PROPOSALS_KEY = 'proposals/live';
/** The queue of ended proposals that are still in the state. */
export const ENDED_KEY = 'proposals/ended';
/** Proposals of the newest releases: see `release.ts`. */
export const RELEASES_KEY = 'releases';
/** `{last}`: the id of the newest comment. */
export const COMMENTS_KEY = 'comments';

export const commentKey = (id: number): string => `comment/${id}`;
export const proposalKey = (id: number): string => `proposal/${id}`;
/** An entry of the queue `ENDED_KEY`. */
export const endedKey = (sequence: number): string => `proposals/ended/${sequence}`;
/** Digests of a proposal's changes, in order. */
export const proposalDigestsKey = (id: number): string => `proposal/${id}/digests`;
/** Its changes that have a review; see `reviews.ts`. */
export const reviewedKey = (id: number): string => `proposal/${id}/reviewed`;
export const targetsKey = (id: number): string => `proposal/${id}/targets`;
/** The last rejection of a digest, or of any change of an object; see `rejections.ts`. */
export const rejectedKey = (digest: Hash): string => `rejected/${digest}`;
export const rejectedObjectKey = (object: Hash): string => `rejected/object/${object}`;
export const reviewPageKey = (hash: Hash): string => `reviews/${hash}`;
export const changeUseKey = (id: number, index: number): string => `proposal/${id}/use/${index}`;
export const digestKey = (cluster: string, digest: Hash): string => `digest/${cluster}/${digest}`;
/** Open proposals of one requester, and of one organisation (`-` for none). */
export function requesterKey(sha256: Sha256, cluster: string, requester: string): string {
  return stateKey(sha256, 'open', 'requester', cluster, requester);
}

export const orgOpenKey = (org: string | null): string => `open/org/${org ?? '-'}`;
